// Which trials an election and an application get.
import { expect, test } from "vitest";
import { nodeName } from "../../cluster/index.js";
import type { ScheduleLimits } from "../../nemesis/check-schedule.js";
import { exploredFamilies } from "../../nemesis/draw/mix.js";
import { drawn, limitsOf, type DrawnFault } from "../../nemesis/testing/schedule-limits.js";
import { effects } from "./effects/workload.js";
import { election as electionWorkload } from "./election/workload.js";
import { ruleWorkload } from "./rule/workload.js";

const election: ScheduleLimits = { ...limitsOf(5, 5, 20_000), workload: electionWorkload, leaseMs: 1_000 };
const application: ScheduleLimits = {
  ...limitsOf(3, 3, 120_000),
  workload: effects,
  callingLinks: [{ from: nodeName("n2"), to: nodeName("n1") }],
};

const familiesOfTrials = (faults: readonly DrawnFault[]) => [
  ...new Map(faults.map(({ trial, family }) => [trial, family])).values(),
];
const namesFor = (limits: ScheduleLimits) => exploredFamilies(limits).map(({ name }) => name);

test("each run of an election begins with a trial that stalls the leader for two to three leases", () => {
  const faults = drawn({ ...election, seed: 1, nemesis: "partition-shapes" });

  const stall = faults.findLast(({ trial }) => trial === 1);

  expect(stall).toMatchObject({ family: "candidates", kind: "silent-connections", candidate: "leader" });
  expect(stall?.droppable).toBeUndefined();
  expect(stall?.for_ms).toBeGreaterThanOrEqual(2_000);
  expect(stall?.for_ms).toBeLessThanOrEqual(3_000);
});

test("a rule of the user gets no faults of the outside service because it has a function submit", () => {
  const workload = ruleWorkload(["submit"], { reads: [], draws: false, settles: false });

  expect(namesFor({ ...application, workload })).not.toContain("outside-failures");
});

test("each exploring run of an application begins with a trial that disturbs the outside service in all five ways", () => {
  const faults = drawn({ ...application, seed: 1, nemesis: "explore" });

  const opening = faults.filter(({ trial, background }) => trial === 1 && background !== true);

  const ways = opening.map((fault) => ("how" in fault ? fault.how : fault.kind));
  expect(ways.toSorted()).toEqual(["fail-after", "hold", "lose-answer", "refuse", "throttle"]);
});

test("an election gets no change of the load, which would not reach the libraries of its candidates", () => {
  const kinds = drawn({ ...election, seed: 1, nemesis: "explore" }).map(({ kind }) => kind);

  expect(kinds.filter((kind) => ["slow-clients", "large-values", "load-pause"].includes(kind))).toEqual([]);
});

test.each([1, 2, 3, 4])("with the seed %i, an application gets its families in the order of their names", (seed) => {
  const named = ["service-connections", "killed-callers", "restarts", "processes"];

  const faults = drawn({ ...application, seed, nemesis: named.join(",") });

  expect(familiesOfTrials(faults).slice(0, 4)).toEqual(named);
});

test.each([1, 2, 3, 4, 5, 6])("with the seed %i, 20 s of service-connections have error answers", (seed) => {
  const faults = drawn({ ...application, timeLimitMs: 20_000, seed, nemesis: "service-connections" });

  expect(faults.filter(({ trial }) => trial === 1).map(({ kind }) => kind)).toContain("error-answers");
});

test("the name error-answers draws no other fault", () => {
  const kinds = drawn({ ...application, seed: 1, nemesis: "error-answers" }).map(({ kind }) => kind);

  expect(new Set(kinds)).toEqual(new Set(["error-answers"]));
});

test.each([
  [false, ["refuse-id", "refuse-id-for-good"]],
  [true, ["refuse-id"]],
])("if ordered is %s, refused-ids draws %j", (ordered, ways) => {
  const faults = drawn({ ...application, workloadOptions: { ordered }, seed: 1, nemesis: "refused-ids" });

  expect(new Set(faults.flatMap((fault) => ("how" in fault ? fault.how : [])))).toEqual(new Set(ways));
});
