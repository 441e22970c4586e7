// Adds context to a violation on a register. The proof of a violation has as few operations as possible, so it may lack
// the writes whose values were read; those are added. And if a stale read follows a crash, after which the last write
// was never seen again, the violation is shown under the name "lost write".
//
// The class and the fingerprint stay as they are, because regressions and known bugs are matched by them.
import { canonical, fieldOf, type History, type Operation } from "../../history/index.js";
import { show } from "../common/values.js";
import type { Violation } from "../common/verdict.js";
import { seconds } from "./moments.js";
import { wouldWrite } from "./register-facts.js";

/** Writes are looked up for this many of the last operations of a violation. */
const maxExplainedReads = 10;
/** A power cut stops its nodes one after the other. Exits within this time count as one crash. */
const sameCrashNs = 1e9;

const tookEffect = ({ outcome, output }: Operation) =>
  outcome !== "fail" && (fieldOf(output, "status") ?? "ok") === "ok";
const valueWritten = (operation: Operation): string | null => (tookEffect(operation) ? wouldWrite(operation) : null);
const precedes = (earlier: Operation, later: Operation) =>
  earlier.outcome === "ok" && (earlier.returnNs ?? 0) < later.callNs;

/** The canonical JSON of the value that an operation found in the register, if its answer shows that. */
function seenBy(operation: Operation): string | undefined {
  if (operation.outcome !== "ok") return undefined;
  const value = valueFound(operation);
  return value === undefined ? undefined : canonical(value);
}

function valueFound(operation: Operation) {
  const { function: name, input, output } = operation;
  if (name === "get") return output;
  if (name !== "cas") return fieldOf(output, "previous");
  return tookEffect(operation) ? fieldOf(input, "expected") : fieldOf(output, "observed");
}

/** Returns the violation with its context. This costs a pass over the history. */
export function withCircumstances(violation: Violation, history: History): Violation {
  const read = history.at(violation.culprit ?? violation.operations.at(-1) ?? -1);
  const hasWrites = history.hasFunction("put") || history.hasFunction("cas");
  if (read === undefined || !hasWrites || seenBy(read) === undefined) return violation;

  const onKey = [...history.where((index) => history.keyNumber(index) === history.keyNumber(read.index))];
  const sourceOf = (reader: Operation, seen = seenBy(reader)) =>
    onKey.findLast((operation) => operation.callNs <= (reader.returnNs ?? 0) && valueWritten(operation) === seen);
  const core = violation.operations.slice(-maxExplainedReads).flatMap((index) => history.at(index) ?? []);
  const writes = core.flatMap((operation) => sourceOf(operation)?.index ?? []);
  const explained = writes.every((index) => violation.operations.includes(index))
    ? violation
    : { ...violation, writes };

  const lastWrite = onKey.findLast((operation) => valueWritten(operation) !== null && precedes(operation, read));
  const source = sourceOf(read);
  const isStale = violation.class === "stale read" && violation.evidence === undefined;
  if (!isStale || lastWrite === undefined || (source && !precedes(source, lastWrite))) return explained;

  const nodeEvents = history.others.filter((event) => event.type === "node");
  const between = nodeEvents.filter(({ time }) => lastWrite.callNs < time && time < (read.returnNs ?? 0));
  // Another node may end at any moment by chance, so it counts only if it has started again.
  const hasRestarted = (node: string) => between.some((event) => event.what === "started" && event.node === node);
  const crash = between.findLast(
    ({ what, node }) => what === "exited" && (node === lastWrite.node || hasRestarted(node)),
  );
  if (crash === undefined) return explained;

  // A concurrent write may rightly have replaced the last one.
  const newest = new Set(
    onKey.filter((operation) => operation.callNs < crash.time && !precedes(operation, lastWrite)).map(valueWritten),
  );
  if (onKey.some((operation) => operation.callNs > crash.time && newest.has(seenBy(operation) ?? ""))) return explained;

  const exitsNearby = between.filter(
    ({ what, time }) => what === "exited" && Math.abs(crash.time - time) < sameCrashNs,
  );
  const exitedNodes = [...new Set(exitsNearby.map(({ node }) => node))].toSorted().join(", ");
  const message = `${violation.message} The last acknowledged write, of ${show(fieldOf(lastWrite.input, "new") ?? lastWrite.input)}, was never seen again after ${exitedNodes} went down at ${seconds(crash.time)}.`;
  return { ...violation, name: "lost write", message, writes: [...writes, lastWrite.index] };
}
