// Judges after each trial whether an application gets on with its work, and whether an election has a winner.
//
// The next fault could repair what the last one has broken: a kill frees a job that was claimed for ever, and a closed
// connection frees a leaked lock. So no further fault begins until the work of this trial is done, or the bound has
// passed. That also ties each loss to its trial.
//
//   trial 1 ─► the system serves ─► its effects arrive ─► trial 2 ─► the system serves ─► ··· the bound ··· ─► ✗
//
// The load could repair it too, so after some faults the same wait takes place without any load (run/execute/load/stopped-load.ts).
//
// This file only waits and records. extensions/applications/effects/, checker/recovery/progress.ts and the user's rule judge.
import { canonical, type ProgressSubject } from "../../../checker/index.js";
import { leadsFunction } from "../election/tenures.js";
import { settledFunction, type ClientRequest } from "../../../cluster/index.js";
import { type Operation, type RuleJudgement, type TimeNs } from "../../../history/index.js";
import {
  awaitProgress,
  boundOf,
  condition,
  signalOfWait,
  type Check,
  type CheckContext,
  type Progress,
  type Questions,
  type RunningWorkload,
} from "../../../run/index.js";
import { backlogOf, calmSinceNs, isFirstIdAtRest, isSettledSince, mayDropIds, seemsNotToRetry } from "./backlog.js";
import { awaitLateEffects, hasWaitedInVain } from "./late-effects.js";
import { awaitLateTicks } from "./late-ticks.js";
import { CheckpointRule } from "./checkpoint-rule.js";
import type { Workload } from "../../../workloads/index.js";
import { applicationSubject, electionSubject, firstIdSubject, workSubject } from "./stalls.js";
import { ruleJudged } from "../rule/events.js";

/** Whether the system under this workload goes on working after its answers. */
export const worksInBackground = (workload: Workload): boolean =>
  workload.awaitsEffects === true ||
  workload.awaitsTicks === true ||
  workload.asksRule === true ||
  workload.leaseMsOf !== undefined;

export function progressCheck(context: CheckContext): Check | null {
  const workload = context.workloads.find((running) => worksInBackground(running.workload));
  if (workload === undefined || context.openQuestions === undefined) return null;

  const waits = new ProgressWaits(context, workload, context.openQuestions());
  const hasFailed = (): boolean => ruleJudged.in(context.history.others).length > 0 || hasWaitedInVain(context.history);

  return {
    name: "progress",
    task: "wait until the system had finished its work",
    async whileLoadIsStopped(stoppedNs, signal) {
      await waits.withoutLoad(stoppedNs, signal);
      return hasFailed() ? "stalled" : "done";
    },
    async beforeFirstTrial(signal) {
      if (workload.workload.awaitsEffects === true) await waits.untilFirstIdRests(signal);
      return hasWaitedInVain(context.history) ? "stalled" : "done";
    },
    async afterTrial(time) {
      // A fault that makes waits of its own may have decided the run already.
      if (hasFailed()) return "stalled";

      const signal = signalOfWait(time, context);
      await waits.afterTrial(signal);
      if (hasFailed()) return "stalled";
      return signal.aborted ? undefined : "done";
    },
  };
}

/** Effects get this long under load. After that the load rests, so that a slow application can work its backlog off. */
const underLoadMs = 2_000;
/** After a rest, the load runs for as long again, but at most for this time, so that the next fault meets some work. */
const maxWarmUpMs = 1_000;
/** A lease may have to run out before anybody can lead again, so that wait is longer than the bound by this many. */
const leasesToRecover = 2;
/** A backlog that keeps shrinking gets at most this many bounds. */
const maxBounds = 10;
/** The first id is at rest once no call has named it for this long, or for half of the load so far if that is less. */
const firstIdQuietNs = 1.5e9;
const pausesMs = { first: 50, longest: 500 };

class ProgressWaits {
  /** When the last wait ended that has seen progress. */
  #wellNs = 0;
  readonly #rule: CheckpointRule;

  constructor(
    private readonly context: CheckContext,
    private readonly running: RunningWorkload,
    private readonly questions: Pick<Questions, "ask" | "untilIdle">,
  ) {
    this.#rule = new CheckpointRule(context);
  }

  async afterTrial(signal: AbortSignal): Promise<void> {
    const { workload, options } = this.running;
    const leaseMs = workload.leaseMsOf?.(options.own);

    if (leaseMs !== undefined) await this.#untilElected(leaseMs, signal);
    else if (workload.asksRule === true) await this.#atRest(() => this.#checkRule(signal), signal);
    else if (workload.awaitsTicks === true) await this.#untilTicks(signal);
    else await this.#untilEffects(signal);

    if (!signal.aborted) this.#wellNs = this.context.recording.nowNs();
  }

  /**
   * Waits for the work that was accepted before the load stopped. The bound for that work counts only once the system
   * serves again, and no write can show this now. So the system first gets a bound to give any sign of life.
   */
  async withoutLoad(stoppedNs: TimeNs, signal: AbortSignal): Promise<void> {
    const { workload } = this.running;
    if (workload.asksRule !== true && workload.awaitsEffects !== true) return;

    await this.questions.untilIdle(signal);
    let firstRead: number | undefined;
    if (workload.asksRule === true) {
      await this.#readAll(signal);
      firstRead = await this.#checkRule(signal);
    } else {
      await this.#untilWorkMoves(signal);
      await this.#awaitLateEffects(signal);
    }
    this.#recordCheckpoint(stoppedNs, firstRead);
  }

  /** Waits for at most a bound, until the application has no work left or has done some of it. */
  async #untilWorkMoves(signal: AbortSignal): Promise<void> {
    const { history, recording, plan } = this.context;
    const beganNs = recording.nowNs();
    let firstOwedCount: number | undefined;

    const hasMoved = async (): Promise<boolean> => {
      await this.#lookAtWork(signal);
      const owedCount = backlogOf(history, beganNs).owedSinceNs.length;
      firstOwedCount ??= owedCount;
      return owedCount < firstOwedCount || (isSettledSince(history, beganNs) ?? owedCount === 0);
    };
    await this.#holdsWithin(plan.recovery_bound_ms, hasMoved, signal);
  }

  /**
   * Faults say nothing about an application that does not finish its work without them (extensions/applications/effects/first-id.ts).
   * The load has run for a while by now, so a healthy application passes at the first look.
   */
  async untilFirstIdRests(signal: AbortSignal): Promise<void> {
    const { history, recording, plan, system } = this.context;
    const beganNs = recording.nowNs();

    const isAtRest = async (): Promise<boolean> => {
      await this.#readAll(signal);
      return isFirstIdAtRest(history, recording.nowNs(), Math.min(firstIdQuietNs, recording.nowNs() / 2));
    };
    if (!(await this.#holdsWithin(plan.recovery_bound_ms, isAtRest, signal)))
      return this.#recordStall(firstIdSubject, beganNs, signal);

    const questions = questionsOnWork(system.functions, this.running);
    if (questions.length === 0) return;

    const isSettled = async (): Promise<boolean> =>
      (await this.#ask(questions, signal)) && isSettledSince(history, beganNs) === true;
    await this.#atRest(async () => {
      if (!(await this.#holdsWithin(underLoadMs, isSettled, signal))) await this.#awaitLateEffects(signal);
    }, signal);
  }

  /**
   * A leader that has lost its lease may go on believing in it. So a yes counts only if its tenure is newer than the
   * last fault, or if a whole lease has passed since then.
   */
  async #untilElected(leaseMs: number, signal: AbortSignal): Promise<void> {
    const { history, recording, plan } = this.context;
    const beganNs = recording.nowNs();
    const faultEvents = history.others.filter((event) => event.type === "fault");
    const faultNs = faultEvents.findLast(({ stage }) => stage === "requested")?.time ?? 0;
    const trustedFromNs = calmSinceNs(history) + leaseMs * 1e6;

    const yesesBetween = (fromNs: TimeNs, toNs: TimeNs): readonly Operation[] =>
      [...history.where((index) => history.callNs(index) >= fromNs && history.callNs(index) < toNs)].filter(
        (answer) => answer.function === leadsFunction && answer.outcome === "ok" && answer.output !== null,
      );
    const tenureOf = ({ process, key, output }: Operation): string => canonical([process, key, output]);
    const oldTenures = new Set(yesesBetween(faultNs - leaseMs * 1e6, faultNs).map(tenureOf));

    const hasLeaders = (): boolean => {
      const yeses = yesesBetween(beganNs, Infinity).filter(
        (yes) => yes.callNs >= trustedFromNs || !oldTenures.has(tenureOf(yes)),
      );
      return this.running.keys().every((key) => yeses.some((yes) => yes.key === key));
    };
    if (await this.#holdsWithin(plan.recovery_bound_ms + leasesToRecover * leaseMs, hasLeaders, signal)) return;

    // An election that has never had a winner is a mistake in the set-up, which its checker reports.
    if (yesesBetween(0, beganNs).length > 0) this.#recordStall(electionSubject, beganNs, signal);
  }

  /** Returns the index of the first read of the settled system, or undefined if there are no such reads. */
  async #checkRule(signal: AbortSignal): Promise<number | undefined> {
    const { history, recording, plan, system } = this.context;
    const settles = system.clientRule?.settles === true;
    if (settles && !(await this.#untilSettled(signal))) return undefined;

    let firstRead: number | undefined;
    let broken = null as RuleJudgement | null;
    let isDecided = false;
    const decides = async (): Promise<boolean> => {
      const index = history.length;
      firstRead = (await this.#readAll(signal)) ? index : undefined;
      broken = firstRead === undefined ? null : await this.#rule.violatedWithFinalReadsFrom(firstRead);
      // Without `settled`, these reads may only have come too early, so they are repeated up to the bound.
      const isPast = ({ operations }: RuleJudgement["violations"][number]): boolean =>
        operations.length > 1 && operations.every((operation) => operation < index);
      isDecided = broken === null || settles || broken.violations.some(isPast);
      return isDecided;
    };
    await this.#holdsWithin(plan.recovery_bound_ms, decides, signal);

    const isCertain = isDecided || !signal.aborted;
    if (broken !== null && isCertain) recording.record(ruleJudged.of(broken));
    return firstRead;
  }

  /** A load that is too fast leaves a backlog. So each change in what the system's reads answer counts as a move. */
  async #untilSettled(signal: AbortSignal): Promise<boolean> {
    const { history, recording, runtime, plan } = this.context;
    const beganNs = recording.nowNs();
    const boundMs = plan.recovery_bound_ms;

    // The reads of all keys take time and fill the history, so the state is read only twice in a bound.
    let readDueMs = runtime.nowMs() + boundMs / 2;
    let state: string | undefined;
    let changeCount = 0;

    const look: Progress["look"] = async () => {
      await this.#ask([{ function: settledFunction, key: null, input: null }], signal);
      if (isSettledSince(history, beganNs) !== false) return "done";

      if (runtime.nowMs() >= readDueMs) {
        const earlierState = state;
        state = await this.#readState(signal);
        if (earlierState !== undefined && state !== earlierState) changeCount += 1;
        readDueMs += boundMs / 2;
      }
      return [{ position: changeCount }];
    };

    const outcome = await awaitProgress({ boundMs, maxBounds, pausesMs, look }, runtime, signal);
    if (outcome !== "done") this.#recordStall(workSubject, beganNs, signal);
    return outcome === "done";
  }

  /** What each node answers for each key, as one text. */
  async #readState(signal: AbortSignal): Promise<string> {
    const { history } = this.context;
    const firstRead = history.length;
    await this.#readAll(signal);

    const reads = history.where((index) => index >= firstRead && history.outcome(index) === "ok");
    return Array.from(reads, ({ node, key, output }) => canonical([node, key, output]))
      .toSorted()
      .join();
  }

  /** Only new ids can show that an application which may drop ids works again, so this wait needs the load. */
  async #untilWorking(signal: AbortSignal): Promise<boolean> {
    const { history, recording, runtime, plan } = this.context;
    const beganNs = recording.nowNs();
    let fewestOldIds = Infinity;
    let hasEverWorked = false;

    const look: Progress["look"] = async () => {
      await this.#readAll(signal);
      const { hasIdleKey, missingSinceNs, mentions } = backlogOf(history, beganNs);
      hasEverWorked = mentions.size > 0;
      fewestOldIds = Math.min(fewestOldIds, missingSinceNs.filter((sinceNs) => sinceNs <= beganNs).length);
      return hasIdleKey ? [{ position: fewestOldIds }] : "done";
    };

    const outcome = await awaitProgress({ boundMs: plan.recovery_bound_ms, pausesMs, look }, runtime, signal);
    if (outcome === "stalled" && hasEverWorked) this.#recordStall(applicationSubject, beganNs, signal);
    return outcome === "done";
  }

  async #untilEffects(signal: AbortSignal): Promise<void> {
    const { history, recording, system } = this.context;
    if (mayDropIds(history) && !(await this.#untilWorking(signal))) return;

    // The ids that the load submits meanwhile are not waited for, or the wait would never end.
    const beganNs = recording.nowNs();
    const hasArrived = async (): Promise<boolean> => {
      await this.#readAll(signal);
      const { owedSinceNs, awaitsRetry } = backlogOf(history, beganNs);
      return owedSinceNs.every((sinceNs) => sinceNs > beganNs) && (!awaitsRetry || seemsNotToRetry(history));
    };

    // A job may be stuck although its effect has arrived, and only an application at rest can tell.
    const questions = questionsOnWork(system.functions, this.running);
    if (questions.length === 0 && (await this.#holdsWithin(underLoadMs, hasArrived, signal))) return;
    if (!signal.aborted) await this.#atRest(() => this.#awaitLateEffects(signal), signal);
  }

  #awaitLateEffects(signal: AbortSignal): Promise<void> {
    const { history, recording, runtime, plan, system } = this.context;
    const look = (): Promise<void> => this.#lookAtWork(signal);
    const delay = (ms: number): Promise<void> => runtime.delay(ms, signal);
    const options = { history, recording, bound: boundOf(plan), leaseMs: system.timing.leaseMs, isLast: false };
    return awaitLateEffects({ ...options, delay, look, interrupted: signal });
  }

  async #lookAtWork(signal: AbortSignal): Promise<void> {
    await this.#ask(questionsOnWork(this.context.system.functions, this.running), signal);
    await this.#readAll(signal);
  }

  #untilTicks(signal: AbortSignal): Promise<void> {
    const { history, recording, runtime, plan, system } = this.context;
    return awaitLateTicks({
      history,
      recording,
      bound: boundOf(plan),
      leaseMs: system.timing.leaseMs,
      isLast: false,
      delay: (ms) => runtime.delay(ms, signal),
      look: () => this.#readAll(signal),
      interrupted: signal,
    });
  }

  /** Lets the load rest during `wait`, which may return the index of its first read of the state at rest. */
  async #atRest(wait: () => Promise<number | undefined | void>, signal: AbortSignal): Promise<void> {
    const { recording, runtime, pauseLoad, history } = this.context;
    const beganNs = recording.nowNs();

    const resumeLoad = pauseLoad("all");
    await this.questions.untilIdle(signal);
    const firstRead = await wait().finally(resumeLoad);
    this.#recordCheckpoint(beganNs, firstRead ?? undefined);

    if (!hasWaitedInVain(history))
      await runtime.delay(Math.min(maxWarmUpMs, (recording.nowNs() - beganNs) / 1e6), signal);
  }

  #recordCheckpoint(beganNs: TimeNs, firstRead: number | undefined): void {
    const detail = { began_ns: beganNs, ...(firstRead !== undefined && { first_read: firstRead }) };
    this.context.recording.record({ type: "runner", what: "checkpoint", detail });
  }

  async #holdsWithin(boundMs: number, holds: () => boolean | Promise<boolean>, signal: AbortSignal): Promise<boolean> {
    return (await awaitProgress(condition(holds, { boundMs, pausesMs }), this.context.runtime, signal)) === "done";
  }

  #ask(requests: readonly ClientRequest[], signal: AbortSignal): Promise<boolean> {
    return this.questions.ask(requests, this.running, signal);
  }

  #readAll(signal: AbortSignal): Promise<boolean> {
    const { workload, options } = this.running;
    return this.#ask(workload.readsOf?.(this.running.keys(), options) ?? [], signal);
  }

  /** A wait that was cut short proves nothing, and is not recorded. */
  #recordStall(subject: ProgressSubject, beganNs: TimeNs, signal: AbortSignal): void {
    if (signal.aborted) return;
    const detail = { of: subject.name, well_ns: this.#wellNs, began_ns: beganNs, ...boundOf(this.context.plan) };
    this.context.recording.record({ type: "runner", what: "stalled", detail });
  }
}

/** Asks an application whether it has work left, if its client can tell. The key says which workload asks. */
export const questionsOnWork = (functions: readonly string[], effects: RunningWorkload): readonly ClientRequest[] =>
  functions.includes(settledFunction)
    ? [{ function: settledFunction, key: effects.keys()[0] ?? null, input: null }]
    : [];
