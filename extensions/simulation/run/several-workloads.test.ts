// Whole runs of the simulated store with several workloads at once. Wrappers of the driver break single workloads, to
// show that each one is judged by itself, and that the verdict points into the whole history.
import { expect, test } from "vitest";
import { findingsOf, keysOf } from "../../../checker/index.js";
import { simulation } from "../cluster/index.js";
import type { ClientReply, Invocation, System } from "../../../cluster/index.js";
import { formatEvent, readOwnHistory, type History } from "../../../history/index.js";
import { faults } from "../../../nemesis/index.js";
import { judgeDocument } from "../../../plan/recorded/judge-document.js";
import { store } from "../../../system/index.js";
import { builtInWorkloads, combineWorkloads } from "../../../workloads/index.js";
import { circumstancesOf, verdictOf } from "../../../run/judge/verdict.js";
import { prepare } from "../../../run/prepare/prepare.js";
import type { Test } from "../../../run/prepare/test.js";
import { simulate } from "./simulate.js";
import { listAppend } from "../../transactions/workloads.js";
import { set } from "../../objects/workloads/set.js";
import { counterexampleOf } from "../../transactions/counterexample.js";
import { deterministicOf } from "../systems.js";

const { register } = builtInWorkloads;
/** The keys of the three workloads begin with these texts. */
const keyPrefixes = { register: "k10", set: "k11", listAppend: "k12" };

/** Returns the reply that the run gets in place of the store's. */
type Falsify = (call: Invocation, reply: ClientReply, nowMs: number) => ClientReply;

async function runStore(falsify: Falsify = (_, reply) => reply, more: Partial<Test> = {}) {
  const wrapDriver: System["wrapDriver"] = (driver) => ({
    now: () => driver.now(),
    at: (time, callback) => driver.at(time, callback),
    retire: (thread) => driver.retire(thread),
    invoke: (call, events) =>
      driver.invoke(call, { ...events, done: (reply) => events.done(falsify(call, reply, driver.now() / 1e6)) }),
  });
  const system = { ...(await store()), wrapDriver };

  const prepared = await prepare({
    system,
    on: simulation(),
    workload: combineWorkloads([register, set, listAppend]),
    nemesis: faults("none"),
    nodes: 3,
    seed: 1,
    load: { timeLimitMs: 1_500, ratePerS: 140, keys: 2, recoveryBoundMs: 1_000 },
    ...more,
  });
  const run = await simulate({ ...prepared, deterministic: await deterministicOf(system) });
  const verdict = verdictOf(run, prepared, run.history, { corruptions: { count: 0 } });
  return { prepared, run, verdict, history: run.history };
}

const touches = (call: Invocation, keyPrefix: string): boolean =>
  keysOf(call).some((key) => typeof key === "string" && key.startsWith(keyPrefix));

const validityByWorkload = ({ verdict }: Awaited<ReturnType<typeof runStore>>) =>
  Object.fromEntries((verdict.workloads ?? []).map(({ name, valid }) => [name, valid]));

const keysAt = (history: History, indices: readonly number[]) =>
  indices.flatMap((index) => keysOf(history.at(index) ?? { function: "get", key: "none", input: null }));

/** Lets the gets of the register workload return null from 0.8 s on. */
const forgetsRegisters: Falsify = (call, reply, nowMs) =>
  call.function === "get" && touches(call, keyPrefixes.register) && nowMs > 800 ? { ...reply, output: null } : reply;

test("a correct store is valid in each workload, and each is judged by its own model", async () => {
  const { verdict, history } = await runStore();

  expect(verdict.summary).toContain("of the workloads register, set, list-append");
  expect(verdict.workloads).toMatchObject([
    { name: "register", valid: true, consistency: "linearizable" },
    { name: "set", valid: true, consistency: "linearizable" },
    { name: "list-append", valid: true, consistency: "strict-serializable" },
  ]);
  expect(verdict.workloads?.reduce((sum, { counts }) => sum + counts.operations, 0)).toBe(history.length);

  // The linearization of each key lists operations of the whole history.
  const linearized = verdict.checkers.flatMap(({ keys = [] }) => keys);
  expect(linearized).toHaveLength(4);
  for (const { key, linearization } of linearized)
    expect(new Set(keysAt(history, linearization ?? []))).toEqual(new Set([key]));
});

test("a busy workload does not hide one whose operations all fail", async () => {
  const refused: ClientReply = { outcome: "info", output: null, error: "no sets", attempts: 1, systemIndex: null };

  const judged = await runStore((call, reply) => (touches(call, keyPrefixes.set) ? refused : reply), {
    requirements: { max_info_share: 1 },
  });

  expect(judged.verdict.valid).toBe("unknown");
  expect(validityByWorkload(judged)).toEqual({ register: true, set: "unknown", "list-append": true });
  expect(judged.verdict.unknown).toContainEqual(
    expect.objectContaining({ workload: "set", code: "nothing-to-judge", message: expect.stringContaining("no sets") }),
  );
});

test("each workload needs its own final reads", async () => {
  const refused: ClientReply = { outcome: "fail", output: null, error: "busy", attempts: 1, systemIndex: null };

  const judged = await runStore((call, reply) =>
    call.phase === "final-read" && call.node === "n2" && touches(call, keyPrefixes.listAppend) ? refused : reply,
  );

  const missing = judged.verdict.unknown.filter(({ cause }) => cause === "final-reads-missing");
  expect(missing.map(({ workload }) => workload)).toContain("list-append");
  expect(validityByWorkload(judged)["list-append"]).not.toBe(true);
});

test("a violation ends the run, names its workload, and points to the operations of the whole history", async () => {
  const judged = await runStore(forgetsRegisters, { load: { timeLimitMs: 20_000, ratePerS: 140, keys: 2 } });
  const { verdict, history, run } = judged;

  expect(run.seenLive?.workload).toBe("register");
  expect(validityByWorkload(judged)).toEqual({ register: false, set: "unknown", "list-append": "unknown" });
  expect(verdict.summary).toContain("Workload register: ");
  for (const { workload, key, operations, culprit = -1, explanation, claims = [] } of verdict.violations) {
    const inLegend = explanation?.legend.map(({ operation }) => operation) ?? [];
    const inClaims = claims.flatMap((claim) => ("operation" in claim ? (claim.operation ?? []) : []));
    expect(workload).toBe("register");
    expect(new Set(keysAt(history, [...operations, culprit, ...inLegend, ...inClaims]))).toEqual(new Set([key]));
  }
});

test("an anomaly of transactions points to the transactions of the whole history", async () => {
  const { verdict, history } = await runStore((call, reply, nowMs) => {
    if (!touches(call, keyPrefixes.listAppend) || nowMs < 800 || !Array.isArray(reply.output)) return reply;
    const steps = reply.output as readonly (readonly [string, string, number])[];
    return { ...reply, output: steps.map(([action, key, value]) => [action, key, action === "r" ? null : value]) };
  });

  const [violation] = verdict.violations;
  const shown = (violation && counterexampleOf(violation))?.transactions ?? [];
  expect(violation?.workload).toBe("list-append");
  expect(shown.length).toBeGreaterThan(0);
  for (const { index, process, callNs, place } of shown) {
    expect(history.at(index)).toMatchObject({ function: "transaction", process, callNs });
    expect(
      [history.at(index)?.callEvent, history.at(index)?.returnEvent].map((at) => `line ${Number(at) + 1}`),
    ).toContain(place);
  }
});

test("a check of the stored history finds the violation again, and names its workload once", async () => {
  const { prepared, run, verdict, history } = await runStore(forgetsRegisters);
  const findings = findingsOf(verdict, history, circumstancesOf(run, prepared));
  const events = history
    .eventList()
    .map((event) => (event.type === "phase" && event.phase === "end" ? { ...event, findings } : event));

  const document = readOwnHistory(events.map(formatEvent).join(""));
  if (document instanceof Error) throw document;
  const checked = judgeDocument(document, { asked: {}, budget: {}, corruptions: { count: 0 } }).verdict;

  const located = ({ violations }: typeof verdict) =>
    violations.map(({ workload, operations }) => [workload, operations]);
  expect(located(checked)).toEqual(located(verdict));
  expect(checked.workloads?.map(({ valid }) => valid)).toEqual([false, "unknown", "unknown"]);
});
