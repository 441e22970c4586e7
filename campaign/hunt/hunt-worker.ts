// A thread of a hunt: runs seeds and sends their results.
import { parentPort, workerData } from "node:worker_threads";
import { huntPlan } from "./hunt-plan.js";
import { simulateAndJudge } from "../../plan/simulate-and-judge.js";
import { statesOf } from "../batch/states.js";
import type { HuntResult, HuntThreadData } from "./hunt-messages.js";
import { keepModuleErrors, moduleErrorOf } from "../../run/module-errors.js";
import { deterministicOf, systemNamed } from "../../plan/systems.js";

const port = parentPort;
if (port === null) throw new Error("this file runs in a worker thread only");
const data = workerData as HuntThreadData;
const leftByModule = keepModuleErrors();

const preparing = prepare();

async function prepare() {
  const system = await systemNamed(data.system, { on: "simulation", settings: data.settings });
  return { system, deterministic: await deterministicOf(system) };
}

async function hunt(seed: number): Promise<HuntResult> {
  const { system, deterministic } = await preparing;
  const plan = huntPlan(seed, { ...data, system, deterministic });
  const { run, verdict } = await simulateAndJudge(plan, system, deterministic);
  const left = leftByModule();
  if (left !== null) throw left;
  return {
    seed,
    valid: verdict.valid,
    summary: verdict.summary,
    unknown: [...new Set(verdict.unknown.map(({ code }) => code))],
    classes: [...new Set(verdict.violations.map((violation) => violation.class))],
    checkers: [...new Set(verdict.violations.map(({ checker }) => checker))],
    invariants: [...new Set(run.violations.map(({ invariant }) => invariant))],
    simulatedMs: run.simulatedMs,
    operations: verdict.counts.operations,
    completed: verdict.counts.ok,
    faults: run.faults,
    skippedFaults: run.skippedFaults,
    events: run.counts.events,
    states: statesOf(run),
  };
}

port.on("message", (seed: number) => {
  void hunt(seed)
    .catch((error: unknown): HuntResult => {
      const ofModule = moduleErrorOf(error);
      const summary = error instanceof Error ? (error.stack ?? error.message) : String(error);
      return { ...threw, seed, byModule: ofModule !== null, summary: ofModule?.message ?? summary };
    })
    .then((result) => port.postMessage(result));
});

const threw: Omit<HuntResult, "seed" | "summary"> = {
  valid: "threw",
  unknown: [],
  classes: [],
  checkers: [],
  invariants: [],
  simulatedMs: 0,
  operations: 0,
  completed: 0,
  faults: 0,
  skippedFaults: 0,
  events: 0,
  states: [],
};
