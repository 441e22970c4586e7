// Gives the violations of effects the windows of their causes (checker/explain/window.ts).
//
// A loss is certain only after a long wait, and a retry may cause its duplicate a minute after the fault. So the times of
// these violations say little, and the window follows from what has happened to the id itself:
//
//   a call that Minos has disturbed named it     that call is the likeliest cause
//   it never had an effect                       it was due when the ids after it had theirs
//   it had two                                   the cause came soon after the first, or just before the second
import { nodeEvents, type HistoryEvent, type TimeNs } from "../../../history/index.js";
import { canonical, type CauseWindow } from "../../../checker/index.js";
import type { Effects, MissingEffect, Submission, TimedCall } from "./submissions.js";
import { kindOfWebhook } from "../webhooks/kind.js";
import { isRefusal } from "./events.js";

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

/** When a missing effect has come after all, if that was after Minos had given up on it at `givenUpNs`. */
export function lateEffectNsOf(effects: Effects, missing: MissingEffect, givenUpNs: TimeNs): TimeNs | undefined {
  const submission = effects.submissions.find(missing.submission.id, missing.listing);
  const timeNs = submission && firstEffectTimes(effects).get(submission);
  return timeNs !== undefined && timeNs > givenUpNs ? timeNs : undefined;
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

/** The calls that have named an id, in their order. */
export const callsOf = ({ calls }: Effects, { id }: Submission): readonly TimedCall[] =>
  calls.filter(({ ids }) => ids.includes(Number(id)));

/** The time within which nine of ten ids had their effects. Some applications delay each id by a time of its own. */
function usualDelayNs(effects: Effects): TimeNs {
  const delaysNs = [...firstEffectTimes(effects)].map(([{ submits }, timeNs]) => timeNs - submits[0].callNs);
  return delaysNs.toSorted((first, second) => first - second)[Math.floor(0.9 * (delaysNs.length - 1))] ?? 0;
}

/** The window of a missing effect. `certainNs` is when Minos gave up waiting for it. */
export function windowOfLoss(effects: Effects, missing: MissingEffect, certainNs: TimeNs): CauseWindow {
  const { submission } = missing;
  const fromNs = submission.submits[0].callNs;

  const lastSeen = effects.sequences.findLast(({ occurrences }) => occurrences.some(({ id }) => id === submission.id));
  if (lastSeen?.listing != null)
    return { fromNs, likelyNs: Math.min(certainNs, lastSeen.listing.callNs), toNs: certainNs };

  // An application that still tried to cause the effect had not lost the id yet.
  const lastCallNs = callsOf(effects, submission).at(-1)?.timeNs;
  const overtakenNs = overtakingOf(effects, missing)?.timeNs ?? certainNs;
  const dueNs = Math.max(overtakenNs, lastCallNs ?? fromNs + usualDelayNs(effects));
  return { fromNs, likelyNs: lastCallNs ?? fromNs, toNs: Math.min(certainNs, dueNs) };
}

/** An application has noted its effect within this time, and has taken up its old work this soon after a start. */
const nearNs = { effect: 1e9, start: 3e9 };

/** The time within which a listed id had its first effect, or null if no listing has shown it exactly once. */
export function spanOfListedEffect(
  { sequences }: Effects,
  submission: Submission,
): Pick<CauseWindow, "fromNs" | "toNs"> | null {
  let fromNs = submission.submits[0].callNs;

  for (const { listing, occurrences } of sequences) {
    if (listing === null || canonical(listing.key) !== submission.key) continue;

    const count = occurrences.filter(({ id }) => id === submission.id).length;
    if (count > 0) return count === 1 ? { fromNs, toNs: listing.returnNs ?? listing.callNs } : null;
    fromNs = Math.max(fromNs, listing.callNs);
  }
  return null;
}

/** The window of a second effect, which was seen at `secondNs`. */
export function windowOfDuplicate(
  effects: Effects,
  submission: Submission,
  secondNs: TimeNs,
  events: readonly HistoryEvent[],
): CauseWindow {
  const fromNs = submission.submits[0].callNs;
  const calls = callsOf(effects, submission).filter(({ timeNs }) => timeNs <= secondNs);

  // A refused call has no effect at the service, so it explains only an effect that the client lists.
  const isListed = effects.promise.source === "client";
  const attempts = calls.filter(({ result }) => result !== "lookup");
  const position = attempts.findLastIndex(({ trouble }) => trouble !== undefined && (isListed || !isRefusal(trouble)));
  // A disturbed call explains its own retry. If that has succeeded, any further call has another cause.
  const disturbed = position >= attempts.length - 2 ? attempts[position] : undefined;
  if (disturbed !== undefined) {
    const hasRestart = nodeEvents(events, "started").some(({ time }) => time > disturbed.timeNs && time <= secondNs);
    return { fromNs, likelyNs: disturbed.timeNs, toNs: hasRestart ? secondNs : disturbed.timeNs };
  }
  if (submission.submits.length > 1) return { fromNs, likelyNs: fromNs, toNs: secondNs };

  // An id may wait in a backlog for long, so the listings date its first effect better than its submit does.
  const carriedOutNs = calls.find(({ result }) => result === "carried-out")?.timeNs;
  const listed = spanOfListedEffect(effects, submission);
  const firstNs = carriedOutNs ?? listed?.fromNs ?? fromNs;
  const notedNs = (carriedOutNs ?? listed?.toNs ?? fromNs) + nearNs.effect;
  const wasCutOff = nodeEvents(events, "exited").some(({ time }) => time >= firstNs && time <= notedNs);
  const restart = nodeEvents(events, "started").findLast(
    ({ time }) => time > firstNs && time <= secondNs && time >= secondNs - nearNs.start,
  );
  return { fromNs, likelyNs: wasCutOff || restart === undefined ? firstNs : restart.time, toNs: secondNs };
}

/** If Minos has disturbed a webhook of the id, that is the likeliest cause, and the step at which the cells should look. */
export function atDisturbedWebhook(window: CauseWindow, { webhooks }: Effects, { id }: Submission): CauseWindow {
  const webhook = webhooks.get(id)?.findLast(({ trouble }) => trouble !== undefined);
  if (webhook === undefined) return window;

  const { dueNs, route } = webhook;
  return { ...window, likelyNs: dueNs, toNs: Math.max(window.toNs, dueNs), step: kindOfWebhook(route) };
}

/** The window of an effect that has come at `effectNs`, although it should have come earlier or not at all. */
export function windowUntil({ submits }: Submission, effectNs: TimeNs): CauseWindow {
  const fromNs = submits[0].callNs;
  return { fromNs, likelyNs: fromNs, toNs: effectNs };
}
