// Tests how the executor carries out overlapping steps, in virtual time.
import { expect, test } from "vitest";
import type { NodeName } from "../../cluster/index.js";
import type { TransitionKind } from "../../history/index.js";
import { n1, n2, never, setUp, type Setup } from "../testing/fake-executor.js";
import type { ListedFault } from "../written-list.js";
import { warmUpMs } from "./trials.js";
import type { ClientControl } from "../faults/client-control.js";

const step = (start_ms: number, for_ms: number, series = "a") => ({ at_ms: 0, paced: true, series, start_ms, for_ms });
const named = (node: string) => ({ by: "name", nodes: [node] }) as const;
const leader = { by: "leader", group: 0 } as const;
const cut = (...links: string[]) => ({ kind: "partition", shape: "custom", mode: "stall", links }) as const;

async function perform(faults: readonly ListedFault[], setup: Setup = {}) {
  const servedAtMs: number[] = [];
  const untilServed = async (): Promise<boolean> => servedAtMs.push(made.time.nowMs()) > 0;
  const made = setUp(faults, { ...setup, hooks: { untilServed } });
  await made.time.drive(made.nemesis.run(never));
  const eventOf = (fault: number, stage: string) =>
    made.records.find((one) => one.fault === fault && one.stage === stage);
  const msOf = (fault: number, stage: string): number => (eventOf(fault, stage)?.atMs ?? NaN) - warmUpMs;
  return { ...made, servedAtMs, eventOf, msOf };
}

test("steps overlap at their times, and service is required only after the last", async () => {
  const { msOf, servedAtMs, cluster } = await perform([
    { ...cut("n1>n2"), ...step(0, 1_000) },
    { kind: "link-latency", links: ["n3>n1"], latency_ms: 300, ...step(100, 2_000) },
    { kind: "pause", target: named("n2"), ...step(500, 700) },
  ]);
  expect([0, 1, 2].map((fault) => msOf(fault, "requested"))).toEqual([0, 100, 500]);
  expect([0, 1, 2].map((fault) => msOf(fault, "heal-requested"))).toEqual([1_000, 2_100, 1_200]);
  for (const fault of [0, 1, 2]) expect(msOf(fault, "confirmed-on")).toBeLessThan(msOf(fault, "heal-requested"));
  for (const fault of [0, 1, 2]) expect(msOf(fault, "confirmed-off")).toBeGreaterThanOrEqual(2_100);
  expect(servedAtMs).toHaveLength(2);
  expect(cluster.whole()).toBe(true);
});

test("the load rests before a sequence that asks for it, until its first step is on", async () => {
  const holds: number[] = [];
  const hooks = { holdLoad: (forMs: number) => holds.push(forMs) };
  const { time, nemesis, stage } = setUp([{ ...cut("n1>n2"), ...step(0, 500), idle_ms: 200 }], { hooks });
  await time.drive(nemesis.run(never));
  expect(stage("requested").atMs).toBe(warmUpMs + 200);
  expect(holds[0]).toBeGreaterThan(200);
});

test("the end of the overtime drops the rest of a sequence, and the steps that have begun end as planned", async () => {
  const steps = [0, 40_000, 70_000, 80_000].map((atMs) => ({ ...cut("n1>n2"), ...step(atMs, 900), droppable: true }));
  const { eventOf, msOf } = await perform(steps);
  expect([msOf(2, "heal-requested"), eventOf(3, "requested")]).toEqual([70_900, undefined]);
});

test("a latency of many seconds is confirmed while it lasts", async () => {
  const { msOf } = await perform([{ kind: "link-latency", links: ["n3>n1"], latency_ms: 16_000, ...step(0, 20_000) }]);
  expect(msOf(0, "confirmed-on")).toBeLessThan(10_000);
});

test("a step that does nothing is not confirmed, and still ends on time", async () => {
  const { eventOf, msOf } = await perform([{ ...cut("n1>n2"), ...step(0, 800) }], { defects: { ignores: ["cut"] } });
  expect(eventOf(0, "confirmed-on")).toBeUndefined();
  expect(msOf(0, "heal-requested")).toBe(800);
});

test("a step takes only the links and nodes that no other step holds", async () => {
  const { eventOf } = await perform([
    { ...cut("n1>n2"), ...step(0, 1_000) },
    { ...cut("n1>n2", "n1>n3"), ...step(100, 500) },
    { kind: "pause", target: named("n3"), ...step(200, 500) },
    { kind: "kill", target: named("n3"), ...step(200, 500) },
    { ...cut("n1>n2"), ...step(1_100, 500) },
  ]);
  expect(eventOf(1, "requested")?.targets).toEqual(["n1>n3"]);
  expect(eventOf(3, "void")).toBeDefined();
  expect(eventOf(4, "confirmed-on")?.targets).toEqual(["n1>n2"]);
});

const electedAt =
  (atMs: number) =>
  (_: number, nowMs: number): NodeName =>
    nowMs < warmUpMs + atMs ? n1 : n2;

test("a step waits for a new leader and targets it, and later steps keep their distance", async () => {
  const { eventOf, msOf } = await perform(
    [
      { kind: "pause", target: leader, ...step(0, 3_000) },
      { kind: "pause", target: leader, ...step(100, 2_000), when: "new-leader" },
      { ...cut("n3>n1"), ...step(400, 500) },
    ],
    { leaderOf: electedAt(1_200) },
  );
  expect(eventOf(1, "requested")?.targets).toEqual([n2]);
  expect([msOf(1, "requested"), msOf(2, "requested")]).toEqual([1_200, 1_500]);
});

test("a step that lasts until a new leader ends with the election", async () => {
  const pause: ListedFault = { kind: "pause", target: leader, ...step(0, 3_000), until: "new-leader" };
  expect((await perform([pause], { leaderOf: electedAt(700) })).msOf(0, "heal-requested")).toBe(700);
});

/** When each of these steps ends, if n2 is elected at 700 ms and acknowledges writes at `writesAtMs`. */
async function endsMsOf(faults: readonly ListedFault[], writesAtMs: readonly number[]): Promise<number[]> {
  const writesThrough = (): number => writesAtMs.filter((atMs) => warmUpMs + atMs <= time.nowMs()).length;
  const clients = { writesThrough } as unknown as ClientControl;
  const { time, nemesis, records } = setUp(faults, { clients, leaderOf: electedAt(700) });

  await time.drive(nemesis.run(never));
  return records.filter(({ stage }) => stage === "heal-requested").map(({ atMs }) => atMs - warmUpMs);
}

test("steps that last until a new leader's first write end one by one after it, and not at an earlier write", async () => {
  const untilWrite = { ...step(0, 3_000), until: "first-write" } as const;
  const faults = [
    { ...cut("n1>n2"), ...untilWrite },
    { ...cut("n1>n3"), ...untilWrite, linger_ms: 40 },
  ];

  expect(await endsMsOf(faults, [100, 900])).toEqual([900, 940]);
});

test("a step that lasts until some writes ends with the last of them, or else after its length", async () => {
  const faults: ListedFault[] = [{ ...cut("n1>n3"), ...step(0, 3_000), until: "writes", write_count: 2 }];

  expect([await endsMsOf(faults, [100, 400, 500]), await endsMsOf(faults, [100])]).toEqual([[400], [3_000]]);
});

/** A transition of n2, with n1 as its peer, that begins at this time of the sequence. */
const sightedAt = (kind: TransitionKind, atMs: number) => {
  const times = { beganNs: 0, lastNs: 0, isOver: false };
  const sighting = { kind, node: n2, peers: [n1], group: 0, seenBy: "status", isProven: true, ...times } as const;
  return { sightings: (nowMs: number) => (nowMs >= warmUpMs + atMs ? [sighting] : []) };
};

test("a step waits for a transition and for its delay, and targets the nodes that take part", async () => {
  const { eventOf, msOf } = await perform(
    [
      { kind: "pause", target: named("n3"), ...step(0, 1_000) },
      {
        ...cut("transition-peer>transition-node", "transition-peer>n1"),
        ...step(0, 500),
        when: "election",
        wait_ms: 50,
      },
    ],
    sightedAt("election", 400),
  );

  expect(msOf(1, "requested")).toBe(450);
  expect(eventOf(1, "requested")?.targets).toEqual(["n1>n2"]);
});

test("a step whose transition cannot come any more is skipped at once, with a cause of its own", async () => {
  const { eventOf, msOf } = await perform(
    [
      { ...cut("n1>n3"), ...step(0, 1_000) },
      { kind: "kill", target: named("transition-node"), ...step(0, 9_000), when: "snapshot-transfer" },
    ],
    sightedAt("election", 400),
  );

  expect(eventOf(1, "void")?.evidence.no_effect?.cause).toBe("no-transition");
  expect(msOf(1, "void")).toBeLessThan(1_100);
});

test("a step cuts a slow link, which is slow again afterwards and ends with the last step", async () => {
  const { eventOf, msOf, cluster } = await perform([
    { kind: "link-latency", links: ["n1>n2"], latency_ms: 100, ...step(0, 9_000), until: "last-step" },
    { ...cut("n1>n2"), ...step(500, 500) },
    { kind: "pause", target: named("n3"), ...step(1_500, 500) },
  ]);

  expect(eventOf(1, "confirmed-on")?.targets).toEqual(["n1>n2"]);
  const callsOnLinks = cluster.calls.filter((call) => call.includes("n1>n2")).map((call) => call.split(" ")[0]);
  expect(callsOnLinks).toEqual(["shape", "cut", "heal", "shape", "heal"]);
  expect(msOf(0, "heal-requested")).toBe(msOf(2, "heal-requested"));
  expect(cluster.whole()).toBe(true);
});

test("a node that is killed during its shutdown is started once, when both steps are over", async () => {
  const { eventOf, msOf, cluster } = await perform(
    [
      { kind: "terminate", target: named("n2"), ...step(0, 500) },
      { kind: "kill", target: named("n2"), ...step(100, 1_000) },
    ],
    { defects: { stopMs: 400 } },
  );

  expect(cluster.calls).toEqual(["terminate n2", "kill n2", "start n2"]);
  expect(msOf(0, "heal-requested")).toBe(1_100);
  for (const fault of [0, 1]) expect(eventOf(fault, "confirmed-off")).toBeDefined();
});

test("times scale with the elections that were seen, and the history keeps the scaled ones", async () => {
  const { eventOf } = await perform(
    [
      { kind: "pause", target: leader, ...step(0, 3_000), election_ms: 1_000 },
      { kind: "pause", target: leader, ...step(0, 3_000, "b"), election_ms: 1_000 },
      { kind: "link-latency", links: ["n1>n2"], latency_ms: 300, ...step(0, 1_000, "c"), election_ms: 1_000 },
    ],
    { leaderOf: (_, nowMs) => (nowMs < warmUpMs + 2_000 || nowMs >= warmUpMs + 5_000 ? n1 : n2) },
  );
  expect(eventOf(2, "requested")?.spec).toMatchObject({ latency_ms: 600, for_ms: 2_000 });
  expect(eventOf(2, "requested")?.spec).not.toHaveProperty("election_ms");
});
