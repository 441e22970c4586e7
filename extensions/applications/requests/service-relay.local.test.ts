// A service's relay between real sockets. The caller speaks the protocol of Redis, and the fault aims at its LPOP.
import { once } from "node:events";
import { connect, createServer, type AddressInfo } from "node:net";
import { expect, onTestFinished, test } from "vitest";
import { createRandom } from "../../../common/index.js";
import type { RequestBreakage } from "../../../history/index.js";
import { until } from "../../../cluster/testing/until.js";
import { ServiceRelay } from "./service-relay.js";
import { link, recordingTrace, resp } from "./testing/recording-trace.js";

const host = "127.0.0.1";
const commandsIn = (bytes: Buffer): readonly string[] => String(bytes).match(/[A-Z]+/g) ?? [];

/** Sends GET, LPOP and DEL in one write. The server answers each with its name. */
async function pipelineBrokenBy(breakage: RequestBreakage, caller = host) {
  const received: string[] = [];
  const server = createServer((socket) => {
    socket.on("error", () => undefined);
    socket.on("data", (bytes: Buffer) => {
      received.push(...commandsIn(bytes));
      socket.write(
        commandsIn(bytes)
          .map((command) => `+${command}\r\n`)
          .join(""),
      );
    });
  });
  await once(server.listen(0, host), "listening");
  const serverClosed = new Promise((resolve) => server.once("connection", (socket) => socket.once("close", resolve)));

  const { trace, requests } = recordingTrace();
  const relay = new ServiceRelay({ trace, link, breakages: [breakage], wanted: ["LPOP"], random: createRandom(1) });
  const port = await relay.listen({ host, port: (server.address() as AddressInfo).port }, host, caller);
  onTestFinished(() => {
    relay.close();
    server.close();
  });

  const answered: string[] = [];
  const socket = connect(port, host).on("error", () => undefined);
  socket.on("data", (bytes: Buffer) => answered.push(...commandsIn(bytes)));
  socket.write(resp("GET", "jobs") + resp("LPOP", "jobs") + resp("DEL", "jobs"));
  const callerClosed = new Promise((resolve) => socket.once("close", resolve));
  return { relay, received, answered, requests, socket, callerClosed, serverClosed };
}

const all = ["GET", "LPOP", "DEL"];

test.each([
  ["request-lost", ["GET"], []],
  ["request-held", all, []],
  ["answer-lost", all, ["GET"]],
  ["closed-after-answer", all, ["GET", "LPOP"]],
] as const)("with %s, the server gets %j, and the caller the answers to %j", async (breakage, received, answered) => {
  const pipeline = await pipelineBrokenBy(breakage);
  await Promise.all([pipeline.callerClosed, pipeline.serverClosed]);

  expect(pipeline).toMatchObject({ received, answered });
  expect(pipeline.relay.breaks).toMatchObject([{ kind: "LPOP jobs", how: breakage }]);
});

test("the trace shows that the answers behind a lost one were lost too", async () => {
  const { callerClosed, requests } = await pipelineBrokenBy("answer-lost");
  await callerClosed;

  expect(requests.map(({ broken }) => broken)).toEqual([undefined, "answer-lost", "answer-lost"]);
});

test.each(["request-withheld", "answer-withheld"] as const)(
  "with %s, the connection stays open, and delivers everything in the end",
  async (breakage) => {
    const { relay, answered, socket } = await pipelineBrokenBy(breakage);
    await new Promise((resolve) => {
      relay.onBreak = resolve;
    });
    expect(answered).not.toContain("LPOP");

    relay.stopBreaking();
    await until("all answers", () => answered.length === all.length);
    expect(answered).toEqual(all);
    expect(socket.destroyed).toBe(false);
  },
);

test("a caller that is to be killed gets no further, even when the fault ends", async () => {
  const { relay, received, answered, socket, callerClosed, serverClosed } = await pipelineBrokenBy("caller-killed");
  await until("the first answer", () => answered.length > 0);

  socket.write(resp("SET", "jobs"));
  await Promise.all([relay.drain(), callerClosed, serverClosed]);

  expect({ received, answered }).toEqual({ received: all, answered: ["GET"] });
});

test("nobody but the calling node reaches the server through the relay", async () => {
  const { received, callerClosed } = await pipelineBrokenBy("answer-lost", "192.0.2.1");
  await callerClosed;

  expect(received).toEqual([]);
});
