// Relays on real sockets, between a small library and a server that answers each word.
import { once } from "node:events";
import { connect, createServer, type AddressInfo, type Socket } from "node:net";
import { setImmediate as nextTurn } from "node:timers/promises";
import { expect, onTestFinished, test, vi } from "vitest";
import {
  libraryClient,
  Relay,
  RelayedOperation,
  relayedClient,
  type Address,
  type Client,
} from "../../cluster/index.js";
import { until } from "../../cluster/testing/until.js";
import { createRandom } from "../../common/index.js";
import type { ConnectionFault } from "../../nemesis/index.js";
import { eventually } from "../../test/testing/clock.js";
import { Breaker } from "./connection-breaker.js";
import { RetryBreaks } from "./retry-breaks.js";

const ask = (socket: Socket, word: string): Promise<unknown> =>
  new Promise((resolve, reject) => {
    const cut = (): void => reject(new Error("cut"));
    if (!socket.writable) return cut();
    socket.once("close", cut).once("data", (answer) => resolve(socket.off("close", cut) && answer));
    socket.write(word);
  });

/** An operation has two steps. A library that retries sends only the step again that has failed. */
const twoSteps = (address: Address, retries: boolean): Client =>
  libraryClient({
    async open() {
      const dial = () => connect(address).on("error", () => undefined);
      let socket = dial();
      await ask(socket, "hello;");
      const step = (word: string) =>
        ask(socket, word).catch((error: Error) => {
          if (!retries) throw error;
          socket = dial();
          return ask(socket, word);
        });
      return {
        async perform({ input }) {
          for (const word of ["begin", "commit"]) await step(`${word} ${JSON.stringify(input)};`);
          return null;
        },
        close: () => void socket.destroy(),
      };
    },
  });

/** `picks` says which item each choice takes. Puts 0 and 1 pass, and put 2 is hit at its last request. */
async function putsUnder(fault: ConnectionFault, { retries = false, chances = [true, true], picks = 0 } = {}) {
  let heard = "";
  const server = createServer((socket) =>
    socket
      .on("error", () => undefined)
      .on("data", (word) => {
        heard += String(word);
        socket.write("ok");
      }),
  );
  await once(server.listen(0, "127.0.0.1"), "listening");
  const node = { host: "127.0.0.1", port: (server.address() as AddressInfo).port };
  const client = await relayedClient(async (relay) => twoSteps(await relay.listen(node), retries));
  onTestFinished(() => {
    client.close();
    server.close();
  });
  const random = Object.assign(createRandom(1), {
    chance: () => chances.shift() ?? false,
    integer: (low: number) => low,
    pick: <T>(items: readonly T[]) => items[Math.min(picks, items.length - 1)] as T,
  });
  const counts = { broken: 0, relayed: 0, bypassed: 0, relayProblem: null };
  const breaker = new Breaker(
    fault,
    { random, lengths: new Map(), redials: new Set(), retries: new RetryBreaks() },
    counts,
  );
  const outcomes = [] as string[];
  const evidence = [] as object[];
  for (const input of [0, 1, 2, 3]) {
    const { relayed, completed } = breaker.begin({ thread: 0, function: "put", key: "k", timeoutMs: 30 }, false);
    const hooks = { called: () => undefined, returned: () => undefined };
    const timeoutMs = fault === "silent-connections" && input === 2 ? 100 : 20_000;
    const { outcome } = await client.invoke({ function: "put", key: "k", input, timeoutMs, relayed }, hooks);
    completed(outcome, input, (broken) => evidence.push(broken));
    outcomes.push(outcome);
  }
  await until("the break counts", () => counts.broken === 1);
  const steps = heard.replaceAll("hello;", "").replace("begin 0;commit 0;begin 1;commit 1;", "");
  return { outcomes: outcomes.slice(1).join(" "), heard: steps, evidence: evidence.at(-1) };
}

test("the server gets the last request of an operation, and the client loses its answer and the connection", async () => {
  expect(await putsUnder("lost-answers")).toMatchObject({
    outcomes: "ok info ok",
    heard: "begin 2;commit 2;begin 3;commit 3;",
    evidence: { how: "answer-lost", request: 2, later_requests: 0 },
  });
});

test("a library that retries gets through, so the server hears the request twice", async () => {
  expect(await putsUnder("lost-answers", { retries: true })).toMatchObject({
    outcomes: "ok ok ok",
    heard: "begin 2;commit 2;commit 2;begin 3;commit 3;",
    evidence: { sent_again: true, started_again: false, new_connections: 1 },
  });
});

test("a connection is closed between two requests, and a library that reconnects goes on without the first", async () => {
  expect(await putsUnder("closed-connections", { retries: true })).toMatchObject({
    outcomes: "ok ok ok",
    heard: "begin 2;commit 2;begin 3;commit 3;",
    evidence: { how: "closed-after-answer", request: 1, started_again: false, new_connections: 1 },
  });
});

test("a connection is closed in place of a request, which the server never hears", async () => {
  expect(await putsUnder("closed-connections", { chances: [true, false, true] })).toMatchObject({
    outcomes: "ok info ok",
    heard: "begin 2;begin 3;commit 3;",
    evidence: { how: "request-lost", request: 2 },
  });
});

test("an idle connection is closed, and the next operation reports that", async () => {
  expect(
    await putsUnder("closed-connections", { retries: true, chances: [true, false, true], picks: 1 }),
  ).toMatchObject({
    outcomes: "ok ok ok",
    evidence: { how: "closed-while-idle", request: 0, new_connections: 1 },
  });
});

test("a held request arrives after the client's next write, which the evidence names", async () => {
  expect(await putsUnder("late-requests")).toMatchObject({
    outcomes: "ok info ok",
    heard: "begin 2;begin 3;commit 3;commit 2;",
    evidence: { how: "request-held", request: 2, answered_late: true, arrived_after: 3 },
  });
});

test("a held request can also arrive between two requests of the next write, which the evidence names", async () => {
  expect(await putsUnder("late-requests", { retries: true, chances: [true, true, true] })).toMatchObject({
    outcomes: "ok ok ok",
    heard: "begin 2;commit 2;begin 3;commit 2;commit 3;",
    evidence: { operation: 2, how: "request-held", request: 2, answered_late: true, arrived_during: 3 },
  });
});

test("a silent link delivers its request when the operation has given up", async () => {
  expect(await putsUnder("silent-connections")).toMatchObject({
    outcomes: "ok info ok",
    heard: expect.stringContaining("commit 2;") as string,
    evidence: { how: "request-withheld", request: 2 },
  });
});

async function relayTo(serve: (socket: Socket) => void) {
  const server = createServer({ allowHalfOpen: true }, (socket) => serve(socket.on("error", () => undefined)));
  await once(server.listen(0, "127.0.0.1"), "listening");
  const relay = new Relay();
  onTestFinished(() => {
    relay.close();
    server.close();
  });
  const address = await relay.listen({ host: "127.0.0.1", port: (server.address() as AddressInfo).port });
  function carry(planned: RelayedOperation["planned"] = null, faultOver = new AbortController().signal) {
    const operation = new RelayedOperation(planned, faultOver);
    relay.carry(operation);
    return operation;
  }
  return { address, carry };
}

test("a client that ends its side of the connection after the request gets its answer", async () => {
  const { address } = await relayTo((socket) => socket.resume().on("end", () => socket.end("ok")));
  expect((await connect(address).end("put").toArray()).join("")).toBe("ok");
});

test("a relay explains an error only until its client has dialled it", async () => {
  const { address, carry } = await relayTo((socket) => socket.end());
  const before = carry();
  before.end(false);
  const after = carry();
  await connect(address).toArray();
  after.end(false);
  expect([before.problem, after.problem]).toEqual([expect.stringContaining("no TCP connection"), null]);
});

test.each([true, false])("a relay sees whether a client keeps its connection after a silence: %s", async (keeps) => {
  const { address, carry } = await relayTo((socket) => socket.on("data", () => socket.write("ok")));
  const socket = connect(address).on("error", () => undefined);
  carry().end(Boolean(await ask(socket, "hello")));
  const silent = carry({ how: "answer-withheld", request: 1 });
  socket.write("get");
  await until("the link is silent", () => silent.broken !== null);
  let isReused = false;
  silent.onReuse = () => {
    isReused = true;
  };
  silent.end(false);
  const next = carry();
  (keeps ? socket : connect(address).on("error", () => undefined)).write("get");
  await until("the next request has come", () => next.requests.length > 0);
  expect(isReused).toBe(keeps);
});

test.each([
  { claim: "a client that only waits has waited out a silence", redials: false },
  { claim: "a client that opens another connection has not waited out a silence", redials: true },
])("$claim", async ({ redials }) => {
  const { address, carry } = await relayTo((socket) => socket.on("data", () => socket.write("ok")));
  const socket = connect(address).on("error", () => undefined);
  carry().end(Boolean(await ask(socket, "hello")));

  const faultOver = new AbortController();
  const silent = carry({ how: "request-withheld", request: 1 }, faultOver.signal);
  const answer = ask(socket, "commit");
  await until("the link is silent", () => silent.broken !== null);
  if (redials) connect(address).on("error", () => undefined);
  await until("the relay has seen every connection", () => silent.newConnections === Number(redials));

  faultOver.abort();
  await answer;
  expect(silent.hasWaitedOutSilence).toBe(!redials);
});

test("a held request arrives whole, also if its client has sent it in parts", async () => {
  let heard = Promise.resolve("");
  const { address, carry } = await relayTo((socket) => {
    heard = socket.toArray().then((parts) => parts.join(""));
  });
  const socket = connect(address).on("error", () => undefined);
  carry().end(true);
  // The relay waits only a moment for further parts, so the clock stands still until they have come.
  vi.useFakeTimers({ toFake: ["setTimeout"] });
  onTestFinished(() => void vi.useRealTimers());
  const late = carry({ how: "request-held", request: 1 });
  socket.write("put ");
  await eventually(() => late.held !== null);
  socket.end("k 1");
  await eventually(() => socket.writableFinished);
  for (let turn = 0; turn < 3; turn += 1) await nextTurn();
  vi.useRealTimers();
  late.held?.deliver(() => undefined);
  expect(await heard).toBe("put k 1");
});

test("a relay breaks a retry at the planned request, and lets the next retry through", async () => {
  const { address, carry } = await relayTo((socket) => socket.on("data", () => socket.write("ok")));
  const attempt = (): Promise<string> => {
    const socket = connect(address).on("error", () => undefined);
    return ask(socket, "put").then(String, () => "cut");
  };
  carry().end(true);

  const operation = carry({ how: "answer-lost", request: 1 });
  operation.plannedAgain = { how: "answer-lost", request: 2 };

  expect([await attempt(), await attempt(), await attempt()]).toEqual(["cut", "cut", "ok"]);
  expect(operation).toMatchObject({ broken: { request: 1 }, brokenAgain: { request: 2 } });
});
