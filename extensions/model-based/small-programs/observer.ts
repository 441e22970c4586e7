// Takes the place of the random programs in a run whose plan asks for replays. Such a run either shrinks the calls of wrong objects,
// or repeats small programs.
import { resultOf, unknownReason, type Checker, type Violation } from "../../../checker/index.js";
import { servingOf, type JsonValue } from "../../../cluster/index.js";
import { createRandom, messageOf, unknownName, UsageError } from "../../../common/index.js";
import type { HistoryEvent } from "../../../history/index.js";
import { kindsWith } from "../../../nemesis/index.js";
import type { Check, CheckContext, FinalReads, Observer, RunContext } from "../../../run/index.js";
import { calmPeriodOf, type CalmPeriod } from "../calm-period.js";
import { notReplayed } from "../causes.js";
import { objectProblem, programShrunk, type ObjectProblem } from "../events.js";
import type { ObjectModel } from "../model.js";
import { patienceMs } from "../until-answered.js";
import { checkerName, violationOf } from "../violations.js";
import { FaultRequests } from "./fault-requests.js";
import type { Outcome } from "./replay.js";
import { Shrinker, withFixedInputs } from "./shrink.js";
import { SideBySide, type Faults, type ReplayAll } from "./side-by-side.js";
import { kindName, nameOf, objectsPerRace, parseTask, repeats, shrinking } from "./steps.js";
import type { SmallProgram, Suspect, Task } from "./steps.js";
import { describeSteps, siteOf, titleOf } from "./words.js";

/** An object may need longer for its recovery than the workload does. */
const patienceAfterFaultMs = 15_000;

/** Null unless the plan asks for replays. Throws UsageError if the system lacks their model. */
export function observeReplays(run: RunContext, models: readonly ObjectModel[]): Observer | null {
  const asked = run.test.plan.experiments?.[kindName];
  if (asked === undefined) return null;
  if (run.test.on.isVirtual === true) throw new UsageError("the program of a model needs real nodes");

  return new ReplayObserver(parseTask(asked), models, run);
}

class ReplayObserver implements Observer {
  readonly #violations: Violation[] = [];
  readonly #requests = new FaultRequests();
  readonly #over = new AbortController();
  readonly #objects: SideBySide;
  #checks: CheckContext | null = null;
  #work: Promise<void> | null = null;
  /** Why the run must not be valid, or null once all replays were judged. */
  #whyUnjudged: string | null = "the run has ended before its replays";

  readonly checker: Checker = {
    name: checkerName,
    check: () => {
      const reasons = this.#whyUnjudged === null ? [] : [unknownReason(notReplayed.name, this.#whyUnjudged)];
      return resultOf(checkerName, this.#violations, undefined, reasons);
    },
  };

  constructor(
    private readonly task: Task,
    private readonly models: readonly ObjectModel[],
    private readonly run: RunContext,
  ) {
    for (const { model } of "shrink" in task ? task.shrink : task.repeat) this.#modelNamed(model);

    const faults: Faults = {
      inject: (family, whileOn) => this.#requests.inject(family, whileOn),
      calmPeriod: (isAfterFault) => this.#calmPeriod(isAfterFault),
    };
    this.#objects = new SideBySide(run, faults, objectsPerRace["shrink" in task ? "whileShrinking" : "inRepeat"]);
  }

  betweenTrials(context: CheckContext): Check {
    this.#checks = context;
    return {
      name: checkerName,
      task: "go on with the programs of the objects",
      takesTrial: (trial) => this.#requests.takesTrial(trial),
      afterTrial: () => this.#requests.afterTrial().then(() => "done"),
    };
  }

  beforeLoad(): void {
    this.run.recording.stop.signal.addEventListener("abort", () => this.#stop());
    this.#work = this.#perform();
  }

  see(event: HistoryEvent): void {
    this.#objects.see(event);
    this.#requests.see(event);
  }

  async prolongFinalReads({ interrupted }: FinalReads): Promise<void> {
    interrupted.addEventListener("abort", () => this.#stop());
    await this.#work;
  }

  async afterTeardown(): Promise<void> {
    this.#stop();
    await this.#work;
  }

  #stop(): void {
    this.#over.abort();
    this.#requests.close();
  }

  /** A whole wave waits for its slowest replay, so shrinking soon gives up a call that gets no answer. */
  #calmPeriod(isAfterFault: boolean): CalmPeriod {
    const period = calmPeriodOf(this.run, this.#checks, this.#over.signal);
    if ("repeat" in this.task || period.boundMs === null) return period;
    return { ...period, boundMs: Math.min(period.boundMs, isAfterFault ? patienceAfterFaultMs : patienceMs) };
  }

  #modelNamed(name: string): ObjectModel {
    const model = this.models.find((other) => other.name === name);
    if (model !== undefined) return model;

    const names = this.models.map((other) => other.name);
    throw unknownName("model", name, names, "the program of the plan: ");
  }

  #replayerOf(modelName: string): ReplayAll {
    return (candidates, isWanted) => this.#objects.replayAll(this.#modelNamed(modelName), candidates, isWanted);
  }

  async #perform(): Promise<void> {
    const { task } = this;
    try {
      this.#whyUnjudged = await ("shrink" in task ? this.#shrinkAll(task.shrink) : this.#repeatAll(task.repeat));
    } catch (error) {
      this.#whyUnjudged = messageOf(error);
    } finally {
      this.#requests.close();
    }
  }

  async #shrinkAll(suspects: readonly Suspect[]): Promise<string | null> {
    const { test, recording } = this.run;
    const hasTime = () => !this.#over.signal.aborted && recording.nowNs() / 1e6 < shrinking.timeLimitMs;
    const random = createRandom(test.plan.seed, "shrinking of programs");

    const open = new Map(
      suspects.map((suspect, index) => {
        const site = { model: this.#modelNamed(suspect.model), replayAll: this.#replayerOf(suspect.model) };
        return [index, { ...site, shrinker: new Shrinker(suspect, { ...site, random, hasTime }) }];
      }),
    );

    // A fault may leave its mark on the whole cluster, so all tries without one come first.
    for (const stage of ["withoutFaults", "withFaults"] as const) {
      for (const [suspect, { shrinker, replayAll }] of open) {
        const shrunk = await shrinker[stage]();
        if (shrunk?.problem == null) continue;

        const [copy] = await replayAll([{ steps: shrunk.played.map(({ step }) => step), keeps: "choices" }]);
        recording.record(programShrunk.of({ suspect, steps: withFixedInputs(shrunk, copy) }));
        this.#violations.push(this.#recorded(shrunk.problem));
        open.delete(suspect);
      }
    }
    return hasTime() ? null : "the time was too short to replay the calls of the wrong objects";
  }

  async #repeatAll(programs: readonly SmallProgram[]): Promise<string | null> {
    let whyUnjudged: string | null = null;

    for (const program of programs) {
      const { model, steps } = program;
      const copies = Array.from({ length: repeats.objects }, () => ({ steps, keeps: "choices" as const }));
      const outcomes: Outcome[] = [];
      for (let pass = 0; pass < repeats.passes; pass += 1) outcomes.push(...(await this.#replayerOf(model)(copies)));

      this.#judge(program, outcomes);
      whyUnjudged ??= outcomes.map((outcome) => whyNotPassed(program, outcome)).find((why) => why !== null) ?? null;
    }
    return whyUnjudged;
  }

  #judge(program: SmallProgram, outcomes: readonly Outcome[]): void {
    const { test, cluster } = this.run;
    const wrong = outcomes.flatMap(({ played, problem }) => (problem === null ? [] : { played, problem }));
    const failures = wrong.filter(({ played }) => played.length === program.steps.length);

    const [failure] = failures;
    if (failure === undefined) {
      // A wrong answer to an earlier call is another bug.
      this.#violations.push(...wrong.slice(0, 1).map(({ problem }) => this.#recorded(problem)));
      return;
    }

    const namesNodes = servingOf(test.system, cluster.nodes).servers.length > 1;
    const wording = { kinds: kindsWith(test.system.faults), namesNodes };
    const experiment = {
      kind: kindName,
      design: program as unknown as JsonValue,
      title: titleOf(program),
      steps: describeSteps(program, failure.played, failure.problem, wording),
      measured: { failures: failures.length, trials: outcomes.length },
    };
    const violation = this.#recorded(failure.problem);
    const window = violation.window && { ...violation.window, site: siteOf(program) };
    this.#violations.push({ ...violation, experiment, ...(window && { window }) });
  }

  #recorded(problem: ObjectProblem): Violation {
    this.run.recording.record(objectProblem.of(problem));
    return violationOf(problem, problem.journal.at(-1)?.time_ns ?? 0);
  }
}

/** Why a replay without a wrong answer does not show that the program passes, or null. */
function whyNotPassed({ steps }: SmallProgram, { played, problem, whyUnjudged }: Outcome): string | null {
  if (problem !== null) return null;

  const skipped = steps.find((_, place) => !played.some(({ index }) => index === place));
  return (
    whyUnjudged ?? (skipped === undefined ? null : `the model did not draw the call ${nameOf(skipped)} of the program`)
  );
}
