// Tests which additional requirements apply, and that each omitted one has a reason.
import { expect, test } from "vitest";
import { requirementNames, requirementTable } from "../../checker/index.js";
import { nodeNames } from "../../cluster/index.js";
import { faults, faultsOf, presetNames, trialsIn, type Step } from "../../nemesis/index.js";
import { builtInWorkloads, type WorkloadOptions } from "../../workloads/index.js";
import { prepareRun } from "../../plan/index.js";
import { requirementsOf, noRequirements } from "./requirements.js";
import type { CompleteTest } from "./test.js";
import { waivedBy } from "../../workloads/testing/waived.js";
import "../../system/extension.js";

const under = (...kinds: readonly string[]) => ({ beyondFaults: faults(...kinds).requirementsBeyond ?? {} });
const defaults = {
  ...under("standard"),
  cutsLinks: true,
  faults: 9,
  deposingFaults: 2,
  isVirtual: false,
  timeLimitMs: 30_000,
  ratePerS: 200,
  operationTimeoutMs: 500,
  electsLeaders: true,
  isLeaderAppointed: false,
  electionTimeoutMs: 500,
  beyondLoad: {},
  groups: [{ group: 0, members: nodeNames(3) }],
  roles: {},
};
type PresetRun = typeof defaults;
function requirementsOfPreset(run: PresetRun) {
  const test = {
    system: { electsLeaders: run.electsLeaders, timing: run, ...run.roles },
    on: run,
    isLeaderAppointed: run.isLeaderAppointed,
    workload: { requirementsBeyond: run.beyondLoad, functions: [], ownOptions: [] },
    nemesis: { requirementsBeyond: run.beyondFaults },
  };
  const drawn = Array.from({ length: run.faults }, (_, at) => ({
    kind: run.cutsLinks && at >= run.deposingFaults ? "partition" : "kill",
    ...(at < run.deposingFaults ? { target: { by: "leader", group: 0 }, for_ms: 3_000 } : { for_ms: 100 }),
  }));
  const trials = drawn.map((step) => ({ family: step.kind, gap_ms: 2_000, sequences: [{ steps: [step as Step] }] }));
  const schedule = { type: "trials", trials } as const;
  const options = { ...run, nodes: nodeNames(3) } as unknown as WorkloadOptions;
  const { requirements, requirements_not_asked = {} } = requirementsOf(
    test as unknown as CompleteTest,
    options,
    3,
    schedule,
  );
  const further = Object.entries(requirements).filter(
    ([name]) => !(name in noRequirements) && name !== "leaders_deposed",
  );
  return { required: Object.fromEntries(further) as Partial<typeof requirements>, waived: requirements_not_asked };
}
const every = requirementNames()
  .filter((name) => requirementTable()[name].isOfPresets === true)
  .toSorted();

test.each(["standard", "brutal"] as const)("%s must meet every requirement of presets", (preset) => {
  const { required, waived } = requirementsOfPreset({ ...defaults, ...under(preset) });
  expect(required).toMatchObject({
    exposing_read_share: 0.3,
    exposing_reads_near_faults: 50,
    mean_concurrency: 2,
    in_flight_at_fault: 1,
    called_during_fault: 10,
    leader_changes_open: 3,
    sent_to_deposed: 5,
    cut_links_proved: 1,
    node_share: 0.05,
    max_runner_lag_p99_ms: 250,
  });
  expect(waived).toEqual({});
});

test("the trials that standard draws keep the strict requirements, and each of their faults must be confirmed", async () => {
  const { plan } = await prepareRun({ flags: { on: "local", nodes: 3, nemesis: "standard", seed: 1 }, file: null });

  expect(plan.requirements).toMatchObject({
    ...requirementsOfPreset(defaults).required,
    completed_operations: 1_500,
    confirmed_faults: faultsOf(plan.nemesis).length,
    operations_per_node: 100,
    max_info_share: 0.1,
    leaders_deposed: 1,
  });
  expect(plan.requirements_not_asked ?? {}).toEqual({});
  expect(trialsIn(plan.nemesis).filter(({ required, may_miss }) => required !== true || may_miss)).toEqual([]);
});

test("a load is exempt only from the requirements that it names", () => {
  const requirements = requirementsOfPreset({ ...defaults, beyondLoad: { mean_concurrency: "one after the other" } });
  expect(requirements.waived["mean_concurrency"]).toBe("one after the other");
  expect(Object.keys(requirements.required)).toHaveLength(every.length);
  expect(waivedBy(builtInWorkloads)).toEqual({ deletes: ["exposing_read_share", "exposing_reads_near_faults"] });
});

test.each([
  [1_000, 500],
  [500, 250],
  [50, 250],
])("with an election timeout of %d ms the runner may lag by %d ms", (electionTimeoutMs, limit) => {
  expect(requirementsOfPreset({ ...defaults, electionTimeoutMs }).required.max_runner_lag_p99_ms).toBe(limit);
});

test.each(presetNames)("%s sets each requirement or says why not", (preset) => {
  const requirements = requirementsOfPreset({ ...defaults, ...under(preset) });
  const names = [...Object.keys(requirements.required), ...Object.keys(requirements.waived)];
  expect(names.toSorted()).toEqual([...every, "max_runner_lag_p99_ms"].toSorted());
  expect(Object.values(requirements.waived).every((why) => why.length > 10)).toBe(true);
});

test("a seed that cuts no link is not required to prove a cut, and one that does is", () => {
  const requirementsWith = (cutsLinks: boolean) => requirementsOfPreset({ ...defaults, ...under("varied"), cutsLinks });
  expect(requirementsWith(false).waived["cut_links_proved"]).toBe("the seed drew no fault that cuts links");
  expect(requirementsWith(true).required.cut_links_proved).toBe(1);
});

test("with slow elections, a run must see the changes of leader that its faults force, and at least one", () => {
  const requirementOf = (deposingFaults: number) =>
    requirementsOfPreset({ ...defaults, electionTimeoutMs: 5_000, deposingFaults }).required.leader_changes_open;
  expect([0, 1, 2, 4].map(requirementOf)).toEqual([1, 1, 2, 3]);
});

test("a system without leaders, and kinds of faults chosen by name, require no changes of leader", () => {
  const leaders = ["leader_changes_open", "sent_to_deposed"];
  const reasons = (change: Partial<PresetRun>) => {
    return requirementsOfPreset({ ...defaults, ...change }).waived;
  };
  expect(Object.keys(reasons({ electsLeaders: false }))).toEqual(leaders);
  const only = Object.fromEntries(leaders.map((name) => [name, expect.stringContaining("named by their kind")]));
  const none = { cut_links_proved: "the seed drew no fault that cuts links" };
  expect(reasons({ ...under("pause", "kill"), cutsLinks: false })).toEqual({ ...only, ...none });
  expect(reasons(under("partition"))).not.toHaveProperty("cut_links_proved");
});

test.each([
  ["in virtual time, where a run is one of thousands", { isVirtual: true }],
  ["the run is shorter than 20 s", { timeLimitMs: 19_999 }],
  ["there are fewer than 100 operations/s", { ratePerS: 99 }],
] as const)("none is required of a run because %s", (why, change) => {
  const { required, waived } = requirementsOfPreset({ ...defaults, ...change });
  expect(required).toEqual({});
  expect(waived).toEqual(Object.fromEntries(every.map((name) => [name, why])));
});

test.each([
  [{ clientsRoute: true }, ["node_share", "sent_to_deposed"]],
  [{ servers: ["n1", "n2"] }, ["sent_to_deposed"]],
  [{ servers: ["n1", "n2", "n3", "proxy"] }, []],
])("a system with %j is exempt only from the requirements %j", (roles, expected) => {
  const { waived } = requirementsOfPreset({ ...defaults, roles });
  expect(Object.keys(waived).toSorted()).toEqual(expected);
});

test("no change of the leader is required if an operator appoints it", () => {
  const { waived } = requirementsOfPreset({ ...defaults, isLeaderAppointed: true });

  expect(Object.keys(waived)).toEqual(["leader_changes_open", "sent_to_deposed"]);
});
