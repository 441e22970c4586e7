// Says which excuses the faults of a run give its system.
import { expect, test } from "vitest";
import { faultSpans, isNodeExcused } from "../checker/index.js";
import { nodeName } from "../cluster/index.js";
import type { FaultEvent, FaultStage, HistoryEvent } from "../history/index.js";
import { nodeEvent } from "../history/testing/node-events.js";
import { excusesOfFaults, type ExcusesInput } from "./excuses.js";

const groups = [{ group: 0, members: ["n1", "n2", "n3"].map((node) => nodeName(node)) }];
const allStages: readonly FaultStage[] = ["requested", "confirmed-on", "heal-requested", "confirmed-off"];

/** The events of a fault of n1, whose stages come at the times 10, 20, 30 and 40. */
const faultOfN1 = (kind: string, stages = allStages): readonly FaultEvent[] =>
  stages.map((stage, index) => {
    const spec = { kind, at_ms: 0, for_ms: 1 };
    return { type: "fault", time: 10 * (index + 1), fault: 0, stage, kind, spec, targets: ["n1"], evidence: {} };
  });

const excusesIn = (events: readonly HistoryEvent[], more: Partial<ExcusesInput> = {}) =>
  excusesOfFaults({ system: {}, groups, events, faults: faultSpans(events), isVirtual: false, ...more });

test.for(["kill", "power-cut", "crash-point"])("a %s excuses nothing", (kind) => {
  expect(excusesIn(faultOfN1(kind))).toEqual([]);
});

test.for(["damage-file", "wipe-disk"])("%s excuses its node for good, even if it was not confirmed", (kind) => {
  const excuse = { covers: "everything", nodes: ["n1"], from_ns: 10 };

  expect(excusesIn(faultOfN1(kind))).toMatchObject([excuse]);
  expect(excusesIn(faultOfN1(kind, ["requested", "unconfirmed"]))).toMatchObject([excuse]);
});

test("damage that was skipped excuses nothing", () => {
  expect(excusesIn(faultOfN1("damage-file", ["requested", "void"]))).toEqual([]);
});

test("a change of members excuses its node only while it is being undone", () => {
  const isExcusedAfter = (count: number): boolean =>
    isNodeExcused(excusesIn(faultOfN1("member-remove", allStages.slice(0, count))), "n1", "everything");

  expect([2, 3, 4].map(isExcusedAfter)).toEqual([false, true, false]);
});

test("a full disk excuses its node until that has started with room again", () => {
  const afterStartAt = (time: number) => excusesIn([...faultOfN1("disk-full"), nodeEvent("started", "n1", time)]);

  expect(isNodeExcused(afterStartAt(25), "n1", "recovery")).toBe(true);
  expect(isNodeExcused(afterStartAt(25), "n1", "wrong-data")).toBe(false);
  expect(isNodeExcused(afterStartAt(35), "n1", "recovery")).toBe(false);
});

test("a full simulated disk excuses nothing", () => {
  expect(excusesIn(faultOfN1("disk-full"), { isVirtual: true })).toEqual([]);
});

test("a system that needs survivors is excused only once a majority was down at once", () => {
  const system = { needsSurvivor: true };
  const inTurn = [nodeEvent("exited", "n1", 1), nodeEvent("started", "n1", 2), nodeEvent("exited", "n2", 3)];
  const atOnce = [nodeEvent("exited", "n1", 1), nodeEvent("exited", "n2", 2)];

  expect(excusesIn(inTurn, { system })).toEqual([]);
  expect(excusesIn(atOnce, { system })).toMatchObject([{ cause: "recovery-not-promised", from_ns: 2 }]);
  expect(excusesIn(atOnce)).toEqual([]);
});

test("the only member of a tier counts as its majority, because it may be the database", () => {
  const system = { needsSurvivor: true, services: { n1: "db", n2: "api", n3: "api" } };
  const events = [nodeEvent("exited", "n1", 1), nodeEvent("started", "n1", 2)];

  expect(excusesIn(events, { system })[0]?.why).toMatch(/no majority of n1 stayed up/);
});

test("a documented outage excuses only after the faults that it names", () => {
  const weakness = { classes: ["unavailable"], afterFaults: ["power-cut"], message: "", source: "the manual" };
  const after = (kind: string) => excusesIn(faultOfN1(kind), { system: { documentedWeaknesses: [weakness] } });

  expect(after("power-cut")[0]?.why).toMatch(/the manual/);
  expect(after("kill")).toEqual([]);
});

test("a clock is an excuse only if it was more wrong than the system tolerates", () => {
  const events = faultOfN1("clock-jump");
  const tolerated = faultSpans(events).map((fault) => ({ ...fault, isTolerated: true as const }));

  expect(excusesIn(events)[0]?.why).toMatch(/a clock/);
  expect(excusesIn(events, { faults: tolerated })).toEqual([]);
});
