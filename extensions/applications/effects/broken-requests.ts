// Narrows the window of a violation's cause (windows.ts) to a request of its id that Minos has broken.
//
// An id may wait in a backlog while several faults come and go. If one of them has broken a statement that carried the
// id, that is far likelier to be the cause than the fault which happened to be on at the submit.
import { type DeclaredEvent, nodeEvents, type HistoryEvent } from "../../../history/index.js";
import type { CauseWindow } from "../../../checker/index.js";
import type { Effects, Submission } from "./submissions.js";
import { spanOfListedEffect } from "./windows.js";
import type { BrokenRequest } from "../requests/events.js";

/** A caller that is killed at a request has exited within this time. */
const killNs = 1e9;

/** `seenNs` is when the violation became certain, and `events` are those of the history. */
export function atBrokenRequest(
  window: CauseWindow,
  effects: Effects,
  submission: Submission,
  seenNs: number,
  events: readonly HistoryEvent[],
): CauseWindow {
  const { id } = submission;
  const exits = nodeEvents(events, "exited");

  // A caller that has gone down since the listed effect has the id only because it was handed out again. A break
  // of that delivery cannot explain a duplicate, but it may explain why the effect has vanished.
  const isDuplicate = effects.sequences.some(
    ({ occurrences }) => occurrences.filter((occurrence) => occurrence.id === id).length > 1,
  );
  const listed = isDuplicate ? spanOfListedEffect(effects, submission) : null;
  const hitsRedelivery = ({ time, detail }: DeclaredEvent<BrokenRequest>): boolean =>
    listed !== null &&
    time > listed.toNs &&
    exits.some((exit) => exit.node === detail.caller && exit.time > listed.fromNs && exit.time < time);

  const breaks = effects.brokenRequests
    .filter(({ time, detail }) => time <= seenNs && detail.ids.includes(Number(id)))
    .filter((broken) => !hitsRedelivery(broken));

  // After an effect, the first trouble has caused the retry. A later break has only hit that retry.
  const calls = effects.calls.filter(({ ids }) => ids.includes(Number(id)));
  const effect = calls.find(({ result, timeNs }) => result === "carried-out" && timeNs === window.likelyNs);
  if (effect?.trouble !== undefined) return window;

  const brokenNs = (breaks.find(({ time }) => time >= (effect?.timeNs ?? Infinity)) ?? breaks.at(-1))?.time;
  if (brokenNs === undefined) return window;

  // An id that was seen alive after the break, and has then met a disturbed call or a kill, has survived the break.
  const hasLaterCall = calls.some(
    ({ trouble, timeNs }) => trouble !== undefined && timeNs > brokenNs && timeNs <= window.toNs,
  );
  const hasLaterExit = exits.some(({ time }) => time > brokenNs + killNs && time <= window.toNs);
  if (window.likelyNs > brokenNs && (hasLaterCall || hasLaterExit)) return window;

  const requests = [...new Set(breaks.map(({ detail }) => detail.kind))];
  return { ...window, likelyNs: brokenNs, toNs: Math.max(window.toNs, brokenNs), requests };
}
