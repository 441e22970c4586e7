// Tests the closing lines of a run, for each verdict.
import { expect, test } from "vitest";
import { unknownReason, reasonWithEvidence, type Verdict, type Violation } from "../checker/index.js";
import { summaryOf, type SummaryInput } from "../reports/summary.js";
import { createColors } from "./colors.js";
import { endOfRun, type EndOfRun } from "./run-end.js";
import { measureRun } from "../checker/index.js";

const kinds = ["kill", "kill", "partition", "pause", "packet-duplicate", "clock-strobe", "bandwidth", "limit-data"];
const faults = kinds.map((kind) => ({ kind, state: "confirmed" }) as const);
const valid: Verdict = {
  version: 3,
  valid: true,
  summary: "Valid: 1234567 operations are consistent.",
  violations: [],
  unknown: [],
  warnings: ["Minos skipped 121 operations because every client was busy, so the load was below the requested rate"],
  checkers: [
    {
      checker: "set",
      valid: true,
      violations: [],
      unknown: [],
      message: "Each element is where it belongs.",
    },
  ],
  strength: [],
  limitations: [],
  counts: { operations: 1_234_567, ok: 1_200_000, fail: 34_000, info: 567 },
};

const entry = (topic: string) => ({ id: topic, topic, message: "", advice: `--nemesis ${topic.split(" ")[0]}` });
const topics = ["missing fsyncs", "paused leaders", "clock skew", "damaged disks", "membership changes", "timing bugs"];
const notTested = [...topics.map(entry), { id: "full-disks", message: "" }];

const noStory = { outcome: [], circumstances: [], advice: [], remarks: [] };

type Circumstances = Partial<Pick<EndOfRun, "storyParts"> & Pick<SummaryInput, "faults" | "next">>;

function said(changed: Partial<Verdict>, { storyParts = noStory, ...more }: Circumstances = {}): readonly string[] {
  const verdict = { ...valid, notTested, ...changed };
  const summary = summaryOf({ verdict, faults, rerun: "minos run --seed 3", ...more });
  const end = { verdict, summary, storyParts, system: "compose.yaml", report: "results/latest/report.html" };
  return endOfRun(end, createColors(false));
}

test.each([
  ["many kinds of faults", faults],
  ["no fault", []],
])("a valid run with %s says it in at most twelve lines of 80 columns", (_, injected) => {
  const left = notTested.filter(({ id }) => injected.length === 0 || !/paused|clock/.test(id));
  const lines = said({ notTested: left }, { faults: injected });
  expect(lines.length).toBeLessThanOrEqual(12);
  expect(Math.max(...lines.map((line) => line.length))).toBeLessThanOrEqual(80);
});

test("a valid run prints its verdict, load, three pieces of advice, system, report and rerun command", () => {
  const counts = { operations: 12, ok: 10, fail: 1, info: 1 };
  expect(
    said({ counts, checkers: [], strength: [measureRun("confirmed_faults", 3, null)] }, { faults: faults.slice(0, 3) }),
  ).toEqual([
    "✓ valid      12 operations under 3 faults are consistent.",
    "stats        12 operations (10 ok, 1 failed, 1 info); faults: kill ×2, partition",
    "not tested   missing fsyncs: --nemesis missing",
    "             paused leaders: --nemesis paused",
    "             clock skew: --nemesis clock",
    "             The report lists all that this verdict says nothing about.",
    "system       compose.yaml",
    "report       results/latest/report.html",
    "rerun        minos run --seed 3",
  ]);
});

test("a valid run shows no entry without advice, and no advice twice", () => {
  const entries = [{ id: "timing-bugs", message: "" }, entry("disk errors"), entry("disk hangs")];
  const lines = said({ notTested: entries }, { faults: [] });
  expect(lines.slice(-5, -3)).toEqual([
    "not tested   disk errors: --nemesis disk",
    "             The report lists all that this verdict says nothing about.",
  ]);
});

test("a valid run names the services on which something was not tested", () => {
  const lines = said({ notTested: [{ ...entry("missing fsyncs"), services: ["volume", "filer"] }] });
  expect(lines).toContain("not tested   missing fsyncs (volume, filer): --nemesis missing");
});

test("an unknown run says what that means, why, and what to do next", () => {
  const evidence = reasonWithEvidence(
    "fault-unconfirmed",
    "fault 0 (latency) was never confirmed",
    '{"n1":{"bytes":0}}',
  );
  const weak = unknownReason("too-short", "too few operations");
  const errors = [{ outcome: "info", reason: "closed connection", count: 2300 } as const];
  const lines = said({ valid: "unknown", unknown: [evidence, evidence, weak], errors });
  expect(lines[0]).toMatch(/^\? unknown {4}Nothing wrong was found/);
  expect(lines).toContain("why          fault 0 (latency) was never confirmed (and 1 more of this kind)");
  expect(lines).toContain("also         too few operations");
  expect(lines).toContain("             indeterminate: closed connection × 2300");
  expect(lines.join("\n")).toMatch(/this kind\)\nadvice +the report shows what Minos saw/);
});

test("a violation tells what broke, then the faults, and ends with the report and the next command", () => {
  const violation = { class: "stale read", key: "k3", message: "The read is older than the write." } as Violation;
  const broken = { valid: false, violations: [violation, violation] } as const;
  const storyParts = {
    ...noStory,
    outcome: ["n1 returned an old value of k3.", "A write through n2 had replaced that value 2.00 s before."],
    circumstances: ["Minos paused n1 for 3.00 s."],
  };

  const next = [
    { label: "inspect", command: "minos logs results/latest --around violation" },
    { label: "next", command: "minos shrink results/latest" },
  ] as const;

  expect(said(broken, { storyParts, next })).toEqual([
    '✗ VIOLATION  stale read (key "k3")',
    "             n1 returned an old value of k3. A write through n2 had replaced",
    "             that value 2.00 s before.",
    "faults       Minos paused n1 for 3.00 s.",
    "note         The run has one more violation: stale read.",
    "system       compose.yaml",
    "report       results/latest/report.html",
    "rerun        minos run --seed 3",
    "inspect      minos logs results/latest --around violation",
    "next         minos shrink results/latest",
  ]);
});

test("the title of a double charge names no key, because the key has no part in it", () => {
  const violation = { class: "duplicate effect", key: "k2", message: "It was charged twice." } as Violation;

  expect(said({ valid: false, violations: [violation] })[0]).toBe("✗ VIOLATION  duplicate effect");
});

test("a documented violation names its source, and the violations that the source does not explain", () => {
  const documented = { message: "Replicas may lag.", source: "https://example.org/reads" };
  const stale = { class: "stale read", message: "It was old.", key: null, documented };
  const violations = [stale, { class: "crash" }] as unknown as Violation[];
  expect(said({ valid: false, violations }).slice(3, 6)).toEqual([
    "documented   Replicas may lag.",
    "             https://example.org/reads",
    "             Minos knows no such source for: crash.",
  ]);
});
