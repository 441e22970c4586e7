// A recorded interval must contain the true one. A server in another process logs its own times, and
// all processes of a machine share the clock of `process.hrtime`.
import { fork, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import { connect } from "node:net";
import { afterAll, beforeAll, expect, test } from "vitest";
import { libraryClient, nodeNames, type Address, type Client, type ClientHooks } from "../../../cluster/index.js";
import { operationsOf, Recorder, systemClock } from "../../../history/index.js";
import { leanClient } from "../../../system/etcd/client.js";
import { connect as connectToStore } from "../../../system/store/client/index.js";
import { cases } from "../../../test/testing/cases.js";
import type { Generator } from "../../../workloads/index.js";
import { RunLoop } from "../run-loop.js";
import { createRealDriver } from "./real-driver.js";
import type { Ports, Times } from "./testing/timing-server.js";

const { signal: never } = new AbortController();

let server: ChildProcess;
let ports: Ports;
beforeAll(async () => {
  const entry = new URL("testing/timing-server.ts", import.meta.url);
  server = fork(entry, { execArgv: ["--import", "tsx"], serialization: "advanced" });
  [ports] = (await once(server, "message")) as [Ports];
});
afterAll(() => void server.kill());

const clients: Readonly<Record<keyof Ports, (address: Address) => Client>> = {
  store: (address) => connectToStore(address, never),
  grpc: (address) => leanClient(address, { client: "lean", reads: "linearizable", fsync: "on" }),
  lines: (address) =>
    libraryClient({
      async open() {
        const socket = connect({ ...address, noDelay: true });
        await once(socket, "connect");
        return {
          async perform({ input }) {
            socket.write(`${JSON.stringify(input)}\n`);
            await once(socket, "data");
            return null;
          },
          close: () => void socket.destroy(),
        };
      },
    }),
};

/** Each free thread puts the next number at once. */
function puts(count: number): Generator {
  let input = 0;
  return {
    next({ freeThreads: [thread = 0], nowMs }) {
      if (input === count) return { type: "done" };
      const operation = { thread, function: "put", key: "k", input: input++, intendedMs: nowMs };
      return { type: "operation", operation: { ...operation, phase: "load" } };
    },
    update: () => undefined,
  };
}

/**
 * Makes a clock, and two readings between which its origin lies. The gap between them is the tolerance of the tests. A busy machine may
 * stop this process in that gap for longer than a request takes, which would hide any wrong time. So the narrowest of many tries counts.
 */
function clockWithKnownOrigin() {
  const tries = Array.from({ length: 100 }, () => {
    const earliestNs = process.hrtime.bigint();
    const clock = systemClock();
    const latestNs = process.hrtime.bigint();
    return { clock, earliestNs, latestNs, gapNs: latestNs - earliestNs };
  });
  return tries.reduce((narrowest, other) => (other.gapNs < narrowest.gapNs ? other : narrowest));
}

/** Returns the operations whose recorded interval misses a part of the server's. */
async function tooNarrow(protocol: keyof Ports, count: number, change = (hooks: ClientHooks) => hooks) {
  const { clock, earliestNs, latestNs } = clockWithKnownOrigin();
  const concurrency = 60;
  const header = { model: "cas-register", initial: null, keyed: true, plan: "p", run: "r", build: null, startedAt: "" };
  const recorder = new Recorder({ clock, sink: null, header: { ...header, concurrency } });
  const driver = createRealDriver(async () => {
    const client = clients[protocol]({ host: "127.0.0.1", port: ports[protocol] });
    return { invoke: (invocation, hooks) => client.invoke(invocation, change(hooks)), close: () => client.close() };
  }, clock);
  const loop = new RunLoop({ driver, recorder, nodes: nodeNames(1), concurrency, operationTimeoutMs: 60_000 });
  await loop.drive(puts(count), never).finally(() => driver.close());
  expect(loop.counts).toMatchObject({ called: count, ok: count });
  server.send("times");
  const [times] = (await once(server, "message")) as [Times];
  const operations = operationsOf(recorder.history.eventList());
  expect([operations.length, times.size]).toEqual([count, count]);
  return operations.filter(({ input, callNs, returnNs }) => {
    const [arrivedNs, answeredNs] = times.get(Number(input)) ?? expect.fail("the server did not get an operation");
    return earliestNs + BigInt(callNs) > arrivedNs || latestNs + BigInt(returnNs ?? 0) < answeredNs;
  });
}

test.each([
  ["the store's client", "store"],
  ["a client of a library", "lines"],
  ["etcd's lean client", "grpc"],
] as const)("under full load, each interval of %s contains that of the server", async (_, protocol) => {
  expect(await tooNarrow(protocol, cases(50_000, 2_000))).toEqual([]);
});

const stampBoth = (hooks: ClientHooks) => (): void => {
  hooks.called();
  hooks.returned();
};

test.each([
  ["a call that is stamped at its answer", "returned"],
  ["a return that is stamped at its request", "called"],
] as const)("the server's times expose %s", async (_, hook) => {
  const defect = (hooks: ClientHooks) => ({
    called: () => undefined,
    returned: () => undefined,
    [hook]: stampBoth(hooks),
  });
  expect(await tooNarrow("lines", 200, defect)).not.toEqual([]);
});
