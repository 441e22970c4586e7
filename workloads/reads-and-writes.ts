// Tells the operations that write from those that only read.
import { isRefusedCas, keysWritten } from "../checker/index.js";
import type { ClientRequest } from "../cluster/index.js";
import { transactionFunction, type Operation } from "../history/index.js";
import { builtInSignatures } from "./registry.js";
import type { Workload } from "./workload.js";

export type Functions = Pick<Workload, "functions" | "reads" | "overwrites" | "signatures">;

/** The keys that an acknowledged operation has changed. */
export const keysChanged = (one: Pick<Operation, "function" | "key" | "input" | "output">, { reads }: Functions) =>
  isRefusedCas(one) ? [] : keysWritten(one, reads);

export const hasWrites = ({ functions, reads = ["get"] }: Functions): boolean =>
  functions.some((name) => !reads.includes(name));

/** A guess from the request, good enough to time a fault. No verdict depends on it. */
export function onlyReads({ function: name, input }: ClientRequest): boolean {
  if (name !== transactionFunction || !Array.isArray(input))
    return input === null || builtInSignatures.get(name)?.reads !== undefined;
  return input.every((step) => Array.isArray(step) && step[0] === "r");
}
