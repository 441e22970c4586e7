// A service's relay between real sockets. The server answers each line, and the caller sends transactions of three.
import { once } from "node:events";
import { connect, createServer, type AddressInfo, type Socket } from "node:net";
import { expect, onTestFinished, test } from "vitest";
import { createRandom } from "../../common/index.js";
import { until } from "../testing/until.js";
import type { Breakage } from "./operation.js";
import { ServiceRelay } from "./service-relay.js";

const host = "127.0.0.1";
const transaction = ["BEGIN", "INSERT", "COMMIT"];

async function relayThatBreaksBy(breakage: Breakage, caller = host) {
  /** The requests that have reached the server. */
  const received: string[] = [];
  const server = createServer((socket) => {
    socket.on("error", () => undefined);
    socket.on("data", (bytes) => {
      received.push(String(bytes));
      socket.write("ok");
    });
  });
  await once(server.listen(0, host), "listening");

  const relay = new ServiceRelay([breakage], createRandom(1));
  const port = await relay.listen({ host, port: (server.address() as AddressInfo).port }, host, caller);
  onTestFinished(() => {
    relay.close();
    server.close();
  });
  return { relay, received, dial: () => connect(port, host).on("error", () => undefined) };
}

/** Sends a request, and returns whether an answer came before the connection closed. */
function isAnswered(socket: Socket, request: string): Promise<boolean> {
  socket.write(request);
  return new Promise((resolve) => {
    const onClose = (): void => resolve(false);
    socket.once("close", onClose).once("data", () => {
      socket.off("close", onClose);
      resolve(true);
    });
  });
}

/** Sends one transaction, and returns the request that got no answer, or null. */
async function unansweredIn(socket: Socket, suffix = ""): Promise<string | null> {
  for (const request of transaction) if (!(await isAnswered(socket, request + suffix))) return request + suffix;
  return null;
}

test.each(["a connection from a pool", "a new connection for each transaction"])(
  "with %s, each request loses its answer in turn, although the server has got it",
  async (style) => {
    const { relay, received, dial } = await relayThatBreaksBy("answer-lost");
    const lost = new Set<string>();

    let socket = dial();
    while (lost.size < transaction.length) {
      const unanswered = await unansweredIn(socket);
      if (unanswered !== null) {
        expect(received.at(-1)).toBe(unanswered);
        lost.add(unanswered);
      }
      if (unanswered === null && style.includes("pool")) continue;
      socket.destroy();
      socket = dial();
    }

    expect(new Set(relay.breaks.map(({ bytes }) => String(bytes)))).toEqual(new Set(transaction));
  },
);

test("a held request reaches the server after its caller has seen the connection close", async () => {
  const { relay, received, dial } = await relayThatBreaksBy("request-held");

  let held: string | null = null;
  for (let count = 0; held === null; count += 1) {
    const socket = dial();
    held = await unansweredIn(socket, ` ${count}`);
    socket.destroy();
  }

  await until("the late request", () => relay.breaks.length > 0);
  expect(received.at(-1)).toBe(held);
});

test("a silent connection stays open, and delivers its answer when the fault ends", async () => {
  const { relay, dial } = await relayThatBreaksBy("answer-withheld");
  const socket = dial();
  const caller = (async () => {
    let unanswered: string | null = null;
    while (relay.breaks.length === 0 && unanswered === null) unanswered = await unansweredIn(socket);
    return unanswered;
  })();

  await until("a silence", () => relay.breaks.length > 0);
  relay.stopBreaking();

  expect(await caller).toBeNull();
});

test("when the fault has ended, the relay closes its connections", async () => {
  const { relay, dial } = await relayThatBreaksBy("answer-lost");
  const socket = dial();
  await isAnswered(socket, "BEGIN");

  await Promise.all([relay.drain(), once(socket, "close")]);

  expect(relay.breaks).toEqual([]);
});

test("nobody but the calling node reaches the server through the relay", async () => {
  const { received, dial } = await relayThatBreaksBy("answer-lost", "192.0.2.1");

  expect(await isAnswered(dial(), "BEGIN")).toBe(false);
  expect(received).toEqual([]);
});
