// Every variant of Jar in a short run of `deep`. No right one may be accused, and no wrong one may be valid
// unless the verdict lists its mistake as not tested. The table of the results goes to .cache/jar-variants.md.
import { mkdirSync, writeFileSync } from "node:fs";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import type { Verdict } from "../../checker/index.js";
import { describeWithCompose } from "../../docker/compose/testing/tiny-project.js";
import { table } from "../../tools/table.js";
import { documentOf, lenientPlan, type Ended } from "../testing/minos.js";
import { buildJarImage, jarClient, rightVariants, runJar, runJarInCompose, wrongVariants } from "./jar.js";

/** For each wrong variant, the entry that must stay on the list of a run that misses it. */
const entryOfMistake: Readonly<Record<string, string>> = {
  "answer-before-sync": "late-fsyncs",
  "answer-before-write": "late-fsyncs",
  "appends-after-error": "failed-writes",
  "ignores-listing-error": "failed-reads",
  "ignores-read-error": "failed-reads",
  "ignores-short-write": "failed-writes",
  "ignores-snapshot-error": "failed-writes",
  "ignores-sync-error": "failed-syncs",
  "ignores-write-error": "failed-writes",
  "mmap-no-msync": "missing-fsyncs",
  "no-checksum": "unnoticed-damage",
  "no-folder-sync": "unsynced-names",
  "no-sync": "missing-fsyncs",
  "read-before-sync": "late-fsyncs",
  "removes-log-first": "crash-points",
  "rename-without-sync": "unsynced-renames",
  "retries-sync": "failed-syncs",
  "snapshot-in-place": "old-data",
  "stale-temporary-file": "crash-points",
  "sync-on-timer": "missing-fsyncs",
  "torn-refused": "torn-writes",
  "torn-refused-two-writes": "crash-points",
};

const deep = () => ["--nemesis", "deep", "--time-limit", "15s", "--seed", "1", ...lenientPlan()];

interface Way {
  readonly name: string;
  readonly right: readonly string[];
  readonly wrong: readonly string[];
  run(variant: string): Promise<Ended>;
}

const ways: readonly Way[] = [
  {
    name: "module",
    right: rightVariants,
    wrong: wrongVariants,
    // A node without peers cannot be paused while others go on.
    run: (variant) => runJar(variant, [...deep(), ...(variant === "lease-exit" ? ["--nodes", "3"] : [])]),
  },
  {
    name: "--client",
    right: ["plain", "group-commit", "read-only"],
    wrong: ["no-sync", "stale-temporary-file", "torn-refused"],
    run: (variant) => runJar(variant, [...jarClient, ...deep()]),
  },
  {
    name: "compose",
    right: ["plain", "dsync", "lock-file"],
    wrong: ["sync-on-timer", "panics", "retries-sync"],
    run: (variant) => runJarInCompose("one.yaml", ["--set", `VARIANT=${variant}`, ...deep()]),
  },
];

interface Result extends Pick<Verdict, "valid" | "violations" | "unknown" | "summary"> {
  readonly not_tested: NonNullable<Verdict["notTested"]>;
}

const rows: string[][] = [];

/** Runs the variant, and adds its row to the table. */
async function resultOf(way: Way, variant: string): Promise<Result> {
  const result = documentOf(await way.run(variant)) as unknown as Result;
  const listed = result.not_tested.find(({ id }) => id === entryOfMistake[variant]);
  const verdict = {
    true: listed === undefined ? "valid" : `valid; not tested: \`${listed.id}\``,
    false: `violation: ${result.violations[0]?.class}`,
    unknown: `unknown: \`${result.unknown[0]?.cause}\``,
  }[`${result.valid}` as const];
  rows.push([variant, rightVariants.includes(variant) ? "right" : "wrong", way.name, verdict]);
  return result;
}

await describeWithCompose("the variants of Jar", () => {
  beforeAll(buildJarImage, 600_000);
  afterAll(() => {
    mkdirSync(".cache", { recursive: true });
    writeFileSync(".cache/jar-variants.md", `${table(["variant", "is", "through", "verdict"], rows)}\n`);
  });

  describe.each(ways)("through $name", (way) => {
    test.each(way.right)("%s is not accused", async (variant) => {
      const { valid, violations, summary } = await resultOf(way, variant);
      expect(violations).toEqual([]);
      // The interceptor lets a signal interrupt this variant's writes, so its verdict may be unknown.
      if (variant !== "timer-signal") expect(valid, summary).toBe(true);
    });

    test.each(way.wrong)("%s is found, or its mistake is listed as not tested", async (variant) => {
      const { valid, summary, not_tested: notTested } = await resultOf(way, variant);
      expect(valid, summary).not.toBe("unknown");
      const ids = notTested.map(({ id }) => id);
      if (valid === true) expect(ids).toContain(entryOfMistake[variant] ?? "no entry covers this mistake");
    });
  });
});
