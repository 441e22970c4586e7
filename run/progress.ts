// The progress of a run, as plain values for the command line and tests.
import { faultsOf, isBackToBack, type ActiveFault } from "../nemesis/index.js";
import { plural } from "../common/index.js";
import type { Plan } from "./prepare/plan.js";

export interface Progress {
  /** `quiet` lasts from the time limit of the load until the final reads. It covers the heal and the settling. */
  readonly phase: "boot" | "load" | "quiet" | "final-read" | "check" | "report";
  /** The time since the load began. */
  readonly elapsedMs: number;
  readonly timeLimitMs: number;
  /** The number of operations with each outcome so far. */
  readonly ok: number;
  readonly fail: number;
  readonly info: number;
  /** The faults that are on now. */
  readonly active: readonly Pick<ActiveFault, "kind" | "targets" | "stage">[];
  readonly faultsConfirmed: number;
  /**
   * Null if the number is not known in advance, because faults follow the system's recovery or react to its messages.
   */
  readonly faultsPlanned: number | null;
}

/** Receives reports of what a run is doing. */
export interface RunObserver {
  /** Receives a line about the boot, a fault or a problem. */
  note(text: string): void;
  /** Receives the lines that only a log needs, such as the time of the boot. Without this method, they go to `note`. */
  routine?(text: string): void;
  /** Receives the progress at each new phase, and several times a second during the load. */
  progress(progress: Progress): void;
}

export function noteRoutine(observer: RunObserver, text: string): void {
  if (observer.routine === undefined) observer.note(text);
  else observer.routine(text);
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
    faultsPlanned: plan.nemesis.type === "trials" && !isBackToBack(plan.nemesis) ? faultsOf(plan.nemesis).length : null,
  };
}

const countFormat = new Intl.NumberFormat("en-US");

const maxLineLength = 79;

/** One line that fits a terminal of 80 columns, such as "12 of 30 s  2,400 operations  3 of 8 faults  now kill n1". */
export function progressLine(progress: Progress): string {
  const { phase, elapsedMs, timeLimitMs, ok, fail, info, active, faultsConfirmed, faultsPlanned } = progress;
  if (phase === "check") return "judging the stored history";
  if (phase === "report") return "writing the report";
  if (phase === "boot") return "starting the nodes";

  const seconds = (elapsedMs / 1000).toFixed(0);
  const clock = {
    load: `${seconds} of ${(timeLimitMs / 1000).toFixed(0)} s`,
    quiet: `${seconds} s, recovering`,
    "final-read": `${seconds} s, final reads`,
  }[phase];
  const okCount = fail + info === 0 ? "" : ` (${countFormat.format(ok)} ok)`;
  const operations = `${countFormat.format(ok + fail + info)} operations${okCount}`;
  const faults =
    faultsPlanned === null
      ? plural(faultsConfirmed, "fault")
      : `${faultsConfirmed} of ${plural(faultsPlanned, "fault")}`;
  const line = `${clock}  ${operations}  ${faults}`;
  if (active.length === 0) return line;

  // Show the active faults with their targets if that fits, else their kinds, else their number.
  const withTargets = active.map(({ kind, targets }) => `${kind} ${targets.join(",")}`).join(", ");
  const kinds = active.map(({ kind }) => kind).join(", ");
  // A fault that is being healed ends only when its nodes are ready again, which may take much longer than the fault.
  const verb = active.every(({ stage }) => stage === "heal-requested") ? "healing" : "now";
  const candidates = [withTargets, kinds, plural(active.length, "fault")].map((text) => `${line}  ${verb} ${text}`);
  return candidates.find((candidate) => candidate.length <= maxLineLength) ?? line;
}
