// Tests how `minos shrink` describes its counts.
import { expect, test } from "vitest";
import { shrinkLines, type ShrinkDocument } from "./shrink-text.js";

const shrunk = {
  reproduced: true,
  recorded: { faults: 40, symptom: { class: "lost write", workload: "set" } },
  workloads: ["set"],
  trials_per_cluster: 16,
  variations: ["twice the rate"],
  measured: { failures: 10, trials: 34, clusters: 11 },
  not_counted: { unknown: 1, other: 0 },
  reproduced_as: { "lost write": 10 },
  symptom_changed: false,
  other_failures: [],
  faults: [
    { index: 3, title: "pause", looped: false, needed: true, clean_trials_without: 30 },
    { index: 9, title: "kill", looped: true, needed: "unknown", clean_trials_without: 0 },
  ],
  runs: 21,
  duration_ms: 600_000,
  end: "budget",
  report: null,
  again: "minos run --plan results/latest/shrink/plan.json",
  keep: "minos ci add results/latest",
} as unknown as ShrinkDocument;

test("the result gives the rate and the evidence for each fault, and sets unknown runs apart", () => {
  expect(shrinkLines(shrunk).join("\n")).toMatchInlineSnapshot(`
    "shrunk       The failure is reproduced with 2 of 40 faults, under the workload
                 set.
    fails in     10 of 34 trials, and in 10 of 11 clusters: lost write ×10 (not
                 counted: 1 run without a verdict)
    more often   with twice the rate
    fault 3      pause, once
                 needed: 30 clean trials without it
    fault 9      kill, in each of up to 16 trials
                 undecided: no trial was made without it
    stats        21 runs, together 10 min; the time is over, and the same command
                 goes on from here
    rerun        minos run --plan results/latest/shrink/plan.json
    next         minos ci add results/latest"
  `);
});

test("the result has the warnings about the set-up", () => {
  expect(shrinkLines(shrunk, ["a host was refused"])).toContainEqual(
    expect.stringMatching(/^warning +a host was refused/),
  );
});

test("a changed symptom is pointed out", () => {
  const lines = shrinkLines({ ...shrunk, symptom_changed: true, reproduced_as: { "stale read": 10 } });

  expect(lines.join(" ").replaceAll(/ +/g, " ")).toContain(
    "symptom The recorded run showed lost write in the workload set, and the new plan does not.",
  );
});

test("another violation that a run has shown meanwhile is named after the result, with its report", () => {
  const lines = shrinkLines({
    ...shrunk,
    other_failures: [{ summary: "Violation: crash.", report: "/runs/7/report.html" }],
  });

  expect(lines[0]).toMatch(/^shrunk /);
  expect(lines.slice(9, 11)).toEqual([
    "also found   1 run had another failure, first: Violation: crash.",
    "             /runs/7/report.html",
  ]);
});
