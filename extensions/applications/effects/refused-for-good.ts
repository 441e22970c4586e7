// What follows from an id that the outside service refuses for good (../outside-service/refused-ids.ts).
//
// No application can cause its effect, so the id owes none. The application may give it up or try it for ever, as long as the
// other ids go on.
import type { Operation } from "../../../history/index.js";
import type { ServiceCall } from "./events.js";
import type { Effects, Submission, TimedCall } from "./submissions.js";

export const isRefusedForGood = ({ trouble }: ServiceCall): boolean => trouble === "refuse-id-for-good";

/** Returns the test for the ids that owe no effect. Under a promise of order, the later ids of a key may wait for a refused one. */
export function excusedIds({ calls, submissions, promise }: Effects): (submission: Submission) => boolean {
  const ids = new Set(calls.filter(isRefusedForGood).flatMap((call) => call.ids));
  const refused = [...ids].flatMap((id) => submissions.find(String(id), null) ?? []);

  const mayWaitFor = (submission: Submission, { key, submits: [first] }: Submission): boolean =>
    promise.ordered && submission.key === key && (submission.accepted?.returnNs ?? Infinity) > first.callNs;
  return (submission) => refused.some((other) => other === submission || mayWaitFor(submission, other));
}

/** The accepted ids that are excused, and have had no effect at all. */
export function excusedWithoutEffect(effects: Effects): readonly Submission[] {
  const hasEffect = ({ id }: Submission): boolean =>
    effects.sequences.some(({ occurrences }) => occurrences.some((occurrence) => occurrence.id === id));
  return effects.submissions.all
    .filter(excusedIds(effects))
    .filter((excused) => excused.accepted !== null && !hasEffect(excused));
}

/** The calls of the refused id that was tried last, if this submit came behind that id, and before its last try. Otherwise there are none. */
export function triesAheadOf({ calls, submissions }: Effects, accepted: Operation): readonly TimedCall[] {
  const refused = calls.filter(isRefusedForGood);
  const last = refused.at(-1);
  const tries = refused.filter(({ ids }) => ids[0] === last?.ids[0]);
  const aheadNs = submissions.find(String(last?.ids[0]), null)?.submits[0].callNs ?? Infinity;
  const isBehind = (accepted.returnNs ?? Infinity) > aheadNs;
  return tries.length > 1 && isBehind && (last?.timeNs ?? 0) > accepted.callNs ? tries : [];
}
