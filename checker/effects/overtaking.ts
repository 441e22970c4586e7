// Estimates when a lost id should have had its effect. The loss is certain only at the end of the run, which may be
// minutes later. But applications work roughly in the order of the submits, so the id was due when those after it had
// their effects. The faults and the log lines that explain the loss lie before that moment.
import type { TimeNs } from "../../history/index.js";
import type { Effects, MissingEffect, Submission } from "./submissions.js";

/** So many later ids are compared. A single one may have been in the same batch as the lost id, or be late itself. */
const comparedCount = 10;

export interface Overtaking {
  /** How many later ids were compared. */
  readonly count: number;
  /** When more than half of them had had their effects. */
  readonly timeNs: TimeNs;
}

/** When each id was first seen to have an effect. */
function firstEffectTimes({ sequences, submissions }: Effects): ReadonlyMap<Submission, TimeNs> {
  const timesNs = new Map<Submission, TimeNs>();

  for (const { occurrences, listing } of sequences) {
    for (const { id, call } of occurrences) {
      const submission = submissions.find(id, listing);
      const timeNs = call?.timeNs ?? listing?.returnNs ?? Infinity;
      if (submission !== undefined && timeNs < (timesNs.get(submission) ?? Infinity)) timesNs.set(submission, timeNs);
    }
  }
  return timesNs;
}

/** Null if no later id on the key had an effect, or if the id was listed once and has vanished at some later time. */
export function overtakingOf(effects: Effects, { submission, accepted }: MissingEffect): Overtaking | null {
  const effectTimesNs = firstEffectTimes(effects);
  if (effectTimesNs.has(submission)) return null;

  const isLater = ({ key, submits: [first] }: Submission): boolean =>
    key === submission.key && first.callNs > (accepted.returnNs ?? Infinity);
  const laterTimesNs = effects.submissions.all.filter(isLater).flatMap((later) => effectTimesNs.get(later) ?? []);

  const comparedNs = laterTimesNs.slice(0, comparedCount).toSorted((first, second) => first - second);
  const timeNs = comparedNs[Math.floor(comparedNs.length / 2)];
  return timeNs === undefined ? null : { count: comparedNs.length, timeNs };
}
