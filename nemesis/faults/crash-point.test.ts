import { expect, test } from "vitest";
import type { Recorded } from "../../checker/index.js";
import {
  nodeNames,
  type Cluster,
  type InterceptorEvent,
  type InterceptorOrder,
  type NodeName,
} from "../../cluster/index.js";
import { createRandom } from "../../common/index.js";
import { type JsonValue } from "../../history/index.js";
import type { FaultRecord } from "../executors/contract.js";
import { createExecutor } from "../executors/confirming.js";
import type { TrialHooks } from "../executors/trials.js";
import { createFakeCluster } from "../testing/fake-cluster.js";
import { n1, never } from "../testing/fake-executor.js";
import { limitsOf, parseBuiltIn, problemsOf } from "../testing/schedule-limits.js";
import { createVirtualTime } from "../testing/virtual-time.js";
import { builtInKinds } from "./index.js";
import { PointMemory } from "./points/memory.js";
import { parseTrials } from "../parse.js";

const nodes = nodeNames(3);
const defaults = { kind: "crash-point", at_ms: 0, for_ms: 1, paced: true, target: { by: "name", nodes: ["n2"] } };

interface World extends Partial<TrialHooks> {
  readonly timeLimitMs?: number;
  /** Each node comes to these every 50 ms. */
  readonly points?: readonly string[];
  readonly marker?: "lost" | "kept";
  /** A node comes to these once when it starts, if it was down for at least so many milliseconds. */
  readonly atStart?: Readonly<Record<string, number>>;
  readonly services?: Readonly<Record<string, string>>;
  readonly endsAtError?: boolean;
  /** A killed node seems to run for this long. */
  readonly exitDelayMs?: number;
  readonly pointMemory?: PointMemory;
}

async function play(list: readonly Record<string, JsonValue>[], world: World = {}) {
  const { points = ["write wal", "sync wal", "write db"], marker = "lost" } = world;
  const time = createVirtualTime();
  const fake = createFakeCluster(nodes, time.nowMs);
  const calls = fake.calls as string[];
  const listeners = new Set<(event: InterceptorEvent) => void>();
  const orders = new Map<NodeName, InterceptorOrder>();
  const tell = (event: InterceptorEvent): void => listeners.forEach((listener) => listener(event));
  function come(node: NodeName, point: string): void {
    tell({ type: "seen", node, point });
    const order = orders.get(node);
    const isAwaited = [order?.point, ...(order?.others ?? [])].includes(point);
    if (isAwaited && orders.delete(node)) tell({ type: "reached", node, point });
  }
  let killedMs = 0;
  const processes: Cluster["processes"] = {
    ...fake.processes,
    async kill(node) {
      if (world.exitDelayMs === undefined) await fake.processes.kill(node);
      else time.at(time.nowMs() + world.exitDelayMs, () => void fake.processes.kill(node));
      killedMs = time.nowMs();
    },
    async start(node) {
      await fake.processes.start(node);
      for (const [point, downMs] of Object.entries(world.atStart ?? {}))
        if (time.nowMs() - killedMs >= downMs) come(node, point);
    },
  };
  function tick(): void {
    for (const node of nodes) for (const point of points) come(node, point);
    time.at(time.nowMs() + 50, tick);
  }
  const cluster: Cluster = {
    ...fake,
    processes,
    interceptors: {
      listen(listener) {
        listeners.add(listener);
        return () => listeners.delete(listener);
      },
      async arm(node, order) {
        calls.push(`${order.act} ${order.point}`);
        orders.set(node, order);
      },
      async fail(node, error, losesData) {
        calls.push(`fail ${error}${losesData ? " and lose" : ""}`);
        if (world.endsAtError === true) await fake.processes.kill(node);
        return [{ file: "wal", what: "write-failed", offset: 7, bytes: 3 }];
      },
      release: async () => void calls.push("release"),
    },
    power: { cut: (node) => fake.processes.kill(node).then(() => ({ marker, files: [] })) },
  };
  const records: FaultRecord[] = [];
  const executor = createExecutor({
    ...time,
    cluster,
    kinds: builtInKinds(),
    services: world.services,
    pointMemory: world.pointMemory,
    trials: parseTrials(
      list.map((fault) => ({ ...defaults, ...fault })),
      builtInKinds(),
    ),
    random: createRandom(1, "nemesis"),
    groups: () => [{ group: 0, members: nodes }],
    leaderOf: () => n1,
    record: (record) => records.push(record),
    timeLimitMs: world.timeLimitMs ?? 60_000,
    hooks: { untilServed: async () => true, ...world },
  });
  tick();
  await time.drive(executor.run(never));
  const confirmed = records.filter(({ stage }) => stage === "confirmed-on");
  return { calls, confirmed, result: executor.checker?.check({} as Recorded), executor, isWhole: fake.whole() };
}

/** The confirmed faults, as a plan reads them. Only a history has the field `sequence`. */
const specsOf = ({ confirmed }: { readonly confirmed: readonly FaultRecord[] }) =>
  parseBuiltIn(JSON.parse(JSON.stringify(confirmed.map(({ spec: { sequence: _sequence, ...listed } }) => listed))));

test("a fault at a tier without crash points is skipped, unless its trial is required", async () => {
  const world = { points: [], services: { n1: "filer", n2: "gateway" } };

  expect((await play([{ how: "hang", droppable: true }], world)).calls).toEqual([]);
  expect((await play([{ how: "hang" }], world)).calls).toContain("kill n2");
});

test("files take turns, and the history names each point so that a plan can repeat it", async () => {
  const { confirmed, result } = await play([{ how: "hang" }, { how: "hang" }, { how: "hang" }]);
  expect(specsOf({ confirmed })).toMatchObject([{ point: "write wal" }, { point: "write db" }, { point: "sync wal" }]);
  expect(result).toMatchObject({ valid: true, message: "3 faults were injected at 3 of 3 observed crash points." });
});

test("a fault of any way cannot name what its cut leaves, because it may take a way without a cut", () => {
  const list = parseBuiltIn([{ ...defaults, how: "any", power_cut: true, unsynced: "zero" }]);
  expect(problemsOf(list, limitsOf()).join()).toContain("remove the field unsynced");
});

test("the history names the way that a fault of any way has taken", async () => {
  const { confirmed } = await play([{ how: "hang" }, { how: "any", power_cut: true }, { how: "any" }]);
  expect(specsOf({ confirmed }).slice(1)).toMatchObject([
    { how: "hold", point: "sync wal", power_cut: true },
    { how: "hang", power_cut: false },
  ]);
});

test.for([
  ["hang", ["hang write db", "kill n2", "release"]],
  ["release", ["hold write db", "release", "kill n2"]],
] as const)("with %s, the steps are %j", async ([how, steps]) => {
  expect((await play([{ how, point: "write db" }])).calls.slice(0, 3)).toEqual(steps);
});

test.for([
  [{ how: "EIO" }, "hang write db, fail EIO, kill n2"],
  [{ how: "EIO", power_cut: true }, "hang write db, fail EIO and lose, hold sync *, kill n2"],
  [{ how: "ENOSPC", live_ms: 20 }, "hang write db, fail ENOSPC, hang write db, kill n2"],
  [{ how: "short", live_ms: 20 }, "hang-write write db, fail short, hang write db, kill n2"],
] as const)("an error with %j has the steps %s, and its evidence names the bytes", async ([fields, steps]) => {
  const { calls, confirmed } = await play([{ ...fields, point: "write db" }]);
  expect(calls.join(", ")).toContain(steps);
  expect(confirmed).toMatchObject([{ evidence: { nodes: { n2: { files: [{ file: "wal", offset: 7 }] } } } }]);
});

test("a fault does not wait for a node that has ended at its error", async () => {
  const { calls } = await play([{ how: "EIO", point: "write db", live_ms: 5_000 }], { endsAtError: true });
  expect(calls.filter((call) => call.startsWith("hang"))).toHaveLength(1);
});

test("a short write chooses only among writes", async () => {
  const { calls } = await play([{ how: "short" }], { points: ["sync wal", "write db"] });
  expect(calls[0]).toBe("hang-write write db");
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

test("a node whose point never came is started again even if its exit shows late", async () => {
  const { calls } = await play([{ how: "hang", point: "write misspelt" }], { exitDelayMs: 100 });
  expect(calls.filter((call) => /^(?:kill|start) /.test(call))).toEqual(["kill n2", "start n2"]);
});

test("a power cut that loses nothing is not confirmed", async () => {
  expect((await play([{ how: "hang", power_cut: true }])).confirmed).toHaveLength(1);
  expect((await play([{ how: "hang", power_cut: true }], { marker: "kept" })).confirmed).toEqual([]);
});

test("kills that meet no point leave the run unknown", async () => {
  expect((await play([{ how: "hang" }], { points: [] })).result?.valid).toBe("unknown");
});

test("a fault at a log line does not cover for files that the interceptor cannot see", async () => {
  const atLine = { how: "hang", point: "log *" };
  const world = { points: ["log saved"] };
  expect((await play([atLine], world)).result?.valid).toBe(true);
  expect((await play([atLine, { how: "hang" }], world)).result?.valid).toBe("unknown");
});

test("the verdict names a kind of injection that never reached its point", async () => {
  const { result } = await play([{ how: "hang" }, { how: "EIO", point: "sync *" }], { points: ["write wal"] });
  expect(result?.warnings).toEqual([expect.stringContaining('"EIO" at a point that matches "sync *"')]);
});

const memoryOf = (...entries: readonly string[]) => new PointMemory(new Map(entries.map((entry) => [entry, 1])));

test("a point that no earlier run has tried comes before the busy ones", async () => {
  const pointMemory = memoryOf("error: write wal", "error: write db");
  const played = await play([{ how: "EIO", skip: 2 }, { how: "hang" }], { pointMemory });
  expect(specsOf(played)).toMatchObject([{ point: "sync wal", skip: 0 }, { point: "write wal" }]);
  expect([...pointMemory.states]).toEqual(expect.arrayContaining(["serving: write db", "fault: sync wal"]));
});

test("a fault repeats the occasion of an untried point, and its record repeats it without the memory", async () => {
  const world = { points: ["write wal"], atStart: { "create lock": 0, "rename snapshot": 1_000 } };
  const earlier = ["crash: write wal", "start: create lock", "start: rename snapshot", "serving: rename snapshot"];
  const first = memoryOf(...earlier);
  const [atLock, missed] = specsOf(await play([{ how: "hang" }, { how: "hold" }], { ...world, pointMemory: first }));
  expect(atLock).toMatchObject({ starting: true, point: "create lock" });
  expect([missed, first.misses]).toMatchObject([{ starting: true }, ["missed start: rename snapshot"]]);
  const pointMemory = memoryOf(...earlier, ...first.states, ...first.misses);
  const [atSnapshot] = specsOf(await play([{ how: "hang" }], { ...world, pointMemory }));
  expect(atSnapshot).toMatchObject({ starting: true, absent_ms: 2_000, point: "rename snapshot" });
  const again = await play([JSON.parse(JSON.stringify(atSnapshot)) as Record<string, JsonValue>], world);
  expect(specsOf(again)).toEqual([atSnapshot]);
});

test("a run waits only once for a point that does not come, and that fault still meets another", async () => {
  const pointMemory = memoryOf("crash: write wal", "serving: rename gone");
  const played = await play([{ how: "hang" }, { how: "hang" }, { how: "hang" }], {
    points: ["write wal"],
    pointMemory,
  });
  expect([pointMemory.misses.length, played.result?.message]).toEqual([
    1,
    "3 faults were injected at 1 of 1 observed crash points.",
  ]);
});

test("a run without a memory lets a node work until it shows a rare point, and then waits for that", async () => {
  const points = ["write wal"];
  // The node compacts only under a heavy load that is longer than those around a held call.
  const requestHeavyLoad = (forMs: number) => {
    if (forMs > 1_000) points.push("rename snapshot");
  };

  const played = await play(
    Array.from({ length: 5 }, () => ({ how: "hang" })),
    { points, requestHeavyLoad },
  );

  expect(specsOf(played).at(-1)).toMatchObject({ point: "rename snapshot" });
});

test("a failed read of a start is one that an earlier start has made, and its record repeats it", async () => {
  const world = { atStart: { "read wal": 0 } };

  const played = await play([{ how: "EIO", point: "read *", starting: true, skip: 7 }], world);

  expect(played.calls.join(", ")).toBe(
    "kill n2, hold read *, start n2, kill n2, hold read wal, start n2, fail EIO, kill n2, release, start n2",
  );
  expect(specsOf(played)).toMatchObject([{ point: "read wal", skip: 0 }]);
});

test.for([
  ["a read of a serving node needs a restart first", "read wal", "kill n2, hold read *, start n2, hold read wal"],
  ["an open needs no restart", "open wal", "hold open wal, fail EIO, kill n2, release"],
] as const)("%s", async ([, point, steps]) => {
  const { calls } = await play([{ how: "EIO", point }], { points: [point] });

  expect(calls.slice(0, 4).join(", ")).toBe(steps);
});

test("with an orderly stop, the node gets its own signal both before and after a failed read", async () => {
  const world = {
    atStart: { "read wal": 0 },
    aroundDiskError: (inject: () => Promise<boolean>) => inject().then(() => 8),
  };

  const { calls } = await play([{ how: "EIO", point: "read wal", starting: true, stop: "terminate" }], world);

  expect(calls.join(", ")).toMatch(/^terminate n2, .*start n2, fail EIO, terminate n2/);
});

test("the evidence of an error says how many writes have followed it", async () => {
  const aroundDiskError = (inject: () => Promise<boolean>) => inject().then(() => 5);

  const { confirmed } = await play([{ how: "EIO" }], { aroundDiskError });

  expect(confirmed).toMatchObject([{ evidence: { nodes: { n2: { writes_after_error: 5 } } } }]);
});

test("kill-again kills each new process", async () => {
  const { calls, confirmed } = await play([{ kind: "kill-again", times: 2, up_ms: 300 }]);
  expect(calls.join(", ")).toBe("kill n2, start n2, kill n2, start n2, kill n2, start n2");
  expect(confirmed).toMatchObject([{ evidence: { extra: { lives: [{ had_leader: false }, { had_leader: false }] } } }]);
});

test("no droppable fault begins after the time limit, and none after the system has stopped serving", async () => {
  const kills = Array.from({ length: 9 }, () => ({ kind: "kill", for_ms: 1_000 }));
  const droppable = kills.map((kill) => ({ ...kill, droppable: true }));
  expect((await play(droppable, { timeLimitMs: 5_500 })).executor.tally?.faults).toBe(3);
  expect((await play(kills, { timeLimitMs: 5_500 })).executor.tally?.faults).toBe(9);
  let asked = 0;
  expect((await play(kills, { untilServed: async () => ++asked < 3 })).confirmed).toHaveLength(2);
});
