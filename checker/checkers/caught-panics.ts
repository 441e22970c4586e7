// Judges the panics that a node has logged without ending (cluster/real/panic-reader.ts tells them from crashes).
//
// A program may catch a panic and serve on, as an async runtime does when one task fails. That is only a warning. But
// a panic may also leave the process alive and useless, for example with a poisoned lock. If a later fault restarts
// such a node, it serves again, and no other check would notice the hang:
//
//   node       ── ok ── ok ── panic ── time-out ── time-out ── time-out ── killed ── started ── ok ──►
//
// So a run is unknown if a node served until its panic, and then answered nothing although no fault was active.
import { kindOfCrash, plural } from "../../common/index.js";
import { nodeEvents, runnerEvents, type History, type NodeEvent, type TimeNs } from "../../history/index.js";
import { unknownReason } from "../common/causes.js";
import { faultSpans } from "../common/faults.js";
import { firstOfEach } from "../common/values.js";
import type { UnknownReason } from "../common/verdict.js";
import { seconds } from "../explain/moments.js";

/** A panic is recorded up to this long after the node has logged it, because Minos first waits for the node to end. */
export const panicLagNs = 1e9;
/** A node counts as silent only if it got operations for this long. */
const minSilenceNs = 1e9;
/** The most kinds of panics that get a warning. */
const maxWarnings = 5;
const maxQuotedLength = 200;

const caughtPanicsIn = (history: History) => nodeEvents(history.others, "panic").filter(({ expected }) => expected);
const quoteOf = ({ detail }: NodeEvent<"panic">): string => detail.line.trim().slice(0, maxQuotedLength);

/** One warning for each kind of panic. */
export function warnOfCaughtPanics(history: History): readonly string[] {
  const panics = firstOfEach(caughtPanicsIn(history), ({ detail }) => kindOfCrash(detail.line));
  const areExitsSeen = runnerEvents(history.others, "exits-unseen").length === 0;
  const outcome = areExitsSeen ? "did not end" : "Minos cannot see whether a process died of it";
  const warnings = panics
    .slice(0, maxWarnings)
    .map((panic) => `${panic.node} logged a panic at ${seconds(panic.time)}, and ${outcome}: ${quoteOf(panic)}`);

  if (panics.length <= maxWarnings) return warnings;
  return [
    ...warnings,
    `The nodes survived ${plural(panics.length - maxWarnings, "more kind")} of panics. Their logs show them.`,
  ];
}

/** One reason for each node that stopped serving after a panic. */
export function hangsAfterPanics(history: History): readonly UnknownReason[] {
  const panics = caughtPanicsIn(history).filter((panic) => isFollowedBySilence(history, panic));
  return firstOfEach(panics, ({ node }) => node).map((panic) =>
    unknownReason(
      "node-not-back",
      `${panic.node} answered no client after it had logged a panic at ${seconds(panic.time)}: ${quoteOf(panic)}`,
    ),
  );
}

function isFollowedBySilence(history: History, { node, time }: NodeEvent<"panic">): boolean {
  // A fault may keep a correct node from serving, so only the time until the next one counts.
  const laterFaults = faultSpans(history.others).filter(
    ({ requested, confirmedOff }) => requested !== null && (confirmedOff ?? Infinity) > time - panicLagNs,
  );
  const nextFaultNs = Math.min(...laterFaults.map(({ requested }) => requested ?? Infinity));
  const exit = nodeEvents(history.others, "exited").find((event) => event.node === node && event.time >= time);
  const untilNs = Math.min(nextFaultNs, exit?.time ?? Infinity);

  if (hasServed(history, node, time, untilNs) || !hasServed(history, node, time - 2 * panicLagNs, time)) return false;

  // A leader may log an exception as it steps down. It then rightly refuses each operation, and another node serves.
  const operations = [...operationsAt(history, node, time, untilNs)];
  const hasRefusedAll = operations.every((index) => history.outcome(index) === "fail");
  if (hasRefusedAll && hasServed(history, anyNode, time, untilNs)) return false;

  const callsNs = operations.map((index) => history.callNs(index));
  return (callsNs.at(-1) ?? 0) - (callsNs[0] ?? 0) >= minSilenceNs;
}

const anyNode = Symbol("any node");
type Recipient = string | typeof anyNode;

/** Whether an operation that the node may have got between these times has succeeded. */
export function hasServed(history: History, node: Recipient, fromNs: TimeNs, untilNs: TimeNs): boolean {
  for (const index of operationsAt(history, node, fromNs, untilNs)) {
    if (history.outcome(index) === "ok") return true;
  }
  return false;
}

/** The indices of the operations that were called between these times. A client that routes may have sent any to it. */
function* operationsAt(history: History, node: Recipient, fromNs: TimeNs, untilNs: TimeNs): Generator<number> {
  const end = history.calledBy(untilNs);
  for (let index = history.calledBy(fromNs); index < end; index += 1) {
    if (node === anyNode || (history.node(index) ?? node) === node) yield index;
  }
}
