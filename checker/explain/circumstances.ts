// Adds context to a violation on a register. The proof of a violation has as few operations as possible, so it may lack
// the writes whose values were read. This file adds them. It also recognises two cases in which a stale read is the
// sign of a loss, and shows them under the name "lost write": the last write was never seen again after a crash, or it
// had been read, and then every node lacked it.
//
// The class and the fingerprint (the text that is equal for repeats of one bug) stay as they are, because regressions
// and known bugs are matched by them.
import { canonical, fieldOf, type History, type Operation } from "../../history/index.js";
import { show } from "../common/values.js";
import type { Violation } from "../common/verdict.js";
import { seconds } from "./moments.js";
import { wouldWrite } from "./register-facts.js";

/** The write of the value that an operation saw is looked up only for the last operations of a violation, this many. */
const maxExplainedReads = 10;
/**
 * Node exits that are less than this far apart count as one crash, because a simulated power cut stops its nodes one
 * after the other.
 */
const sameCrashNs = 1e9;

/**
 * Whether an operation may have taken effect: it did not fail, and was not refused with a status such as "mismatch".
 */
const tookEffect = ({ outcome, output }: Operation) =>
  outcome !== "fail" && (fieldOf(output, "status") ?? "ok") === "ok";

const valueWritten = (operation: Operation): string | null => (tookEffect(operation) ? wouldWrite(operation) : null);

const precedes = (earlier: Operation, later: Operation) =>
  earlier.outcome === "ok" && (earlier.returnNs ?? 0) < later.callNs;

/** The canonical JSON of the value that an operation found in the register, if its answer shows that. */
function valueSeenBy(operation: Operation): string | undefined {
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
  if (read === undefined || !hasWrites || valueSeenBy(read) === undefined) return violation;

  const onKey = [...history.where((index) => history.keyNumber(index) === history.keyNumber(read.index))];
  /** The last write of the value that an operation saw, among those that began before the operation ended. */
  const sourceOf = (reader: Operation): Operation | undefined => {
    const seen = valueSeenBy(reader);
    return onKey.findLast((write) => write.callNs <= (reader.returnNs ?? 0) && valueWritten(write) === seen);
  };

  const core = violation.operations.slice(-maxExplainedReads).flatMap((index) => history.at(index) ?? []);
  const writes = core.map((operation) => sourceOf(operation)?.index).filter((index) => index !== undefined);
  const hasAllWrites = writes.every((index) => violation.operations.includes(index));
  const explained = hasAllWrites ? violation : { ...violation, writes };

  // A violation has `evidence` if the system's own replicated log has decided its class. It then keeps its name.
  const isStale = violation.class === "stale read" && violation.evidence === undefined;
  const lastWrite = onKey.findLast((operation) => valueWritten(operation) !== null && precedes(operation, read));
  const source = sourceOf(read);
  if (!isStale || lastWrite === undefined || (source && !precedes(source, lastWrite))) return explained;

  const loss = lossInCrash(lastWrite, read, onKey, history) ?? lossOnAllNodes(lastWrite, read, onKey);
  if (loss === null) return explained;

  const value = show(fieldOf(lastWrite.input, "new") ?? lastWrite.input);
  const message = `${violation.message} The last acknowledged write, of ${value}, ${loss}.`;
  return { ...violation, name: "lost write", message, writes: [...writes, lastWrite.index] };
}

/** Says in which crash a write was lost, or returns null if none fits. */
function lossInCrash(write: Operation, read: Operation, onKey: readonly Operation[], history: History): string | null {
  const crash = crashBetween(write, read, history);
  if (crash === null || isSeenAfter(crash.timeNs, write, onKey)) return null;
  return `was never seen again after ${crash.nodes.join(", ")} went down at ${seconds(crash.timeNs)}`;
}

/**
 * Says that a write was read, and then missing on every node that serves its key. Returns null otherwise. A replica that
 * only lags would not have all the others lag with it. A single node shows too little, because it may be a proxy.
 */
function lossOnAllNodes(write: Operation, read: Operation, onKey: readonly Operation[]): string | null {
  const nodesOf = (operations: readonly Operation[]) => new Set(operations.map(({ node }) => node));
  const seeing = (value: string | null | undefined) => onKey.filter((operation) => valueSeenBy(operation) === value);
  // An answer counts only if no other write of its value can explain it.
  const mayComeFromOther = (reader: Operation): boolean =>
    onKey.some(
      (other) =>
        other !== write &&
        valueWritten(other) === valueSeenBy(reader) &&
        other.callNs <= (reader.returnNs ?? 0) &&
        !precedes(other, write),
    );

  const showing = seeing(valueWritten(write)).filter((operation) => (operation.returnNs ?? 0) >= write.callNs);
  const wasRead = showing.some((operation) => operation.callNs >= write.callNs && !mayComeFromOther(operation));
  const isSeenAgain = showing.some((operation) => !precedes(operation, read));

  const lacking = seeing(valueSeenBy(read)).filter(
    (reader) => reader.callNs >= read.callNs && !mayComeFromOther(reader),
  );
  const nodeCount = nodesOf(onKey.filter(({ outcome }) => outcome === "ok")).size;
  const isMissingEverywhere = nodeCount > 1 && nodesOf(lacking).size === nodeCount;
  if (!wasRead || isSeenAgain || !isMissingEverywhere) return null;
  return `had been read, and was then missing on all ${nodeCount} nodes that served the key`;
}

/** The last crash between a write and a read that can explain the loss of the write, with the nodes that went down. */
function crashBetween(write: Operation, read: Operation, history: History) {
  const nodeEvents = history.others.filter((event) => event.type === "node");
  const between = nodeEvents.filter(({ time }) => write.callNs < time && time < (read.returnNs ?? 0));

  // An exit of the node that took the write always counts as such a crash. An exit of any other node counts only if
  // that node was also started between the write and the read, because the exit may otherwise be a mere coincidence.
  const hasRestarted = (node: string) => between.some((event) => event.what === "started" && event.node === node);
  const crash = between.findLast(({ what, node }) => what === "exited" && (node === write.node || hasRestarted(node)));
  if (crash === undefined) return null;

  const exits = between.filter(({ what, time }) => what === "exited" && Math.abs(crash.time - time) < sameCrashNs);
  return { timeNs: crash.time, nodes: [...new Set(exits.map(({ node }) => node))].toSorted() };
}

/**
 * Whether an operation after the crash saw the value of `lastWrite`. A write that is not older than `lastWrite` may
 * rightly have replaced it before the crash, so the values of such writes count too.
 */
function isSeenAfter(crashNs: number, lastWrite: Operation, onKey: readonly Operation[]): boolean {
  const notOlder = onKey.filter((operation) => operation.callNs < crashNs && !precedes(operation, lastWrite));
  const newestValues = new Set(notOlder.map(valueWritten));
  return onKey.some((operation) => operation.callNs > crashNs && newestValues.has(valueSeenBy(operation) ?? ""));
}
