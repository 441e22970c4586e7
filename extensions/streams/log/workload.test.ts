// The workload and its final polls, against brokers in virtual time that have one defect each.
import { expect, test } from "vitest";
import { judge, arrayOrEmpty, type JudgeInput } from "../../../checker/index.js";
import type { JsonValue } from "../../../history/index.js";
import type { PlannedOperation } from "../../../workloads/generator.js";
import { testOptions } from "../../../workloads/testing/options.js";
import { simulate } from "../../../workloads/testing/simulated-store.js";
import { broker, emptyState, type BrokerState } from "./testing/broker.js";
import { log } from "./workload.js";

interface Defects {
  /** Happens between the load and the final polls. */
  readonly damage?: (state: BrokerState) => void;
  readonly answer?: (request: PlannedOperation, truth: JsonValue, nowMs: number) => JsonValue;
}

const nodes = testOptions.nodes.slice(0, 2);

function play({ damage, answer }: Defects, known: Partial<JudgeInput> = {}, boundMs = 11_000) {
  const run = log.create({ ...testOptions, nodes, concurrency: 6, keys: 2, timeLimitMs: 600 }, 1);
  const state = emptyState();
  const honest = broker(state, 5);
  const perform = (request: PlannedOperation, nowMs: number): JsonValue => {
    const truth = honest(request);
    return answer?.(request, truth, nowMs) ?? truth;
  };
  const finalReads = () => {
    damage?.(state);
    return run.finalReads(boundMs);
  };
  const behaviour = { nodes: 2, concurrency: 6, seed: 1, latencyMs: 8, lostReplies: 0.05, perform };
  const { events, endedMs } = simulate(behaviour, [run.load, finalReads]);
  const verdict = judge({ mode: "history", events, checker: log.checker, initial: null, nodes, ...known });
  return { ...verdict, endedMs, classes: verdict.violations.map((one) => one.class) };
}

const loses = (start: number, count: number) => (state: BrokerState) => {
  for (const pairs of state.logs.values()) pairs.splice(start, count);
};
/** The final polls through these nodes show only the offsets that pass the test. */
const shows = (places: readonly number[], isShown: (offset: number, nowMs: number) => boolean): Defects => ({
  answer: ({ function: name, phase, thread }, truth, nowMs) =>
    name === "poll" && phase === "final-read" && places.includes(thread % 2)
      ? arrayOrEmpty(truth).filter((pair) => isShown(Number(arrayOrEmpty(pair)[0]), nowMs))
      : truth,
});

test("a correct broker with holes, short polls and lost replies is valid without a long wait", () => {
  const { summary, endedMs } = play({});
  expect(summary).toMatch(/^Valid.* in 2 logs/);
  expect(endedMs).toBeLessThan(1_000);
});

test.each([
  ["head", 0, 2],
  ["middle", 9, 2],
  ["tail", -2, 2],
  ["whole", 0, Infinity],
])("the loss of a log's %s after the load shows at once", (_, start, count) => {
  expect(play({ damage: loses(start, count) }, {}, 500).classes).toEqual(["lost write"]);
});

test("a lost tail shows at once if its offsets are given out again", () => {
  const damage = (state: BrokerState) => void Object.assign(state, { logs: new Map(), next: state.next - 9 });
  expect(play({ damage }, {}, 500).classes).toEqual(expect.arrayContaining(["lost write", "duplicate offset"]));
});

test("a message that one node lacks is lost, and the picture shows the gap", () => {
  const [violation] = play(shows([1], (offset) => offset !== 120)).violations;
  expect(violation?.message).toMatch(/^n2 answered a poll .* at offset 120 /);
  expect(violation?.sideBySide?.rows[1]?.cells).toContainEqual({
    title: "offset 120",
    text: "missing",
    mark: "missing",
  });
});

test("a message that is stored again is a duplicate", () => {
  const damage = (state: BrokerState) => void broker(state)({ function: "send", key: "k0", input: "m1" });
  expect(play({ damage }).classes).toEqual(["duplicate record"]);
});

test("nodes may lag until the bound", () => {
  expect(play(shows([0, 1], (offset, nowMs) => offset < 120 || nowMs > 11_000)).valid).toBe(true);
});

test("a node that stays behind makes the verdict unknown, unless only the leader serves", () => {
  const defects = shows([1], (offset) => offset < 120);
  expect(play(defects).summary).toMatch(/^Unknown.*through n2 do not reach/);
  expect(play(defects, { onlyLeaderServes: true }).valid).toBe(true);
});

test("a tail that no node shows is lost only after a long wait without an interruption", () => {
  const defects = shows([0, 1], (offset) => offset < 120);
  expect(play(defects).classes).toEqual(["lost write"]);
  expect(play(defects, {}, 2_000).valid).toBe("unknown");
  expect(play(defects, { interrupted: "a signal" }).valid).toBe("unknown");
});

test("offsets that are texts are no violation", () => {
  const { summary } = play({ answer: (_, truth) => (typeof truth === "number" ? String(truth) : truth) }, {}, 200);
  expect(summary).toMatch(/^Unknown.*send answers its offset/);
});
