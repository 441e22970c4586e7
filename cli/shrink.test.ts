// Tests what `minos shrink` refuses, and how it describes its counts.
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { shrinkLines, type ShrinkDocument } from "./shrink-text.js";
import { folderWith } from "./testing/perform.js";

test("a run without a violation is refused, and so is code that the user did not allow", async () => {
  const { cwd, minos } = folderWith({});
  await minos(..."run --on simulation --nodes 3 --nemesis none --time-limit 1s --rate 20 --seed 1".split(" "));
  expect((await minos("shrink", "store/latest")).err).toContain("holds no violation");
  const file = join(cwd, "store/latest/plan.json");
  writeFileSync(file, JSON.stringify({ ...(JSON.parse(readFileSync(file, "utf8")) as object), client: "./foreign" }));
  expect((await minos("shrink", "store/latest")).err).toContain("would run code with your rights: ./foreign");
});

test("the result gives each fault its counts, and sets unknown runs apart", () => {
  const none = { reproduced: 0, runs: 0, other: 0, unknown: 0 };
  const document = {
    reproduced: true,
    planned_faults: 40,
    with_all: { ...none, reproduced: 8, runs: 10 },
    reproduced_as: { "lost write": 8 },
    faults: [
      { index: 3, title: "pause", needed: true, without: { ...none, runs: 7 } },
      { index: 9, title: "kill", needed: "unknown", without: { ...none, runs: 1, unknown: 7 } },
    ],
    report: null,
  } as unknown as ShrinkDocument;
  expect(shrinkLines(document).slice(0, 6)).toEqual([
    "shrunk       The failure is reproduced with 2 of 40 faults.",
    "fails in     8 of 10 runs with both: lost write ×8",
    "fault 3      pause",
    "             needed: 0 of 7 runs without it",
    "fault 9      kill",
    "             undecided: 0 of 1 run without it (not counted: 7 unknown)",
  ]);
});
