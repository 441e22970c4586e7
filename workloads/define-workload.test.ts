// A user's workload runs like the built-in ones, and a wrong definition is refused with a reason.
import { expect, test } from "vitest";
import { all as allOf, linearizable } from "../checker/index.js";
import { nodeNames } from "../cluster/index.js";
import { defineWorkload, type WorkloadDefinition } from "./define-workload.js";
import type { PlannedOperation } from "./generator.js";
import type { WorkloadOptions } from "./workload.js";
import { counter } from "../checker/testing/counter.js";

const definition: WorkloadDefinition = {
  name: "mine",
  description: "puts and gets",
  functions: ["get", "put"],
  begin() {
    let answers = 0;
    return {
      next: ({ random, asked, count }) =>
        asked === 0 || random.chance(0.3)
          ? { function: "put", input: `${count} after ${answers}` }
          : { function: "get", input: null },
      answered: () => {
        answers += 1;
      },
    };
  },
};

const nodes = nodeNames(3);
const options: WorkloadOptions = {
  nodes,
  groups: [{ group: 0, members: nodes }],
  groupOfKey: () => 0,
  concurrency: 6,
  keys: 4,
  ratePerS: 100,
  timeLimitMs: 2_000,
  operationTimeoutMs: 500,
  own: {},
};

/** Drives it by hand: everything is answered at once. */
function driven(workload = defineWorkload(definition), seed = 3, own = {}): readonly PlannedOperation[] {
  const { load } = workload.create({ ...options, own }, seed);
  const all: PlannedOperation[] = [];
  for (let nowMs = 0; nowMs <= options.timeLimitMs; nowMs += 5) {
    for (let turn = 0; turn < 100; turn += 1) {
      const step = load.next({ nowMs, freeThreads: [0, 1, 2, 3, 4, 5] });
      if (step.type !== "operation") break;
      all.push(step.operation);
      const reply = { outcome: "ok", output: null, error: null, attempts: 1, systemIndex: null } as const;
      load.update({ nowMs, operation: step.operation, reply });
    }
  }
  return all;
}

test("each key is asked once before any is asked twice, at about the plan's rate, and the same seed does the same again", () => {
  const all = driven();
  expect(new Set(all.slice(0, 4).map(({ key }) => key)).size).toBe(4);
  expect(all.slice(0, 4).every((operation) => operation.function === "put")).toBe(true);
  expect(all.length).toBeGreaterThan(140);
  expect(all.length).toBeLessThan(260);
  expect(driven()).toEqual(all);
  expect(driven(undefined, 4)).not.toEqual(all);
});

test("the operations of a burst start together on one key, so they overlap on a system of any speed", () => {
  const all = driven(undefined, 3, { burst: 2 }).slice(options.keys);
  const halves = [0, 1].map((half) => all.filter((_, at) => at % 2 === half));
  const [firsts = [], seconds] = halves.map((half) => half.map(({ intendedMs, key }) => ({ intendedMs, key })));
  expect(seconds).toEqual(firsts);
  expect(new Set(firsts.map(({ key }) => key)).size).toBe(options.keys);
});

test("a choice must use one of its functions and one of the run's keys", () => {
  const choosing = (chosen: { readonly function: string; readonly key?: string }) =>
    defineWorkload({ ...definition, begin: () => ({ next: () => ({ input: null, ...chosen }) }) });
  expect(() => driven(choosing({ function: "cas" }))).toThrow('mine chose "cas", which is not one of its functions');
  expect(() => driven(choosing({ function: "get", key: "x" }))).toThrow(
    'chose the key "x", which is not one of the run\'s keys',
  );
});

test.each([
  [{ name: "My workload" }, "lowercase letters, digits and dashes"],
  [{ begin: undefined }, 'has no function "begin"'],
  [{ model: "counter" }, 'has the field "model"; the known fields are name,'],
  [{ functions: [] }, 'needs a list of "functions"'],
  [{ functions: ["get", "two words"] }, 'needs a list of "functions"'],
  [{ functions: ["put"] }, 'needs "reads": the list of those among put that change nothing'],
  [{ reads: ["look"] }, 'needs "reads"'],
  [{ finalReads: [] }, 'needs a function as "finalReads"'],
  [{ checker: "counter" }, 'the "checker" of the workload mine is not a checker'],
  [{ functions: ["get", "transfer"] }, 'calls "transfer", but its checker judges only get, put, cas'],
  [{ checker: allOf(linearizable("kv"), linearizable(counter)) }, 'calls "put", but its checker judges only get;'],
])("%j is refused", (change, message) => {
  expect(() => defineWorkload({ ...definition, ...change } as WorkloadDefinition)).toThrow(message);
});

test("a choice with a misspelt input is refused, because every write would be null", () => {
  const workload = defineWorkload({ ...definition, begin: () => ({ next: () => ({ function: "put", value: 1 }) }) });
  expect(() => driven(workload)).toThrow('mine chose an operation with the field "value"');
});

test("a second checker does not cost a register its requirements", () => {
  const checker = allOf(linearizable("cas-register"), { name: "mine", check: () => ({ valid: true }) });
  expect(defineWorkload({ ...definition, checker }).requirementsBeyond).toEqual({});
  expect(defineWorkload({ ...definition, checker: linearizable("kv") }).requirementsBeyond).not.toEqual({});
});
