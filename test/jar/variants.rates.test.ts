// Measures how often a short run of `deep` finds each wrong variant of Jar. With any luck, no right variant may be
// accused, and no wrong one may be valid unless the verdict lists its mistake as not tested.
import { beforeAll, expect } from "vitest";
import type { Verdict } from "../../checker/index.js";
import { describeWithCompose } from "../../docker/compose/testing/tiny-project.js";
import { documentOf, lenientPlan, type Ended } from "../testing/minos.js";
import { measureRate } from "../testing/rates.js";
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

const deep = (seed: string) => ["--nemesis", "deep", "--time-limit", "15s", "--seed", seed, ...lenientPlan()];

interface Way {
  readonly name: string;
  readonly right: readonly string[];
  readonly wrong: readonly string[];
  run(variant: string, seed: string): Promise<Ended>;
}

const ways: readonly Way[] = [
  {
    name: "a module",
    right: rightVariants,
    wrong: wrongVariants,
    // A node without peers cannot be paused while others go on.
    run: (variant, seed) => runJar(variant, [...deep(seed), ...(variant === "lease-exit" ? ["--nodes", "3"] : [])]),
  },
  {
    name: "--client",
    right: ["plain", "group-commit", "read-only"],
    wrong: ["no-sync", "stale-temporary-file", "torn-refused"],
    run: (variant, seed) => runJar(variant, [...jarClient, ...deep(seed)]),
  },
  {
    name: "a compose file",
    right: ["plain", "dsync", "lock-file"],
    wrong: ["sync-on-timer", "panics", "retries-sync"],
    run: (variant, seed) => runJarInCompose("one.yaml", ["--set", `VARIANT=${variant}`, ...deep(seed)]),
  },
];

interface Result extends Pick<Verdict, "valid" | "violations" | "unknown" | "summary"> {
  readonly not_tested: NonNullable<Verdict["notTested"]>;
}

const resultOf = (ended: Ended) => documentOf(ended) as unknown as Result;

await describeWithCompose("the variants of Jar", () => {
  beforeAll(buildJarImage, 600_000);

  for (const way of ways) {
    for (const variant of way.right) {
      measureRate(`Jar's ${variant} is valid after 15 s of deep, through ${way.name}`, async (seed) => {
        const { valid, violations, summary } = resultOf(await way.run(variant, seed));

        expect(violations).toEqual([]);
        // The interceptor lets a signal interrupt this variant's writes, so its verdict may be unknown.
        if (variant !== "timer-signal") expect(valid, summary).toBe(true);
        return valid === true;
      });
    }

    for (const variant of way.wrong) {
      measureRate(`15 s of deep find Jar's ${variant}, through ${way.name}`, async (seed) => {
        const { valid, summary, not_tested: notTested } = resultOf(await way.run(variant, seed));

        expect(valid, summary).not.toBe("unknown");
        const ids = notTested.map(({ id }) => id);
        if (valid === true) expect(ids).toContain(entryOfMistake[variant] ?? "no entry covers this mistake");
        return valid === false;
      });
    }
  }
});
