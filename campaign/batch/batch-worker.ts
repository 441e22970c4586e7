// A thread of a batch: makes the runs that it is sent, and answers each with its summary.
import { rmSync } from "node:fs";
import { parentPort } from "node:worker_threads";
import type { Verdict } from "../../checker/index.js";
import { scratchFolder, SystemFailed, turns, type System } from "../../cluster/index.js";
import {
  backendNamed,
  historyHash,
  inRealTime,
  loadBuild,
  simulateAndJudge,
  sourceOf,
  storedTest,
  type JudgedSimulation,
} from "../../plan/index.js";
import {
  exitCodeOf,
  keepModuleErrors,
  knownBugsOf,
  run,
  sizesOf,
  withKnownBugs,
  type Plan,
  type SimulatedRun,
} from "../../run/index.js";
import { seenOf, summaryOfError, type RunSummary } from "./run-summary.js";
import type { ThreadRequest, ToThread } from "./threads.js";

const port = parentPort;
if (port === null) throw new Error("this file runs in a worker thread only");
const stop = new AbortController();
const leftByModule = keepModuleErrors();
/** By build, because a mutant takes long to load. */
const runners = new Map<string, Promise<(request: ThreadRequest) => Promise<Made>>>();

type Made = { readonly verdict: Verdict } & Pick<
  RunSummary,
  "sizes" | "states" | "invariants" | "history_sha256" | "first_ok_ms"
>;

async function runnerOf({ build, plan: { on } }: ThreadRequest) {
  const system = await loadBuild(build, on);
  if (backendNamed(on, system).isVirtual !== true) return ({ plan }: ThreadRequest) => real(plan, system);
  const deterministic = await system.deterministic?.();
  return async ({ plan, isHashed = false, knownBugs }: ThreadRequest): Promise<Made> => {
    const judged = await simulateAndJudge(plan, system, deterministic);
    // Other unknown runs are common in a hunt. This one says that the hunt cannot see all of the program.
    const lack = judged.verdict.unknown.find(({ cause }) => cause === "not-simulated");
    if (lack !== undefined && judged.verdict.valid !== false) throw new SystemFailed(lack.message, inRealTime(plan));
    const bugs = judged.verdict.valid === false ? knownBugsOf({ system, plan }, knownBugs) : [];
    const verdict = withKnownBugs(judged.verdict, bugs, judged.run.history.others);
    return { ...figuresOf({ ...judged, verdict }), ...(isHashed ? detailsOf(judged) : {}) };
  };
}

function detailsOf({ run: { events } }: JudgedSimulation): Partial<Made> {
  const first = events.find((event) => event.type === "ok");
  return { history_sha256: historyHash(events), ...(first?.type === "ok" ? { first_ok_ms: first.time / 1e6 } : {}) };
}

function figuresOf({ plan, run: made, verdict }: JudgedSimulation): Made {
  return {
    verdict,
    sizes: sizesOf(verdict, made),
    states: sourceOf(plan).hasStatus === false ? [] : statesOf(made),
    invariants: [...new Set(made.violations.map(({ invariant }) => invariant))],
  };
}

/**
 * The protocol states of a run: for each group and sample, the members' phases, how many are
 * silent, and the number of leaders. They show when a hunt stops finding new behaviour.
 */
function statesOf(run: SimulatedRun): readonly string[] {
  const states = new Set<string>();
  const { groups, samples } = run;
  const count = run.logs.size;
  for (let at = 0; at + count <= samples.length; at += count) {
    const round = samples.slice(at, at + count);
    for (const { group, members } of groups) {
      const phases: string[] = [];
      const leaders = new Set<string>();
      for (const { node, status } of round) {
        if (!members.includes(node)) continue;
        const view = status?.groups.find((one) => one.group === group);
        phases.push(view?.phase ?? "silent");
        if (typeof view?.leader === "string") leaders.add(view.leader);
      }
      states.add(`${members.length}: ${phases.toSorted().join(", ")}; ${leaders.size} leaders`);
    }
  }
  return [...states];
}

async function real(plan: Plan, system: System): Promise<Made> {
  const resultsFolder = scratchFolder("run");
  try {
    return { verdict: (await run(storedTest(plan, system), { results: resultsFolder, signal: stop.signal })).verdict };
  } finally {
    rmSync(resultsFolder, { recursive: true, force: true });
  }
}

async function summaryOf(request: ThreadRequest): Promise<RunSummary> {
  const { plan, build } = request;
  const startedMs = performance.now();
  const about = () => ({ seed: plan.seed, duration_ms: Math.round(performance.now() - startedMs) });
  try {
    const key = JSON.stringify([build, plan.on]);
    const loading = runners.get(key) ?? runnerOf(request);
    runners.set(key, loading);
    const { verdict, ...more } = await (await loading)(request);
    const left = leftByModule();
    if (left !== null) throw left;
    const { valid, summary, counts } = verdict;
    const violations = verdict.violations.map(seenOf);
    const unknown = verdict.unknown.map(({ code, message }) => ({ code, message }));
    const warnings = verdict.checkers.flatMap((result) => result.warnings ?? []);
    const judged = { valid, summary, counts, violations, unknown, ...(warnings.length === 0 ? {} : { warnings }) };
    return { ...about(), exit_code: exitCodeOf(verdict), ...judged, not_tested: verdict.notTested ?? [], ...more };
  } catch (thrown) {
    return { ...about(), ...summaryOfError(thrown) };
  }
}

port.postMessage(turns.buffer);
port.on("message", (message: ToThread) => {
  if (message === "stop") stop.abort();
  else void summaryOf(message).then((summary) => port.postMessage(summary));
});
