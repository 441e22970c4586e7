// Made-up histories in which pg-1 leads until it is cut off at 10 s, and pg-2 takes over at 70 s. Times are in ms.
import { expect, test } from "vitest";
import { systemViolation } from "../../checker/index.js";
import { judged } from "../../checker/testing/judged.js";
import {
  earlyTrial,
  runnerEvent,
  smallGet,
  smallPut,
  smallRun,
  type SmallOperation,
} from "../../checker/testing/small-run.js";
import { History, type FaultEvent } from "../../history/index.js";
import { builtInKinds } from "../../nemesis/index.js";
import { decodeReport, sentencesOf } from "../../reports/index.js";
import { sampleRun } from "../../reports/testing/sample-run.js";
import { withSplitBrains, type SplitBrainInput } from "./split-brain.js";

/** Four writes a second. Those of pg-2 lie between those of pg-1. */
function writes(node: string, fromMs: number, toMs: number, more: Partial<SmallOperation> = {}): SmallOperation[] {
  return Array.from({ length: (toMs - fromMs) / 250 }, (_, position) => {
    const atMs = fromMs + 250 * position + (node === "pg-2" ? 100 : 0);
    return { ...smallPut("load", atMs, atMs, { node }), ...more };
  });
}
const refusals = (node: string, fromMs: number, toMs: number) => writes(node, fromMs, toMs, { outcome: "fail" });

/** A write of pg-1 that a read of pg-2 misses. */
const loss = (writeMs: number, readMs: number) => [
  smallPut("k", 1, writeMs - 5, { node: "pg-1" }),
  smallPut("k", 2, writeMs, { node: "pg-1" }),
  smallGet("k", 1, readMs, { node: "pg-2" }),
];

function trialOf(trial: number, fromMs: number, toMs: number) {
  const stages = ["requested", "confirmed-on", "heal-requested", "confirmed-off"] as const;
  const spec = { kind: "partition", trial };
  const fault = { type: "fault", fault: trial, kind: spec.kind, targets: ["pg-1"], spec, evidence: {} } as const;
  return [
    runnerEvent(fromMs * 1e6, "trial-begin", { trial, family: "listed" }),
    ...stages.map((stage, index): FaultEvent => ({ ...fault, stage, time: (index < 2 ? fromMs : toMs) * 1e6 })),
  ];
}

function judgedRun(operations: readonly SmallOperation[], changes: Partial<SplitBrainInput> = {}) {
  const trials = [trialOf(1, 2_000, 3_000), trialOf(2, 10_000, 90_000), trialOf(3, 100_000, 101_000)];
  const events = smallRun(operations, trials.flat(), 1e6);
  const input: SplitBrainInput = {
    history: History.of(events),
    workload: { functions: ["get", "put", "cas"] },
    nodes: ["pg-1", "pg-2"],
    onlyLeaderServes: false,
    electionTimeoutMs: 1_000,
    ...changes,
  };
  const verdict = withSplitBrains(judged(events), input);
  return { events, input, verdict, violation: verdict.violations.find(({ key }) => key === "k") };
}

const oldLeader = writes("pg-1", 0, 70_000);
const follower = refusals("pg-2", 0, 70_000);
const newLeader = writes("pg-2", 70_000, 73_000);
const both = [...writes("pg-1", 70_000, 73_000), ...newLeader];
const splitRun = [...oldLeader, ...follower, ...both];
const firstStaleRead = loss(60_020, 70_020);

test("three seconds of load after the first stale read show the split brain, and the story tells it with its fault", () => {
  const { events, verdict, violation } = judgedRun([...splitRun, ...firstStaleRead]);
  const { plan } = sampleRun({ outcome: "valid", loadSeconds: 30, ratePerSecond: 1 });

  const { story } = decodeReport({ plan, environment: null, events, verdict, faultKinds: builtInKinds(), rerun: "" });

  expect(violation?.trial?.trial).toBe(2);
  expect(story?.faults).toEqual([2]);
  expect(story && sentencesOf(story).join(" ")).toContain(
    "pg-1 and pg-2 both acknowledged writes from 70.100 s to 72.751 s: 11 and 11 of them. Only the leader takes writes in this system, so that is a split brain.",
  );
});

test("a loss that shows only after later faults is blamed on the trial of the split brain", () => {
  expect(judgedRun([...splitRun, ...loss(71_020, 110_000)]).violation?.trial?.trial).toBe(2);
});

test("a follower that got no writes before the faults counts only if the system declares that it would refuse them", () => {
  const operations = [...oldLeader, ...both, ...firstStaleRead];

  expect(judgedRun(operations).violation).not.toHaveProperty("splitBrain");
  expect(judgedRun(operations, { onlyLeaderServes: true }).violation).toHaveProperty("splitBrain");
});

test("a run that began with an early restart learns from its late warm-up that followers refuse", () => {
  const { input } = judgedRun([]);
  const faults = [...earlyTrial(1e6), ...trialOf(2, 10_000, 90_000)];
  const events = smallRun([...splitRun, ...firstStaleRead], faults, 1e6);

  const { violations } = withSplitBrains(judged(events), { ...input, history: History.of(events) });

  expect(violations.find(({ key }) => key === "k")).toHaveProperty("splitBrain");
});

/** The lead changes every two seconds. `idle` gives the writes of the node that does not lead. */
const backAndForth = (idle: typeof refusals) =>
  [70_000, 74_000, 78_000, 82_000, 86_000].flatMap((atMs) => [
    ...writes("pg-2", atMs, atMs + 2_000),
    ...idle("pg-1", atMs, atMs + 2_000),
    ...writes("pg-1", atMs + 2_000, atMs + 4_000),
    ...idle("pg-2", atMs + 2_000, atMs + 4_000),
  ]);
const waiting: typeof refusals = (node, fromMs, toMs) => writes(node, fromMs, fromMs + 250, { to: toMs });
const mismatch = { function: "cas", input: { expected: -1, new: -2 }, output: { status: "mismatch", observed: 0 } };

test.each<[string, readonly SmallOperation[]]>([
  ["a plain failover", [...refusals("pg-1", 70_000, 73_000), ...newLeader]],
  ["an old leader that answers late", [...writes("pg-1", 70_000, 70_250, { to: 70_900 }), ...newLeader]],
  ["an old leader whose writes time out", [...writes("pg-1", 70_000, 73_000, { outcome: "info" }), ...newLeader]],
  ["an old leader whose cas do not match", [...writes("pg-1", 70_000, 73_000, mismatch), ...newLeader]],
  ["a lead that comes back once", [...newLeader, ...writes("pg-1", 73_000, 76_000)]],
  ["a lead that goes back and forth while the follower refuses", backAndForth(refusals)],
  ["a lead that goes back and forth while writes wait for it", backAndForth(waiting)],
  ["a leader for each key", [...writes("pg-1", 70_000, 73_000, { key: "other" }), ...newLeader]],
  ["a follower that forwards, whatever the system declares,", [...writes("pg-2", 0, 2_000), ...both]],
])("%s is no split brain", (_, operations) => {
  const { violation } = judgedRun([...oldLeader, ...operations, ...firstStaleRead], { onlyLeaderServes: true });

  expect(violation).toMatchObject({ key: "k" });
  expect(violation).not.toHaveProperty("splitBrain");
});

test.each([
  ["a loss that had shown long before it", loss(11_020, 12_020)],
  ["the loss of an earlier trial that shows only at the end", loss(2_020, 110_000)],
  ["the loss of a later trial", loss(100_020, 110_000)],
])("a split brain does not explain %s", (_, operations) => {
  const { violation } = judgedRun([...splitRun, ...operations]);

  expect(violation).toMatchObject({ key: "k" });
  expect(violation).not.toHaveProperty("splitBrain");
});

test("a split brain makes no violation, and explains no crash", () => {
  const { verdict, input } = judgedRun(splitRun);
  const crashed = { ...verdict, violations: [systemViolation("crash", "crash", "exited", 72e9, "pg-1 exited.")] };

  expect(verdict.violations).toEqual([]);
  expect(withSplitBrains(crashed, input)).toEqual(crashed);
});

test("a lost key that was written beside the history gets the split brain if it was written under its fault", () => {
  const { verdict, input } = judgedRun(splitRun);
  const lost = systemViolation("lost write", "written-once", "get", 110e9, "pg-2 lacks a key.");
  const violations = [11e9, 2e9].map((fromNs) => ({ ...lost, window: { fromNs, likelyNs: fromNs, toNs: 110e9 } }));

  const annotated = withSplitBrains({ ...verdict, violations }, input).violations;

  expect(annotated.map(({ splitBrain }) => splitBrain !== undefined)).toEqual([true, false]);
});
