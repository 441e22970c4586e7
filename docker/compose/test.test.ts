import { expect, test } from "vitest";
import { local } from "../../cluster/local/backend.js";
import { prepare } from "../../run/index.js";
import { cases } from "../../test/testing/cases.js";
import { tinySystem } from "../../test/tiny-system/description.js";
import { builtInWorkloads } from "../../workloads/index.js";
import { defaultTimeLimitMs } from "./test.js";

test.each([1_000, 2_000, 5_000])(
  "with elections of %i ms, each seed cuts a link within the default time limit",
  async (electionTimeoutMs) => {
    const system = { ...tinySystem(), timing: { electionTimeoutMs, bootTimeoutMs: 10_000 } };
    const load = { timeLimitMs: defaultTimeLimitMs(electionTimeoutMs), operationTimeoutMs: 1_000 };
    // As with packet filters.
    const unsupportedFaults = { "shape-limit-data": "no proxy" };
    for (let seed = 1; seed <= cases(200, 10); seed++) {
      const test = {
        system: { ...system, unsupportedFaults },
        on: local(),
        workload: builtInWorkloads.register,
        nodes: 3,
        seed,
        load,
      };
      expect(
        (await prepare(test)).plan.nemesis.faults.map(({ kind }) => kind),
        `seed ${seed}`,
      ).toContain("partition");
    }
  },
);
