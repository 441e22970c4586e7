// The native objects of each real system, without faults.
import { expect, test } from "vitest";
import { systemNamed } from "../plan/index.js";
import { documentOf, minos, lenientRequirements, lenientPlan, temporaryFolder } from "../test/testing/minos.js";
import { builtInWorkloads, workloads } from "../workloads/index.js";
import { catalogue } from "./catalogue.js";
import { describeInstalled } from "./testing/installed.js";

const { bank, lifecycle, queue } = builtInWorkloads;
const natives = [bank, lifecycle, queue, ...[...workloads.values()].flatMap(({ native }) => native ?? [])];

/** With its default settings, Galera loses updates. */
const ownFields: Readonly<Record<string, object>> = { galera: { settings: "innodb_snapshot_isolation=on" } };

for (const entry of await catalogue())
  await describeInstalled(entry, entry.name, () => {
    test("each native object of its client is valid", { timeout: 600_000 }, async () => {
      const { functions } = await systemNamed(entry.name);
      for (const { name } of natives.filter((one) => one.functions.some((own) => functions.includes(own)))) {
        const plan = lenientPlan({
          workload: name,
          nemesis: "none",
          // A lease must expire, and the first one may be kept alive for 6 s before its last 2 s begin.
          time_limit_ms: name === "mutex" ? "12s" : "5s",
          operation_timeout_ms: "5s",
          rate_per_s: 50,
          keys: 1,
          // Some followers serve no client.
          requirements: { ...lenientRequirements, operations_per_node: 0 },
          ...ownFields[entry.name],
        });
        const run = await minos(["run", "--system", entry.name, ...plan, "--json"], { cwd: temporaryFolder() });
        expect(documentOf(run)["summary"], name).toMatch(/^Valid/);
      }
    });
  });
