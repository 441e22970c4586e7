// Starvation explains why a program is late, but never why it is wrong.
import { expect, test } from "vitest";
import { judge } from "../../../checker/index.js";
import type { HistoryEvent, JsonValue } from "../../../history/index.js";
import { programWorkloads } from "../workloads/registry.js";

const waitNs = 30e9;
const readsNs = 40e9;

/** n0 acknowledges 2 and 4. After the wait, n0 answers `own`, and n1 gives the `answers`. */
function verdictOf(workload: string, own: JsonValue, answers: readonly JsonValue[], starvedMs: number) {
  const call = (time: number, process: number, name: string, input: JsonValue, output: JsonValue) => {
    const common = { process, thread: process, node: `n${process}`, function: name, key: null };
    return [
      { ...common, type: "invoke", time, input, phase: time < waitNs ? "load" : "final-read" },
      { ...common, type: "ok", time: time + 1, output, error: null },
    ];
  };
  const events = [
    ...call(10, 0, "add", 2, null),
    ...call(20, 0, "add", 4, null),
    { type: "phase", phase: "final-read", time: waitNs },
    { type: "runner", what: "node-starved", time: readsNs, detail: { node: "n1", waited_ms: starvedMs, ran_ms: 1 } },
    ...call(readsNs, 0, "get", null, own),
    ...answers.flatMap((answer, at) => call(readsNs + 10 + 10 * at, 1, "get", null, answer)),
    { type: "phase", phase: "end", time: readsNs + 100 },
  ] as HistoryEvent[];
  const checker = programWorkloads.get(workload)?.checker ?? expect.unreachable();
  const { violations, unknown } = judge({ mode: "run", events, initial: null, nodes: ["n0", "n1"], checker });
  return violations[0]?.class ?? unknown[0]?.cause;
}

test.each<[string, string, JsonValue, readonly JsonValue[], string]>([
  ["a set that lags", "g-set", [2, 4], [[2]], "nodes-starved"],
  ["a set whose writes come back from another node", "g-set", [2], [[2]], "nodes-starved"],
  ["a set with a value from nowhere", "g-set", [2, 4], [[2, 4, 9]], "value from nowhere"],
  ["a set that forgets", "g-set", [2, 4], [[2, 4], [2]], "lost write"],
  ["a counter that lags", "g-counter", 6, [4], "nodes-starved"],
  ["a counter that counts twice", "g-counter", 6, [8], "resurrected write"],
  ["a counter whose total is no sum of additions", "g-counter", 6, [3], "lost write"],
])("on starved nodes, %s", (_, workload, own, answers, expected) => {
  for (const starvedMs of [9_000, 40_000]) expect(verdictOf(workload, own, answers, starvedMs)).toBe(expected);
  expect(verdictOf(workload, own, answers, 300)).toMatch(/write|nowhere/);
});
