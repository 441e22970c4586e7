// Vacuity: a run that skipped what it was meant to test is unknown, not valid.
import { filter, transactionFunction, type JsonValue, type Operation } from "../../history/index.js";
import { unknownReason, type Cause } from "../common/causes.js";
import { withCommonestError } from "../common/errors.js";
import { toleratedMisses, cannotHaveEffect, type FaultSpan } from "../common/faults.js";
import type { PackedRun } from "../common/packed-run.js";
import { contendedTransactions } from "./measurements.js";
import { canonical, show } from "../common/values.js";
import { reasonWith, type UnknownReason } from "../common/verdict.js";
import { isRefusedCas, keysOf, keysRead, keysWritten, type Request } from "../common/access.js";

export type VacuityInput = Omit<PackedRun, "mode" | "initial">;

export function vacuities(input: VacuityInput): readonly UnknownReason[] {
  const gaps = [...keyGaps(input), ...(input.finalReads === false ? [] : finalReadGaps(input))];
  if (input.history.hasFunction(transactionFunction) && contendedTransactions(input.history) === 0)
    gaps.push(
      vacuous("no-contention", "no committed transaction of several steps read a key while another tried to write it"),
    );
  return [...faultGaps(input), ...gaps];
}

const vacuous = (cause: Cause, message: string): UnknownReason => unknownReason(cause, message, "vacuous");

function faultGaps({ faults, expectedFaults = 0, history }: VacuityInput): UnknownReason[] {
  const gaps: UnknownReason[] = [];
  const exempt = new Set(toleratedMisses(faults).map(({ fault }) => fault));
  for (let fault = 0; fault < expectedFaults; fault++) {
    if (exempt.has(fault)) continue;
    const span = faults.find((one) => one.fault === fault);
    const name = `fault ${fault}${span === undefined ? "" : ` (${span.kind})`}`;
    if (span === undefined) gaps.push(vacuous("fault-not-begun", `${name} of the schedule was never begun`));
    else if (cannotHaveEffect(span)) continue;
    else if (span.trouble?.stage === "void") gaps.push(withTrouble(causeOfSkip(span), `${name} was skipped`, span));
    else if (span.confirmedOn === null)
      gaps.push(withTrouble("fault-unconfirmed", `${name} was never confirmed at its target`, span));
    else if (span.confirmedOff === null)
      gaps.push(withTrouble("fault-not-ended", `${name} was never seen to end`, span));
  }
  const bypassed = faults.find(({ isBypassed }) => isBypassed);
  if (expectedFaults > 0 && faults.length > 0 && faults.every(cannotHaveEffect))
    gaps.push(
      bypassed === undefined
        ? vacuous("links-unused", "no fault affected a link that the system uses")
        : withTrouble("relay-bypassed", "no fault affected a connection that the clients use", bypassed),
    );
  const overlapped = faults.filter(
    ({ confirmedOn, healRequested }) =>
      confirmedOn !== null && history.openBetween(confirmedOn, healRequested ?? confirmedOn) > 0,
  );
  if (expectedFaults > 0 && overlapped.length === 0)
    gaps.push(vacuous("faults-met-no-load", "no operation overlapped a fault"));
  return gaps;
}

const causeOfSkip = ({ lackedLeader }: FaultSpan): Cause => (lackedLeader ? "no-leader-known" : "fault-not-begun");

function withTrouble(cause: Cause, message: string, { trouble }: FaultSpan): UnknownReason {
  return trouble === null ? vacuous(cause, message) : reasonWith(cause, message, trouble.why);
}

function keyGaps({ keys = [], history, setup }: VacuityInput): UnknownReason[] {
  const written = new Set<string>();
  const read = new Set<string>();
  // A key's later operations add nothing once it was written and read.
  const isCovered = new Uint8Array(history.keys.length);
  const adds = (index: number): boolean =>
    history.outcome(index) === "ok" &&
    (isCovered[history.keyNumber(index)] === 0 || history.function(index) === transactionFunction);
  for (const operation of history.where(adds)) {
    if (!isRefusedCas(operation))
      for (const key of keysWritten(operation, setup?.declared?.reads)) written.add(canonical(key));
    for (const key of keysRead(operation)) read.add(canonical(key));
    const name = canonical(operation.key);
    if (written.has(name) && read.has(name)) isCovered[history.keyNumber(operation.index)] = 1;
  }
  // If no write or no read works at all, more load on a key does not help.
  const errorOf = (done: ReadonlySet<string>, tried: (one: Operation) => readonly JsonValue[]): string =>
    done.size > 0 ? "" : withCommonestError(filter(history, (one) => tried(one).length > 0));
  const errors = {
    write: errorOf(written, (one) => keysWritten(one, setup?.declared?.reads)),
    read: errorOf(read, keysRead),
  };
  const gap = (key: JsonValue, what: keyof typeof errors): UnknownReason =>
    vacuous(
      errors[what] === "" ? "keys-untouched" : "function-fails",
      `key ${show(key)} has no completed ${what}${errors[what]}`,
    );
  return keys.flatMap((key) => {
    const text = canonical(key);
    if (!written.has(text)) return gap(key, "write");
    // One read of a user's workload may show all keys. Its final reads say what is required.
    return read.has(text) || setup?.declared !== undefined ? [] : gap(key, "read");
  });
}

/** Checks that every key was read through every node after the last heal. */
function finalReadGaps(input: VacuityInput): UnknownReason[] {
  const { history, nodes = [], keys = [], clientsRoute = false, onlyLeaderServes = false, setup } = input;
  const through = (node: string | null): string | null =>
    clientsRoute ? "any node" : onlyLeaderServes ? "the leader" : node;
  const requests = setup?.declared?.finalReads;
  const asked = ({ function: name, key, input: given }: Request): JsonValue => [name, key, given];
  const done = new Set<string>();
  const finalReads = [...history.where((index) => history.phase(index) === "final-read")];
  for (const operation of finalReads) {
    const { outcome, node } = operation;
    if (outcome === "ok" && (node !== null || clientsRoute))
      for (const one of requests === undefined ? keysOf(operation) : [asked(operation)])
        done.add(`${through(node)} ${canonical(one)}`);
  }
  const required = requests?.map(asked) ?? keys;
  const missing = [...new Set((clientsRoute ? [null] : nodes).map(through))].flatMap((node) =>
    required.filter((one) => !done.has(`${node} ${canonical(one)}`)).map((one) => `${show(one)} through ${node}`),
  );
  if (missing.length === 0) return [];
  const more = missing.length > 3 ? `, and ${missing.length - 3} more` : "";
  const error = withCommonestError(finalReads);
  return [
    vacuous("final-reads-missing", `the final reads are incomplete: ${missing.slice(0, 3).join(", ")}${more}${error}`),
  ];
}
