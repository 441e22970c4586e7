// Reads from a growing history what an application still owes: effects that are missing, and retries that may yet come.
import { effectsIn, missingEffects, type Effects } from "../effects/submissions.js";
import { hitLanded } from "../cells/events.js";
import { firstSeriesOf, restNsOf, whyRestless } from "../effects/first-id.js";
import { settledFunction } from "../../../cluster/index.js";
import { type History, type TimeNs } from "../../../history/index.js";
import { callAbandoned, effectsAwaited, isRefusal, serviceCalled } from "../effects/events.js";
import { isRefusedForGood } from "../effects/refused-for-good.js";
import { judgesCalls, judgesListings, promisesOnly } from "../effects/promise.js";
import { webhookBacklogOf, type WebhookBacklog } from "../webhooks/backlog.js";

export interface Backlog {
  /** The accepted ids that lack an effect. */
  readonly missingIds: ReadonlySet<number>;
  /** When each id was accepted that has no effect so far. */
  readonly missingSinceNs: readonly TimeNs[];
  /** Whether some key has accepted ids since the last fault, and none of them has had its effect. */
  readonly hasIdleKey: boolean;
  /** When each id was accepted whose effect must still come. */
  readonly owedSinceNs: readonly TimeNs[];
  /** Whether a call has got no answer, and a retry of it, which could cause a duplicate, has yet to come. */
  readonly awaitsRetry: boolean;
  /** For each submitted id, how many calls have named it, or how often one listing has had it at most. */
  readonly mentions: ReadonlyMap<string, number>;
  readonly webhooks: WebhookBacklog;
}

/** When the last fault so far ended, or the last hit of a cell landed, or 0. */
export const calmSinceNs = ({ others }: History): TimeNs =>
  others.findLast((event) => event.type === "fault" || hitLanded.is(event))?.time ?? 0;

/**
 * Whether each node's last answer to `settled` since this time is true. Undefined if no node was asked, or if the work that is left
 * may be an id that Minos refuses for good.
 */
export function isSettledSince(history: History, sinceNs: TimeNs): boolean | undefined {
  const questions = history.where(
    (index) => history.callNs(index) >= sinceNs && history.function(index) === settledFunction,
  );
  const lastByNode = new Map(Array.from(questions, ({ node, output }) => [node, output]));
  if (lastByNode.size === 0) return undefined;
  if (lastByNode.values().every((output) => output === true)) return true;
  return mayKeepRefusedId(history) ? undefined : false;
}

/** An application that has had no work left since an id was last refused for good has given that id up. */
function mayKeepRefusedId(history: History): boolean {
  const refusedNs = serviceCalled.in(history.others).findLast(({ detail }) => isRefusedForGood(detail))?.time;
  if (refusedNs === undefined) return false;

  const answers = [
    ...history.where((index) => history.callNs(index) > refusedNs && history.function(index) === settledFunction),
  ];
  const answersByNode = Map.groupBy(answers, ({ node }) => node);
  return (
    !answersByNode.values().every((ofNode) => ofNode.some(({ output }) => output === true)) || answers.length === 0
  );
}

/** Only the listings since `sinceNs` count. */
function effectsSince(history: History, sinceNs: TimeNs): Effects {
  const isRelevant = (index: number): boolean =>
    history.function(index) === "submit" || (history.function(index) === "effects" && history.callNs(index) >= sinceNs);
  return effectsIn(history.where(isRelevant), history.others);
}

/** Whether the application may drop each kind of its effects. */
export const mayDropIds = (history: History): boolean => promisesOnly(effectsIn([], history.others), "at-most-once");

/** Whether some id has had all of its effects, and the calls for one of the first ids have ended `quietNs` ago. */
export function isFirstIdAtRest(history: History, nowNs: TimeNs, quietNs: number): boolean {
  const effects = effectsSince(history, 0);
  const acceptedCount = effects.submissions.all.filter(({ accepted }) => accepted !== null).length;
  if (missingEffects(effects, () => true).length === acceptedCount) return false;
  if (whyRestless(effects, nowNs) !== null) return false;

  const allSeries = firstSeriesOf(effects);
  return allSeries.length === 0 || allSeries.some((series) => restNsOf(series, quietNs) <= nowNs);
}

export function backlogOf(history: History, sinceNs: TimeNs): Backlog {
  const effects = effectsSince(history, sinceNs);
  const missing = missingEffects(effects, () => true);

  // An application that promises at most once may drop ids, but it must not stop working. So it owes only the ids that
  // it has accepted since the last fault, and only until a later id of the same key has its effect.
  const calmNs = calmSinceNs(history);
  const lastDoneNs = lastDoneByKey(effects, missing);
  const newest = missing.filter(
    ({ submission: { key, submits } }) => submits[0].callNs > Math.max(calmNs, lastDoneNs.get(key) ?? 0),
  );

  const timesOf = (ids: typeof missing): readonly TimeNs[] => ids.map(({ accepted }) => accepted.returnNs ?? 0);
  // An id that an earlier wait has given up is judged already.
  const givenUpNs = lastVainWaitNs(history);
  const owed = (promisesOnly(effects, "at-most-once") ? newest : missing).filter(
    ({ accepted }) => (accepted.returnNs ?? 0) >= givenUpNs,
  );
  const owingIds = owed.map(({ submission }) => submission.id);
  return {
    missingIds: new Set(missing.map(({ submission }) => Number(submission.id))),
    missingSinceNs: timesOf(missing),
    hasIdleKey: newest.some(({ submission: { key } }) => (lastDoneNs.get(key) ?? 0) <= calmNs),
    owedSinceNs: timesOf(owed),
    awaitsRetry: !promisesOnly(effects, "at-least-once") && hasUnansweredCall(effects, history),
    mentions: mentionsOf(effects),
    webhooks: webhookBacklogOf(effects.webhooks, owingIds, sinceNs),
  };
}

const lastVainWaitNs = ({ others }: History): TimeNs =>
  effectsAwaited.in(others).findLast(({ detail }) => ["stopped", "no-work-left"].includes(detail.outcome))?.time ?? 0;

/** For each key, when the last id was submitted that has had its effect. */
function lastDoneByKey(
  { submissions }: Effects,
  missing: ReturnType<typeof missingEffects>,
): ReadonlyMap<string, TimeNs> {
  const withoutEffect = new Set(missing.map(({ submission }) => submission));
  const done = submissions.all.filter((submission) => submission.accepted !== null && !withoutEffect.has(submission));
  return new Map(done.map(({ key, submits }) => [key, submits[0].callNs]));
}

const lastUnseenRetryNs = ({ others }: History): TimeNs | undefined =>
  effectsAwaited.in(others).findLast(({ detail }) => detail.is_retry_unseen === true)?.time;

/** Whether a whole bound has once passed without a retry. Further retries are then awaited only at the end of the run. */
export const seemsNotToRetry = (history: History): boolean => lastUnseenRetryNs(history) !== undefined;

/** Whether the last call of some id on some route had no success, and its retry was not yet awaited in vain. */
function hasUnansweredCall({ calls: allCalls, promise, submissions }: Effects, history: History): boolean {
  const { others } = history;
  // A conflict tells its caller nothing, so the retry of the held call is still to come.
  const calls = allCalls.filter(({ result }) => result !== "conflict");
  const awaitedNs = lastUnseenRetryNs(history) ?? 0;
  const recent = calls.filter(({ timeNs }) => timeNs > awaitedNs);
  const lastCalls = new Map(
    recent.flatMap((call) => call.ids.map((id) => [`${id} ${call.route}`, { ...call, id }] as const)),
  );
  const abandoned = callAbandoned.in(others);

  // An application that has looked an id up after its call knows the outcome, and need not try again.
  const lookups = recent.filter(({ result, trouble }) => result === "lookup" && trouble === undefined);

  return [...lastCalls.values()].some(({ id, route, trouble, timeNs }) => {
    if (trouble === undefined || trouble === "refuse-id-for-good" || submissions.find(String(id), null) === undefined)
      return false;
    if (lookups.some((lookup) => lookup.timeNs > timeNs && lookup.ids.includes(id))) return false;
    // The retry of a refused call is the first effect at the service, but may be the second one that the client lists.
    if (trouble !== "hold") return !isRefusal(trouble) || judgesListings(promise);

    const heldCount = calls.filter((call) => call.trouble === "hold" && call.ids.includes(id)).length;
    const abandonedNs = abandoned.filter(({ detail }) => detail.ids.includes(id)).map(({ time }) => time);
    if (abandonedNs.length < heldCount) return false;

    // A held call that is carried out late enters the history only then, which may be after its own retry.
    const later = calls.filter((call) => call.timeNs > Math.max(...abandonedNs) && call.ids.includes(id));
    return !later.some((call) => call.route === route && call.trouble === undefined);
  });
}

function mentionsOf({ promise, calls, sequences, submissions }: Effects): ReadonlyMap<string, number> {
  const listings = sequences.filter(({ listing }) => listing !== null);
  const lists = [
    ...(judgesCalls(promise) ? [calls.flatMap(({ ids }) => ids.map(String))] : []),
    ...listings.map(({ occurrences }) => occurrences.map(({ id }) => id)),
  ];

  const mentions = new Map<string, number>();
  for (const ids of lists) {
    const counts = new Map<string, number>();
    for (const id of ids) counts.set(id, (counts.get(id) ?? 0) + 1);
    for (const [id, count] of counts)
      if (count > (mentions.get(id) ?? 0) && submissions.find(id, null) !== undefined) mentions.set(id, count);
  }
  return mentions;
}
