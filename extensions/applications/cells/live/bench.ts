// What the stages of the cells share: the means to submit an id, to wait for something, and to ask the checker.
import { growingRun } from "../../../../checker/index.js";
import { boundOf, type CheckContext, type Questions, type RunningWorkload } from "../../../../run/index.js";
import { failuresOfIds, type IdVerdicts } from "../../effects/checker.js";
import { effectsPromised, type EffectsPromise } from "../../effects/events.js";
import { backlogOf, mayDropIds, type Backlog } from "../../progress/backlog.js";
import { questionsOnWork } from "../../progress/check.js";
import { awaitLateEffects } from "../../progress/late-effects.js";
import type { FollowedId, FollowedIds } from "./followed-ids.js";
import type { CellLoad, Order } from "./load.js";

export interface BenchParts {
  readonly context: CheckContext;
  readonly workload: RunningWorkload;
  readonly questions: Pick<Questions, "ask">;
  readonly ids: FollowedIds;
  readonly load: CellLoad;
}

const pollEveryMs = 10;

/** Ends the cells when the run is stopped, or when the application takes no more ids. */
export class CellsStopped extends Error {}

export class Bench {
  /** How long the latest wait for the effects has taken. */
  lastWaitMs = 0;

  constructor(
    private readonly parts: BenchParts,
    private readonly stopped: AbortSignal,
  ) {}

  get boundMs(): number {
    return this.parts.context.plan.recovery_bound_ms;
  }

  get promise(): EffectsPromise | undefined {
    return effectsPromised.in(this.parts.context.history.others)[0]?.detail;
  }

  get mayDropIds(): boolean {
    return mayDropIds(this.parts.context.history);
  }

  nowMs(): number {
    return this.parts.ids.nowMs();
  }

  /** Returns whether the condition has come to hold within the limit. Throws CellsStopped. */
  async until(holds: () => boolean | Promise<boolean>, limitMs: number, everyMs = pollEveryMs): Promise<boolean> {
    const giveUpMs = this.nowMs() + limitMs;
    for (;;) {
      if (this.stopped.aborted) throw new CellsStopped("the run was stopped");
      if (await holds()) return true;
      if (this.nowMs() >= giveUpMs) return false;
      await this.parts.context.runtime.delay(everyMs, this.stopped);
    }
  }

  /** Lets a moment pass. Throws CellsStopped. */
  async pause(): Promise<void> {
    await this.until(() => false, pollEveryMs);
  }

  /** Resolves when a fresh id is on its way. Throws CellsStopped. */
  async submit(order?: Order): Promise<FollowedId> {
    const { load, context } = this.parts;
    let submitted = undefined as FollowedId | undefined;
    void load.submit(order).then((followed) => {
      submitted = followed;
    });

    await this.until(() => submitted !== undefined, context.system.timing.bootTimeoutMs + this.boundMs, 2);
    if (submitted === undefined) throw new CellsStopped("no id could be submitted");
    return submitted;
  }

  /** Resolves when the submit of a fresh id has ended. */
  async submitAndWait(order?: Order): Promise<FollowedId> {
    const followed = await this.submit(order);
    await this.until(() => followed.outcome !== undefined, this.boundMs);
    return followed;
  }

  /** The accepted ids that have no effect so far, or lack one on some route. */
  async missingIds(): Promise<ReadonlySet<number>> {
    return (await this.backlog()).missingIds;
  }

  async backlog(): Promise<Backlog> {
    const { history, recording } = this.parts.context;
    const beganNs = recording.nowNs();
    await this.#list(this.stopped);
    return backlogOf(history, beganNs);
  }

  /** Makes the wait after which a missing effect is lost, and records it. If `isNeedless` aborts first, nothing is recorded. */
  async awaitEffects(isNeedless?: AbortSignal): Promise<void> {
    const { context, workload, questions } = this.parts;
    const { history, recording, runtime, plan, system } = context;
    const interrupted = AbortSignal.any([this.stopped, ...(isNeedless === undefined ? [] : [isNeedless])]);

    const beganMs = this.nowMs();
    await awaitLateEffects({
      history,
      recording,
      bound: boundOf(plan),
      leaseMs: system.timing.leaseMs,
      isLast: true,
      delay: (ms) => runtime.delay(ms, interrupted),
      look: async () => {
        await questions.ask(questionsOnWork(system.functions, workload), workload, interrupted);
        await this.#list(interrupted);
      },
      interrupted,
    });
    this.lastWaitMs = this.nowMs() - beganMs;
    if (this.stopped.aborted) throw new CellsStopped("the run was stopped");
  }

  /** What the checker says of each id by now. */
  verdicts(): IdVerdicts {
    const { history, system } = this.parts.context;
    return failuresOfIds(growingRun({ mode: "run", history, faults: [], initial: system.initialValue }));
  }

  async #list(signal: AbortSignal): Promise<void> {
    const { workload, questions } = this.parts;
    await questions.ask(workload.workload.readsOf?.(workload.keys(), workload.options) ?? [], workload, signal);
  }
}
