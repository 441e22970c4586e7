// Runs the model of a tree against the real servers of each installed release.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import type { Verdict } from "../../../checker/index.js";
import { lenientPlan, minos, temporaryFolder } from "../../../test/testing/minos.js";
import { installedReleases } from "../../common/releases.js";
import { describeInstalled } from "../../testing/installed.js";
import { entry } from "../index.js";
import { switches } from "../launch.js";

const releases = await installedReleases(entry);

/** Returns the part of the verdict that the model has made. */
async function resultOfModel(version: string, fields: object) {
  const cwd = temporaryFolder();
  const plan = lenientPlan({ seed: 1, keys: 1, rate_per_s: 20, operation_timeout_ms: "5s", ...fields });
  const system = ["--system", "zookeeper", "--system-version", version];

  await minos(["run", ...system, "--on", "local", ...plan], { cwd });
  const { checkers } = JSON.parse(readFileSync(join(cwd, "results/latest/verdict.json"), "utf8")) as Verdict;
  return checkers.find(({ checker }) => checker === "object models");
}

/** Any further warning would tell of an operation that was never sent or answered, or of an object that was given up. */
const agreement = { valid: true, warnings: [expect.stringContaining("stays away from a known bug")] };

await describeInstalled(entry, "the model of a tree", () => {
  test.for(releases)("agrees with $version without a fault, with all switches on", async ({ version }) => {
    const allSwitches = Object.keys(switches).map((name) => `${name}=1`);
    const thresholds = ["objects=8", ...allSwitches].join();

    expect(await resultOfModel(version, { thresholds, nemesis: "none", time_limit_ms: "10s" })).toMatchObject(
      agreement,
    );
  });

  test.for(releases)("agrees with $version across a kill of all servers", async ({ version }) => {
    const faults = [{ kind: "kill", target: { by: "all" }, at_ms: 3_000, for_ms: 100, glitch: true }];

    expect(await resultOfModel(version, { thresholds: "objects=8", time_limit_ms: "15s", faults })).toMatchObject(
      agreement,
    );
  });
});
