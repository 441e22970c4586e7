// Waits until a schedule goes on after the faults, and has made up for the periods that it owes (docs/applications.md#exclusive-and-scheduled-jobs). A run
// does so after each trial, because the next kill could free a scheduler that is stuck, and at its end.
//
// Each new tick that is needed, and each period that is made up for, starts the bound anew. At the end of a run, the wait
// also leaves time for the work that may come a second time: that of a killed worker, and that of a disturbed call.
import { missingPeriodsIn, progressOf, scheduleIn } from "../schedule/ticks.js";
import { ticksOfRecovery } from "../schedule/schedule.js";
import { nodeEvents, type History, type TimeNs } from "../../../history/index.js";
import { awaitProgress, type Progress } from "../../../run/index.js";
import { clockOfHistory, type LateEffectsOptions } from "./late-effects.js";
import { effectsAwaited, serviceCalled } from "../effects/events.js";

/** The lock of a dead scheduler should have run out after this many leases. */
const leasesToRecover = 2;
const pausesMs = { first: 250, longest: 250 };

/** Waits, and records how the wait has ended. Records nothing if the run is interrupted. */
export async function awaitLateTicks(options: LateEffectsOptions): Promise<void> {
  await options.look();
  const schedule = scheduleSoFar(options.history);
  if (schedule === null) return;

  await awaitProgress(scheduleProgress(options, schedule.periodMs), clockOfHistory(options), options.interrupted);
}

const scheduleSoFar = (history: History) =>
  scheduleIn(
    history.where(() => true),
    history.others,
  );

function scheduleProgress(options: LateEffectsOptions, periodMs: number): Progress {
  const { history, recording, bound, leaseMs = 0 } = options;
  const beganNs = recording.nowNs();
  const boundMs = Math.max(bound.bound_ms, leasesToRecover * leaseMs) + periodMs;

  return {
    boundMs,
    pausesMs,
    async look() {
      const lookedNs = recording.nowNs();
      await options.look();
      const schedule = scheduleSoFar(history);
      if (schedule === null) return [{}];

      // The ticks of a job that shows up only now must not prolong the wait, because there may be a new path each time.
      const jobs = schedule.jobs.filter(([first], index) => index === 0 || (first?.seenNs ?? 0) <= beganNs);
      const owedCounts = jobs.flatMap((ticks) => {
        const { newTickCount, gaps } = progressOf(ticks, schedule, beganNs);
        return [Math.max(0, ticksOfRecovery - newTickCount), missingPeriodsIn(gaps)];
      });
      const hasArrived = owedCounts.length > 0 && owedCounts.every((count) => count === 0);
      if (!hasArrived) return [{ position: owedCounts.join() }];

      const mayRepeat = options.isLast && schedule.promise !== "at-least-once" && lookedNs < repeatsDueByNs(options);
      return mayRepeat ? [] : "done";
    },
    record({ outcome }) {
      const wait = { ...bound, bound_ms: boundMs, began_ns: beganNs };
      const detail = { ...wait, outcome: outcome === "done" ? "arrived" : "stopped" } as const;
      recording.record(effectsAwaited.of(detail));
    },
  };
}

/** The time by which any work that a fault has interrupted should have been tried again. */
function repeatsDueByNs({ history: { others }, bound, leaseMs }: LateEffectsOptions): TimeNs {
  const calls = serviceCalled.in(others).filter(({ detail }) => detail.due_ms !== undefined);
  const lastCalls = new Map(
    calls.map((call) => [`${call.detail.route} ${call.detail.path} ${call.detail.due_ms}`, call]),
  );
  const disturbed = [...lastCalls.values()].filter(
    ({ detail }) => detail.trouble !== undefined && detail.result !== "refused",
  );

  const exitNs = nodeEvents(others, "exited").at(-1)?.time ?? -Infinity;
  const returnMs = leaseMs === undefined ? bound.bound_ms : leasesToRecover * leaseMs;
  return Math.max(exitNs + returnMs * 1e6, ...disturbed.map(({ time }) => time + bound.bound_ms * 1e6));
}
