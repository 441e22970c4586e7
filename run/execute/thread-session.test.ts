// Drives one thread through a script of operations and mishaps, and reads from the history where its sessions end.
import { expect, test } from "vitest";
import { nodeNames, type ClientReply, type Driver, type JsonValue, type NodeName } from "../../cluster/index.js";
import { Recorder, runnerEvents, sessionOf } from "../../history/index.js";
import type { Generator } from "../../workloads/index.js";
import { RunLoop } from "./run-loop.js";

const nodes = nodeNames(2);
const [n1, n2] = nodes as readonly [NodeName, NodeName];

interface ScriptedOperation {
  /** Happens just before the operation. */
  readonly before?: (loop: RunLoop, recorder: Recorder) => void;
  readonly node?: NodeName;
  /** What the client passes to `called`. Default: nothing. */
  readonly connection?: object;
  readonly outcome?: ClientReply["outcome"];
  readonly token?: JsonValue;
}

async function perform(steps: readonly ScriptedOperation[], { clientsRoute = false } = {}) {
  const header = { model: "register", initial: null, keyed: true, plan: "p", run: "r", build: null, startedAt: "" };
  const recorder = new Recorder({ clock: () => 0, sink: null, header: { ...header, concurrency: 10 } });
  const givenTokens: (JsonValue | undefined)[] = [];

  const driver: Driver = {
    now: () => 0,
    at: () => () => undefined,
    retire: () => undefined,
    invoke({ sessionToken }, events) {
      const { connection, outcome = "ok", token } = steps[givenTokens.length] ?? {};
      givenTokens.push(sessionToken);
      events.called(connection);
      const reply = { outcome, output: null, error: null, attempts: 1, systemIndex: null, sessionToken: token };
      queueMicrotask(() => events.done(reply));
    },
  };
  const among = { firstThread: 0, threads: 10 };
  const loop = new RunLoop({ driver, recorder, nodes, clientsRoute, concurrency: 1, among, operationTimeoutMs: 100 });

  const generator: Generator = {
    next() {
      const step = steps[givenTokens.length];
      if (step === undefined) return { type: "done" };
      step.before?.(loop, recorder);
      const request = { function: "put", key: "k", input: 1, node: step.node ?? n1 };
      return { type: "operation", operation: { ...request, thread: 0, intendedMs: 0, phase: "load" } };
    },
    update: () => undefined,
  };
  await loop.drive(generator, new AbortController().signal);

  const { history } = recorder;
  const resumed = runnerEvents(history.others, "resumed-session").map(({ detail }) => detail);
  return { sessions: history.operationList().map(sessionOf), givenTokens, resumed };
}

const restartOf =
  (node: NodeName): NonNullable<ScriptedOperation["before"]> =>
  (_, recorder) =>
    void recorder.record({ type: "node", node, what: "started", expected: true, detail: { pid: 1, incarnation: "2" } });

const socket = {};
const otherSocket = {};

/** Each of these makes the last operation use a new connection, or leaves that open. */
const reconnections: readonly (readonly [string, readonly ScriptedOperation[]])[] = [
  ["a time-out", [{}, { outcome: "info" }, {}]],
  ["a failure of a client that names no connection", [{}, { outcome: "fail" }, {}]],
  ["a reconnect without an error", [{ connection: socket }, { connection: socket }, { connection: otherSocket }]],
  [
    "a restart of its node",
    [{ connection: socket }, { connection: socket }, { connection: socket, before: restartOf(n1) }],
  ],
  ["a change of nodes", [{}, {}, { node: n2 }]],
  ["the start of a fault of connections", [{}, {}, { before: breakConnections }]],
];

function breakConnections({ clients }: RunLoop): void {
  clients.trouble([n1], { how: "break", fault: "lost-answers" });
}

test.each(reconnections)("%s ends a session without a token", async (_, steps) => {
  const { sessions, resumed } = await perform(steps);

  expect(sessions).toEqual([0, 0, 10]);
  expect(resumed).toEqual([]);
});

test.each(reconnections)("a token carries a session over %s, and the history records that", async (_, steps) => {
  const { sessions, resumed } = await perform(steps.map((step) => ({ ...step, token: 7 })));

  expect(sessions).toEqual([0, 0, 0]);
  expect(resumed).toMatchObject([{ operation: 2 }]);
});

test("a session goes on after a refusal on a connection that stays open", async () => {
  const { sessions } = await perform([{ connection: socket, outcome: "fail" }, { connection: socket }]);

  expect(sessions).toEqual([0, 0]);
});

test("the restart of another node ends a session only if its client chooses the nodes", async () => {
  const steps = [{}, { before: restartOf(n2) }] as readonly ScriptedOperation[];

  expect((await perform(steps)).sessions).toEqual([0, 0]);
  expect((await perform(steps, { clientsRoute: true })).sessions).toEqual([0, 10]);
});

test("each operation gets the token of the last success, also at another node", async () => {
  const { givenTokens, resumed } = await perform([{ token: 0 }, { token: "late", outcome: "fail" }, { node: n2 }]);

  expect(givenTokens).toEqual([undefined, 0, 0]);
  expect(resumed).toEqual([{ operation: 2, moved_from: n1 }]);
});

test("a success without a token makes the older token useless", async () => {
  const { sessions, givenTokens } = await perform([{ token: 7 }, { token: null }, { node: n2 }]);

  expect(sessions).toEqual([0, 0, 10]);
  expect(givenTokens).toEqual([undefined, 7, undefined]);
});

test("the new client that replaces a stuck one gets no token", async () => {
  const { sessions, givenTokens } = await perform([{ token: 7 }, { before: (loop) => loop.reconnect() }]);

  expect(sessions).toEqual([0, 10]);
  expect(givenTokens).toEqual([undefined, undefined]);
});

test("a new process does not fall into an earlier session that has its number", async () => {
  const { sessions } = await perform([{ outcome: "fail" }, { outcome: "info" }, {}]);

  expect(sessions).toEqual([0, 10, 20]);
});
