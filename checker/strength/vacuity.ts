// Vacuity: a run that skipped what it was meant to test is unknown, not valid.
import type { Operation } from "../../history/index.js";
import { struckNothing, type FaultSpan } from "../common/faults.js";
import type { Recorded } from "../common/judge-input.js";
import { contendedTransactions } from "./floors.js";
import { OpenOperations } from "./open-operations.js";
import { canonical, fieldOf, show } from "../common/values.js";
import { reasonWith, type UnknownReason } from "../common/verdict.js";
import { isTransaction, keysOf, keysRead, keysWritten } from "../common/access.js";

export type VacuityInput = Pick<
  Recorded,
  "events" | "operations" | "faults" | "expectedFaults" | "nodes" | "keys" | "finalReads" | "onlyLeaderServes"
>;

export function vacuities(input: VacuityInput): readonly UnknownReason[] {
  const sentences = [...keyGaps(input), ...(input.finalReads === false ? [] : finalReadGaps(input))];
  if (input.operations.some(isTransaction) && contendedTransactions(input) === 0)
    sentences.push("no committed transaction of several steps read a key while another tried to write it");
  return [...faultGaps(input), ...sentences.map(vacuous)];
}

const vacuous = (sentence: string): UnknownReason => ({ code: "vacuous", sentence });

function faultGaps({ faults, expectedFaults = 0, operations, events }: VacuityInput): UnknownReason[] {
  const gaps: UnknownReason[] = [];
  for (let fault = 0; fault < expectedFaults; fault++) {
    const span = faults.find((one) => one.fault === fault);
    const name = `fault ${fault}${span === undefined ? "" : ` (${span.kind})`}`;
    if (span === undefined) gaps.push(vacuous(`${name} of the schedule was never begun`));
    else if (span.trouble?.stage === "void") gaps.push(withTrouble(`${name} was void`, span));
    else if (struckNothing(span)) continue;
    else if (span.confirmedOn === null) gaps.push(withTrouble(`${name} was never confirmed at its target`, span));
    else if (span.confirmedOff === null) gaps.push(withTrouble(`${name} was never seen to end`, span));
  }
  if (expectedFaults > 0 && faults.length > 0 && faults.every(struckNothing))
    gaps.push(vacuous("no fault struck a link that the system uses"));
  const open = new OpenOperations(operations, events);
  const overlapped = faults.filter(
    ({ confirmedOn, healRequested }) =>
      confirmedOn !== null && open.countBetween(confirmedOn, healRequested ?? confirmedOn) > 0,
  );
  if (expectedFaults > 0 && overlapped.length === 0) gaps.push(vacuous("no operation overlapped a fault"));
  return gaps;
}

function withTrouble(sentence: string, { trouble }: FaultSpan): UnknownReason {
  return trouble === null ? vacuous(sentence) : reasonWith("vacuous", sentence, trouble.why);
}

/** Text of the value that a completed operation certainly wrote, or null. */
export function writtenBy(operation: Operation): string | null {
  const { function: name, input, output, outcome } = operation;
  if (outcome !== "ok") return null;
  if (name === "cas") {
    const replacement = fieldOf(input, "new");
    return fieldOf(output, "status") === "ok" && replacement !== undefined ? canonical(replacement) : null;
  }
  return keysWritten(operation).length > 0 ? canonical(input) : null;
}

function keyGaps({ keys = [], operations }: VacuityInput): string[] {
  const written = new Set<string>();
  const read = new Set<string>();
  for (const operation of operations) {
    if (operation.outcome !== "ok") continue;
    if (writtenBy(operation) !== null) for (const key of keysWritten(operation)) written.add(canonical(key));
    for (const key of keysRead(operation)) read.add(canonical(key));
  }
  return keys.flatMap((key) => {
    const text = canonical(key);
    if (!written.has(text)) return [`key ${show(key)} has no completed write`];
    return read.has(text) ? [] : [`key ${show(key)} has no completed read`];
  });
}

/** Checks that every key was read through every node after the last heal. */
function finalReadGaps({
  events,
  operations,
  nodes = [],
  keys = [],
  onlyLeaderServes = false,
}: VacuityInput): string[] {
  const through = (node: string): string => (onlyLeaderServes ? "the leader" : node);
  const done = new Set<string>();
  for (const operation of operations) {
    const { outcome, callEvent, node } = operation;
    const call = events[callEvent];
    if (outcome === "ok" && node !== null && call?.type === "invoke" && call.phase === "final-read")
      for (const key of keysOf(operation)) done.add(`${through(node)} ${canonical(key)}`);
  }
  const missing = [...new Set(nodes.map(through))].flatMap((node) =>
    keys.filter((key) => !done.has(`${node} ${canonical(key)}`)).map((key) => ({ node, key })),
  );
  if (missing.length === 0) return [];
  const some = missing.slice(0, 3).map(({ node, key }) => `${show(key)} through ${node}`);
  const more = missing.length > some.length ? `, and ${missing.length - some.length} more` : "";
  return [`the final reads are incomplete: ${some.join(", ")}${more}`];
}
