// The progress of a run, as plain values for the command line and tests.
import { timingOf, type ActiveFault } from "../nemesis/index.js";
import type { Plan } from "../cluster/index.js";

export interface Progress {
  readonly phase: "boot" | "load" | "quiet" | "check" | "report";
  readonly elapsedMs: number;
  readonly timeLimitMs: number;
  readonly ok: number;
  readonly fail: number;
  readonly info: number;
  readonly active: readonly Pick<ActiveFault, "kind" | "targets">[];
  readonly faultsConfirmed: number;
  /** Null: as many as the system has time for, or as triggers add. */
  readonly faultsPlanned: number | null;
}

export interface RunObserver {
  /** Receives a line about the boot, a fault or a problem. */
  note(text: string): void;
  progress(progress: Progress): void;
}

export const silentObserver: RunObserver = { note: () => undefined, progress: () => undefined };

/** Progress of a plan that has not done anything yet. */
export function noProgress(plan: Plan, phase: Progress["phase"]): Progress {
  return {
    phase,
    elapsedMs: 0,
    timeLimitMs: plan.time_limit_ms,
    ok: 0,
    fail: 0,
    info: 0,
    active: [],
    faultsConfirmed: 0,
    faultsPlanned: timingOf(plan.nemesis) === "timetable" ? plan.nemesis.faults.length : null,
  };
}

const count = new Intl.NumberFormat("en-US");

const columns = 79;

/** One line that fits a terminal of 80 columns. */
export function progressLine(progress: Progress): string {
  const { phase, elapsedMs, timeLimitMs, ok, fail, info, active, faultsConfirmed, faultsPlanned } = progress;
  if (phase === "check") return "judging the stored history";
  if (phase === "report") return "writing the report";
  if (phase === "boot") return "starting the nodes";
  const seconds = (elapsedMs / 1000).toFixed(0);
  const clock = phase === "load" ? `${seconds} of ${(timeLimitMs / 1000).toFixed(0)} s` : `${seconds} s, ending`;
  const done = ok + fail + info;
  const unanswered = fail + info === 0 ? "" : ` (${count.format(ok)} ok)`;
  const head = `${clock}  ${count.format(done)} operations${unanswered}  ${faultsConfirmed}${faultsPlanned === null ? "" : ` of ${faultsPlanned}`} faults`;
  if (active.length === 0) return head;
  // Show targets if they fit, else kinds, else the count.
  const full = active.map(({ kind, targets }) => `${kind} ${targets.join(",")}`);
  const kinds = active.map(({ kind }) => kind);
  const ways = [full.join(", "), kinds.join(", "), `${active.length} faults`].map((now) => `${head}  now ${now}`);
  return ways.find((way) => way.length <= columns) ?? head;
}
