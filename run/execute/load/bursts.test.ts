// When bursts come, and which operations they have, in virtual time.
import { describe, expect, test } from "vitest";
import { nodeNames } from "../../../cluster/index.js";
import { createRandom } from "../../../common/index.js";
import type { HistoryEvent } from "../../../history/index.js";
import type { TrialLoad } from "../../../nemesis/index.js";
import type { Generator } from "../../../workloads/index.js";
import { BurstLoad } from "./burst-load.js";
import { Bursts, pauseOfRetryMs } from "./bursts.js";

type Action = readonly [atMs: number, act: (bursts: Bursts) => void];

/** The times of the bursts in the first `forMs` of a trial with this load. */
function burstTimesMs(
  load: TrialLoad,
  forMs: number,
  actions: readonly Action[] = [],
  isOverloadedAt = (_ms: number) => false,
): number[] {
  let nowNs = 0;
  const timers = new Set<{ readonly dueNs: number; readonly act: () => void }>();
  const at = (dueNs: number, act: () => void) => {
    const timer = { dueNs, act };
    timers.add(timer);
    return () => void timers.delete(timer);
  };

  const bursts = new Bursts({ now: () => nowNs, at }, () => isOverloadedAt(nowNs / 1e6));
  const timesMs: number[] = [];
  bursts.onChange(() => {
    if (bursts.count > timesMs.length) timesMs.push(nowNs / 1e6);
  });
  bursts.changeTo(load);
  for (const [atMs, act] of actions) at(atMs * 1e6, () => act(bursts));

  for (;;) {
    const [next] = [...timers].toSorted((first, second) => first.dueNs - second.dueNs);
    if (next === undefined || next.dueNs > forMs * 1e6) return timesMs;
    timers.delete(next);
    nowNs = next.dueNs;
    next.act();
  }
}

const requestAt = (atMs: number): Action => [atMs, (bursts) => bursts.request()];
const eventAt = (atMs: number, event: object): Action => [atMs, (bursts) => bursts.see(event as HistoryEvent)];

test("a steady load that a check has reduced has bursts until it is restored", () => {
  let restore = (): void => undefined;
  const reduce: Action = [
    1_000,
    (bursts) => {
      restore = bursts.reduceLoad();
    },
  ];

  expect(burstTimesMs("steady", 9_000, [reduce, [3_000, () => restore()]])).toEqual([1_000, 2_500]);
});

test("a resting load is never silent for long, and a steady one has none", () => {
  expect(burstTimesMs("bursts", 8_000)).toEqual([0, 1_500, 4_500, 7_500]);
  expect(burstTimesMs("steady", 4_000, [requestAt(100)])).toEqual([]);
});

test("a heavy load has many bursts after a step, and rests before and after that", () => {
  const heal = eventAt(1_000, { type: "fault", fault: 0, kind: "kill", stage: "heal-requested", spec: {} });

  const timesMs = burstTimesMs("heavy", 2_500, [heal]).filter((timeMs) => timeMs > 500);

  expect([timesMs.length, timesMs[0], timesMs.at(-1)]).toEqual([21, 1_000, 1_400]);
});

test("a steady load turns into bursts while the machine is overloaded, and only then", () => {
  const calls = [500, 1_000, 3_000].map((atMs) => eventAt(atMs, { type: "invoke" }));

  const timesMs = burstTimesMs("steady", 6_000, calls, (ms) => ms >= 1_000 && ms < 3_000);

  expect(timesMs).toEqual([1_000, 2_500]);
});

test.each([
  ["has shed much if that took a third of its time", "steady", 3_000, true],
  ["has not shed much if that took only a moment", "steady", 1_200, false],
  ["with bursts has nothing to shed", "bursts", 3_000, false],
] as const)("a trial %s", (_, load, recoveredMs, expected) => {
  const calls = [1_000, recoveredMs, 6_000].map((atMs) => eventAt(atMs, { type: "invoke" }));
  const answers: boolean[] = [];
  const ask: Action = [6_001, (bursts) => answers.push(bursts.hasShedMuch)];

  burstTimesMs(load, 7_000, [...calls, ask], (ms) => ms >= 1_000 && ms < recoveredMs);

  expect(answers).toEqual([expected]);
});

test("the load after the final heal is never shed, because the recovery is judged by it", () => {
  const events = [eventAt(100, { type: "phase", phase: "heal" }), eventAt(1_000, { type: "invoke" })];

  expect(burstTimesMs("steady", 4_000, events, (ms) => ms >= 500)).toEqual([]);
});

test("a step gets its burst at once, and steps right after it share the next one", () => {
  expect(burstTimesMs("bursts", 1_000, [500, 505, 510].map(requestAt))).toEqual([0, 500, 550]);
});

test("a leader that is elected during a fault gets several bursts, so that it changes some keys", () => {
  const events = [
    eventAt(100, { type: "fault", fault: 0, kind: "pause", stage: "requested", spec: {} }),
    eventAt(110, { type: "fault", fault: 0, kind: "pause", stage: "confirmed-on", spec: {} }),
    eventAt(1_000, { type: "node", what: "leader-change" }),
  ];

  const timesMs = burstTimesMs("bursts", 2_000, events).filter((timeMs) => timeMs >= 1_000);

  expect(timesMs).toEqual([1_000, 1_020, 1_040, 1_060, 1_080]);
});

test("a new leader gets a burst, and the final heal ends the bursts", () => {
  const events = [
    eventAt(700, { type: "node", what: "leader-change" }),
    eventAt(900, { type: "phase", phase: "heal" }),
  ];

  expect(burstTimesMs("bursts", 9_000, events)).toEqual([0, 700]);
});

test("a fault that shows only under load gets bursts until it is confirmed", () => {
  const fault = { type: "fault", fault: 0, kind: "left-behind", spec: {} };
  const events = [eventAt(100, { ...fault, stage: "requested" }), eventAt(450, { ...fault, stage: "confirmed-on" })];

  expect(burstTimesMs("bursts", 2_000, events)).toEqual([0, 100, 250, 450, 1_950]);
});

test("the bursts for a fault that stays unconfirmed become rarer, but never rare", () => {
  const request = eventAt(100, { type: "fault", fault: 0, kind: "left-behind", spec: {}, stage: "requested" });

  const [beforeLast = 0, last = 0] = burstTimesMs("bursts", 9_000, [request]).slice(-2);

  expect(last - beforeLast).toBeCloseTo(400);
});

test.each([
  [0, 60_000, 150],
  [900, 60_000, 450],
  [30_000, 60_000, 1_500],
  [3_000, 4_000, 400],
  [400, 500, 150],
])("after a wait of %i ms with a bound of %i ms, the next try comes %i ms later", (waitedMs, boundMs, pauseMs) => {
  expect(pauseOfRetryMs(waitedMs, boundMs)).toBe(pauseMs);
});

describe("a node that has ended", () => {
  const fault = { type: "fault", fault: 0, kind: "kill", spec: {} };
  const endOf = (node: string, expected = true) => ({ type: "node", what: "exited", node, expected });

  /** Whether each of the next six bursts reaches n1, the node of thread 3. */
  function reachesAfter(...events: readonly object[]): boolean[] {
    const bursts = new Bursts({ now: () => 0, at: () => () => undefined });
    for (const event of [{ ...fault, stage: "requested" }, ...events]) bursts.see(event as HistoryEvent);

    return Array.from({ length: 6 }, () => {
      bursts.count += 1;
      return !bursts.leavesOut(3, nodeNames(3));
    });
  }

  test("by a fault gets the first burst and every fourth, which would show it if the node still answered", () => {
    expect(reachesAfter(endOf("n1"))).toEqual([true, false, false, false, true, false]);
  });

  test.each([
    ["by itself", [endOf("n1", false)]],
    ["and has started again", [endOf("n1"), { type: "node", what: "started", node: "n1" }]],
    ["by a fault that is over", [endOf("n1"), { ...fault, stage: "heal-requested" }]],
    ["together with all others", ["n1", "n2", "n3"].map((node) => endOf(node))],
  ])("%s gets every burst", (_, events) => {
    expect(reachesAfter(...events)).not.toContain(false);
  });
});

test("a burst sends one operation to each node that has a free thread, and then the load rests", () => {
  const workload: Generator = {
    next({ rests, extra, freeThreads: [thread = 0] }) {
      if (rests === true && extra === undefined) return { type: "wait", untilMs: null };
      const request = { function: "put", key: "a", input: 1 };
      return { type: "operation", operation: { ...request, thread, intendedMs: 0, phase: "load" } };
    },
    update: () => undefined,
  };
  const lanes = [{ ownsThread: () => true, rateShare: 1 }];
  const load = new BurstLoad(workload, { count: 1, loadRests: true }, lanes, 3, createRandom(1, "bursts"));
  const context = { nowMs: 0, freeThreads: [0, 1, 3, 4] };

  const steps = [1, 2, 3].map(() => load.next(context));

  expect(steps.map((step) => (step.type === "operation" ? step.operation.thread % 3 : step.type))).toEqual([
    1,
    0,
    "wait",
  ]);
});

test("the first five holds of threads after a fault get a burst at once, and later ones get none", () => {
  const stop = eventAt(100, { type: "fault", fault: 0, stage: "requested", kind: "terminate", spec: {} });
  const holds = [110, 120, 130, 140, 150, 160].map((atMs): Action => [atMs, (bursts) => bursts.requestDuringHold()]);

  expect(burstTimesMs("bursts", 1_000, [stop, ...holds])).toEqual([0, 110, 120, 130, 140, 150]);
});

test("a single node gets four operations of its only workload, which are all due at the same time", () => {
  const workload: Generator = {
    next({ nowMs, extra, freeThreads: [thread = 0] }) {
      if (extra === undefined) return { type: "wait", untilMs: null };
      const request = { function: "put", key: "a", input: 1 };
      return { type: "operation", operation: { ...request, thread, intendedMs: nowMs, phase: "load" } };
    },
    update: () => undefined,
  };
  const lanes = [{ ownsThread: () => true, rateShare: 1 }];
  const load = new BurstLoad(workload, { count: 1, loadRests: true }, lanes, 1, createRandom(1, "bursts"));

  const steps = [5, 6, 7, 8, 9].map((nowMs) => load.next({ nowMs, freeThreads: [0] }));

  const dueTimesMs = steps.flatMap((step) => (step.type === "operation" ? step.operation.intendedMs : []));
  expect(dueTimesMs).toEqual([5, 5, 5, 5]);
});
