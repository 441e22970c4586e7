// Tests the causal trace, the selection of events, and the trace filters.
import { expect, test } from "vitest";
import type { TraceEvent } from "../../../cluster/index.js";
import type { Violation } from "../../../checker/index.js";
import { builtInKinds, describeFault } from "../../../nemesis/index.js";
import type { FaultRecord } from "../../../reports/payload.js";
import { command, lateAccept, TraceWriter } from "./testing/sample-trace.js";
import { buildDiagram, isHeartbeat, selectEvents } from "./diagram.js";
import { filterTrace } from "./filter.js";
import { traceText } from "./text.js";

const violation = (operations: readonly number[]): Violation => ({
  class: "replica divergence",
  checker: "agreement",
  message: "they differ",
  key: null,
  operations,
  timeNs: null,
  fingerprint: "x",
});

const spec = {
  kind: "partition",
  shape: "isolate-leader",
  mode: "stall",
  group: 0,
  scope: "group",
  at_ms: 5,
  for_ms: 54,
} as const;
const targets = ["n1>n2", "n2>n1", "n1>n3", "n3>n1"];
const cut: FaultRecord = {
  fault: 0,
  kind: "partition",
  ...describeFault(spec, targets, builtInKinds()),
  spec,
  targets,
  requestedNs: 5e6,
  confirmedOnNs: 5e6,
  healRequestedNs: 59e6,
  confirmedOffNs: 59e6,
  state: "confirmed",
  evidence: [],
};

const groups = [{ group: 0, nodes: ["n1", "n2", "n3"].map((node) => ({ node, records: [] })) }];

test("the causal trace has fault, sending, promise, election and breach in order, and its window holds them all", () => {
  const diagram = buildDiagram({
    trace: lateAccept(true),
    violations: [violation([])],
    operations: [],
    faults: [cut],
    groups,
  });
  expect(diagram?.causalTrace?.steps.map(({ timeNs, kind, text }) => [timeNs / 1e6, kind, text])).toEqual([
    [5, "fault", "Fault: a partition (isolate leader: n1 | n2, n3), which holds messages back."],
    [10, "step", "n1, leader of ballot 1.n1, sends “put a = 1” to n2; the cut holds it back."],
    [21, "step", "n2 promises ballot 2.n3: from now on it must ignore every smaller ballot."],
    [22, "step", "n3 becomes leader: a majority has promised its ballot 2.n3."],
    [59, "fault", "The partition ends: what it held back arrives now, late."],
    [
      60,
      "wrong",
      "n2 takes “put a = 1” from n1, whose ballot 1.n1 is over: n2 has promised 2.n3 and should have ignored it.",
    ],
  ]);
  expect(diagram?.causalTrace?.finding?.text).toContain("should have ignored it");
  expect(diagram?.fromNs).toBeLessThan(5e6);
  expect(diagram?.toNs).toBeGreaterThan(60e6);
  expect(diagram?.nodes).toEqual(["n1", "n2", "n3"]);
  expect(diagram?.leftOut).toBe(0);
});

/** n3 lacks an entry that n1 has decided. */
const withStaleCopy = (): TraceWriter =>
  new TraceWriter().state(0, "n1", "leader", "1.n1", 1, 1).state(0, "n3", "follower", "1.n1", 0, 0);

test("a violation's operations get lanes, and steps from request to answer", () => {
  const asked = command("get a", "3/1", "n3/1/1/1");
  const trace = withStaleCopy().asks(3, 4, "n3", asked).answers(4, 4, "n3", asked, "read nothing").document;
  const call = {
    type: "invoke",
    time: 3e6 + 2,
    process: 4,
    thread: 4,
    node: "n3",
    function: "get",
    key: "a",
    input: null,
  } as const;
  const end = { type: "ok", time: 4.2e6, process: 4, function: "get", key: "a", output: null } as const;
  const diagram = buildDiagram({
    trace,
    violations: [violation([0])],
    operations: [{ call, end }],
    faults: [],
    groups,
  });
  expect(diagram?.causalTrace?.threads).toEqual([4]);
  expect(diagram?.causalTrace?.steps.map(({ kind, text }) => `${kind}: ${text}`)).toEqual([
    "client: Client 4 asks n3: “get a”.",
    "wrong: n3 answers “get a” (read nothing) from its own copy, without asking the others: it has decided 0 entries, n1 already 1.",
    "client: Client 4 has its answer to “get a”: read nothing.",
  ]);
});

test("an answer is matched to its client, though every client numbers its requests from one", () => {
  const own = command("get a", "1", "1");
  const others = command("get b", "1", "1");
  const trace = withStaleCopy()
    .asks(1, 5, "n3", others)
    .asks(3, 4, "n3", own)
    .answers(3.5, 5, "n3", others, "read 7")
    .answers(4, 4, "n3", own, "read nothing").document;
  const common = { process: 4, function: "get", key: "a" } as const;
  const operations = [
    {
      call: { type: "invoke", time: 3e6, thread: 4, node: "n3", input: null, ...common },
      end: { type: "ok", time: 4.2e6, output: null, ...common },
    },
  ] as const;
  const diagram = buildDiagram({ trace, violations: [violation([0])], operations, faults: [], groups });
  expect(diagram?.causalTrace?.steps.map(({ text }) => text)).toEqual([
    "Client 4 asks n3: “get a”.",
    "n3 answers “get a” (read nothing) from its own copy, without asking the others: it has decided 0 entries, n1 already 1.",
    "Client 4 has its answer to “get a”: read nothing.",
  ]);
  const lines = filterTrace(trace.events, { key: "b" }).map((event) => traceText(event).trim());
  expect(lines).toEqual([
    "1.000000  n3   client 5 asks  get b",
    "1.100000  n3   ← client 5  get b",
    "3.500000  n3   → client 5  read 7",
    "3.600000  n3   client 5 receives  read 7",
  ]);
});

test("the cause names the violation's read, not the first wrongly answered read", () => {
  const writer = withStaleCopy();
  const operations = Array.from({ length: 9 }, (_, thread) => {
    const at = 10 + thread * 100;
    const asked = command(`get k${thread}`, `${thread}/1`, `n3/1/${thread}/1`);
    writer.asks(at, thread, "n3", asked).answers(at + 1, thread, "n3", asked, "read nothing");
    const common = { process: thread, function: "get", key: `k${thread}` } as const;
    return {
      call: { type: "invoke", time: at * 1e6, thread, node: "n3", input: null, ...common },
      end: { type: "ok", time: (at + 2) * 1e6, output: null, ...common },
    } as const;
  });
  const stale = { ...violation([6, 7]), culprit: 7 };
  const diagram = buildDiagram({ trace: writer.document, violations: [stale], operations, faults: [], groups });
  expect(diagram?.causalTrace?.finding?.text).toMatch(/^n3 answers “get k7” /);
  expect(diagram?.causalTrace?.finding?.isCause).toBe(true);
  expect(diagram?.fromNs).toBeGreaterThan(500e6);

  // The story tells the first violation, and the stale reads are not among its operations.
  const ofCrash = buildDiagram({
    trace: writer.document,
    violations: [violation([]), stale],
    operations,
    faults: [],
    groups,
  });
  expect(ofCrash?.causalTrace?.finding).toMatchObject({ isCause: false });
});

test("an unavailable group's causal trace names the waiting node, its repeated message and the trigger", () => {
  const writer = new TraceWriter()
    .state(0, "n1", "leader", "2.n1", 0, 0)
    .message(1, 10, "n3", "n2", "Accept", "1.n3")
    .add({
      time_ns: 10e6,
      node: "n2",
      what: "state",
      state: { group: 0, role: "follower", phase: "recover", promised: "2.n1", length: 0, decided: 0, leader: "n1" },
    })
    .state(300, "n1", "leader", "2.n1", 9, 2);
  for (let at = 20; at < 26; at += 1) writer.message(at, at + 1, "n2", "n3", "PrepareReq", "2.n1");
  const unavailable = { ...violation([]), class: "unavailable" } as const;
  const diagram = buildDiagram({
    trace: writer.document,
    violations: [unavailable],
    operations: [],
    faults: [{ ...cut, healRequestedNs: 15e6, confirmedOffNs: 15e6 }],
    groups,
  });
  expect(
    diagram?.causalTrace?.steps.filter(({ kind }) => kind !== "fault").map(({ kind, text }) => `${kind}: ${text}`),
  ).toEqual([
    "step: n2 receives from n3: Accept 1.n3, of a ballot that is over: n2 has promised 2.n1.",
    "wrong: n2 waits in phase “recover” from here to the end. It sends PrepareReq to n3 6 times without success, though it takes n1 for its leader.",
    "step: n1 leads 2.n1: from here on its log grows to 9 entries, but no more than 2 are ever decided, because a majority of its 3 nodes does not accept them.",
  ]);
});

test("a run without a violation has no causal trace, an empty trace no diagram", () => {
  const trace = lateAccept(true);
  expect(buildDiagram({ trace, violations: [], operations: [], faults: [], groups })?.causalTrace).toBeNull();
  const none = { header: trace.header, events: [] };
  expect(buildDiagram({ trace: none, violations: [], operations: [], faults: [], groups })).toBeNull();
});

const heartbeat = (at: number): TraceEvent => ({
  time_ns: at,
  node: "n1",
  what: "send",
  id: at,
  to: "n2",
  fate: "sent",
  message: { kind: "HeartbeatRequest", topic: "liveness", text: `HeartbeatRequest ${at}` },
});

test("where there are too many events the nearest stay, in order, and heartbeats only in the room that is left", () => {
  const important = Array.from({ length: 10 }, (_, at): TraceEvent => ({
    time_ns: at,
    node: "n1",
    what: "durable",
    write: at,
  }));
  const events = important.flatMap((event) => [event, heartbeat(event.time_ns)]);
  const four = selectEvents(events, 6, 7, 4);
  expect(four.map(({ time_ns: at }) => at)).toEqual([5, 6, 7, 8]);
  expect(four.some(isHeartbeat)).toBe(false);
  const more = selectEvents(events, 6, 7, 13);
  expect(more.filter(isHeartbeat).map(({ time_ns: at }) => at)).toEqual([5, 6, 7]);
  expect(selectEvents(events, 6, 7, 100)).toEqual(events);
});

test("filters let through what they name: time, node, key, and heartbeats only when asked for", () => {
  const asked = command("put a = 1", "1/1");
  const other = command("put b = 1", "2/1", "n2/1/1/1");
  const { events } = new TraceWriter()
    .asks(1, 0, "n1", asked)
    .append(2, "n1", 0, asked)
    .append(3, "n2", 0, other)
    .message(4, 5, "n1", "n3", "Accept", "1.n1", { commands: [asked] })
    .answers(6, 0, "n1", asked, "done")
    .add(heartbeat(7e6)).document;
  const lines = (filter: Parameters<typeof filterTrace>[1]): readonly string[] =>
    filterTrace(events, filter).map((event) => traceText(event).trim());
  expect(lines({ key: "a" })).toEqual([
    "1.000000  n1   client 0 asks  put a = 1",
    "1.100000  n1   ← client 0  put a = 1",
    "2.000000  n1   write 1  entry 1: put a = 1",
    "2.000000  n1   write 1 is durable",
    "4.000000  n1   → n3  Accept 1.n1",
    "5.000000  n3   ← n1  Accept 1.n1",
    "6.000000  n1   → client 0  done",
    "6.100000  n1   client 0 receives  done",
  ]);
  expect(lines({ fromNs: 3e6, toNs: 5e6 }).map((line) => line.slice(0, 12))).toEqual([
    "3.000000  n2",
    "3.000000  n2",
    "4.000000  n1",
    "5.000000  n3",
  ]);
  expect(lines({ nodes: ["n3"] })).toEqual(["4.000000  n1   → n3  Accept 1.n1", "5.000000  n3   ← n1  Accept 1.n1"]);
  expect(lines({ all: true }).at(-1)).toBe("7.000000  n1   → n2  HeartbeatRequest 7000000");
});
