// Calls the hooks of the checks between trials, for one check at a time. check.ts explains what a check is.
import { resultOf, systemViolation, type Checker, type Violation } from "../../../checker/index.js";
import type { HistoryEvent, TimeNs } from "../../../history/index.js";
import type { Sequence, TimeForChecks } from "../../../nemesis/index.js";
import type { CompletedCheck, SkippedCheck } from "../../run-record.js";
import { Aftermath } from "./aftermath.js";
import type { Check, CheckContext, CreateCheck, Outage } from "./check.js";

/** Why a check was left out, and what would make room for it. */
export type Obstacle = Pick<SkippedCheck, "because" | "advice">;

export const nextFaultWasDue: Obstacle = {
  because: "the fixed time of the next fault had come",
  advice: "leave more time between the faults of the plan, or give them no fixed times (docs/faults.md#trials)",
};
export const needNotRecover: Obstacle = { because: "the system does not promise to recover from its faults" };

/** The checks of one run. */
export class TrialChecks {
  /** What was left out after each trial. The judge lists it as not tested. */
  readonly skipped: SkippedCheck[] = [];
  /** The checks that have looked after each trial. A regression requires again the one that has found its bug. */
  readonly completed: CompletedCheck[] = [];
  /** Whether a check has waited in vain for progress. */
  hasStalled = false;
  /** Whether a check has found a server that does not serve, or a key that accepts no write. */
  hasOutage = false;
  readonly #context: CheckContext;
  readonly #checks: readonly Check[];
  /** The first violation that each check has returned, by the check's name. */
  readonly #violations = new Map<string, Violation>();
  /** Whether a check has seen a violation since the checks of the latest trial began. */
  #hasSeenViolation = false;

  constructor(context: Omit<CheckContext, "aftermath">, rows: readonly CreateCheck[]) {
    this.#context = {
      ...context,
      aftermath: new Aftermath(context.watch.groups, context.system.services, context.isVirtual),
      onViolation: (violation) => {
        this.#hasSeenViolation = true;
        context.onViolation(violation);
      },
    };
    this.#checks = rows.flatMap((create) => create(this.#context) ?? []);
  }

  get holdsSweep(): boolean {
    return this.#checks.some((check) => check.holdsSweep === true);
  }

  /** The hook of the check that chooses the trials, if there is one. */
  get choiceOfTrials(): Pick<Check, "takesTrial"> {
    const chooser = this.#checks.find((check) => check.takesTrial !== undefined);
    return chooser?.takesTrial === undefined ? {} : { takesTrial: chooser.takesTrial.bind(chooser) };
  }

  /** The checkers that bring the findings of the checks into the verdict. */
  get checkers(): readonly Checker[] {
    const ofViolations = [...this.#violations].map(([name, violation]) => ({
      name,
      check: () => resultOf(name, [violation]),
    }));
    return [...this.#checks.flatMap((check) => check.checker ?? []), ...ofViolations];
  }

  see(event: HistoryEvent): void {
    this.#context.aftermath.see(event);
    for (const check of this.#checks) check.see?.(event);
  }

  async beforeFirstTrial(signal: AbortSignal): Promise<void> {
    for (const check of this.#checks) this.hasStalled ||= (await check.beforeFirstTrial?.(signal)) === "stalled";
  }

  async beforeLaterTrial(signal: AbortSignal): Promise<void> {
    if (this.#obstacleToAll({ signal, stopped: signal }) !== null) return;

    for (const check of this.#checks) {
      const outage = await check.beforeLaterTrial?.(signal);
      if (outage !== undefined) return this.#noteOutage(outage);
    }
  }

  async beforeIdleSequence(sequence: Sequence, signal: AbortSignal): Promise<void> {
    for (const check of this.#checks) await check.beforeIdleSequence?.(sequence, signal);
  }

  /** No system owes its work while a fault may still be on. The checks after the trial then say that they were left out. */
  async whileLoadIsStopped(stoppedNs: TimeNs, signal: AbortSignal): Promise<void> {
    if (this.#obstacleToAll({ signal, stopped: signal }) !== null) return;

    for (const check of this.#checks)
      this.hasStalled ||= (await check.whileLoadIsStopped?.(stoppedNs, signal)) === "stalled";
  }

  async afterSequence(signal: AbortSignal): Promise<void> {
    for (const check of this.#checks) await check.afterSequence?.(signal);
  }

  async whenServed(signal: AbortSignal): Promise<void> {
    for (const check of this.#checks) await check.whenServed?.(signal);
  }

  /**
   * Checks the system after a trial, and notes each check that cannot look. A violation ends the checks of its trial,
   * because the later ones would only see its consequences.
   */
  async afterTrial(trial: number, time: TimeForChecks): Promise<void> {
    this.#hasSeenViolation = false;

    for (const check of this.#checks) {
      if (check.afterTrial === undefined || this.hasStalled) continue;

      const hadOutage = this.hasOutage;
      const obstacle = this.#obstacleToAll(time) ?? (await this.#check(check, time));
      const endsChecks = this.#hasSeenViolation || this.hasStalled;
      const hasObjected = endsChecks || this.hasOutage !== hadOutage;
      if (hasObjected || (obstacle === null && !time.stopped.aborted))
        this.completed.push({ trial, name: check.name, hasObjected });

      if (endsChecks || time.stopped.aborted) return;
      if (obstacle === null) continue;

      const { task, isRequired } = check;
      this.skipped.push({ trial, task, ...obstacle, ...(isRequired && { isRequired }) });
    }
  }

  #obstacleToAll({ signal }: TimeForChecks): Obstacle | null {
    const { system, aftermath } = this.#context;
    if (system.guaranteesRecovery === false) return needNotRecover;
    if (!aftermath.isHealed) return { because: "a fault was not seen to end" };
    return signal.aborted ? nextFaultWasDue : null;
  }

  /** Makes one check. Returns what has kept it from looking, or null. */
  async #check(check: Check, time: TimeForChecks): Promise<Obstacle | null> {
    const { name } = check;
    const { recording, onViolation } = this.#context;
    const outcome = await check.afterTrial?.(time);
    if (outcome === undefined) return time.signal.aborted ? nextFaultWasDue : null;
    this.hasStalled ||= outcome === "stalled";
    if (typeof outcome === "string") return null;
    if ("skippedBecause" in outcome) return { because: outcome.skippedBecause };
    if (!("violation" in outcome)) {
      // The later checks still look, because they may find the certain cause, such as a stuck replica.
      this.#noteOutage(outcome);
      return null;
    }

    const { class: className, message } = outcome.violation;
    const violation = systemViolation(className, name, "trial", recording.nowNs(), message);
    if (!this.#violations.has(name)) this.#violations.set(name, violation);
    onViolation(violation);
    return null;
  }

  #noteOutage(outage: Outage): void {
    if (!this.hasOutage) this.#context.onOutage(outage);
    this.hasOutage = true;
  }
}
