// Runs a test. All results go to its directory, so it can be judged even if this process dies.
import { constants, cpus, hostname, loadavg } from "node:os";
import { setMaxListeners } from "node:events";
import { reachedAssertions, type Verdict } from "../checker/index.js";
import { capabilitiesOf, nodesOn, steadyUnixMs, type BootReport, type Plan } from "../cluster/index.js";
import { messageOf, plural, unknownName } from "../common/index.js";
import { fieldOf, FileSink, type Recorder } from "../history/index.js";
import { kindsWith, needsOf, PointMemory } from "../nemesis/index.js";
import { PackedHistory, type MachineLoad } from "../reports/index.js";
import { createRunDirectory, writeJson, trimData, type RunDirectory } from "./stored-runs/results-folder.js";
import type { Coverage } from "./judge/coverage.js";
import { describeEnvironment, type Environment, type Provenance } from "./environment.js";
import { Execution } from "./execute/execution.js";
import { judgeRun } from "./judge/judge-run.js";
import { withLoggedTimes } from "./judge/known-bugs.js";
import { maskLogs } from "./stored-runs/log-excerpts.js";
import { prepare, withKindsLoaded } from "./prepare/prepare.js";
import { noProgress, silentObserver, type RunObserver } from "./progress.js";
import { explainBootFailure } from "./failure.js";
import { limitInlining } from "./execute/real/compiler.js";
import type { FrozenReport } from "./execute/real/freeze.js";
import { keepInside, speedOf } from "./simulated/simulate.js";
import { readMemory, remember, sizesOf, statesOfLogs, type Sizes } from "./judge/states.js";
import { isPrepared, type PreparedTest, type Test } from "./prepare/test.js";
import { signaturesOf } from "../workloads/index.js";

/** The second argument of `run`. */
export interface RunOptions {
  /** The folder below which the run gets its own. Default: `store`. */
  readonly results?: string;
  /** Ends the run early: it heals, stops its nodes, and judges what there is. Default: Ctrl-C. */
  readonly signal?: AbortSignal;
  /** Gets notes and progress. Default: the run prints nothing. */
  readonly observer?: RunObserver;
  /** On a violation, freeze all nodes for this long after copying their data. Default: end the run. */
  readonly freezeForMs?: number | null;
  /** A file in which the runs of one system keep their states. Faults then prefer crash points that none has tried. */
  readonly memory?: string | null;
  /** Where each value of the plan came from, for environment.json. */
  readonly provenance?: Provenance;
  /** The command that the report shows to repeat the run. Default: the call with this seed. */
  readonly rerun?: (planFile: string) => string;
}

export type RunInput = PreparedTest & Required<RunOptions>;

/** What `run` resolves to. */
export interface Run {
  /** Its `valid` is true, false or "unknown". `summary` and `violations` say why (docs/verdict.md). */
  readonly verdict: Verdict;
  /** The path of the HTML report. */
  readonly report: string;
  /** The run's folder is `directory.path`. The other fields are the paths of its files. */
  readonly directory: RunDirectory;
  /** The complete plan, with the seed and the drawn faults. */
  readonly plan: Plan;
  /** How long the cluster took to start. */
  readonly bootMs: number;
  /** How long it took to stop the cluster and to remove it. */
  readonly teardownMs: number;
  /** What teardown could not remove. */
  readonly leftBehind: readonly string[];
  /** Which faults hit which operations. */
  readonly coverage: Coverage;
  /** The crash points and kinds of log lines that a real run has reached. */
  readonly states: readonly string[];
  /** How many operations and faults it had, and how long it took by the nodes' clock. */
  readonly sizes: Sizes;
  /** How busy the machine was meanwhile. */
  readonly machine: MachineLoad;
  /** Set if a violation froze the cluster. */
  readonly frozen: FrozenReport | null;
}

export function runIdOf(directory: RunDirectory, seed: number): string {
  const stamp = directory.path.split(/[/\\]/).at(-1) ?? "";
  return `${stamp.toLowerCase().replaceAll(/[^a-z0-9]/g, "")}-${seed.toString(36)}-${process.pid.toString(36)}`;
}

/**
 * Runs a test to its verdict, and stores the history and the report in a folder of their own.
 * A violation is a verdict, not an error. Rejects with UsageError before anything starts if the test
 * cannot run, and with ClusterError if the machine fails. It always stops its nodes.
 */
export async function run(test: Test | PreparedTest, options: RunOptions = {}): Promise<Run> {
  return runWith(async (work) => work(), test, options);
}

/** Calls the synchronous work that follows the end of all nodes: the check and the report. */
type AroundJudging = <Result>(work: () => Result) => Promise<Result>;

/** `run` for a caller that owns the process, and so can let a signal end a long check. */
export async function runWith(around: AroundJudging, test: Test | PreparedTest, options: RunOptions): Promise<Run> {
  if (options.signal === undefined) return untilInterrupted((signal) => runWith(around, test, { ...options, signal }));
  const chosen: Required<RunOptions> = {
    results: options.results ?? "store",
    signal: options.signal,
    observer: options.observer ?? silentObserver,
    freezeForMs: options.freezeForMs ?? null,
    memory: options.memory ?? null,
    provenance: options.provenance ?? {},
    // No command can repeat a test whose parts exist only in the caller's code.
    rerun: options.rerun ?? (() => `await run({ ...test, seed: ${input.plan.seed} })`),
  };
  const unknown = Object.keys(options).find((name) => !(name in chosen));
  if (unknown !== undefined) throw unknownName("option of a run", unknown, Object.keys(chosen));
  const input: RunInput = { ...(isPrepared(test) ? withKindsLoaded(test) : await prepare(test)), ...chosen };
  const restore = input.on.isVirtual === true ? null : limitInlining(input.plan);
  return perform(input, around).finally(restore);
}

async function perform(input: RunInput, around: AroundJudging): Promise<Run> {
  const { plan, system, on, observer, memory } = input;
  const folder = new RunFolder(input);
  const { directory } = folder;
  for (const note of on.notes ?? []) observer.note(note);
  observer.note(`run ${folder.id} in ${directory.path}`);
  if (plan.thresholds !== undefined) observer.note(`thresholds: ${plan.thresholds.replaceAll(",", ", ")}`);
  const loadSoFar = watchMachine();
  observer.progress(noProgress(plan, "boot"));
  const clusterOptions = {
    system,
    nodes: nodesOn(on, plan.nodes),
    replication: plan.replication,
    runId: folder.id,
    directory: directory.path,
    prepare: plan.nemesis.faults.flatMap((fault) => needsOf(fault, kindsWith(system.faults))),
    plan,
    functions: input.workload.functions,
    signatures: signaturesOf(input.workload),
  };
  const pointMemory = new PointMemory(memory === null ? undefined : readMemory(memory));
  const cluster = await on.create(clusterOptions);
  const cuts = capabilitiesOf(cluster, system)["power-cut"];
  const takesAnyWay = plan.nemesis.faults.some((one) => fieldOf(one, "how") === "any");
  if (!cuts.able && takesAnyWay && system.claimsDurability === true)
    observer.note(`left out: power cuts, torn writes, and failed syncs that lose data, because ${cuts.reason}`);
  const cpuBefore = process.cpuUsage();
  const execution = new Execution({ ...input, pointMemory }, cluster, folder);
  const executed = await execution.perform().catch(async (error: unknown) => {
    maskLogs(directory);
    throw explainBootFailure(directory.path, error);
  });
  const inside = cluster.runtime?.inside;
  if (inside !== undefined) {
    observer.note(speedOf(inside, executed, process.cpuUsage(cpuBefore)));
    keepInside(inside, cluster.nodes, directory, executed);
  }
  const { bootMs, teardownMs, leftBehind, frozen } = executed;
  const bugs = await withLoggedTimes(input.bugs ?? [], directory, folder.environment.clock_zero_unix_ms ?? null);
  const { verdict, coverage } = await around(() => judgeRun({ ...input, bugs }, folder, executed));
  const machine = loadSoFar();
  if (verdict.valid === true) await trimData(directory.path, system.filesToCollect);
  const states = [...pointMemory.states, ...reachedAssertions(executed.history.others).map((id) => `assertion ${id}`)];
  try {
    if (inside === undefined) states.push(...(await statesOfLogs(directory)));
    writeJson(directory.machineFile, machine, { durable: false });
    if (memory !== null) remember(memory, [...states, ...pointMemory.misses]);
  } catch (error) {
    // A full disk must not cost the verdict.
    observer.note(`the machine's load or the run's states were not stored: ${messageOf(error)}`);
  }
  return {
    verdict,
    report: directory.reportFile,
    directory,
    plan,
    bootMs,
    teardownMs,
    leftBehind,
    coverage,
    states,
    sizes: sizesOf(verdict, executed),
    machine,
    frozen,
  };
}

/** They take a few milliseconds. */
const eventsPackedAtOnce = 2048;

/** The folder of a run under way. It has the plan before anything starts. */
export class RunFolder {
  readonly startedAt = new Date();
  readonly directory: RunDirectory;
  readonly id: string;
  environment: Environment;
  sink: FileSink | null = null;
  /** The report's form of the history so far. */
  packed: PackedHistory | null = null;

  constructor(private readonly input: RunInput) {
    const { plan, results, provenance } = input;
    this.directory = createRunDirectory(results, plan.name, this.startedAt);
    this.id = runIdOf(this.directory, plan.seed);
    this.environment = describeEnvironment(input, null, provenance);
    writeJson(this.directory.planFile, plan);
    writeJson(this.directory.environmentFile, this.environment);
  }

  booted(report: BootReport): void {
    const { plan, observer, provenance } = this.input;
    this.environment = describeEnvironment(this.input, report, provenance);
    writeJson(this.directory.environmentFile, this.environment);
    const { started = plural(plan.nodes, "node"), nodes_run_in: image, settings, rights, keys } = report.details;
    observer.note(`${started} up in ${(report.bootMs / 1000).toFixed(1)} s`);
    if (image !== undefined) observer.note(`they run in ${image}`);
    for (const note of [settings, rights, keys]) if (note !== undefined) observer.note(note);
  }

  /** The history's clock has just started. Returns where the history goes. */
  begin(): FileSink {
    if (!this.environment.virtual_time) this.environment = { ...this.environment, clock_zero_unix_ms: steadyUnixMs() };
    // The run's clock has started, so a slow disk must not delay the load.
    writeJson(this.directory.environmentFile, this.environment, { durable: false });
    return (this.sink = new FileSink(this.directory.historyFile));
  }

  /** Packs the operations for the report while they come, so that it is ready soon after a long run. */
  packWhile(recorder: Recorder): void {
    const packed = (this.packed = new PackedHistory(recorder.history));
    let due: NodeJS.Immediate | null = null;
    recorder.subscribe(() => {
      if (due !== null || packed.backlog < eventsPackedAtOnce) return;
      // Not now, because the event may be a call whose request is about to leave.
      due = setImmediate(() => {
        due = null;
        packed.catchUp();
      });
    });
  }
}

// `machine.json`: which machine made a run, and how busy it was meanwhile.

/** A container has a host name of its own, so its engine sets MINOS_MACHINE. */
const machineName = (): string => process.env["MINOS_MACHINE"] || hostname();

function processorTimes() {
  const all = cpus().map(({ times }) => times);
  return {
    processors: all.length,
    busyMs: all.reduce((sum, { user, nice, sys, irq }) => sum + user + nice + sys + irq, 0),
    idleMs: all.reduce((sum, { idle }) => sum + idle, 0),
  };
}

/** Begins to measure. The returned function gives the load since then. */
function watchMachine(): () => MachineLoad {
  const before = processorTimes();
  return () => {
    const { processors, busyMs, idleMs } = processorTimes();
    const busy = busyMs - before.busyMs;
    const idle = idleMs - before.idleMs;
    return {
      name: machineName(),
      processors,
      busy_share: busy + idle > 0 ? Number((busy / (busy + idle)).toFixed(3)) : null,
      load_average: Number((loadavg()[0] ?? 0).toFixed(2)),
    };
  };
}

// Ctrl-C in a user's script. Each node has its own process group, so it would outlive the script.

const names = ["SIGINT", "SIGTERM", "SIGHUP"] as const;
type Name = (typeof names)[number];

/** All runs of the process share it, so that a run which begins after Ctrl-C ends at once. */
let interrupt = new AbortController();
let runs = 0;

/** Ends the process as the signal would have, unless the script handles that signal itself. */
function leave(name: Name): void {
  if (process.listeners(name).every((one) => one === onSignal)) process.exit(128 + constants.signals[name]);
}

function onSignal(name: Name): void {
  if (interrupt.signal.aborted) leave(name);
  interrupt.abort(name);
}

/** Delays the effect of a signal until all such work has ended. A second signal does not wait. */
async function untilInterrupted<T>(work: (signal: AbortSignal) => Promise<T>): Promise<T> {
  const { signal } = interrupt;
  setMaxListeners(0, signal);
  if (runs++ === 0) for (const name of names) process.on(name, onSignal);
  try {
    return await work(signal);
  } finally {
    if (--runs === 0) {
      for (const name of names) process.off(name, onSignal);
      interrupt = new AbortController();
      if (signal.aborted) leave(signal.reason as Name);
    }
  }
}
