import { expect, test } from "vitest";
import { local } from "../../cluster/local/backend.js";
import { prepare } from "../../run/index.js";
import { cases } from "../../test/testing/cases.js";
import { tinySystem } from "../../test/tiny-system/description.js";
import { builtInWorkloads } from "../../workloads/index.js";
import { faultsOf } from "../../nemesis/index.js";
import { rolesOf } from "./file/roles.js";
import { assertAdminActionsFit, defaultTimeLimitMs } from "./roles/index.js";

test.each([1_000, 2_000, 5_000])(
  "with elections of %i ms, each seed cuts a link within the default time limit",
  async (electionTimeoutMs) => {
    const system = { ...tinySystem(), timing: { electionTimeoutMs, bootTimeoutMs: 10_000 } };
    const load = { timeLimitMs: defaultTimeLimitMs(electionTimeoutMs), operationTimeoutMs: 1_000 };
    // As with packet filters.
    const unsupportedFaults = { "shape-limit-data": "no proxy" };
    // Left to chance, these seeds would draw a kill, a pause and slow links.
    const hardSeeds = [60, 172];
    const firstSeeds = Array.from({ length: cases(200, 10) }, (_, index) => index + 1);

    for (const seed of [...hardSeeds, ...firstSeeds]) {
      const test = {
        system: { ...system, unsupportedFaults },
        on: local(),
        workload: builtInWorkloads.register,
        nodes: 3,
        seed,
        load,
      };
      expect(
        faultsOf((await prepare(test)).plan.nemesis).map(({ kind }) => kind),
        `seed ${seed}`,
      ).toContain("partition");
    }
  },
);

test("a rate that Minos chose for an unknown client asks for fewer operations than one of the user's", async () => {
  const system = { ...tinySystem(), clientCommand: "client", defaults: { rate_per_s: 100, time_limit_ms: 60_000 } };
  const given = { system, on: local(), workload: builtInWorkloads.register, nodes: 3, seed: 1 };
  const requirementsWith = async (load: object) => (await prepare({ ...given, load })).plan.requirements;
  expect(await requirementsWith({})).toMatchObject({ completed_operations: 300, completed_share: 0.25 });
  expect(await requirementsWith({ ratePerS: 100 })).toMatchObject({ completed_operations: 1_500 });
});

test("an admin action that no node would get is refused", () => {
  const roles = rolesOf(
    { name: "p", services: { a1: { image: "a" }, a2: { image: "a" }, b: { image: "b" } } },
    "c",
    {},
  );
  const system = { ...tinySystem(), electsLeaders: false, services: { a1: "a", a2: "a", b: "b" } };
  const fits =
    (on: "any" | "leader", ...nodes: string[]) =>
    () =>
      assertAdminActionsFit({ x: { on, nodes } }, system, roles);
  expect(fits("any", "a1", "a2")).not.toThrow();
  expect(fits("any", "a")).toThrow('unknown node "a"');
  expect(fits("any", "a1")).toThrow("it must name all of them");
  expect(fits("leader")).toThrow("cannot find the leader");
});
