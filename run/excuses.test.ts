// Says which faults exempt a system from recovering by itself.
import { expect, test } from "vitest";
import type { FaultSpan } from "../../checker/index.js";
import { nodeName } from "../../cluster/index.js";
import { nodeEvent } from "../../history/testing/node-events.js";
import { exemptionsOf, type ExemptionsInput } from "./exemptions.js";

const groups = [{ group: 0, members: ["n1", "n2", "n3"].map((node) => nodeName(node)) }];
const exemptions = (input: Partial<ExemptionsInput>) =>
  exemptionsOf({ system: {}, groups, events: [], faults: [], isVirtual: false, ...input });

const faultOfN1 = (kind: string, more: Partial<FaultSpan> = {}): FaultSpan => ({
  fault: 0,
  kind,
  targets: ["n1"],
  series: null,
  requested: 10,
  confirmedOn: 11,
  healRequested: 20,
  confirmedOff: 21,
  trouble: null,
  offeredBytes: null,
  deliveredBytes: null,
  cuts: [],
  ...more,
});

test("kills, power cuts and finished membership changes exempt nothing", () => {
  const faults = ["kill", "power-cut", "crash-point", "member-remove"].map((kind) => faultOfN1(kind));
  expect(exemptions({ faults })).toEqual({ nodes: [] });
});

test.for([faultOfN1("damage-file"), faultOfN1("wipe-disk"), faultOfN1("member-remove", { confirmedOff: null })])(
  "$kind exempts its node, and casts doubt on the others",
  (fault) => {
    expect(exemptions({ faults: [fault] })).toEqual({
      nodes: ["n1"],
      doubtOfPeers: "a fault has damaged or removed n1",
    });
  },
);

test("a full disk exempts until its node has started with room again", () => {
  const faults = [faultOfN1("disk-full")];
  const afterStartAt = (time: number) =>
    exemptions({ faults, events: [nodeEvent("started", "n1", time)] }).needsRestart;
  expect(afterStartAt(15)).toMatch(/the disk of n1 was full/);
  expect(afterStartAt(30)).toBeUndefined();
});

test("a full simulated disk exempts nothing", () => {
  expect(exemptions({ faults: [faultOfN1("disk-full")], isVirtual: true })).toEqual({ nodes: [] });
});

test("a system that needs survivors is exempt only if a majority was down at once", () => {
  const system = { needsSurvivor: true };
  const inTurn = [nodeEvent("exited", "n1", 1), nodeEvent("started", "n1", 2), nodeEvent("exited", "n2", 3)];
  const atOnce = [nodeEvent("exited", "n1", 1), nodeEvent("exited", "n2", 2)];

  expect(exemptions({ system, events: inTurn }).needsOperator).toBeUndefined();
  expect(exemptions({ system, events: atOnce }).needsOperator).toMatch(/no majority of n1, n2, n3 stayed up/);
  expect(exemptions({ events: atOnce }).needsOperator).toBeUndefined();
});

test("a documented outage exempts only after the faults that it names", () => {
  const weakness = { classes: ["unavailable"], afterFaults: ["power-cut"], message: "", source: "the manual" };
  const after = (kind: string) =>
    exemptions({ system: { documentedWeaknesses: [weakness] }, faults: [faultOfN1(kind)] });
  expect(after("power-cut").needsOperator).toMatch(/the manual/);
  expect(after("kill").needsOperator).toBeUndefined();
});

test("a clock casts doubt only if it was more wrong than the system tolerates", () => {
  expect(exemptions({ faults: [faultOfN1("clock-jump")] }).doubt).toMatch(/a clock/);
  expect(exemptions({ faults: [faultOfN1("clock-jump", { isTolerated: true })] }).doubt).toBeUndefined();
});

test("the only member of a tier counts as its majority, because it may be the database", () => {
  const system = { needsSurvivor: true, services: { n1: "db", n2: "api", n3: "api" } };
  const events = [nodeEvent("exited", "n1", 1), nodeEvent("started", "n1", 2)];
  expect(exemptions({ system, events }).needsOperator).toMatch(/no majority of n1 stayed up/);
});
