// A user's workload and checker in whole runs under faults. Its functions are not those of the store.
import { expect, test } from "vitest";
import { all, defineModel, linearizable, type Checker, type Result } from "../../../checker/index.js";
import type { DeterministicClient, System } from "../../../cluster/index.js";
import { formatEdn } from "../../formats/edn/write-edn.js";
import { readHistory } from "../../formats/read-history.js";
import type { HistoryEvent, JsonValue } from "../../../history/index.js";
import { faults } from "../../../nemesis/index.js";
import { simulation } from "../cluster/index.js";
import { store } from "../../../system/index.js";
import { cases } from "../../../test/testing/cases.js";
import { defineWorkload, type WorkloadDefinition } from "../../../workloads/index.js";
import { judgeDocument } from "../../../plan/recorded/judge-document.js";
import { prepare } from "../../../run/prepare/prepare.js";
import type { Test } from "../../../run/prepare/test.js";
import { jsonLines } from "../../../run/stored-runs/results-folder.js";
import { verdictOf } from "../../../run/judge/verdict.js";
import { simulate } from "./simulate.js";
import { deterministicOf } from "../systems.js";
// Some cases name a model or a workload of this extension.
import "../../objects/extension.js";

/** Counters on the store's lists: `add` and `raise` append 1, `get` and `poll` count. `raise` answers a status of its own. */
function counting(client: DeterministicClient, isStuck: boolean): DeterministicClient {
  let name = "";
  const outputOf = (output: JsonValue): JsonValue => {
    if (name === "add" || name === "raise") return name === "add" ? null : { status: 200 };
    const [[, , list]] = output as [[string, string, readonly number[] | null]];
    return isStuck ? 0 : (list?.length ?? 0);
  };
  return {
    handle(event, nowMs) {
      let given = event;
      if (event.type === "invoke") {
        const { key } = event.invocation;
        name = event.invocation.function;
        const step = name === "add" || name === "raise" ? ["append", key, 1] : ["r", key, null];
        given = { ...event, invocation: { function: "transaction", key: null, input: [step] } };
      }
      return client.handle(given, nowMs).map((effect) => {
        if (effect.type !== "complete" || effect.reply.outcome !== "ok") return effect;
        return { ...effect, reply: { ...effect.reply, output: outputOf(effect.reply.output) } };
      });
    },
  };
}

async function counters(isStuck = false): Promise<System> {
  const system = await store();
  const nodes = await deterministicOf(system);
  const createClient = () => counting(nodes.createClient(), isStuck);
  const functions = ["add", "get", "raise", "look"];
  return { ...system, functions, deterministic: () => Promise.resolve({ ...nodes, createClient }) };
}

const mixOf = (write: string, read: string) =>
  ({
    name: "mine",
    functions: [write, read],
    reads: [read],
    begin: () => ({ next: ({ random }) => (random.chance(0.5) ? { function: write, input: 1 } : { function: read }) }),
  }) satisfies WorkloadDefinition;

const tally = defineModel<number>({
  name: "tally",
  initial: () => 0,
  step: (state, { function: name, output, outcome }) =>
    name === "raise" ? { state: state + 1 } : outcome !== "ok" || output === state ? { state } : "illegal",
  isRead: ({ function: name }) => name === "look",
});
const fine: Checker = { name: "fine", check: () => ({ valid: true, message: "All is well." }) };
const own = { ...mixOf("raise", "look"), checker: fine };

async function runOf(definition: WorkloadDefinition, more: Partial<Test> = {}) {
  const test = await prepare({
    system: await counters(),
    on: simulation(),
    workload: defineWorkload(definition),
    nemesis: faults("none"),
    nodes: 3,
    seed: 1,
    load: { timeLimitMs: 1_000, ratePerS: 30, keys: 2 },
    ...more,
  });
  const run = await simulate({ ...test, deterministic: await deterministicOf(test.system) });
  return { run, verdict: verdictOf(run, test, run.history, { corruptions: { count: 0 } }) };
}

/** What `minos check` says. */
function checked(events: readonly HistoryEvent[]) {
  const document = readHistory(jsonLines(events), { format: "jsonl" });
  if (document instanceof Error) throw document;
  return judgeDocument(document, { asked: {}, budget: {} }).verdict;
}

const models: readonly (readonly [string, WorkloadDefinition])[] = [
  ["a model of the user's", { ...own, checker: linearizable(tally) }],
  ["a built-in model", { ...mixOf("add", "get"), checker: linearizable("counter") }],
];

test.each(models.slice(0, cases(models.length)))(
  "%s finds a correct system valid under faults, and detects a broken one",
  async (_, definition) => {
    const load = { timeLimitMs: 8_000, ratePerS: 20, keys: 2 };
    const { verdict } = await runOf(definition, { nemesis: faults("kill"), load });
    expect(verdict.summary).toMatch(/^Valid: .* under (?:1 fault|\d+ faults) /);
    const broken = await runOf(definition, { system: await counters(true) });
    expect(broken.verdict.violations.map(({ checker }) => checker)).toContain("linearizability");
  },
);

test("each node answers the final reads, and the verdict quotes the checker's sentence", async () => {
  const { verdict, run } = await runOf({ ...own, finalReads: () => [{ function: "look", input: "all" }] });
  expect(verdict.summary).toMatch(/^Valid: .* All is well\.$/);
  const last = run.events.filter((event) => event.type === "invoke" && event.phase === "final-read");
  expect(last).toMatchObject(["n1", "n2", "n3"].map((node) => ({ node, function: "look", input: "all" })));
  expect(formatEdn(run.events)).toMatch(/:f :look, :value \["k0" "all"\].*:minos\/output \d+/);
});

test("a workload without reads is not vacuous, but one with a function that never succeeds is", async () => {
  const raising = { ...own, reads: [], begin: () => ({ next: () => ({ function: "raise" }) }) };
  expect((await runOf({ ...raising, functions: ["raise"] })).verdict.valid).toBe(true);
  expect((await runOf(raising)).verdict.summary).toBe("Unknown: vacuous: no look succeeded.");
});

test("the checkers of the workload and of the system join the mandatory ones", async () => {
  const wrong: Result = { valid: false, violations: [{ class: "odd", message: "It is odd.", operations: [0] }] };
  const system = { ...(await counters()), checker: { name: "promise", check: () => wrong } };
  const { verdict } = await runOf(own, { system });
  expect(verdict.violations).toMatchObject([{ checker: "promise", fingerprint: "odd/promise", key: "k0" }]);
  expect(verdict.checkers.map(({ checker }) => checker)).toEqual(
    expect.arrayContaining(["fine", "crash", "availability", "invariants", "stats", "strength", "vacuity"]),
  );
});

test.each(["end", "continue"] as const)(
  "a checker that finds a violation only in a prefix gives unknown, if the run is to %s at a violation",
  async (onViolation) => {
    const wrong: Result = { valid: false, violations: [{ class: "odd", message: "It is odd." }] };
    const checker = { ...fine, checkPrefix: () => wrong };
    const load = { timeLimitMs: 2_000, ratePerS: 30, keys: 2 };
    const { verdict } = await runOf({ ...own, checker }, { onViolation, load });
    expect(verdict.valid).toBe("unknown");
    expect(verdict.unknown.map(({ message }) => message)).toContain(
      "the fine checker saw a violation during the run, but none in the whole history: It is odd.",
    );
  },
);

test.each<[string, WorkloadDefinition, true | "unknown"]>([
  ["a checker", own, "unknown"],
  ["a model", { ...own, checker: linearizable(tally) }, "unknown"],
  [
    "a checker beside a built-in model",
    { ...mixOf("add", "get"), checker: all(linearizable("counter"), fine) },
    "unknown",
  ],
  ["only a load", { ...mixOf("add", "get"), checker: linearizable("counter") }, true],
])(
  "the stored history of a run with %s of the user's is valid only if no code is missing",
  async (_, definition, valid) => {
    const { run, verdict } = await runOf(definition);
    const again = checked(run.events);
    expect([verdict.valid, again.valid]).toEqual([true, valid]);
    if (valid !== true) expect(again.summary).toContain("a checker of your own judged this run");
  },
);

test("without the system's checker, a stored history is never valid, but its model still detects a violation", async () => {
  const definition = { ...mixOf("add", "get"), checker: linearizable("counter") };
  const validOf = async (isStuck: boolean) =>
    checked((await runOf(definition, { system: { ...(await counters(isStuck)), checker: fine } })).run.events).valid;
  expect([await validOf(false), await validOf(true)]).toEqual(["unknown", false]);
});

test("a slip that would leave writes unseen is an error", async () => {
  const lost = { function: "raise", input: undefined } as unknown as { function: string };
  await expect(runOf({ ...own, finalReads: () => [] })).rejects.toThrow("at least one read");
  await expect(runOf({ ...own, begin: () => ({ next: () => lost }) })).rejects.toThrow("with the input undefined");
  await expect(runOf({ ...own, ...mixOf("add", "get"), reads: [] })).rejects.toThrow('"reads" must not be empty');
  const system = { ...(await counters()), cheker: fine };
  await expect(runOf(own, { system })).rejects.toThrow("test.system.cheker");
});

test("a function that the system lacks, and an unknown option, are refused before anything starts", async () => {
  await expect(runOf({ ...own, functions: ["raise", "look", "lower"] })).rejects.toThrow("calls lower, which");
  await expect(runOf(own, { load: { options: { brust: 2 } } })).rejects.toThrow('has no option "brust"');
});
