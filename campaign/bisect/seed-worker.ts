// A thread that loads a system and runs seeds on it, simulated or real.
import { rmSync } from "node:fs";
import { parentPort, workerData } from "node:worker_threads";
import { scratchFolder } from "../../cluster/index.js";
import { messageOf } from "../../history/index.js";
import type { Verdict } from "../../checker/index.js";
import { storedTest } from "../../plan/prepare.js";
import { simulateAndJudge } from "../../plan/simulate-and-judge.js";
import { keepModuleErrors } from "../../run/module-errors.js";
import type { Plan } from "../../run/plan.js";
import { run } from "../../run/run.js";
import { otherSeed, sameSeed } from "./other-seeds.js";
import type { FromSeedThread, SeedResult, SeedThreadData, ToSeedThread } from "./seed-messages.js";
import { loadSystem, type SystemReference } from "./system-at-commit.js";

const port = parentPort;
if (port === null) throw new Error("this file runs in a worker thread only");
const { plan: recorded } = workerData as SeedThreadData;
const stop = new AbortController();
const leftByModule = keepModuleErrors();

type Prepared = Awaited<ReturnType<typeof prepare>>;
let preparing: Promise<Prepared> | null = null;

async function prepare(reference: SystemReference) {
  const system = await loadSystem(reference, recorded);
  const deterministic = (await system.deterministic?.()) ?? null;
  if (recorded.on === "simulation" && deterministic === null) throw new Error(`${system.name} cannot be simulated`);
  const { nodes, replication } = recorded;
  const refusal = system.refuses(nodes, replication);
  if (refusal !== null) throw new Error(refusal);
  return { system, deterministic };
}

async function verdictOf(plan: Plan, { system, deterministic }: Prepared): Promise<Verdict> {
  if (plan.on === "simulation" && deterministic !== null)
    return (await simulateAndJudge(plan, system, deterministic)).verdict;
  const storeRoot = scratchFolder("run");
  try {
    return (await run(storedTest(plan, system), { store: storeRoot, signal: stop.signal })).verdict;
  } finally {
    rmSync(storeRoot, { recursive: true, force: true });
  }
}

async function perform(seed: number | null): Promise<SeedResult> {
  const around = await preparing;
  if (around === null) throw new Error("no system was loaded");
  const plan = seed === null ? sameSeed(recorded, around.system) : await otherSeed(recorded, seed, around.system);
  const { valid, violations, summary } = await verdictOf(plan, around);
  const left = leftByModule();
  if (left !== null) throw left;
  const seen = violations.map((one) => ({ class: one.class, fingerprint: one.fingerprint }));
  return { seed, valid, violations: seen, summary };
}

async function answer(message: Exclude<ToSeedThread, { readonly kind: "stop" }>): Promise<FromSeedThread> {
  const { look } = message;
  if (message.kind === "load") {
    preparing = prepare(message.system);
    return preparing.then(
      () => ({ kind: "ready", look }),
      (error: unknown) => ({ kind: "unfit", look, reason: messageOf(error) }),
    );
  }
  const { seed } = message;
  const result = await perform(seed).catch((error: unknown): SeedResult => ({
    seed,
    valid: "threw",
    violations: [],
    summary: messageOf(error),
  }));
  return { kind: "ran", look, result };
}

port.on("message", (message: ToSeedThread) => {
  if (message.kind === "stop") stop.abort();
  else void answer(message).then((reply) => port.postMessage(reply));
});
