// The store's members change under both nemeses, also while a partition delays the change.
import { describe, expect, test } from "vitest";
import type { Membership } from "../../../cluster/index.js";
import type { ListedFault, Schedule } from "../../../nemesis/index.js";
import { huntPlan, defaultLoad } from "../hunt/hunt-plan.js";
import { systemNamed } from "../../../plan/systems.js";
import { simulateAndJudge } from "./simulate-and-judge.js";
import { isNightly } from "../../../test/testing/cases.js";
import type { Plan } from "../../../run/prepare/plan.js";
import { flatFaultsOf, listedSchedule } from "../../../test/testing/schedules.js";
import { deterministicOf } from "../systems.js";
import "../../../system/extension.js";

const system = await systemNamed("store");
const base = { system, deterministic: await deterministicOf(system), ...defaultLoad };

/** Three members and the spare n4. `stages` are those of the changes, with the heals between them. */
async function runWith(faults: readonly ListedFault[], type: Schedule["type"], claimed = system) {
  const size = { nodes: 4, replication: 3, settings: "spares=1", concurrency: 4, keys: 2 };
  const load = { time_limit_ms: 3_000, rate_per_s: 30, recovery_bound_ms: 3_000 };
  const plan: Plan = { ...huntPlan(4, base), ...size, ...load, nemesis: listedSchedule(faults, type) };
  const { run, verdict } = await simulateAndJudge(plan, claimed, base.deterministic);
  const stages = run.events.flatMap((event) => {
    if (event.type !== "fault") return [];
    return event.kind.startsWith("member-") ? [event.stage] : event.stage === "heal-requested" ? ["healed"] : [];
  });
  return { run, verdict, stages };
}

const changeOf = (kind: "member-add" | "member-remove" | "member-replace") =>
  ({
    kind,
    target: { by: "name", nodes: [kind === "member-add" ? "n4" : "n1"] },
    at_ms: 1_000,
    for_ms: 500,
    glitch: true,
  }) as const;

const allAlone = (for_ms: number): ListedFault => ({
  kind: "partition",
  shape: "custom",
  mode: "stall",
  links: ["n1>n2", "n2>n3", "n3>n1", "n2>n1", "n3>n2", "n1>n3"],
  at_ms: 500,
  for_ms,
});

describe.each(["overlapping", "trials"] as const)("a schedule of the type %s", (type) => {
  test.each(["member-add", "member-remove", "member-replace"] as const)(
    "confirms %s after the heal of a partition, and undoes it",
    async (kind) => {
      const { run, verdict, stages } = await runWith([allAlone(1_000), changeOf(kind)], type);
      expect(stages).toEqual(["requested", "healed", "confirmed-on", "heal-requested", "confirmed-off"]);
      expect(verdict.valid, verdict.summary).toBe(true);
      expect(run.groups).toEqual([{ group: 0, members: ["n1", "n2", "n3"], spares: ["n4"] }]);
      expect(run.logs.values().next().value?.join().includes("disk: wiped")).toBe(kind === "member-replace");
    },
  );

  // The schedule waits long for the change, which costs seconds.
  if (type === "overlapping" || isNightly)
    test("does not confirm a change that is acknowledged and not made, so the run is unknown", async () => {
      const membership: Membership = {
        removedNode: "serves",
        spares: 1,
        change: (_, { invoke }) => invoke({ function: "members", key: null, input: 0 }),
      };
      const { verdict, stages } = await runWith([changeOf("member-remove")], type, { ...system, membership });
      expect(stages.slice(0, 2)).toEqual(["requested", "unconfirmed"]);
      expect(verdict.valid).toBe("unknown");
    });
});

test("a group serves with one member, and grows again", async () => {
  const { run, verdict } = await runWith([{ ...changeOf("member-remove"), kind: "member-shrink" }], "trials");
  expect(JSON.stringify(run.events.filter(({ type }) => type === "fault"))).toContain('"members":["n1"]');
  expect(run.groups[0]?.members).toEqual(["n1", "n2", "n3"]);
  expect(verdict.valid, verdict.summary).toBe(true);
});

test.each([
  ["kill", false, /"confirmed-on".*"nested_fault":\{"nodes":\{"n[23]".*"state":"exited".*"heal-requested"/],
  ["partition", true, /"confirmed-off".*"nested_fault":\{.*"delivered_bytes":0/],
] as const)("a %s during a change is part of its evidence", async (amid, amid_end, evidence) => {
  const { run, verdict } = await runWith([{ ...changeOf("member-replace"), amid, amid_end }], "trials");
  expect(JSON.stringify(run.events.filter(({ type }) => type === "fault"))).toMatch(evidence);
  expect(verdict.valid, verdict.summary).toBe(true);
});

test("the final heal of overlapping faults completes a change that the load did not outlast", async () => {
  const { run, verdict, stages } = await runWith([allAlone(2_500), changeOf("member-replace")], "overlapping");
  expect(stages.at(-1)).toBe("confirmed-off");
  expect(run.events.filter((event) => event.type === "node" && event.what === "refused")).toEqual([]);
  expect(verdict.valid, verdict.summary).toBe(true);
});

test("about a third of a hunt's seeds change members, some with spares and some twice at once", () => {
  const plans = Array.from({ length: 200 }, (_, seed) => huntPlan(seed, base));
  const changesOf = ({ nemesis }: Plan) => flatFaultsOf(nemesis).filter(({ kind }) => kind.startsWith("member-"));
  const changing = plans.filter((plan) => changesOf(plan).length > 0);
  expect(changing.length).toBeGreaterThan(50);
  expect(changing.filter((plan) => changesOf(plan).some(({ kind }) => kind === "member-add")).length).toBeGreaterThan(
    20,
  );
  const isTwice = (plan: Plan): boolean =>
    new Set(changesOf(plan).map(({ at_ms }) => at_ms)).size < changesOf(plan).length;
  expect(changing.filter(isTwice).length).toBeGreaterThan(10);
  for (const plan of plans) expect(system.refuses(plan.nodes, plan.replication, plan.settings)).toBeNull();
});
