// Doubts about what the checker of schedules takes for granted: that the stated period is right, and that each tick says when it was due.
import { plural } from "../../../common/index.js";
import { unknownReason, type UnknownReason } from "../../../checker/index.js";
import type { HistoryEvent } from "../../../history/index.js";
import { serviceCalled } from "../effects/events.js";
import type { Schedule, Tick } from "./ticks.js";

export const unseenReason = (message: string, advice: string): UnknownReason => ({
  ...unknownReason("no-observation", message),
  advice: `${advice} (docs/applications.md#exclusive-and-scheduled-jobs)`,
});

/** It takes this many ticks to show a rhythm. */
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

/** Says that a job has made calls without a due time, which may be repeats. Returns null if none has. */
export function whyTicksAreUndated({ jobs }: Schedule, events: readonly HistoryEvent[]): UnknownReason | null {
  const routes = new Set(jobs.flatMap(([first]) => first?.call?.route ?? []));
  const undated = serviceCalled
    .in(events)
    .map(({ detail }) => detail)
    .filter((call) => call.result === "carried-out" && call.due_ms === undefined && routes.has(call.route ?? ""))
    .filter((call) => call.places?.length === 0);

  const [first] = undated;
  if (first === undefined) return null;
  return unseenReason(
    `${plural(undated.length, "call")} of ${first.route} stated no due time that Minos can read, so they may be repeats`,
    "let each tick send scheduled_at, also one that catches up or tries again",
  );
}
