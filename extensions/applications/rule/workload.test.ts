// Tests the load and the end of the workload `rule` step by step, and what its checker makes of a judgement.
import { expect, test } from "vitest";
import { resultsOf } from "../../../checker/index.js";
import { nodeNames, type DescribedRule, type DrawPrompt } from "../../../cluster/index.js";
import { operationsOf, type HistoryEvent, type JsonValue, type RuleJudgement } from "../../../history/index.js";
import type { Generator } from "../../../workloads/generator.js";
import { readsOfLoad, signaturesOf } from "../../../workloads/index.js";
import { testOptions } from "../../../workloads/testing/options.js";
import type { WorkloadOptions } from "../../../workloads/workload.js";
import { ruleChecker } from "./checker.js";
import { ruleWorkload } from "./workload.js";
import { ruleJudged } from "./events.js";

function runOf(described: Partial<DescribedRule>, rule?: WorkloadOptions["rule"]) {
  const workload = ruleWorkload(["book", "tickets"], {
    reads: ["tickets"],
    draws: false,
    settles: false,
    ...described,
  });
  const nodes = nodeNames(1);
  const groups = [{ group: 0, members: nodes }];
  return workload.create({ ...testOptions, nodes, groups, groupOfKey: () => 0, keys: 1, concurrency: 1, rule }, 1);
}

/** Asks a generator every 10 ms for a second, and answers each operation at once. Returns the operations. */
async function play(generator: Generator, answer: (name: string, nowMs: number) => JsonValue) {
  const operations = [];
  for (let nowMs = 0; nowMs <= 1_000; nowMs += 10) {
    await Promise.resolve();
    const step = generator.next({ nowMs, freeThreads: [0] });
    if (step.type === "done") break;
    if (step.type === "wait") continue;

    const { operation } = step;
    const output = answer(operation.function, nowMs);
    generator.update({
      nowMs,
      operation,
      reply: { outcome: "ok", output, error: null, attempts: 1, systemIndex: null },
    });
    operations.push(operation);
  }
  return operations;
}

test("the load sends what the rule draws, in order, and tells the rule each answer once", async () => {
  const told: DrawPrompt["completed"][number][] = [];
  const draw = async ({ count, key, completed }: DrawPrompt) => {
    told.push(...completed);
    return { function: "book", key, input: count };
  };

  const operations = await play(runOf({ draws: true }, { draw }).load, () => true);

  expect(operations.slice(0, 3).map(({ input }) => input)).toEqual([0, 1, 2]);
  expect(told.slice(0, 3)).toMatchObject([0, 1, 2].map((input) => ({ input, outcome: "ok", output: true })));
});

test("without a draw, each write gets a number of its own, and each read no input", async () => {
  const operations = await play(runOf({}).load, () => true);

  const inputsOf = (name: string) => operations.filter((sent) => sent.function === name).map(({ input }) => input);
  expect(new Set(inputsOf("book")).size).toBe(inputsOf("book").length);
  expect(new Set(inputsOf("tickets"))).toEqual(new Set([null]));
});

test.each([
  ["the final reads wait until the system has settled", 150, ["settled", "settled", "settled", "tickets"]],
  ["a system that does not settle gets no final reads", Infinity, ["settled", "settled", "settled"]],
])("%s", async (_claim, settlesAtMs, functions) => {
  const operations = await play(runOf({ settles: true }).finalReads(250), (_name, nowMs) => nowMs >= settlesAtMs);

  expect(operations.map((operation) => operation.function)).toEqual(functions);
});

function resultFor(detail: RuleJudgement | null, settled = true, phase: "load" | "final-read" = "load") {
  const about = { process: 0, function: "settled", key: null };
  const events: HistoryEvent[] = [
    { type: "invoke", time: 1, thread: 0, node: "n1", input: null, phase, ...about },
    { type: "ok", time: 2, output: settled, ...about },
    ...(detail === null ? [] : [{ time: 3, ...ruleJudged.of(detail) }]),
  ];
  return resultsOf(ruleChecker, {
    mode: "run",
    initial: null,
    events,
    operations: operationsOf(events),
    faults: [],
  })[0];
}

test("a rule that holds in some cases is valid, and the verdict says in how many", () => {
  expect(resultFor({ checked: 3, violations: [] })).toMatchObject({
    valid: true,
    message: "The client's rule holds in 3 cases.",
  });
});

test("a violation that names only final reads may have its cause anywhere in the run", () => {
  const judgement = { checked: 1, violations: [{ class: "short", message: "A unit is missing.", operations: [0] }] };

  const atEnd = resultFor(judgement, true, "final-read")?.violations[0];

  expect(atEnd?.window?.fromNs).toBe(0);
});

test.each([
  ["has checked no case", resultFor({ checked: 0, violations: [] }), "checker-unsatisfied"],
  ["has failed", resultFor({ checked: 0, violations: [], error: "it threw" }), "checker-failed"],
  ["was never asked", resultFor(null), "too-short"],
  ["has judged a system that had not settled", resultFor({ checked: 3, violations: [] }, false), "not-settled"],
])("a rule that %s gives unknown", (_what, result, cause) => {
  expect(result).toMatchObject({ valid: "unknown", unknown: [{ cause }] });
});

test("the load of a rule without reads has none, even if the rule says when the system has settled", () => {
  expect(readsOfLoad(runOf({ reads: [], settles: true }).setup)).toEqual([]);
});

test("a function of a rule inherits nothing from the built-in function of its name", () => {
  const signatures = signaturesOf(ruleWorkload(["leads", "book"], { reads: [], draws: false, settles: false }));

  expect(signatures.get("leads")).toEqual(signatures.get("book"));
});
