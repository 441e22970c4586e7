// Takes a test through the three stages of a run:
//
//   Test ──► prepare/ ──► PreparedTest ──► execute/ ──► RunRecord ──► judge/ ──► Verdict
//
// The plan and the history go to the run's folder while it runs, so the run can be judged even if this process dies.
import { withIsValid, type Verdict, type WithIsValid } from "../checker/index.js";
import { atSpeed, capabilitiesOf, removeOriginalLogs, type Cluster } from "../cluster/index.js";
import { messageOf, unknownName } from "../common/index.js";
import type { ReportSummary, StoryParts } from "../reports/index.js";
import { keepReadable, redacted, withholdEnvironment } from "../history/index.js";
import { faultsOf, PointMemory } from "../nemesis/index.js";
import type { MachineLoad } from "../reports/index.js";
import { signaturesOf } from "../workloads/index.js";
import { Execution } from "./execute/execution.js";
import { limitInlining } from "./execute/real/compiler.js";
import { widenTimerSlack } from "./execute/real/timer-slack.js";
import { explainBootFailure } from "./failure.js";
import type { FrozenReport } from "./frozen-report.js";
import { untilInterrupted } from "./interrupt.js";
import type { Coverage } from "./judge/coverage.js";
import { judgeHere, type Judge } from "./judge/judge-run.js";
import { withKnownEnd, withLoggedTimes } from "./judge/known-bugs.js";
import type { Reached } from "./judge/reached.js";
import { memoryFor, sizesOf, type Sizes } from "./judge/states.js";
import { measureMachineLoad } from "./machine-load.js";
import { clusterOptionsOf } from "./prepare/cluster-options.js";
import type { Plan } from "./prepare/plan.js";
import { prepare, withKindsLoaded } from "./prepare/prepare.js";
import { isPrepared, type PreparedTest, type Test } from "./prepare/test.js";
import { noProgress, noteRoutine, silentObserver, type RunObserver } from "./progress.js";
import { RunFolder } from "./run-folder.js";
import type { PartOfHunt, RunInput, RunOptions } from "./run-options.js";
import { trimData, writeJson, type RunDirectory } from "./stored-runs/results-folder.js";

/** What `run` resolves to. */
export interface Run {
  /**
   * Test `verdict.isValid`. `valid` is true, false or "unknown", and `summary` says why (docs/verdict.md). It also has the
   * `story` and the `report`.
   */
  readonly verdict: WithIsValid<Verdict> & Pick<Run, "story" | "report">;
  /** The counts, the conclusions and the commands that the report and the terminal show. */
  readonly summary: ReportSummary;
  /** A few plain sentences that tell how the first violation came about, as the report does. Empty if there is none. */
  readonly story: readonly string[];
  /** The advice and the remarks that stand apart from the story of an id. */
  readonly notes: readonly string[];
  /** The sentences of `story` and `notes`, by their subject, and the promise that was broken. */
  readonly storyParts: StoryParts;
  /** The path of the HTML report. */
  readonly report: string;
  /** The run's folder is `directory.path`. The other fields are the paths of its files. */
  readonly directory: RunDirectory;
  /** The complete plan, with the seed and the drawn faults. */
  readonly plan: Plan;
  /** The id of each image that was built elsewhere, by its name. Absent without containers. */
  readonly images?: Readonly<Record<string, string>> | undefined;
  /** How long the cluster took to start. */
  readonly bootMs: number;
  /** How long it took to stop the cluster and to remove it. */
  readonly teardownMs: number;
  /** What Minos could not remove when it stopped the cluster. */
  readonly leftBehind: readonly string[];
  /** Which faults hit which operations. */
  readonly coverage: Coverage;
  /** The crash points that a real run has come to, and those at which it has injected a fault. */
  readonly states: readonly string[];
  /** The run's trials, the workloads that were judged, and its elections, catch-ups, starts and shutdowns. */
  readonly reached: Reached;
  /** How many operations and faults the run had, and how long it took by the nodes' clock. */
  readonly sizes: Sizes;
  /** How busy the machine was during the run. */
  readonly machine: MachineLoad;
  /** What Minos has copied from the frozen nodes, or null if no violation froze the cluster. */
  readonly frozen: FrozenReport | null;
}

/**
 * Runs a test, and resolves with its verdict. The history and the report are stored in a new folder below the results
 * folder. The nodes are always stopped at the end.
 *
 * A violation is a verdict, and not an error. `run` rejects with UsageError, before anything has started, if the test
 * is wrong. It rejects with ClusterError if the machine fails.
 *
 * @example
 * ```ts
 * import { local, run, store, workloads } from "minos-suite";
 *
 * const { verdict, report } = await run({ system: await store(), on: local(), workload: workloads.register });
 * console.log(verdict.summary, report);
 * ```
 */
export async function run(test: Test | PreparedTest, options: RunOptions = {}): Promise<Run> {
  // The caller's code may pass secrets from the environment to its nodes.
  withholdEnvironment(process.env);
  return runWith({ judge: judgeHere({ around: async (work) => work() }) }, test, options);
}

/** What the owner of a process decides for a run in it. */
export interface RunProcess {
  readonly judge: Judge;
  /** Whether the process is a host, which makes many runs side by side. */
  readonly isShared?: boolean;
  readonly partOfHunt?: PartOfHunt;
}

/** `run` for a caller that owns the process. */
export async function runWith(where: RunProcess, test: Test | PreparedTest, options: RunOptions): Promise<Run> {
  if (options.signal === undefined) {
    return untilInterrupted((signal) => runWith(where, test, { ...options, signal }));
  }

  const completeOptions: Required<RunOptions> = {
    results: options.results ?? "results",
    signal: options.signal,
    observer: withMaskedNotes(options.observer ?? silentObserver),
    freezeForMs: options.freezeForMs ?? null,
    memory: options.memory ?? null,
    provenance: options.provenance ?? {},
    // No command can repeat a test whose parts exist only in the caller's code, so the default is a line of code.
    rerun: options.rerun ?? (() => `await run({ ...test, seed: ${input.plan.seed} })`),
    next: options.next ?? (() => []),
  };
  const unknown = Object.keys(options).find((name) => !(name in completeOptions));
  if (unknown !== undefined) throw unknownName("option of a run", unknown, Object.keys(completeOptions));

  const prepared = isPrepared(test) ? withKindsLoaded(test) : await prepare(test);
  const input: RunInput = { ...prepared, system: atSpeed(prepared.system, prepared.plan), ...completeOptions };
  if (input.on.isVirtual === true) return executeAndJudge(input, where);

  // A host lasts for many runs, so inlining pays there.
  const restoreInlining = where.isShared === true ? undefined : limitInlining(input.plan);
  const restoreSlack = widenTimerSlack(input.plan);
  return executeAndJudge(input, where).finally(restoreInlining).finally(restoreSlack);
}

/** A note may quote a node or a client, and CI keeps what a job has printed. */
const withMaskedNotes = (observer: RunObserver): RunObserver => ({
  note: (text) => observer.note(redacted(text, { isOwnSentence: true })),
  routine: (text) => noteRoutine(observer, redacted(text, { isOwnSentence: true })),
  progress: (progress) => observer.progress(progress),
});

async function executeAndJudge(input: RunInput, where: RunProcess): Promise<Run> {
  const { plan, system, on, observer } = input;
  const folder = new RunFolder(input, where.isShared);
  const { directory } = folder;
  for (const note of on.notes ?? []) observer.note(note);
  noteRoutine(observer, `run ${folder.id} in ${directory.path}`);
  if (plan.thresholds !== undefined) noteRoutine(observer, `thresholds: ${plan.thresholds.replaceAll(",", ", ")}`);

  const machineLoadSoFar = measureMachineLoad();
  observer.progress(noProgress(plan, "boot"));
  const memory = input.memory === null ? null : memoryFor(input.memory, plan.nodes);
  const pointMemory = new PointMemory(memory?.read());
  const cluster = await createCluster(input, folder);
  for (const node of cluster.nodes) keepReadable(node);

  const cpuBefore = process.cpuUsage();
  const { partOfHunt = {} } = where;
  const execution = new Execution({ ...input, partOfHunt, pointMemory, sharedStates: memory }, cluster, folder);
  const record = await execution.perform().catch((error: unknown) => {
    removeOriginalLogs(directory.path);
    throw withKnownEnd(explainBootFailure(directory.path, error, plan.speed), input.bugs ?? []);
  });
  // Only a simulated cluster lets Minos look inside its nodes.
  const inside = cluster.runtime?.inside;
  if (inside !== undefined) {
    const cpu = process.cpuUsage(cpuBefore);
    noteRoutine(observer, inside.store({ directory, nodes: cluster.nodes, samples: record.samples, cpu }));
  }

  const zeroMs = folder.environment.clock_zero_unix_ms ?? null;
  const bugs = await withLoggedTimes(input.bugs ?? [], directory, zeroMs);
  removeOriginalLogs(directory.path);
  const judged = await where.judge({ ...input, bugs }, folder.judgedFiles, record);
  const { verdict, summary, coverage, reached, story, notes, storyParts } = judged;
  const machine = machineLoadSoFar();
  if (verdict.valid === true) await trimData(directory.path, system.filesToCollect);

  const states = [...pointMemory.states];
  const hasFindAtSpeed = verdict.unknown.some(({ withheld }) => withheld !== undefined);
  try {
    writeJson(directory.machineFile, machine, { durable: false });
    memory?.add(pointMemory.forLaterRuns({ hasFindAtSpeed }));
  } catch (error) {
    // These files are not essential, so an error such as a full disk must not keep the caller from getting the verdict.
    observer.note(`the machine's load or the run's states were not stored: ${messageOf(error)}`);
  }

  const { bootMs, teardownMs, leftBehind, frozen } = record;
  // These fields are not enumerable, so that the verdict's JSON stays that of the stored one.
  const ofRun = { story: { value: story }, report: { value: directory.reportFile } };
  return {
    verdict: Object.defineProperties(withIsValid(verdict), ofRun) as Run["verdict"],
    summary,
    story,
    storyParts,
    notes,
    report: directory.reportFile,
    directory,
    plan,
    images: folder.environment.images,
    bootMs,
    teardownMs,
    leftBehind,
    coverage,
    states,
    reached,
    sizes: sizesOf(verdict, record),
    machine,
    frozen,
  };
}

/** Creates the cluster without starting it, and tells the user if it cannot inject all that the plan could use. */
async function createCluster(input: RunInput, folder: RunFolder): Promise<Cluster> {
  const { plan, system, on, workload, observer } = input;
  const cluster = await on.create({
    ...clusterOptionsOf(input),
    runId: folder.id,
    directory: folder.directory.path,
    functions: workload.functions,
    signatures: signaturesOf(workload),
  });

  // A fault with `how: "any"` chooses among the failure modes that the cluster has and the system must survive, and
  // silently skips the others. So the user is told what is left out, unless the system denies that it is durable.
  const powerCuts = capabilitiesOf(cluster, system)["power-cut"];
  const allowsAnyFailureMode = faultsOf(plan.nemesis).some((fault) => "how" in fault && fault.how === "any");
  const leftOut = "left out: power cuts, torn writes, and failed syncs that lose data, because";
  if (allowsAnyFailureMode && system.claimsDurability === undefined) {
    observer.note(
      `${leftOut} nothing claims durability: set x-minos.claims_durability, or claimsDurability in a module`,
    );
  } else if (allowsAnyFailureMode && system.claimsDurability === true && !powerCuts.able) {
    observer.note(`${leftOut} ${powerCuts.reason}`);
  }
  return cluster;
}
