// The code of a worker thread that `threads.ts` starts. It receives one plan at a time, runs it, and answers with the
// run's summary. The run leaves no files: a caller that needs them repeats the plan.
import "../../extensions/install.js";
import { parentPort } from "node:worker_threads";
import type { Verdict } from "../../checker/index.js";
import { removeFolderOfRuns, scratchFolder, SystemFailed, type System } from "../../cluster/index.js";
import { backendNamed, inRealTime, loadBuild, sourceOf, storedTest } from "../../plan/index.js";
import {
  historyHash,
  simulateAndJudge,
  type JudgedSimulation,
} from "../../extensions/simulation/run/simulate-and-judge.js";
import { exitCodeOf, keepModuleErrors, knownBugsOf, run, sizesOf, withKnownBugs, type Plan } from "../../run/index.js";
import type { SimulatedRun } from "../../extensions/simulation/run/simulate.js";
import { withoutProof, summaryOfError, type RunSummary } from "./run-summary.js";
import type { ThreadRequest, ToThread } from "./threads.js";

const port = parentPort;
if (port === null)
  throw new Error("the batch worker was loaded in the main thread, but it must run in a worker thread");
/** Aborted by the message "stop". A run on a real cluster then stops its nodes, and ends. */
const stop = new AbortController();
/** Returns, and then forgets, an error that a user's module has thrown outside of any call, such as in a timer. */
const takeModuleError = keepModuleErrors();
/** Runs the plan of a request on a system that is already loaded. */
type PlanRunner = (request: ThreadRequest) => Promise<RunResult>;
/** The runner for each pair of build and backend. Runners are cached, because loading may mean compiling the system. */
const runners = new Map<string, Promise<PlanRunner>>();

/** The verdict of a run, and the figures about it that go into its summary. */
type RunResult = { readonly verdict: Verdict } & Pick<
  RunSummary,
  "sizes" | "reached" | "states" | "invariants" | "history_sha256" | "first_ok_ms"
>;

/** Loads the system that a request names, and returns the function that runs plans on it. */
async function runnerOf({ build, plan: { on } }: ThreadRequest): Promise<PlanRunner> {
  const system = await loadBuild(build, on);
  if (backendNamed(on, system).isVirtual !== true) return ({ plan }: ThreadRequest) => runOnRealCluster(plan, system);

  // The system's nodes in the form that the simulator can run.
  const deterministic = await system.deterministic?.();
  return async ({ plan, isHashed = false, knownBugs }: ThreadRequest): Promise<RunResult> => {
    const judged = await simulateAndJudge(plan, system, deterministic);
    // An unknown verdict is normally just reported. But this cause means that the user's program does something that
    // cannot be simulated, so other seeds would end in the same way. It becomes an error, which ends a hunt.
    const notSimulated = judged.verdict.unknown.find(({ cause }) => cause === "not-simulated");
    if (notSimulated !== undefined && judged.verdict.valid !== false)
      throw new SystemFailed(notSimulated.message, inRealTime(plan));

    const bugs = judged.verdict.valid === true ? [] : knownBugsOf({ system, plan }, knownBugs);
    const verdict = withKnownBugs(judged.verdict, bugs, judged.run.history);
    return { ...figuresOf({ ...judged, verdict }), ...(isHashed ? detailsOf(judged) : {}) };
  };
}

/** The hash of the history, and the time of the first successful operation. */
function detailsOf({ run: { events } }: JudgedSimulation): Partial<RunResult> {
  const first = events.find((event) => event.type === "ok");
  return { history_sha256: historyHash(events), ...(first?.type === "ok" ? { first_ok_ms: first.time / 1e6 } : {}) };
}

/** The verdict of a simulated run, its size, the states that it reached, and the invariants that it broke. */
function figuresOf({ plan, run: simulated, verdict }: JudgedSimulation): RunResult {
  return {
    verdict,
    sizes: sizesOf(verdict, simulated),
    states: sourceOf(plan).hasStatus === false ? [] : statesOf(simulated),
    invariants: [...new Set(simulated.violations.map(({ invariant }) => invariant))],
  };
}

/**
 * The distinct protocol states that a run has reached. A state describes one group at one moment: the phases of its
 * members ("silent" for one that gave no status), and how many different leaders they name. A hunt counts these
 * states, to show when it stops finding new behaviour.
 */
function statesOf(run: SimulatedRun): readonly string[] {
  const states = new Set<string>();
  const { groups, samples } = run;
  const nodeCount = run.logs.size;
  // The samples come in rounds, with one sample for each node.
  for (let start = 0; start + nodeCount <= samples.length; start += nodeCount) {
    const round = samples.slice(start, start + nodeCount);
    for (const { group, members } of groups) {
      const phases: string[] = [];
      const leaders = new Set<string>();
      for (const { node, status } of round) {
        if (!members.includes(node)) continue;
        const view = status?.groups.find((candidate) => candidate.group === group);
        phases.push(view?.phase ?? "silent");
        if (typeof view?.leader === "string") leaders.add(view.leader);
      }
      states.add(`${members.length}: ${phases.toSorted().join(", ")}; ${leaders.size} leaders`);
    }
  }
  return [...states];
}

async function runOnRealCluster(plan: Plan, system: System): Promise<RunResult> {
  const resultsFolder = scratchFolder("run");
  try {
    const { verdict, reached } = await run(storedTest(plan, system), { results: resultsFolder, signal: stop.signal });
    return { verdict, reached };
  } finally {
    removeFolderOfRuns(resultsFolder);
  }
}

/** Makes the run of a request. Never rejects: an error is reported in the summary. */
async function summaryOf(request: ThreadRequest): Promise<RunSummary> {
  const { plan, build } = request;
  const startedMs = performance.now();
  const seedAndDuration = () => ({ seed: plan.seed, duration_ms: Math.round(performance.now() - startedMs) });
  try {
    // The watchdog in the main thread reads from shared memory what a user's code in this thread is doing.
    const watchdog = await sourceOf(plan).watchdog?.load();
    if (watchdog !== undefined) port?.postMessage(watchdog.memory);

    const key = JSON.stringify([build, plan.on]);
    const loading = runners.get(key) ?? runnerOf(request);
    runners.set(key, loading);
    const runPlan = await loading;
    const { verdict, ...figures } = await runPlan(request);
    const moduleError = takeModuleError();
    if (moduleError !== null) throw moduleError;

    const { valid, summary, counts, unknown } = verdict;
    // Only a real run has trials, and the time of a violation tells in which of them it has shown.
    const violations = verdict.violations.map((violation) => ({
      ...withoutProof(violation),
      ...(figures.reached !== undefined && { timeNs: violation.timeNs }),
      ...(figures.reached !== undefined && violation.window !== undefined && { window: violation.window }),
    }));
    const warnings = verdict.checkers.flatMap((result) => result.warnings ?? []);
    const judged = { valid, summary, counts, violations, unknown, ...(warnings.length === 0 ? {} : { warnings }) };
    return {
      ...seedAndDuration(),
      exit_code: exitCodeOf(verdict),
      ...judged,
      not_tested: verdict.notTested ?? [],
      ...figures,
    };
  } catch (thrown) {
    return { ...seedAndDuration(), ...summaryOfError(thrown) };
  }
}

port.on("message", (message: ToThread) => {
  if (message === "stop") stop.abort();
  else void summaryOf(message).then((summary) => port.postMessage(summary));
});
