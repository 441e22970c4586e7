// Connects the programs of a system's models to a run: it tells them of the faults, and has their objects audited after each
// trial and at the end.
import { affectedNodes, type Checker, type ProgressSubject } from "../../checker/index.js";
import { servingOf, type NodeName, type Serving } from "../../cluster/index.js";
import { createRandom, UsageError } from "../../common/index.js";
import { runnerEvents, type FaultEvent, type HistoryEvent, type TimeNs } from "../../history/index.js";
import type { TimeForChecks } from "../../nemesis/index.js";
import { boundOf, signalOfWait } from "../../run/index.js";
import type { Check, CheckContext, CheckOutcome, FinalReads, LoadContext } from "../../run/index.js";
import type { Observer, RunContext } from "../../run/index.js";
import { calmPeriodOf, type CalmPeriod } from "./calm-period.js";
import { notAudited } from "./causes.js";
import { modelChecker, notSimulatedChecker } from "./checker.js";
import { WriterClients } from "./clients.js";
import { objectProblem, operationsJudged, type ObjectProblem } from "./events.js";
import { FaultsSeen } from "./faults-seen.js";
import type { ObjectModel } from "./model.js";
import { Pace } from "./pace.js";
import { maxOperations, Program, type AuditResult } from "./program.js";
import { observeReplays } from "./small-programs/observer.js";
import { modelsOf, withOnlyWrites } from "./system.js";
import { ModelTally } from "./tally.js";
import { checkerName, isStall, shapeOf, stallSubjectsOf, violationOf } from "./violations.js";
import { workloadName } from "./workload.js";

const defaultObjectCount = 4;
/** While nothing else happens, each object gets one operation this often. */
const idleEveryMs = 3_000;
/** While answers are costly, a busy writer looks this often whether they have become cheap. */
const lookAtPaceEveryMs = 1_000;
/** Faults that reach the same stage within this time share one burst. */
const sameMomentNs = 200e6;

export function observe(run: RunContext): Observer | null {
  const models = modelsOf(run.test.system, run.cluster, run.test.plan.speed);
  const narrowed = withOnlyWrites(models, run.test.plan.model_writes);
  const ofReplays = observeReplays(run, models);
  if (ofReplays !== null || models.length === 0) return ofReplays;

  if (run.test.on.isVirtual !== true) return new ModelObserver(narrowed, run);
  if (run.test.workload.name === workloadName) throw new UsageError(`the workload ${workloadName} needs real nodes`);
  return { checker: notSimulatedChecker };
}

/**
 * What has kept the audits of one model's objects from being complete, or null. An object that is over has nothing left to
 * compare, and the verdict tells of it. So it leaves no gap, as long as another object of its model was audited.
 */
function gapOfModel(audits: readonly AuditResult[]): string | null {
  const living = audits.filter(({ isOver }) => !isOver);
  return (living.length > 0 ? living : audits).find(({ gap }) => gap !== null)?.gap?.because ?? null;
}

class ModelObserver implements Observer {
  readonly checker: Checker;
  readonly awaits: readonly ProgressSubject[];
  readonly #serving: Serving;
  readonly #programs: readonly Program[];
  readonly #clients: WriterClients[] = [];
  readonly #faultsSeen = new FaultsSeen();
  readonly #loadOver = new AbortController();
  /** The fingerprints of the violations that no earlier run has had. */
  readonly #firstFinds = new Set<string>();
  readonly #trialBeginsNs: TimeNs[] = [];
  #load: LoadContext | null = null;
  /** Null in a run without trials. */
  #checks: CheckContext | null = null;
  #hasStalled = false;
  /** When each stage of a fault last got a burst. */
  readonly #burstNsByStage = new Map<FaultEvent["stage"], TimeNs>();
  /** Whether the audit after the latest trial was incomplete. Its cause may last for good, so the next one is not repeated. */
  #wasAuditIncomplete = false;

  constructor(
    models: readonly ObjectModel[],
    private readonly run: RunContext,
  ) {
    const tallies = new Map(models.map((model) => [model, new ModelTally()]));
    this.checker = modelChecker(tallies, run.test.workload.name === workloadName);
    this.awaits = models.flatMap(stallSubjectsOf);
    this.#serving = servingOf(run.test.system, run.cluster.nodes);
    this.#programs = [...tallies].flatMap(([model, tally]) => this.#createPrograms(model, tally));
  }

  #createPrograms(model: ObjectModel, tally: ModelTally): readonly Program[] {
    const { test, cluster, recording } = this.run;
    // A system that is built to replicate takes each write through its log, even on a single node.
    const pace = new Pace(Math.max(cluster.nodes.length, test.system.defaults?.nodes ?? 1));
    let keyCount = 0;
    const newKey = (): string => {
      keyCount += 1;
      return `${model.name}-${keyCount - 1}`;
    };

    return Array.from({ length: model.objects ?? defaultObjectCount }, (_, writer) => {
      const clients = new WriterClients(model, this.run);
      this.#clients.push(clients);

      return new Program({
        model,
        tally,
        newKey,
        pace,
        invoke: async (node, request, sender) => {
          const calledNs = recording.nowNs();
          const reply = await clients.invoke(node, request, sender);
          const isWrite = model.operations[request.function]?.kind === "write";
          if (isWrite && reply.outcome === "ok") pace.noteWrite((recording.nowNs() - calledNs) / 1e6);
          return reply;
        },
        random: createRandom(test.plan.seed, `writer ${writer} of ${model.name}`),
        faultsSeen: this.#faultsSeen,
        nowNs: () => recording.nowNs(),
        reachableNodes: () => this.#reachableNodes(),
        onlyLeaderServes: this.#serving.onlyLeaderServes,
        onProblem: (problem) => (isStall(problem) ? this.#recordStall(problem) : this.#recordViolation(problem)),
        onExcuse: (key, why, sinceNs) => this.#recordExcuse(key, why, sinceNs),
      });
    });
  }

  beforeLoad(load: LoadContext): void {
    this.#load = load;
    // A run that ends with an error calls no later hook.
    this.run.recording.stopLoad.signal.addEventListener("abort", () => this.#stop());

    this.#burst(maxOperations.ofSeries);
    void this.#keepBusy();
    // The objects of busy writers are soon replaced. The other writers keep theirs, for the bugs that need many faults.
    for (const programs of Map.groupBy(this.#programs, ({ site }) => site.model).values())
      for (const program of programs.filter((_, writer) => writer % 2 === 1)) void this.#keepUp(program);
  }

  see(event: HistoryEvent): void {
    if (event.type === "runner" && event.what === "trial-begin") this.#trialBeginsNs.push(event.time);
    if (this.#faultsSeen.see(event)) for (const program of this.#programs) program.disturb();

    if (event.type === "fault") this.#burstAtFault(event);
    else if (event.type === "node" && event.what === "leader-change") this.#burst(maxOperations.ofBurst, [event.node]);
    else if (event.type === "phase" && (event.phase === "final-read" || event.phase === "end")) this.#loadOver.abort();
  }

  betweenTrials(context: CheckContext): Check {
    this.#checks = context;
    return {
      name: checkerName,
      task: "compare all replicas of each object with its model",
      isRequired: true,
      afterTrial: (time) => {
        // An audit may wait for a whole bound, and a steady load would tell nothing new meanwhile.
        const restoreLoad = context.reduceLoad?.();
        return this.#afterTrial(time, context).finally(restoreLoad);
      },
    };
  }

  async prolongFinalReads({ history, interrupted }: FinalReads): Promise<void> {
    // A run that has already waited a bound in vain, or has found a violation, does not wait another one.
    const hasFailed = this.run.recording.endedByViolation || runnerEvents(history.others, "not-settled").length > 0;
    const period = calmPeriodOf(this.run, this.#checks, interrupted);

    // No later audit can make up for this one, so it is repeated for the whole bound.
    const boundMs = hasFailed ? null : period.boundMs;
    const repeatAuditsForMs = boundMs === null || this.#hasStalled ? 0 : Math.max(boundMs, period.repeatAuditsForMs);
    const audits = await this.#auditAll({ ...period, boundMs, repeatAuditsForMs }, { isLast: true });

    for (const [index, { site }] of this.#programs.entries()) {
      const { gap = null, isOver } = audits[index] ?? {};
      const isOwed = boundMs !== null && isOver === false && !interrupted.aborted;
      site.tally.gapsAtEnd = [...(site.tally.gapsAtEnd ?? []), ...(gap === null ? [] : [{ ...gap, isOwed }])];
    }

    const judged = this.#programs.flatMap(({ site: { model, tally } }) =>
      [...tally.judged.keys()].map((name) => shapeOf({ model: model.name, function: name })),
    );
    this.run.recording.record(operationsJudged.of([...new Set(judged)]));
  }

  async afterTeardown(): Promise<void> {
    this.#stop();
  }

  #stop(): void {
    this.#loadOver.abort();
    for (const clients of this.#clients) clients.close();
  }

  async #afterTrial(time: TimeForChecks, context: CheckContext): Promise<CheckOutcome> {
    const period = calmPeriodOf(this.run, context, signalOfWait(time, context));
    const mayRepeat = time.hasDeadline !== true && !this.#wasAuditIncomplete;
    const audits = await this.#auditAll(mayRepeat ? period : { ...period, repeatAuditsForMs: 0 });
    this.#wasAuditIncomplete = audits.some(({ gap, isOver }) => gap !== null && !isOver);

    // If the next fault has a fixed time, the other checks need what is left of it. So the series goes to the background.
    if (time.hasDeadline === true) this.#burst(maxOperations.ofSeries);
    else if (!this.#hasStalled && period.nodes.length > 0)
      await Promise.all(this.#programs.map((program) => program.sendSeries(period)));
    if (this.#hasStalled) return "stalled";

    const models = this.#programs.map(({ site }) => site.model);
    const auditsOf = (model: ObjectModel) => audits.filter((_, index) => models[index] === model);
    const [gap] = [...new Set(models)].flatMap((model) => gapOfModel(auditsOf(model)) ?? []);
    return gap === undefined ? "done" : { skippedBecause: gap };
  }

  async #auditAll(period: CalmPeriod, options = { isLast: false }): Promise<readonly AuditResult[]> {
    if (period.nodes.length > 0) return Promise.all(this.#programs.map((program) => program.audit(period, options)));
    return this.#programs.map(() => ({ gap: { because: "no intact node was left" }, isOver: false }));
  }

  #reachableNodes(): readonly NodeName[] {
    const isOver = this.#loadOver.signal.aborted;
    const rests = this.#load === null || this.#load.changes.paused !== null || this.#load.withheld.isOn;
    return isOver || rests ? [] : this.#serving.servers.filter((node) => !this.#faultsSeen.down.has(node));
  }

  /**
   * `concerned` are the nodes at which something has just changed. A leader that was cut off learns of a write only from
   * its own clients, and a new leader is at its weakest in its first moments.
   */
  #burst(maxCount: number, concerned: readonly string[] = []): void {
    const nodes = concerned.flatMap((name) => this.#serving.servers.filter((server) => server === name));
    for (const program of this.#programs) program.burst(maxCount, nodes);
  }

  /**
   * Operations must be in flight while a fault begins or ends. Its confirmation needs more of them only if it has cut
   * links, because a leader that is cut off then takes writes that it cannot commit.
   */
  #burstAtFault(event: FaultEvent): void {
    const { stage, spec, time } = event;
    const isChange = stage === "requested" || stage === "heal-requested";
    const isCut = stage === "confirmed-on" && event.evidence?.links !== undefined;
    const hasHadBurst = time < (this.#burstNsByStage.get(stage) ?? -Infinity) + sameMomentNs;
    if (!(isChange || isCut) || spec.background === true || hasHadBurst) return;

    this.#burstNsByStage.set(stage, time);
    this.#burst(maxOperations.ofBurst, affectedNodes(event));
  }

  async #keepBusy(): Promise<void> {
    const { signal } = this.#loadOver;
    while (!signal.aborted) {
      this.#burst(1);
      await this.run.runtime.delay(idleEveryMs, signal);
    }
  }

  async #keepUp(program: Program): Promise<void> {
    const { signal } = this.#loadOver;
    while (!signal.aborted) await this.run.runtime.delay(program.keepUp() ?? lookAtPaceEveryMs, signal);
  }

  /**
   * A hunt leaves out the workloads and the faults that keep failing, but each of its runs has the objects. A frequent bug
   * would end them all, and hide the other bugs. So a run goes on after a violation that its hunt has already found.
   */
  #recordViolation(problem: ObjectProblem): void {
    const { recording, sharedStates } = this.run;
    const violation = violationOf(problem, recording.nowNs());
    const { fingerprint } = violation;

    const wasFoundBefore = sharedStates?.read().has(fingerprint) === true && !this.#firstFinds.has(fingerprint);
    recording.record(objectProblem.of(wasFoundBefore ? { ...problem, was_found_before: true } : problem));
    if (wasFoundBefore) return;

    this.#firstFinds.add(fingerprint);
    sharedStates?.add([fingerprint]);
    // A violation is reported at once only so that it can end the load.
    if (!this.#loadOver.signal.aborted) this.#checks?.onViolation(violation);
  }

  /** The trials in the period of an excuse do not show that a bug is gone. */
  #recordExcuse(key: string, why: string, sinceNs: TimeNs): void {
    const { recording } = this.run;
    // The trial whose audit was complete at that time has needed no excuse.
    const fromNs = this.#trialBeginsNs.find((beginNs) => beginNs > sinceNs) ?? sinceNs;
    const excuse = { cause: notAudited.name, why, covers: "wrong-data", keys: [key] } as const;
    recording.record({
      type: "runner",
      what: "excuse",
      detail: { ...excuse, from_ns: fromNs, to_ns: recording.nowNs() },
    });
  }

  #recordStall(problem: ObjectProblem): void {
    const { test, recording } = this.run;
    const times = { well_ns: problem.well_ns, began_ns: recording.nowNs() - test.plan.recovery_bound_ms * 1e6 };
    const detail = { of: shapeOf(problem), ...times, ...boundOf(test.plan) };

    this.#hasStalled = true;
    recording.record(objectProblem.of(problem));
    recording.record({ type: "runner", what: "stalled", detail });
  }
}
