// An `ok` counts against the clients only if its node was certainly down from the call to the answer.
import { expect, test } from "vitest";
import { History, type FaultEvent, type FaultEvidence, type FaultStage, type NodeEvent } from "../../history/index.js";
import { circumstancesIn, findingsOf, resultsIn } from "../findings.js";
import { judge } from "../judge.js";
import { wholeRun } from "../testing/run-events.js";
import { smallGet, smallRun, type SmallOperation } from "../testing/small-run.js";
import { answersOfDownNodes, showsWhomClientsReach } from "./down-nodes.js";
import { nodeEvent } from "../../history/testing/node-events.js";

/** It is requested at `from` − 3, confirmed at `from`, and asked to end at `until`. */
function fault(number: number, node: string, from: number, until: number, evidence?: FaultEvidence): FaultEvent[] {
  const at = (time: number, stage: FaultStage): FaultEvent => ({
    type: "fault",
    time,
    fault: number,
    stage,
    kind: "any",
    spec: { kind: "any" },
    targets: [node],
    evidence: stage === "confirmed-on" ? (evidence ?? { nodes: { [node]: { state: "exited" } } }) : {},
  });
  return [at(from - 3, "requested"), at(from, "confirmed-on"), at(until, "heal-requested"), at(99, "confirmed-off")];
}

const life = (time: number, what: "started" | "exited"): NodeEvent => nodeEvent(what, "n1", time);

type Others = readonly (FaultEvent | NodeEvent)[];
const declared = { signatures: { poll: { buffered: true } }, routesTo: ["n1", "n2"] };
const isFound = (one: Partial<SmallOperation>, others: Others): boolean =>
  answersOfDownNodes(History.of(smallRun([{ ...smallGet("k", 1, 15), ...one }], others)), declared) !== null;

const killed = fault(0, "n1", 10, 20);

test.each<[string, Partial<SmallOperation>, Others]>([
  ["killed", {}, killed],
  ["paused", {}, fault(0, "n1", 10, 20, { nodes: { n1: { state: "paused" } } })],
  [
    "seen dead after a kill whose call failed",
    {},
    fault(0, "n1", 10, 20, { call_error: "timed out", nodes: { n1: { state: "exited" } } }),
  ],
  ["killed twice by one fault", {}, [...killed, life(8, "started"), life(9, "exited")]],
  ["down with all others, and the client routes", { node: null }, [...killed, ...fault(1, "n2", 14, 30)]],
])("an answer counts if its node was %s", (_, one, others) => {
  expect(isFound(one, others)).toBe(true);
});

test.each<[string, Partial<SmallOperation>, Others]>([
  ["it failed", { outcome: "fail" }, killed],
  ["it was called before the confirmation", { from: 9 }, killed],
  ["it came after the restart was requested", { to: 21 }, killed],
  ["it went through another node", { node: "n2" }, killed],
  ["its function is buffered", { function: "poll" }, killed],
  ["the fault left the node running", {}, fault(0, "n1", 10, 20, { nodes: { n1: { state: "running" } } })],
  ["something else started the node, which is recorded late", {}, [...killed, life(18, "started")]],
  ["the node started just before the confirmation was recorded", {}, [...killed, life(9, "started")]],
  ["another fault of the node had ended", {}, [...killed, ...fault(1, "n1", 5, 12)]],
  ["the client routes, and one server was up", { node: null }, [...killed, ...fault(1, "n2", 17, 30)]],
])("an answer does not count if %s", (_, one, others) => {
  expect(isFound(one, others)).toBe(false);
});

test("only a call to a node that is down can show that the clients talk to it", () => {
  const refused = smallGet("k", null, 15, { outcome: "fail" });
  const couldShow = (others: Others) =>
    showsWhomClientsReach(History.of(smallRun([refused], others)), declared, ["n1"]);
  expect([couldShow(killed), couldShow(fault(0, "n1>n2", 10, 20, {}))]).toEqual([true, false]);
});

test("clients that all fail with one node may all have dialled it", () => {
  const refused = smallGet("k", null, 15, { outcome: "fail" });
  const shows = (outcome: "ok" | "fail") => {
    const history = History.of(smallRun([refused, smallGet("k", null, 17, { node: "n2", outcome })], killed));
    return showsWhomClientsReach(history, declared, ["n1", "n2"]);
  };
  expect([shows("ok"), shows("fail")]).toEqual([true, false]);
});

const { input } = wholeRun({ operations: 240, unknownShare: 0 });
const events = input.events.map((event) =>
  event.type === "fault" && event.kind === "kill"
    ? { ...event, evidence: { nodes: { n1: { state: "exited" } } } as const }
    : event,
);
const elsewhere = { ...input, events, corruptions: { count: 0 } };

test("the stored history of such a run is unknown too", () => {
  const history = History.of(events);
  const findings = findingsOf(judge(elsewhere), history, input);
  const recorded = resultsIn(findings, history) ?? [];
  const { checker, initial } = input;
  const again = judge({ mode: "history", events, checker, initial, recorded, ...circumstancesIn(findings) });
  expect([again.valid, again.unknown[0]?.cause]).toEqual(["unknown", "answered-while-down"]);
});

test("a violation still stands", () => {
  const violations = [{ class: "odd", message: "It is odd.", operations: [0] }];
  const others = [{ name: "own", check: () => ({ valid: false as const, violations }) }];
  expect(judge({ ...elsewhere, others }).valid).toBe(false);
});
