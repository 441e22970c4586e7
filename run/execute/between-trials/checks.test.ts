// Drives the checks against three replicas in memory, on a clock that moves only while a check waits.
import { setMaxListeners } from "node:events";
import { describe, expect, test } from "vitest";
import type { Violation } from "../../../checker/index.js";
import { nodeNames, type DigestSite, type NodeName } from "../../../cluster/index.js";
import type { FaultStage, OtherRecord } from "../../../history/index.js";
import { nodeEvent } from "../../../history/testing/node-events.js";
import type { Sequence } from "../../../nemesis/index.js";
import type { Written } from "./written-once-checker.js";
import type { Check, CheckContext, CreateCheck } from "./check.js";
import { catchUpCheck } from "./catch-up.js";
import { digestCheck } from "./digests.js";
import { rereadCheck } from "./rereads.js";
import { nextFaultWasDue, TrialChecks } from "./index.js";

const nodes = nodeNames(3);
const { signal } = new AbortController();
// The waits of all tests listen to this signal.
setMaxListeners(0, signal);
const ampleTime = { signal, stopped: signal };
const boundMs = 5_000;

function begin(members: readonly NodeName[] = nodes, groupCount = 1, rows = [catchUpCheck, digestCheck, rereadCheck]) {
  const groups = Array.from({ length: groupCount }, (_, group) => ({ group, members }));
  const world = {
    nowMs: 0,
    /** How many pauses of the load are on. */
    pauses: 0,
    positionOf: (_node: string, _group: number): number | undefined => undefined,
    digestOf: (_node: string, _group: number): unknown => null,
    keys: [] as Written[],
    /** The keys that each node had to read again in the last sweep. */
    reread: {} as Record<string, readonly string[]>,
    unreadable: [] as { readonly node: string; readonly tried_ms: number }[],
    outages: [] as unknown[],
    records: [] as OtherRecord[],
    violations: [] as Violation[],
  };
  const statusOf = (node: string, group: number) => ({ group, members, decidedIndex: world.positionOf(node, group) });

  const checks = new TrialChecks(
    {
      plan: { recovery_bound_ms: boundMs },
      system: {
        timing: { electionTimeoutMs: 1_000 },
        digest: async ({ node, group }: DigestSite) => world.digestOf(node, group),
      },
      bootMs: 100,
      serving: { servers: members },
      onOutage: (outage: unknown) => world.outages.push(outage),
      cluster: {
        nodes: members,
        clientAddress: () => null,
        adminAddress: () => null,
        status: async (node: string) => ({ groups: groups.map(({ group }) => statusOf(node, group)) }),
      },
      watch: { groups: () => groups, statusOf },
      runtime: {
        nowMs: () => world.nowMs,
        async delay(ms: number) {
          world.nowMs += ms;
        },
      },
      recording: { nowNs: () => world.nowMs * 1e6, record: (record: OtherRecord) => world.records.push(record) },
      requestBurst: () => undefined,
      pauseLoad() {
        world.pauses += 1;
        return () => {
          world.pauses -= 1;
        };
      },
      writtenOnce: {
        keys: world.keys,
        unreadableKeys: async (without: () => ReadonlySet<string>) =>
          world.unreadable.filter(({ node }) => !without().has(node)),
        beginSweep(_size: unknown, keysOf: (node: string) => readonly Written[]) {
          world.reread = Object.fromEntries(members.map((node) => [node, keysOf(node).map(({ key }) => key)]));
        },
      },
      onViolation: (violation: Violation) => world.violations.push(violation),
    } as unknown as CheckContext,
    rows,
  );

  return Object.assign(world, {
    checks,
    groups,
    details: (what: string) =>
      world.records.flatMap((record) => ("what" in record && record.what === what ? [record.detail] : [])),
    write: (key: string, followsDiskError = false) =>
      world.keys.push({ key, value: 1, acknowledgedNs: 0, followsDiskError }),
    fault(kind: string, node: string, stages: readonly FaultStage[], fields = {}) {
      for (const stage of stages)
        checks.see({
          type: "fault",
          time: 0,
          fault: 0,
          stage,
          kind,
          spec: { kind, ...fields },
          targets: [node],
          evidence: {},
        });
    },
    restart(...restarted: readonly string[]) {
      for (const node of restarted) checks.see(nodeEvent("exited", node, 0));
      for (const node of restarted) checks.see(nodeEvent("started", node, 0));
    },
  });
}

const allStages: readonly FaultStage[] = ["requested", "confirmed-on", "heal-requested", "confirmed-off"];

describe("any check", () => {
  const checkWith =
    (afterTrial: NonNullable<Check["afterTrial"]>): CreateCheck =>
    () => ({
      name: "leaks",
      task: "count the open files",
      afterTrial,
    });
  const unreachable = checkWith(() => expect.unreachable("this check must be left out"));

  test("ends the run and the later checks by returning a violation, which a checker then reports", async () => {
    const violation = { class: "unavailable", message: "n1 has run out of files." } as const;
    const world = begin(nodes, 1, [checkWith(async () => ({ violation })), unreachable]);

    await world.checks.afterTrial(1, ampleTime);

    expect(world.violations).toMatchObject([{ ...violation, checker: "leaks" }]);
    expect(world.checks.checkers[0]?.check({} as never)).toMatchObject({ valid: false, violations: [violation] });
  });

  test("counts as completed only if it has looked", async () => {
    const remaining = [undefined, { skippedBecause: "n1 gave no count" }, "stalled" as const];
    const { checks } = begin(nodes, 1, [checkWith(async () => remaining.shift())]);

    for (const trial of [1, 2, 3]) await checks.afterTrial(trial, ampleTime);

    expect(checks.completed).toEqual([
      { trial: 1, name: "leaks", hasObjected: false },
      { trial: 3, name: "leaks", hasObjected: true },
    ]);
  });

  test("counts as skipped if it says that it could not look", async () => {
    const { checks } = begin(nodes, 1, [checkWith(async () => ({ skippedBecause: "n1 gave no count" }))]);
    await checks.afterTrial(4, ampleTime);
    expect(checks.skipped).toEqual([{ trial: 4, task: "count the open files", because: "n1 gave no count" }]);
  });

  test("counts as skipped if the next trial is already due", async () => {
    const { checks } = begin(nodes, 1, [unreachable]);
    await checks.afterTrial(1, { signal: AbortSignal.abort(), stopped: signal });
    expect(checks.skipped).toMatchObject([nextFaultWasDue]);
  });
});

describe("the wait for a catch-up", () => {
  /** The group decides one entry in each millisecond, and has 1,000 at first. `ofN2` gives the position of n2. */
  function withN2(ofN2: (nowMs: number) => number | undefined) {
    const world = begin();
    world.positionOf = (node) => (node === "n2" ? ofN2(world.nowMs) : 1_000 + world.nowMs);
    return world;
  }

  test("a replica that stands still for the bound is named, and the load has never rested", async () => {
    const world = withN2(() => 7);
    world.digestOf = () => expect.unreachable("a rest of the load could repair the replica");

    await world.checks.afterTrial(1, ampleTime);

    expect(world.details("lagging-replica")).toMatchObject([
      { node: "n2", position: 7, target: 1_000, is_stuck: true },
    ]);
    expect(world.violations).toMatchObject([{ fingerprint: "unavailable/catch-up/replica" }]);
    expect(world.nowMs).toBeGreaterThanOrEqual(boundMs);
  });

  test("a node whose removal the statuses show only after the wait has begun is not accused", async () => {
    const world = withN2((nowMs) => {
      if (nowMs > 250) world.groups[0] = { group: 0, members: nodes.filter((node) => node !== "n2") };
      return 7;
    });

    await world.checks.afterTrial(1, ampleTime);

    expect(world.violations).toEqual([]);
    expect(world.details("lagging-replica")).toEqual([]);
  });

  test("a replica that was named is not waited for again while it stays where it was", async () => {
    const world = withN2(() => 7);
    await world.checks.afterTrial(1, ampleTime);
    const namedMs = world.nowMs;

    await world.checks.afterTrial(1, ampleTime);

    expect(world.nowMs).toBe(namedMs);
  });

  test("a replica that moves too slowly is recorded, and not accused", async () => {
    const world = withN2((nowMs) => Math.floor(nowMs / 100));

    await world.checks.afterTrial(1, ampleTime);

    expect(world.details("lagging-replica")).toMatchObject([{ node: "n2", is_stuck: false }]);
    expect(world.violations).toEqual([]);
  });

  test.for<[string, (nowMs: number) => number | undefined]>([
    ["always lags by a second", (nowMs) => nowMs],
    ["gets a snapshot just before the bound", (nowMs) => (nowMs < boundMs - 300 ? 7 : 1_000)],
    ["stops giving a position", (nowMs) => (nowMs < 1_000 ? 7 : undefined)],
  ])("a replica that %s is not recorded", async ([, ofN2]) => {
    const world = withN2(ofN2);
    await world.checks.afterTrial(1, ampleTime);
    expect(world.records).toEqual([]);
  });

  test("a position that the only node to have it gives up need not be reached", async () => {
    const world = begin();
    world.positionOf = (node) => (node === "n1" && world.nowMs < 100 ? 9 : 7);
    await world.checks.afterTrial(1, ampleTime);
    expect(world.records).toEqual([]);
  });

  test.for<[string, string, readonly FaultStage[]]>([
    ["its files were damaged", "damage-file", allStages],
    ["its disk was full", "disk-full", allStages],
    ["a fault was not seen to end", "link-latency", ["requested", "confirmed-on", "heal-requested", "unconfirmed"]],
  ])("a stuck replica is not waited for if %s", async ([, kind, stages]) => {
    const world = withN2(() => 7);
    world.fault(kind, "n2", stages);
    await world.checks.afterTrial(1, ampleTime);
    expect([world.records, world.nowMs]).toEqual([[], 0]);
  });

  test("a node whose disk was full must catch up once it has restarted", async () => {
    const world = withN2(() => 7);
    world.fault("disk-full", "n2", allStages);
    world.restart("n2");
    await world.checks.afterTrial(1, ampleTime);
    expect(world.violations).toHaveLength(1);
  });

  test("of several groups on the same nodes, only the one with the stuck replica is named", async () => {
    const world = begin(nodes, 3);
    world.positionOf = (node, group) => (node === "n2" && group === 1 ? 7 : 100 * group + world.nowMs);
    await world.checks.afterTrial(1, ampleTime);
    expect(world.details("lagging-replica")).toMatchObject([{ node: "n2", group: 1 }]);
  });
});

describe("the comparison of replicas", () => {
  const right = { position: 5, data: { k1: 1 } };
  const wrong = { position: 5, data: { k1: 2 } };

  test("a lasting difference is seen live, with its group and the time at which the comparison began", async () => {
    const world = begin(nodes, 2);
    world.nowMs = 700;
    world.digestOf = (node, group) => {
      expect(world.pauses).toBe(1);
      return node === "n2" && group === 1 ? wrong : right;
    };

    await world.checks.afterTrial(1, ampleTime);

    const message = expect.stringContaining("`k1` of group 1 is 1 on n1 and n3, but 2 on n2");
    expect(world.violations).toMatchObject([{ class: "replica divergence", timeNs: 700e6, message }]);
    expect(world.checks.checkers[0]?.check({} as never)).toMatchObject({ valid: false });
    expect(world.pauses).toBe(0);
  });

  test.for<[string, (node: string, nowMs: number) => unknown]>([
    ["is at another position", (node) => (node === "n2" ? { ...wrong, position: 4 } : right)],
    ["differs only briefly", (node, nowMs) => (node === "n2" && nowMs < 4_000 ? wrong : right)],
    ["states no position", (node) => ({ data: { k1: node } })],
  ])("a replica that %s is not accused", async ([, digestOf]) => {
    const world = begin();
    world.digestOf = (node) => digestOf(node, world.nowMs);
    await world.checks.afterTrial(1, ampleTime);
    expect(world.violations).toEqual([]);
  });

  test.for<[string, (nowMs: number) => number, boolean]>([
    ["a replica that never moves while the others do ends the trials", () => 0, true],
    ["a replica that is behind and moves does not", (nowMs) => Math.floor(nowMs / 2_000), false],
  ])("%s", async ([, positionOfN2, hasStalled]) => {
    const world = begin();
    world.digestOf = (node) => ({ ...right, position: node === "n2" ? positionOfN2(world.nowMs) : 5 + world.nowMs });

    await world.checks.afterTrial(1, ampleTime);

    expect(world.checks.hasStalled).toBe(hasStalled);
    expect(world.details("stalled")).toMatchObject(hasStalled ? [{ of: "replica", node: "n2" }] : []);
  });

  test("digests without a position do not count as compared", async () => {
    const world = begin();
    world.digestOf = () => ({ data: right.data });
    await world.checks.afterTrial(1, ampleTime);
    expect([world.records, world.checks.checkers]).toEqual([[], []]);
    expect(world.checks.skipped).toMatchObject([{ task: "compare the replicas" }]);
  });

  test("slow digests are compared only now and then, but always after a restart of all nodes", async () => {
    const world = begin();
    world.digestOf = () => {
      world.nowMs += 100;
      return right;
    };
    const comparisonsAfter = async (trialMs: number): Promise<number> => {
      world.nowMs += trialMs;
      await world.checks.afterSequence(signal);
      await world.checks.afterTrial(1, ampleTime);
      return world.details("replicas-compared").length;
    };

    expect([await comparisonsAfter(0), await comparisonsAfter(1_000), await comparisonsAfter(2_000)]).toEqual([
      1, 1, 2,
    ]);
    world.restart(...nodes);
    expect(await comparisonsAfter(10)).toBe(3);
  });

  test("replicas are not compared while they run different versions, and are again after the upgrade", async () => {
    const world = begin();
    world.digestOf = (node) => (node === "n1" ? wrong : right);

    world.fault("upgrade-node", "n1", allStages, { to: "2" });
    await world.checks.afterTrial(1, ampleTime);
    expect(world.violations).toEqual([]);
    expect(world.checks.skipped).toMatchObject([{ trial: 1, because: expect.stringContaining("different versions") }]);

    for (const node of ["n2", "n3"]) world.fault("upgrade-node", node, allStages, { to: "2" });
    await world.checks.afterTrial(2, ampleTime);
    expect(world.violations).toMatchObject([{ class: "replica divergence" }]);
  });

  /** The fixed time of the next trial comes after the first round of digests. */
  async function comparedInHaste(digestOfN2: unknown) {
    const world = begin();
    const timeUp = new AbortController();
    world.digestOf = (node) => {
      if (world.nowMs > 0) timeUp.abort();
      return node === "n2" ? digestOfN2 : right;
    };
    await world.checks.afterTrial(1, { signal: timeUp.signal, stopped: signal });
    return world;
  }

  test("a difference that has been seen is confirmed even after the fixed time of the next trial", async () => {
    const { violations, checks } = await comparedInHaste(wrong);
    expect([violations, checks.skipped]).toMatchObject([[{ class: "replica divergence" }], []]);
  });

  test("a comparison that has seen no difference gives way to the next trial, and counts as skipped", async () => {
    const { violations, checks, pauses } = await comparedInHaste({ ...wrong, position: 4 });
    expect([violations, pauses]).toEqual([[], 0]);
    expect(checks.skipped.slice(0, 1)).toEqual([{ trial: 1, task: "compare the replicas", ...nextFaultWasDue }]);
  });

  const killOf = (names: readonly string[]): Sequence => ({
    steps: [{ kind: "kill", target: { by: "name", nodes: names }, for_ms: 1 }],
  });

  /** All replicas give `before`, restart while the load rests, and then give `after`. */
  async function restarted(members: readonly NodeName[], before: () => unknown, after: unknown) {
    const world = begin(members);
    world.digestOf = before;
    await world.checks.beforeIdleSequence(killOf(members), signal);
    const pausesDuringRestart = world.pauses;
    world.digestOf = () => after;
    await world.checks.afterSequence(signal);
    return { ...world, pausesDuringRestart };
  }

  test("a single node that returns to its position with other data is a violation", async () => {
    const world = await restarted(nodeNames(1), () => right, wrong);
    expect(world.violations[0]?.message).toContain("`k1` is 2 on n1, but 1 before the restart on n1");
    expect([world.pausesDuringRestart, world.pauses]).toEqual([1, 0]);
  });

  test("replicas that return to another position are not compared with their past", async () => {
    const world = await restarted(nodes, () => right, { ...wrong, position: 6 });
    expect(world.violations).toEqual([]);
  });

  test("a replica that applies the end of its log only after a slow election is not accused", async () => {
    const world = begin();
    world.digestOf = () => right;
    await world.checks.beforeIdleSequence(killOf(nodes), signal);

    world.digestOf = () => (world.nowMs < 6_500 ? wrong : right);
    await world.checks.afterSequence(signal);

    expect(world.violations).toEqual([]);
  });

  test("a digest that was read in the middle of a write is not kept for after the restart", async () => {
    const readings = [wrong, right];
    const world = await restarted(nodeNames(1), () => readings.shift(), right);
    expect([world.violations, world.pausesDuringRestart]).toEqual([[], 0]);
  });

  test("the load does not rest across the restart of one replica", async () => {
    const world = begin();
    world.digestOf = () => right;
    await world.checks.beforeIdleSequence(killOf(["n1"]), signal);
    expect(world.pauses).toBe(0);
  });

  test("the load goes on if the faults end in the middle of a restart", async () => {
    const world = begin();
    world.digestOf = () => right;
    await world.checks.beforeIdleSequence(killOf(nodes), signal);
    world.checks.see({ type: "phase", time: 0, phase: "heal" });
    expect(world.pauses).toBe(0);
  });
});

describe("the keys that were written once", () => {
  test("each is read again after the next start of a node, and after the next restart of all", async () => {
    const world = begin();
    const rereadAfter = async (key: string, ...restarted: readonly string[]) => {
      world.write(key);
      world.restart(...restarted);
      await world.checks.afterSequence(signal);
      return world.reread;
    };

    expect(await rereadAfter("a", "n1")).toEqual({ n1: ["a"], n2: [], n3: [] });
    expect(await rereadAfter("b", "n1", "n2")).toEqual({ n1: ["b"], n2: ["a", "b"], n3: [] });
    expect(Object.values(await rereadAfter("c", ...nodes))).toEqual(nodes.map(() => ["a", "b", "c"]));
    expect(Object.values(await rereadAfter("d", ...nodes))).toEqual(nodes.map(() => ["d"]));
  });

  test("one that followed a disk error is read through each node after every change of the leader", async () => {
    const world = begin();
    world.write("a");
    world.write("b", true);

    for (const hasNewLeader of [true, false, true]) {
      if (hasNewLeader) world.checks.see(nodeEvent("leader-change", "n1", 0));
      await world.checks.afterSequence(signal);
      expect(Object.values(world.reread)).toEqual(nodes.map(() => (hasNewLeader ? ["b"] : [])));
    }
  });
});

test.for<[string, number, string, readonly object[]]>([
  ["for the bound are an outage", boundMs, "kill", [{ notServing: ["n2"] }]],
  ["for a shorter time are none", boundMs - 1, "kill", []],
  ["on a damaged node are none", boundMs, "damage-file", []],
])("after a trial, keys that were written once and fail %s", async ([, triedMs, kind, outages]) => {
  const world = begin(nodes, 1, [rereadCheck]);
  world.fault(kind, "n2", allStages);
  world.unreadable.push({ node: "n2", tried_ms: triedMs });

  await world.checks.afterTrial(0, ampleTime);

  expect(world.outages).toEqual(outages);
});
