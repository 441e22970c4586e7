// Shows whose problem an unknown run is: the machine's, the set-up's or the system's.
import { expect, test } from "vitest";
import type { FaultEvidence, HistoryEvent } from "../../history/index.js";
import { nodeEvent } from "../../history/testing/node-events.js";
import { judge, type JudgeInput } from "../judge.js";
import { runnerEvent } from "../testing/small-run.js";
import { steadyRun, type SteadyCall, type SteadyRunOptions } from "../testing/steady-run.js";

type Case = Omit<SteadyRunOptions, "outcomeOf"> & {
  readonly fails: (call: SteadyCall) => boolean;
  readonly change?: Partial<JudgeInput>;
};

/** The owner and the first cause of a run that misses its minimum of operations. */
function whose({ fails, change, ...options }: Case) {
  const faults = [{ kind: "latency", targets: ["n1"], fromS: 2, untilS: 4 }];
  const run = steadyRun({ faults, ...options, outcomeOf: (call) => (fails(call) ? ["fail", "refused"] : "ok") });
  const { owner, unknown } = judge({ ...run, requirements: { completed_operations: 1_150 }, ...change });
  return [owner, unknown[0]?.cause];
}

const afterFault = ({ atS }: SteadyCall): boolean => atS > 2;
const isPut = (call: SteadyCall): boolean => call.function === "put";
const notSettled = runnerEvent(9e9, "not-settled", { nodes: [], groups: [0], waited_ms: 3_000 });
const starvation = runnerEvent(20e9, "node-starved", { node: "n2", waited_ms: 18_000, ran_ms: 1 });
const throwingChecker = {
  name: "own",
  check() {
    throw new Error("no final read");
  },
};

test.each<[string, Case, string]>([
  ["everything fails after a fault", { fails: afterFault }, "stopped-working"],
  ["the writes fail after a fault", { fails: (call) => afterFault(call) && isPut(call) }, "stopped-working"],
  ["one node fails after a fault", { fails: (call) => afterFault(call) && call.node === "n2" }, "stopped-working"],
  [
    "nine of ten operations fail after a fault",
    { fails: (call) => afterFault(call) && call.atS % 1 > 0.1 },
    "stopped-working",
  ],
  ["it wears out without any fault", { faults: [], fails: ({ atS }) => atS > 5 }, "stopped-working"],
  ["it did not settle, and most operations fail", { fails: afterFault, events: [notSettled] }, "not-settled"],
  [
    "it did not settle, and a checker throws because of that",
    { fails: afterFault, events: [notSettled], change: { checker: throwingChecker } },
    "not-settled",
  ],
  [
    "it did not settle between two faults, but did in the end",
    { fails: ({ atS }) => atS > 2 && atS < 15, events: [notSettled] },
    "not-settled",
  ],
])("a run is the system's problem if %s", (_, run, cause) => {
  expect(whose(run)).toEqual(["system", cause]);
});

test.each<[string, Case, string]>([
  ["nothing ever worked", { fails: () => true, events: [notSettled] }, "operations-fail"],
  ["no write ever worked", { fails: isPut, events: [notSettled] }, "function-fails"],
  ["most operations fail from the start", { fails: ({ atS }) => atS % 1 > 0.2 }, "operations-fail"],
  ["the system takes long to recover, but does", { fails: ({ atS }) => atS > 2 && atS < 15 }, "operations-fail"],
  [
    "only the leader serves, and another node leads in the end",
    { fails: (call) => call.node !== (afterFault(call) ? "n2" : "n1"), change: { onlyLeaderServes: true } },
    "operations-fail",
  ],
  [
    "a node rightly refuses to serve from damaged files",
    {
      fails: (call) => afterFault(call) && call.node === "n2",
      events: [nodeEvent("refused", "n2", 4e9, { expected: true, detail: { reason: "damaged" } })],
    },
    "too-short",
  ],
])("a run is the set-up's problem if %s", (_, run, cause) => {
  expect(whose(run)).toEqual(["setup", cause]);
});

test.each<[string, Case, string]>([
  ["a node starves", { fails: afterFault, events: [notSettled, starvation] }, "nodes-starved"],
  [
    "Minos starves",
    {
      fails: afterFault,
      events: [notSettled, runnerEvent(20e9, "lag", { lag_ms: 9_000, worst: true })],
      change: { requirements: { max_runner_lag_ms: 2_000 }, checker: throwingChecker },
    },
    "runner-starved",
  ],
  ["the run is cut short", { fails: afterFault, events: [notSettled], change: { interrupted: "Ctrl-C" } }, "cut-short"],
])("a system that looks stuck is the machine's problem if %s", (_, run, cause) => {
  expect(whose(run)).toEqual(["machine", cause]);
});

/** A node waits for a processor for nine tenths of each of these seconds. */
const starvingAt = (node: string, ...secondsEnding: number[]) =>
  secondsEnding.map((atS) => runnerEvent(atS * 1e9, "node-starved", { node, waited_ms: 900, ran_ms: 1 }));

test("a machine that is busy just while the run waits for the system explains that wait, but no later one", () => {
  const events = [notSettled, ...starvingAt("n2", 7, 8, 9)];
  const again = runnerEvent(19e9, "not-settled", { nodes: [], groups: [0], waited_ms: 3_000 });
  const fails = ({ atS }: SteadyCall): boolean => atS > 2 && atS < 10;

  expect(whose({ fails, events })).toEqual(["machine", "nodes-starved"]);
  expect(whose({ fails, events: [...events, again] })).toEqual(["system", "not-settled"]);
});

/** The owner and the first cause of a run whose only flaw is that Minos gave up on the end of its fault, at 8 s. */
function whoseUnendedFault(kind: string, evidence: FaultEvidence, events: SteadyRunOptions["events"] = []) {
  const run = steadyRun({ faults: [{ kind, targets: ["n1"], fromS: 2, untilS: 4 }], events, outcomeOf: () => "ok" });
  const withoutEnd = run.events.map((event): HistoryEvent => {
    const isEnd = event.type === "fault" && event.stage === "confirmed-off";
    return isEnd ? { ...event, stage: "unconfirmed", time: 8e9, evidence } : event;
  });
  const timeOf = (event: HistoryEvent): number => ("time" in event ? event.time : 0);

  const { owner, unknown } = judge({
    ...run,
    events: withoutEnd.toSorted((one, other) => timeOf(one) - timeOf(other)),
  });
  return [owner, unknown[0]?.cause];
}

const notReady: FaultEvidence = { nodes: { n1: { state: "running", not_ready: "still loading" } } };

test.each<[string, string, FaultEvidence]>([
  ["its node did not get ready", "restart", notReady],
  ["its node ended again", "restart", { nodes: { n1: { state: "exited" } } }],
  ["the members did not complete a change", "member-remove", { call_error: "n1 is not listed" }],
])("a fault without an end is the system's problem if %s", (_, kind, evidence) => {
  expect(whoseUnendedFault(kind, evidence)).toEqual(["system", "fault-not-ended"]);
});

test.each<[string, string, FaultEvidence]>([
  ["a link was still measured as slow", "latency", { links: { "n1>n2": {} } }],
  ["a clock was not read in time", "clock-jump", { nodes: { n1: {} } }],
  ["the engine did not start the node", "restart", { call_error: "timed out", nodes: { n1: { state: "exited" } } }],
  ["the engine did not report the node", "restart", { nodes: { n1: { state: "unseen", not_ready: "no state" } } }],
])("a fault without an end makes no suspect if %s", (_, kind, evidence) => {
  expect(whoseUnendedFault(kind, evidence)).toEqual(["setup", "fault-unconfirmed"]);
});

test("a node that starved during its restart, and served afterwards, is the machine's problem", () => {
  const events = [nodeEvent("started", "n1", 4.1e9), ...starvingAt("n1", 5, 6, 7, 8)];
  expect(whoseUnendedFault("restart", notReady, events)).toEqual(["machine", "nodes-starved"]);
});

test("a restarted node that refuses as a follower is no suspect, if the run expects no answers from each node", () => {
  const { recoveryBoundMs: _, ...run } = steadyRun({
    faults: [{ kind: "kill", targets: ["n1"], fromS: 2, untilS: 4 }],
    events: [nodeEvent("started", "n1", 4e9)],
    outcomeOf: (call) => (call.node === (afterFault(call) ? "n2" : "n1") ? "ok" : ["fail", "not the leader"]),
  });
  const ownerWith = (change: Partial<JudgeInput>) =>
    judge({ ...run, requirements: { completed_operations: 1_150 }, ...change }).owner;
  expect([ownerWith({}), ownerWith({ recoveryBoundMs: 3_000 })]).toEqual(["setup", "system"]);
});

test("a node that restarts just before the end is no suspect, unless the run has waited for it", () => {
  const faults = [{ kind: "kill", targets: ["n1"], fromS: 10, untilS: 19.5 }];
  const restart = nodeEvent("started", "n1", 19.5e9);
  const fails = (call: SteadyCall): boolean => call.node === "n1" && call.atS > 10;
  const change = { requirements: { completed_operations: 2_000 } };
  expect(whose({ faults, fails, change, events: [restart] })).toEqual(["setup", "too-short"]);
  expect(whose({ faults, fails, change, events: [restart, notSettled] })).toEqual(["system", "node-not-back"]);
});

test("a valid run has no owner", () => {
  expect(judge(steadyRun({ outcomeOf: () => "ok" }))).not.toHaveProperty("owner");
});
