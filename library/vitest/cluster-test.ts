// Extends vitest's `test` with a cluster per test. A failing test keeps its history and report.
import { test, type TestAPI } from "vitest";
import type { CapabilityName } from "../../cluster/index.js";
import type { ExactPlan, WrittenPlan } from "../../plan/index.js";
import { quoted } from "../../run/index.js";
import { attachmentLines, attachToFailure, quotedPattern } from "./attach.js";
import { bootFixture, type ClusterFixture } from "./cluster-fixture.js";

/** The argument of `clusterTest`. */
export interface ClusterTestOptions<Plan = WrittenPlan> {
  /** The fields of a plan (docs/plans.md), such as `system`, `nodes` and `on`. */
  readonly plan?: ExactPlan<Plan>;
  /**
   * The faults for which the cluster is prepared at its boot, such as `["disk-full"]`. Default: all that the machine allows,
   * except `disk-full` and `disk-slow`, which rule out `power-cut`.
   */
  readonly prepare?: readonly CapabilityName[];
  /** Where failing tests leave history, logs and report. Default: `./results`. */
  readonly results?: string;
}

/**
 * The environment variable that sets the seed, so that `cluster.random` draws the same as in a test that has failed.
 */
const seedVariable = "MINOS_SEED";

/**
 * Returns a `test` function for vitest. Each of its tests gets a fresh cluster as `{ cluster }`, and injects the faults
 * itself. A test also fails if a node exits unexpectedly, or if Minos cannot remove the cluster afterwards.
 *
 * @example
 * ```ts
 * import { expect } from "vitest";
 * import { clusterTest } from "minos-suite/vitest";
 *
 * const test = clusterTest({ plan: { on: "local", nodes: 3, replication: 3 } });
 *
 * test("a write survives the node that took it", { timeout: 60_000 }, async ({ cluster }) => {
 *   await cluster.client("n1").put("x", "a");
 *   await cluster.kill("n1");
 *   await cluster.start("n1");
 *   await cluster.client("n1").get("x");
 *   expect(cluster.history()).toBeLinearizable("cas-register");
 * });
 * ```
 */
export function clusterTest<Plan = WrittenPlan>(
  options: ClusterTestOptions<Plan> = {},
): TestAPI<{ cluster: ClusterFixture }> {
  return test.extend<{ cluster: ClusterFixture }>({
    cluster: async ({ task, signal }, use) => {
      const seed = seedOf(process.env[seedVariable]);
      const booted = await bootFixture({
        plan: options.plan ?? {},
        prepare: options.prepare,
        results: options.results ?? "results",
        seed,
        signal,
      });
      await use(booted.fixture);

      const problems = await booted.end();
      const hasFailed = task.result?.state === "fail";
      if (!hasFailed && problems.length === 0) {
        booted.discard();
        return;
      }

      const attachment = {
        seed: booted.fixture.seed,
        report: booted.keep(),
        again: `${seedVariable}=${booted.fixture.seed} npx --no-install vitest run ${quoted(task.file.name)} -t ${quotedPattern(task.name)}`,
      };
      attachToFailure(task, attachment);
      if (problems.length === 0) return;

      // The cluster's problems fail the test too. If the test had already failed, its first error has the seed, the
      // report and the command, so they are not repeated.
      const closingLines = hasFailed ? [] : ["", ...attachmentLines(attachment)];
      throw new Error([...problems, ...closingLines].join("\n"));
    },
  });
}

function seedOf(text: string | undefined): number | null {
  if (text === undefined || text === "") return null;
  const seed = Number(text);
  if (!Number.isSafeInteger(seed) || seed < 0 || seed >= 2 ** 32)
    throw new Error(`${seedVariable}: expected a whole number below 2^32, got "${text}"`);
  return seed;
}
