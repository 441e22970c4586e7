// Doubts about what the checker of schedules takes for granted: that the stated period is right, that each tick says when it was due,
// and that Minos has seen each tick.
import { plural } from "../../../common/index.js";
import { maxShown, unknownReason, type UnknownReason } from "../../../checker/index.js";
import type { HistoryEvent } from "../../../history/index.js";
import { whyTurnedAway } from "../effects/calls.js";
import { serviceCalled } from "../effects/events.js";
import { hasSucceeded } from "../effects/routes.js";
import type { TimedCall } from "../effects/submissions.js";
import type { Schedule, Tick } from "./ticks.js";

export const unseenReason = (message: string, advice: string): UnknownReason => ({
  ...unknownReason("no-observation", message),
  advice: `${advice} (docs/applications.md#exclusive-and-scheduled-jobs)`,
});

/** A schedule shows its rhythm only if it has had at least this many ticks. */
export const minTicksOfRhythm = 5;
/** A rhythm holds for this share of the gaps, within this share of its length. Two instances that both tick make two lengths. */
const rhythm = { share: 0.75, tolerance: 0.1 };
/** Ticks that are closer than this belong together, whatever the period is. */
const minPeriodMs = 50;

/** The period that a job's ticks keep, if it is so much shorter than the stated one that they would pass for repeats. */
export function shorterPeriodMsOf(ticks: readonly Tick[], { periodMs }: Schedule): number | null {
  const duesMs = [...new Set(ticks.map(({ dueMs }) => dueMs))].toSorted((one, other) => one - other);
  const gapsMs = duesMs.slice(1).map((dueMs, index) => dueMs - (duesMs[index] ?? 0));
  const medianMs = gapsMs.toSorted((one, other) => one - other)[gapsMs.length >> 1] ?? 0;
  if (duesMs.length < minTicksOfRhythm || medianMs < minPeriodMs || medianMs >= periodMs / 2) return null;

  const steady = gapsMs.filter((gapMs) => Math.abs(gapMs - medianMs) <= rhythm.tolerance * medianMs);
  return steady.length >= rhythm.share * gapsMs.length ? medianMs : null;
}

export function whyPeriodIsDoubtful(schedule: Schedule): UnknownReason | null {
  const [periodMs] = schedule.jobs.flatMap((ticks) => shorterPeriodMsOf(ticks, schedule) ?? []);
  if (periodMs === undefined) return null;
  return unseenReason(
    `the ticks of a job were due steadily every ${periodMs} ms, but the stated period is ${schedule.periodMs} ms`,
    "state the period of your schedule in the option period_ms; if it is right, several instances may tick in turn",
  );
}

/** The calls that may be ticks. If the client lists the ticks, Minos ignores the calls. */
function callsIn({ jobs }: Schedule, events: readonly HistoryEvent[]): readonly TimedCall[] {
  if (jobs[0]?.[0]?.call === undefined) return [];
  return serviceCalled.in(events).map(({ time, detail }) => ({ ...detail, timeNs: time }));
}

/** Whether a call has changed something, and belongs to neither a period nor an id. */
const isUndated = (call: TimedCall): boolean =>
  call.result === "carried-out" && call.due_ms === undefined && call.places?.length === 0 && call.is_login !== true;

const routesOf = ({ jobs }: Schedule): ReadonlySet<string | undefined> =>
  new Set(jobs.map(([first]) => first?.call?.route));

/** Says that a job has made calls without a due time, which may be repeats. Returns null if none has. */
function whyUndated(calls: readonly TimedCall[], schedule: Schedule): UnknownReason | null {
  const routes = routesOf(schedule);
  const undated = calls.filter((call) => isUndated(call) && routes.has(call.route));

  const [first] = undated;
  if (first === undefined) return null;
  return unseenReason(
    `${plural(undated.length, "call")} of ${first.route} stated no due time that Minos can read, so they may be repeats`,
    "let each tick send scheduled_at, also one that catches up or tries again",
  );
}

function whyUnread(calls: readonly TimedCall[]): UnknownReason | null {
  const unread = calls.filter((call) => call.unread_body === true && call.due_ms === undefined);

  const [first] = unread;
  if (first === undefined) return null;
  return unseenReason(
    `Minos could not read ${plural(unread.length, "call")}, such as one of ${first.caller}, so they may be repeats`,
    "let the job call without TLS, and with at most 16 MiB; or give the client the function ticks",
  );
}

/** Says that all ticks of one job or of one node were turned away, so that none of them could have been a repeat. */
function whyAllFail(calls: readonly TimedCall[]): UnknownReason | null {
  const attempts = calls.filter((call) => call.due_ms !== undefined && call.result !== "refused");
  const groups = [...Map.groupBy(attempts, ({ route }) => route), ...Map.groupBy(attempts, ({ caller }) => caller)];
  const failing = groups.find(([, alike]) => alike.length >= minTicksOfRhythm && !alike.some(hasSucceeded));
  return whyTurnedAway(failing?.[1] ?? []);
}

/** Says why the ticks that Minos has judged may not be all, or returns null. */
export function whyTicksAreUnseen(schedule: Schedule, events: readonly HistoryEvent[]): UnknownReason | null {
  const calls = callsIn(schedule, events);
  return whyUnread(calls) ?? whyUndated(calls, schedule) ?? whyAllFail(calls);
}

/** Names the routes on which the application has changed something again and again, and that have no tick. */
export function warningsOfOtherRoutes(schedule: Schedule, events: readonly HistoryEvent[]): readonly string[] {
  const routes = routesOf(schedule);
  const others = callsIn(schedule, events).filter((call) => isUndated(call) && !routes.has(call.route));
  return [...Map.groupBy(others, ({ route }) => route)]
    .filter(([, calls]) => calls.length > 1)
    .slice(0, maxShown)
    .map(
      ([route]) =>
        `the calls of ${route} state no due time, so they are not judged; send scheduled_at with them, or give the route effect: false`,
    );
}
