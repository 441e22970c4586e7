// Tells whether the first ids of a run went all the way and came to rest, before any fault.
//
// If they did not, the test itself is broken. A worker that cannot use the provider's answer sends its id again and
// again. With an idempotency key that would look valid, and without one like a duplicate, and both verdicts would be wrong:
//
//   at rest     submit ── call ─────────────────────────────┤ first fault
//   restless    submit ── call ── call ── call ── call ── ca┤
import { formatDuration, plural } from "../../../common/index.js";
import { nodeEvents, runnerEvents, type HistoryEvent, type TimeNs } from "../../../history/index.js";
import { unknownReason, type UnknownReason } from "../../../checker/index.js";
import { deliveryOf, judgesCalls } from "./promise.js";
import { hasSucceeded, routeOf } from "./routes.js";
import type { Effects, TimedCall } from "./submissions.js";
import { effectsAwaited } from "./events.js";
import { firstIdCause } from "../causes.js";

/** So many ids must behave alike. A single one may have met a worker that was still starting. */
const comparedCount = 3;
/** An id is not yet restless with fewer calls. A plain bug sends it twice. */
const minRestlessCalls = 3;
/** A series of calls has ended after this many times its longest pause, because a back-off may double that pause. */
const pausesUntilRest = 2.5;
/** A node with fewer exits may only have started before its database. */
const minExitsOfLoop = 3;

/** For each of the first ids, its longest series of successful calls on one route before any fault. */
export function firstSeriesOf({ calls, submissions, firstFaultNs }: Effects): readonly (readonly TimedCall[])[] {
  const submittedIdsOf = ({ ids }: TimedCall): string =>
    ids.filter((id) => submissions.find(String(id), null)?.submits.length === 1).join();
  const answered = calls.filter(({ status }) => status !== undefined);
  const calm = answered.filter(
    (call) => call.timeNs < firstFaultNs && hasSucceeded(call) && submittedIdsOf(call) !== "",
  );

  return [...Map.groupBy(calm, submittedIdsOf).values()].slice(0, comparedCount).map((ofId) => {
    const byRoute = [...Map.groupBy(ofId, routeOf).values()];
    return byRoute.toSorted((one, other) => other.length - one.length)[0] ?? [];
  });
}

/** When a series counts as ended, unless another call comes by then. */
export function restNsOf(series: readonly TimedCall[], minQuietNs: number): TimeNs {
  const pausesNs = series.map(({ timeNs }, index) => timeNs - (series[index - 1]?.timeNs ?? timeNs));
  const longestPauseNs = pausesNs.reduce((longest, pauseNs) => Math.max(longest, pauseNs), 0);
  return (series.at(-1)?.timeNs ?? 0) + Math.max(minQuietNs, pausesUntilRest * longestPauseNs);
}

const reason = (message: string, advice: string): UnknownReason => ({
  ...unknownReason(firstIdCause.name, message),
  advice: `${advice} (docs/applications.md#the-outside-service)`,
});

export const adviceOnAnswers =
  "let the application get the answer that its provider would give: name your mock in x-minos.outside, or state the answer in the workload's option routes";
export const adviceOnSteps = "If these calls are different steps, tell them apart in the workload's option routes.";

const countOf = (values: readonly unknown[]): number => new Set(values).size;

const stallIn = (others: readonly HistoryEvent[]) =>
  runnerEvents(others, "stalled").find(({ detail }) => detail.of === "first-id");

/** Until when Minos has watched the first ids without any fault. */
export function calmUntilNs({ firstFaultNs, calls }: Effects, others: readonly HistoryEvent[]): TimeNs {
  if (firstFaultNs !== Infinity) return firstFaultNs;

  const lastWait = stallIn(others) ?? effectsAwaited.in(others).at(-1);
  return lastWait?.time ?? calls.at(-1)?.timeNs ?? 0;
}

/** Says why the repeats of the first ids up to `endNs` show a mistake in the set-up, or returns null if they do not. */
export function whyRestless(effects: Effects, endNs: TimeNs): UnknownReason | null {
  const allSeries = firstSeriesOf(effects);
  const [series = []] = allSeries;
  const [first] = series;
  if (first === undefined) return null;

  const { promise } = effects;
  const looksDuplicated = ([, second]: readonly TimedCall[]): boolean =>
    judgesCalls(promise) && second?.result === "carried-out" && deliveryOf(promise, second.route) !== "at-least-once";
  const goesOn = (calls: readonly TimedCall[]): boolean => restNsOf(calls, 0.5e9) > endNs;

  // Several workers that each send an id once are a bug, and no retries.
  const isRetried = (calls: readonly TimedCall[]): boolean =>
    calls.length >= minRestlessCalls && calls.length > countOf(calls.map(({ caller }) => caller));
  const hasSteps = (calls: readonly TimedCall[]): boolean =>
    looksDuplicated(calls) && countOf(calls.map(({ path, digest }) => `${path} ${digest}`)) === calls.length;

  const seen = `before any fault, ${plural(series.length, "call")} of ${routeOf(first)} named the id ${first.ids[0]}`;
  if (
    allSeries.length === comparedCount &&
    allSeries.every((calls) => hasSteps(calls) && !(isRetried(calls) && goesOn(calls)))
  )
    return reason(
      `${seen}, each with another path or body, and the next ids fared alike, so Minos cannot tell steps from duplicates`,
      `if they are steps, give each a route with its path, or with a word that only its calls contain, as in the workload's option routes: {"${first.method} * shipped": {"effect": true}}; otherwise the application repeats its work even without a fault`,
    );
  if (allSeries.every((calls) => isRetried(calls) && (goesOn(calls) || looksDuplicated(calls))))
    return reason(
      `${seen}, although each was answered with a success, so the application seems to accept none of the answers`,
      adviceOnAnswers,
    );
  return null;
}

/** The reason of a run that has waited in vain for its first id, or null. `noEffect` says why no effect was seen. */
export function whyNoFaultBegan(others: readonly HistoryEvent[], noEffect: UnknownReason | null): UnknownReason | null {
  const stall = stallIn(others);
  if (stall === undefined) return null;

  const seen = `no id went all the way and came to rest within ${formatDuration(stall.detail.bound_ms)}, so no fault began`;

  // A worker that may exit is started again each time, so nothing else would tell that it has never worked.
  const exits = nodeEvents(others, "exited").filter(({ time }) => time <= stall.time);
  const looping = [...Map.groupBy(exits, ({ node }) => node)].find(([, ofNode]) => ofNode.length >= minExitsOfLoop);
  if (looping !== undefined) {
    const [node, { length: exitCount }] = looping;
    const message = `${seen}: ${node} has exited ${exitCount} times`;
    return {
      ...unknownReason(firstIdCause.name, message),
      advice: `read why in nodes/${node}/log.txt of the run's folder`,
    };
  }

  if (noEffect === null) return unknownReason(firstIdCause.name, seen);
  return { ...noEffect, ...unknownReason(firstIdCause.name, `${seen}: ${noEffect.message}`) };
}
