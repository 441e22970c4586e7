import { expect, test } from "vitest";
import type { Recorded } from "../../checker/index.js";
import {
  nodeNames,
  type Cluster,
  type InterceptorEvent,
  type InterceptorOrder,
  type NodeName,
} from "../../cluster/index.js";
import { createRandom, type JsonValue } from "../../history/index.js";
import type { FaultRecord } from "../executors/contract.js";
import { createExecutor } from "../executors/confirming.js";
import type { Pace } from "../executors/pace.js";
import { createFakeCluster } from "../testing/fake-cluster.js";
import { n1, never } from "../testing/fake-executor.js";
import { parseBuiltIn } from "../testing/schedule-limits.js";
import { createVirtualTime } from "../testing/virtual-time.js";
import { builtInKinds } from "./index.js";

const nodes = nodeNames(3);
const defaults = { kind: "crash-point", at_ms: 0, for_ms: 1, paced: true, target: { by: "name", nodes: ["n2"] } };

interface World extends Partial<Pace> {
  /** Each node comes to these every 50 ms. */
  readonly points?: readonly string[];
  readonly marker?: "lost" | "kept";
}

async function play(list: readonly Record<string, JsonValue>[], world: World = {}) {
  const { points = ["write wal", "sync wal", "write db"], marker = "lost" } = world;
  const time = createVirtualTime();
  const fake = createFakeCluster(nodes, time.nowMs);
  const calls = fake.calls as string[];
  const [listeners, orders] = [new Set<(event: InterceptorEvent) => void>(), new Map<NodeName, InterceptorOrder>()];
  const tell = (event: InterceptorEvent): void => listeners.forEach((listener) => listener(event));
  function tick(): void {
    for (const node of nodes)
      for (const point of points) {
        tell({ type: "seen", node, point });
        if (orders.get(node)?.point === point && orders.delete(node)) tell({ type: "reached", node, point });
      }
    time.at(time.nowMs() + 50, tick);
  }
  const cluster: Cluster = {
    ...fake,
    interceptors: {
      listen(listener) {
        listeners.add(listener);
        return () => listeners.delete(listener);
      },
      async arm(node, order) {
        calls.push(`${order.act} ${order.point}`);
        orders.set(node, order);
      },
      release: async () => void calls.push("release"),
    },
    power: { cut: (node) => fake.processes.kill(node).then(() => marker) },
  };
  const records: FaultRecord[] = [];
  const executor = createExecutor({
    ...time,
    cluster,
    kinds: builtInKinds,
    faults: parseBuiltIn(list.map((one) => ({ ...defaults, ...one }))),
    random: createRandom(1, "nemesis"),
    groups: () => [{ group: 0, members: nodes }],
    leaderOf: () => n1,
    record: (record) => records.push(record),
    pace: { timeLimitMs: 60_000, untilServed: async () => true, ...world },
  });
  tick();
  await time.drive(executor.run(never));
  const confirmed = records.filter(({ stage }) => stage === "confirmed-on");
  return { calls, confirmed, result: executor.checker?.check({} as Recorded), executor, isWhole: fake.whole() };
}

test("files take turns, and the history names each point so that a plan can repeat it", async () => {
  const { confirmed, result } = await play([{ how: "hang" }, { how: "hang" }, { how: "hang" }]);
  const specs = confirmed.map(({ spec }) => spec);
  expect(parseBuiltIn(specs)).toMatchObject([{ point: "write wal" }, { point: "write db" }, { point: "sync wal" }]);
  expect(result).toMatchObject({ valid: true, sentence: "3 faults were injected at 3 of 3 observed crash points." });
});

test.for([
  ["hang", ["hang write db", "kill n2", "release"]],
  ["release", ["hold write db", "release", "kill n2"]],
] as const)("with %s, the steps are %j", async ([how, steps]) => {
  expect((await play([{ how, point: "write db" }])).calls.slice(0, 3)).toEqual(steps);
});

test("a node gets a fault while it catches up, and the only node that knows better returns last", async () => {
  const { calls } = await play([{ how: "hold", point: "write wal", starting: true, behind_ms: 300 }]);
  expect(calls.join(", ")).toBe(
    "kill n2, kill n3, hold write wal, start n2, kill n2, release, kill n1, start n2, start n3, start n1",
  );
});

test("a named point that never comes is not confirmed, and the node runs again", async () => {
  const { confirmed, isWhole } = await play([{ how: "hang", point: "write misspelt" }]);
  expect([confirmed, isWhole]).toEqual([[], true]);
});

test("a power cut that loses nothing is not confirmed", async () => {
  expect((await play([{ how: "hang", power_cut: true }])).confirmed).toHaveLength(1);
  expect((await play([{ how: "hang", power_cut: true }], { marker: "kept" })).confirmed).toEqual([]);
});

test("kills that meet no point leave the run unknown", async () => {
  expect((await play([{ how: "hang" }], { points: [] })).result?.valid).toBe("unknown");
});

test("a fault at a log line does not cover for files that the interceptor cannot see", async () => {
  const [atLine, world] = [{ how: "hang", point: "log *" }, { points: ["log saved"] }];
  expect((await play([atLine], world)).result?.valid).toBe(true);
  expect((await play([atLine, { how: "hang" }], world)).result?.valid).toBe("unknown");
});

test("the verdict names a kind of injection that never reached its point", async () => {
  const { result } = await play([{ how: "hang" }, { how: "EIO", point: "sync *" }], { points: ["write wal"] });
  expect(result?.warnings).toEqual([expect.stringContaining('"EIO" at a point that matches "sync *"')]);
});

test("kill-again kills each new process", async () => {
  const { calls, confirmed } = await play([{ kind: "kill-again", times: 2, up_ms: 300 }]);
  expect(calls.join(", ")).toBe("kill n2, start n2, kill n2, start n2, kill n2, start n2");
  expect(confirmed).toMatchObject([{ evidence: { lives: [{ had_leader: false }, { had_leader: false }] } }]);
});

test("no droppable fault begins after the time limit, and none after the system has stopped serving", async () => {
  const kills = Array.from({ length: 9 }, () => ({ kind: "kill", for_ms: 1_000 }));
  const droppable = kills.map((kill) => ({ ...kill, droppable: true }));
  expect((await play(droppable, { timeLimitMs: 5_500 })).executor.tally?.faults).toBe(3);
  expect((await play(kills, { timeLimitMs: 5_500 })).executor.tally?.faults).toBe(9);
  let asked = 0;
  expect((await play(kills, { untilServed: async () => ++asked < 3 })).confirmed).toHaveLength(2);
});
