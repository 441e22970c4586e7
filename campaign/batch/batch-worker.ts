// The code of a worker thread that `threads.ts` starts. It receives one plan at a time, runs it, and answers with the
// run's summary. The run leaves no files: a caller that needs them repeats the plan.
import "../../extensions/install.js";
import { parentPort } from "node:worker_threads";
import { setupWarningsOf } from "../../checker/index.js";
import { loadBuild, sourceOf } from "../../plan/index.js";
import { exitCodeOf, keepModuleErrors } from "../../run/index.js";
import { withoutProof, summaryOfError, type RunSummary } from "./run-summary.js";
import type { PlanRunner, ThreadRequest, ToThread } from "./threads.js";
import { modeOf } from "../modes.js";

const port = parentPort;
if (port === null)
  throw new Error("the batch worker was loaded in the main thread, but it must run in a worker thread");
/** Aborted by the message "stop". A run on a real cluster then stops its nodes, and ends. */
const stop = new AbortController();
/** Returns, and then forgets, an error that a user's module has thrown outside of any call, such as in a timer. */
const takeModuleError = keepModuleErrors();
/** The runner for each pair of build and backend. Runners are cached, because loading may mean compiling the system. */
const runners = new Map<string, Promise<PlanRunner>>();

/** Loads the system that a request names, and returns the function that runs plans on it. */
async function runnerOf({ build, plan: { on } }: ThreadRequest): Promise<PlanRunner> {
  const system = await loadBuild(build, on);
  return modeOf({ on }, system).runnerOf(system, stop.signal);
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
    const setupWarnings = setupWarningsOf(verdict);
    const judged = { valid, summary, counts, violations, unknown, ...(warnings.length === 0 ? {} : { warnings }) };
    return {
      ...seedAndDuration(),
      exit_code: exitCodeOf(verdict),
      ...judged,
      ...(setupWarnings.length === 0 ? {} : { setup_warnings: setupWarnings }),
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
