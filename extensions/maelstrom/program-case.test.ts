// Shows how the plan of a program gets simpler, and when its case counts as fixed.
import { expect, test } from "vitest";
import { nodeNames } from "../../cluster/index.js";
import type { Plan } from "../../run/index.js";
import type { RunSummary } from "../../campaign/batch/run-summary.js";
import { assertRepeatable, huntOf } from "../simulation/hunt/hunt.js";
import { withOnlyNodes } from "../simulation/shrink/named-faults.js";
import { faultsIn, operationsIn } from "../simulation/shrink/plan-lists.js";
import { retryCase, variationSeeds } from "../simulation/replay/variations.js";

const load = { system: "store", program: "examples/maelstrom/raft/raft.cjs", nodes: 4 };
const plan = (await huntOf({ load, first_seed: 1 })).planOf(1);
const sizes = { operations: 2, completed: 2, faults: 1, skipped_faults: 0, simulated_ms: 1 };
const valid: RunSummary = { exit_code: 0, duration_ms: 0, summary: "", valid: true, sizes };

test("without a node, faults and clients follow the others to their new names", () => {
  const times = { at_ms: 0, for_ms: 1 };
  const withFaults = faultsIn.put(plan, [
    { kind: "kill", ...times, target: { by: "name", nodes: ["n1"] } },
    { kind: "partition", ...times, shape: "custom", mode: "drop", links: ["n3>n0", "n3>n1"] },
  ]);
  const listed = operationsIn.put(withFaults, [{ at_ms: 0, thread: 7, function: "get", key: 0, input: null }]);
  const smaller = withOnlyNodes(listed, nodeNames(4, 0), ["n0", "n2", "n3"]);
  expect(faultsIn.of(smaller)).toMatchObject([{ links: ["n2>n0"] }]);
  expect(operationsIn.of(smaller)).toMatchObject([{ thread: 5 }]);
});

test("a case is not fixed if only its last variation fails", async () => {
  const last = [...variationSeeds(plan, 51)].at(-1);
  const tryRun = async ({ seed }: Plan) => ({ ...valid, valid: seed !== last });
  expect(await retryCase({ plan }, tryRun)).toMatchObject({ kind: "violated", plan: { seed: last } });
});

const vacuous: Partial<RunSummary> = { valid: "unknown", unknown: [{ code: "vacuous", message: "" }] };

test.each<[string, string, Partial<RunSummary>, Partial<RunSummary>]>([
  ["passed", "its runs are only small", vacuous, {}],
  ["undecided", "its runs were not judged", { valid: "unknown", unknown: [{ code: "budget", message: "" }] }, {}],
  ["undecided", "no run has an answer", { ...vacuous, sizes: { ...sizes, completed: 0 } }, vacuous],
  ["undecided", "its runs are valid, but a request never succeeds without faults", {}, vacuous],
  ["violated", "its runs are valid, but a run without faults is not", {}, { valid: false }],
])("a case is %s if %s", async (kind, _, run, quietRun) => {
  const tryRun = async ({ nemesis }: Plan) => ({ ...valid, ...(nemesis === plan.nemesis ? run : quietRun) });
  expect(await retryCase({ plan }, tryRun)).toMatchObject({ kind });
});

test("a hunt refuses a program whose seed gives two histories", async () => {
  let runs = 0;
  const tryRun = async () => ({ ...valid, history_sha256: String(runs++) });
  await expect(assertRepeatable(plan, tryRun)).rejects.toThrow("two different runs");
});
