// Errors of the disk that a node lives through. Each finds its mistake in Jar, and none accuses a right variant.
import { beforeAll, describe, expect, test } from "vitest";
import { describeWithCompose } from "../../docker/compose/testing/tiny-project.js";
import { documentOf, lenientPlan } from "../testing/minos.js";
import { buildJarImage, runJar, runJarInCompose } from "./jar.js";

const errors = {
  write: { how: "EIO", point: "write log.#", live_ms: 20 },
  short: { how: "short", point: "write log.#", live_ms: 20 },
  full: { how: "short-ENOSPC", point: "write log.#", live_ms: 20 },
  sync: { how: "EIO", point: "sync log.#", live_ms: 20, power_cut: true },
  snapshot: { how: "ENOSPC", point: "write snapshot.tmp", live_ms: 20 },
  open: { how: "EIO", point: "open log.#", starting: true },
  read: { how: "EIO", point: "read log.#", starting: true },
  list: { how: "EIO", point: "list .", starting: true },
};

/** A failed write may be of a key that the load soon writes again, so each error comes several times. */
function planOf(list: readonly object[], times: number): readonly string[] {
  const common = { kind: "crash-point", target: { by: "all" }, at_ms: 0, for_ms: 1, paced: true, glitch: true };
  const faults = Array.from({ length: times }, () => list.map((error) => ({ ...common, ...error }))).flat();
  return ["--seed", "1", ...lenientPlan({ faults, time_limit_ms: 1_000 })];
}

const wrong = [
  ["ignores-write-error", "write"],
  ["ignores-short-write", "short"],
  ["appends-after-error", "full"],
  ["ignores-sync-error", "sync"],
  ["retries-sync", "sync"],
  ["ignores-snapshot-error", "snapshot"],
  ["ignores-read-error", "read"],
  ["ignores-listing-error", "list"],
] as const;
const right = ["plain", "read-only", "dsync", "ends-at-short-write", "truncates-after-error", "rewrites-after-error"];

const ways = [
  { name: "module", run: runJar, wrong, right },
  {
    name: "compose",
    run: (variant: string, args: readonly string[]) =>
      runJarInCompose("one.yaml", ["--set", `VARIANT=${variant}`, ...args]),
    // The interceptor is the same as in a module. Only a power cut and an error during the start take another path.
    wrong: wrong.filter(([variant]) => ["retries-sync", "ignores-read-error"].includes(variant)),
    right: ["truncates-after-error"],
  },
];

await describeWithCompose("errors of the disk", () => {
  beforeAll(buildJarImage, 600_000);

  describe.each(ways)("through $name", (way) => {
    test.each(way.wrong)("%s is found by the error %s", async (variant, error) => {
      const { valid, summary } = documentOf(await way.run(variant, planOf([errors[error]], 10)));
      expect(valid, String(summary)).toBe(false);
    });

    test.each(way.right)("%s is valid under all errors", async (variant) => {
      // A variant with O_DSYNC syncs its log only at its start.
      const list = Object.values(errors).filter((error) => variant !== "dsync" || error !== errors.sync);
      const { valid, summary } = documentOf(await way.run(variant, planOf(list, 1)));
      expect(valid, String(summary)).toBe(true);
    });
  });
});
