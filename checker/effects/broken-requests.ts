// Narrows the window of a violation's cause (windows.ts) to a request of its id that Minos has broken.
//
// An id may wait in a backlog while several faults come and go. If one of them has broken a statement that carried the
// id, that is far likelier to be the cause than the fault which happened to be on at the submit.
import type { CauseWindow } from "../common/verdict.js";
import type { Effects, Submission } from "./submissions.js";

/** `seenNs` is when the violation became certain. */
export function atBrokenRequest(
  window: CauseWindow,
  effects: Effects,
  { id }: Submission,
  seenNs: number,
): CauseWindow {
  const breaks = effects.brokenRequests.filter(({ time, detail }) => time <= seenNs && detail.ids.includes(Number(id)));
  const lastNs = breaks.at(-1)?.time;
  if (lastNs === undefined) return window;

  // An id that has come as far as a disturbed call has survived the breaks before that.
  const requests = [...new Set(breaks.map(({ detail }) => detail.kind))];
  const hasLaterTrouble = effects.calls.some(
    ({ ids, trouble, timeNs }) =>
      trouble !== undefined && timeNs > lastNs && timeNs <= window.likelyNs && ids.includes(Number(id)),
  );
  return hasLaterTrouble ? window : { ...window, likelyNs: lastNs, toNs: Math.max(window.toNs, lastNs), requests };
}
