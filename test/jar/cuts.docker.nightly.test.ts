// The harsher power cuts find the variants of Jar that a plain cut misses, on each backend, and spare the right one.
import { beforeAll, describe, expect, test } from "vitest";
import type { Verdict } from "../../checker/index.js";
import { describeWithCompose } from "../../docker/compose/testing/tiny-project.js";
import { documentOf, lenientPlan, type Ended } from "../testing/minos.js";
import { buildJarImage, runJar, runJarInCompose } from "./jar.js";

const backends: Readonly<Record<string, (variant: string, args: readonly string[]) => Promise<Ended>>> = {
  local: runJar,
  docker: (variant, args) => runJar(variant, ["--on", "docker", ...args]),
  compose: (variant, args) => runJarInCompose("one.yaml", ["--set", `VARIANT=${variant}`, ...args]),
};

const ofAll = { target: { by: "all" }, at_ms: 500, for_ms: 1, glitch: true, paced: true };
const zero = { kind: "crash-point", how: "hang", point: "sync log.#", power_cut: true, unsynced: "zero", ...ofAll };
const names = { kind: "unsynced-names", ...ofAll };

const planOf = (...faults: readonly object[]) => [...lenientPlan({ faults }), "--time-limit", "2s", "--seed", "1"];
const verdictOf = (ended: Ended) => documentOf(ended) as unknown as Verdict;

await describeWithCompose("the harsher power cuts of Jar", () => {
  beforeAll(buildJarImage, 600_000);

  describe.each(Object.entries(backends))("on %s", (_, run) => {
    test.each([
      ["torn-refused", zero, /bytes at byte \d+ of log\.\d+, and the cut left zeroes/],
      ["no-folder-sync", names, /had not synced the folder of (log\.\d+|snapshot)/],
    ])("%s is found, and the violation names the file", async (variant, fault, cause) => {
      const { violations, summary } = verdictOf(await run(variant, planOf(fault, fault)));
      expect(violations[0]?.message, summary).toMatch(cause);
    });

    test("the right variant survives them, and the verdict has their witnesses", async () => {
      const faults = [zero, { ...zero, unsynced: "tear" }, names, names];
      const { valid, summary, tested = [] } = verdictOf(await run("plain", planOf(...faults)));
      expect(valid, summary).toBe(true);
      expect(tested.map(({ id }) => id)).toEqual(expect.arrayContaining(["torn-writes", "unsynced-names"]));
    });
  });
});
