// Mistakes of Jar that need one way of failing at one point. Measures how often a preset finds each of them unaided.
import { expect } from "vitest";
import type { Verdict } from "../../checker/index.js";
import { describeWithPowerCuts } from "../../cluster/local/testing/require-power-cuts.js";
import { documentOf, lenientPlan } from "../testing/minos.js";
import { measureRate } from "../testing/rates.js";
import { runJar } from "./jar.js";

/** Each row has a variant, the options that draw its faults, and what the violation must say. */
const rows = [
  ["read-before-sync", "--nemesis deep", /Possible cause: .* had not synced .* of log\.\d+/],
  ["removes-log-first", "--nemesis deep", /Possible cause: fault \d+/],
  ["snapshot-in-place", "--nemesis deep", /Possible cause: .* snapshot/],
  ["stale-temporary-file", "--nemesis deep", /Its log says: .*snapshot\.tmp: file exists/],
  ["no-checksum", "--nemesis damage --nodes 3", /./],
] as const;

describeWithPowerCuts("the ways of failing", () => {
  for (const [variant, options, message] of rows) {
    measureRate(`${options} finds Jar's ${variant} within 4 minutes`, async (seed) => {
      const args = [...options.split(" "), "--time-limit", "4m", "--seed", seed, ...lenientPlan()];

      const { valid, violations } = documentOf(await runJar(variant, args)) as unknown as Verdict;

      if (valid === false) expect(violations.map((violation) => violation.message).join("\n")).toMatch(message);
      return valid === false;
    });
  }
});
