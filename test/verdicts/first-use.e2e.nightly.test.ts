// What a new user meets: `minos check-system` and a first hunt, on programs/stores/first-use.mjs.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import type { Summary } from "../../campaign/index.js";
import { faultSpans } from "../../checker/index.js";
import type { HistoryEvent } from "../../history/index.js";
import { readJsonLines } from "../../run/index.js";
import { isolateCleaning } from "../testing/minos.js";
import { projectOf } from "./project.js";

const timeout = 300_000;

test(
  "check-system reports a violation first, and does not blame its consequences on the description",
  { timeout },
  async () => {
    const { code, out } = await projectOf("stores").minos(["check-system", "./system.mjs", "--set", "case=loses_log"]);

    expect(code, out).toBe(1);
    expect(out).toMatch(/^✗ VIOLATION/);
    expect(out).not.toMatch(/^wrong /m);
  },
);

test(
  "check-system changes the members, warns of a pattern that matches each start, and waits for no leader",
  { timeout },
  async () => {
    const { folder, minos } = projectOf("stores");

    const { code, out, err } = await minos(["check-system", "./first-use.mjs"]);

    expect(code, out).toBe(0);
    expect(out).toMatch(/^risky +`snapshotLines.received` matched 3 lines/m);
    expect(err).not.toContain("had no leader");
    const faults = faultSpans(readJsonLines(join(folder, "results/latest/faults.jsonl")) as readonly HistoryEvent[]);
    expect(faults.at(-1)).toMatchObject({ kind: "member-remove", trouble: null, confirmedOff: expect.any(Number) });
  },
);

test("a hunt cuts off a run whose change of members never ends, and does not pass", { timeout }, async () => {
  isolateCleaning();
  const { folder, minos } = projectOf("stores");
  const options = "--set members=stuck --nemesis member-remove --nodes 3 --parallel 1 --seed 1 --budget 1m";

  const { code, out } = await minos(["hunt", "--system", "./first-use.mjs", ...options.split(" ")]);

  const summary = JSON.parse(readFileSync(join(folder, "results/hunts/latest/summary.json"), "utf8")) as Summary;
  expect(code, out).toBe(2);
  expect(summary.results, out).toMatchObject([{ cut_off: expect.any(String) }]);
  expect(out).toMatch(/^result +unknown after [^]*^tried +\d+ runs?, 0 trials/m);
});
