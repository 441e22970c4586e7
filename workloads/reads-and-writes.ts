// Helpers that distinguish the operations which write from those which only read.
import { isRefusedCas, keysWritten, type WorkloadSetup } from "../checker/index.js";
import type { ClientRequest } from "../cluster/index.js";
import { transactionFunction, type Operation } from "../history/index.js";
import { builtInSignatures } from "./registry.js";
import type { Workload } from "./workload.js";

/** The fields of a workload that describe its functions. */
export type Functions = Pick<Workload, "functions" | "reads" | "overwrites" | "signatures">;

/**
 * The functions of a workload, without the reads that this run never calls. For example, `effects` reads only if the
 * client can list effects. Without any read, the acknowledged writes are what a checker judges.
 */
export function functionsOfRun(workload: Functions, setup: WorkloadSetup | undefined): Functions {
  const called = setup?.declared?.functions;
  if (called === undefined || workload.reads === undefined) return workload;
  return { ...workload, reads: workload.reads.filter((name) => called.includes(name)) };
}

/** The functions that a run is meant to call: those that the workload needs, and the optional ones that the client has. */
export function functionsToCall(workload: Functions, system: Pick<Functions, "functions">): readonly string[] {
  const optional = [...(workload.signatures?.keys() ?? [])].filter((name) => system.functions.includes(name));
  return [...new Set([...workload.functions, ...optional])];
}

/**
 * The reads that the load of a run may call, if its workload declares them. A rule's `settled` changes nothing either,
 * but is asked only at the end, so whoever waited for it during the load would wait in vain.
 */
export function readsOfLoad(setup: WorkloadSetup | undefined): readonly string[] | undefined {
  const declared = setup?.declared;
  return declared?.reads.filter((name) => declared.functions.includes(name));
}

/** The keys that an acknowledged operation has changed. */
export const keysChanged = (
  operation: Pick<Operation, "function" | "key" | "input" | "output">,
  { reads }: Functions,
) => (isRefusedCas(operation) ? [] : keysWritten(operation, reads));

/** Whether a request may change anything. A dequeue does, although it brings no new value into its key. */
export function mayWrite(request: ClientRequest, { reads = ["get"] }: Functions): boolean {
  return request.function === transactionFunction ? !onlyReads(request) : !reads.includes(request.function);
}

/** Whether any function of the workload changes something. */
export const hasWrites = ({ functions, reads = ["get"] }: Functions): boolean =>
  functions.some((name) => !reads.includes(name));

/**
 * Guesses from a request alone whether it only reads: it has no input, calls a built-in read, or is a transaction of
 * reads. The guess is good enough to time a fault, and no verdict depends on it.
 */
export function onlyReads({ function: name, input }: ClientRequest): boolean {
  // These deletions have no input either.
  if (["delete", "bucket-clear", "bucket-drop"].includes(name)) return false;
  if (name !== transactionFunction || !Array.isArray(input))
    return input === null || builtInSignatures().get(name)?.reads !== undefined;
  return input.every((step) => Array.isArray(step) && step[0] === "r");
}
