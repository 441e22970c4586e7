// The channel against the HTTP/2 server of Node.js, which shares no code with it.
import { once } from "node:events";
import { constants, createServer as createHttp2Server, type ServerHttp2Stream } from "node:http2";
import { connect, createServer, type AddressInfo, type Server, type Socket } from "node:net";
import { setImmediate as nextTurn } from "node:timers/promises";
import { expect, onTestFinished, test } from "vitest";
import type { Address } from "../../../cluster/index.js";
import { until } from "../../../cluster/testing/until.js";
import { Channel } from "./channel.js";

type Serve = (stream: ServerHttp2Stream, request: Buffer) => void;

const { signal: never } = new AbortController();
const padsToEightBytes = 1;
const head = { ":status": 200, "content-type": "application/grpc" };

async function listen(server: Server): Promise<Address> {
  server.on("connection", (socket: Socket) => socket.setNoDelay().on("error", () => undefined));
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void server.close());
  return { host: "127.0.0.1", port: (server.address() as AddressInfo).port };
}

function answer(stream: ServerHttp2Stream, bytes: Buffer, trailers: Record<string, string> = { "grpc-status": "0" }) {
  stream.respond(head, { waitForTrailers: true });
  stream.once("wantTrailers", () => stream.sendTrailers(trailers));
  stream.end(bytes);
}

/** Hands on the server's bytes in pieces. The channel reads between two turns of the event loop. */
function cutter(target: Address, pieceBytes: number): Promise<Address> {
  const carry = async (from: Socket, to: Socket): Promise<void> => {
    for await (const bytes of from as AsyncIterable<Buffer>)
      for (let at = 0; at < bytes.length; at += pieceBytes) {
        to.write(bytes.subarray(at, at + pieceBytes));
        await nextTurn();
      }
  };
  return listen(
    createServer((caller) => {
      const server = connect({ ...target, noDelay: true });
      caller.on("close", () => server.destroy()).pipe(server);
      carry(server, caller).catch(() => caller.destroy());
    }),
  );
}

/** `say` sends a text and resolves with that of the answer. */
async function scene(serve: Serve, { pieceBytes = 0, paddingStrategy = 0 } = {}) {
  const server = createHttp2Server({ paddingStrategy, maxSessionMemory: 100 });
  const paths: unknown[] = [];
  server.on("stream", (stream: ServerHttp2Stream, headers) => {
    const chunks: Buffer[] = [];
    paths.push(headers[":path"]);
    stream.on("error", () => undefined).on("data", (bytes: Buffer) => chunks.push(bytes));
    stream.on("end", () => serve(stream, Buffer.concat(chunks)));
  });
  const address = await listen(server);
  const channel = await Channel.open(pieceBytes === 0 ? address : await cutter(address, pieceBytes), never);
  onTestFinished(() => void channel.socket.destroy());
  const say = async (text = "hello"): Promise<string> => (await channel.call("/test.Echo/Say", [[1, text]])).text(1);
  return { channel, say, paths };
}

test("calls that overlap get their own answers, and each is sent once", async () => {
  const waiting: (() => void)[] = [];
  const { say, paths } = await scene((stream, request) => {
    if (waiting.unshift(() => answer(stream, request)) === 3) for (const send of waiting) send();
  });
  expect(await Promise.all([say("a"), say(""), say("ü")])).toEqual(["a", "", "ü"]);
  expect(paths).toEqual(Array(3).fill("/test.Echo/Say"));
});

test.each([1, 2, 7, 10])("padded frames may be cut after each %d bytes", async (pieceBytes) => {
  const { say } = await scene(answer, { pieceBytes, paddingStrategy: padsToEightBytes });
  for (const text of ["one", "and another"]) expect(await say(text)).toBe(text);
});

test("a request and an answer may be larger than a window", async () => {
  const { say } = await scene(answer);
  const texts = [7, 11].map((step) => Array.from({ length: 30_000 }, (_, place) => place * step).join(" "));
  expect((await Promise.all(texts.map(say))).map((text, place) => text === texts[place])).toEqual([true, true]);
});

test("an error without a body keeps each printable character, and the next call succeeds", async () => {
  const printable = String.fromCharCode(...Array.from({ length: 95 }, (_, place) => 32 + place));
  // A server uses the Huffman code only if that is shorter.
  const message = `${"e".repeat(400)}${printable}`;
  const refusal = { ...head, "grpc-status": "14", "grpc-message": message.replace("%", "%25") };
  const { say, paths, channel } = await scene((stream, request) =>
    paths.length === 2 ? stream.respond(refusal, { endStream: true }) : answer(stream, request),
  );
  await say();
  const before = channel.socket.bytesRead;
  await expect(say()).rejects.toHaveProperty("message", `UNAVAILABLE: ${message}`);
  expect(channel.socket.bytesRead - before).toBeLessThan(message.length);
  expect(await say("next")).toBe("next");
});

test("a status behind a whole answer counts, also in trailers that take several frames", async () => {
  const trailers = { filler: "~".repeat(40_000), "grpc-status": "4", "grpc-message": "too late" };
  const { say } = await scene((stream, request) => answer(stream, request, trailers));
  await expect(say()).rejects.toThrow("DEADLINE_EXCEEDED: too late");
});

test.each<[string, Serve, string]>([
  ["no trailers", (stream, request) => (stream.respond(head), stream.end(request)), "has no gRPC status"],
  ["trailers without a status", (stream, request) => answer(stream, request, { other: "0" }), "no gRPC status"],
  ["half a message", (stream, request) => answer(stream, request.subarray(0, -1)), "exactly one gRPC message"],
  ["two messages", (stream, request) => answer(stream, Buffer.concat([request, request])), "exactly one gRPC message"],
  ["a reset", (stream) => stream.close(constants.NGHTTP2_REFUSED_STREAM), "RST_STREAM with code 7"],
  ["the end of the connection", (stream) => stream.session?.destroy(), "Connection dropped"],
])("a call that gets %s rejects, and is not sent again", async (_, serve, problem) => {
  const { say, paths } = await scene(serve);
  await expect(say()).rejects.toThrow(problem);
  expect(paths).toHaveLength(1);
});

test("after GOAWAY, the channel takes no call, answers pings, and closes behind its last answer", async () => {
  const open: Parameters<Serve>[] = [];
  const { say, channel } = await scene((...call) => void open.push(call));
  const said = say("last");
  const [stream, request] = await until("the request", () => open[0], { everyMs: 1 });
  stream.session?.goaway();
  await new Promise((resolve) => stream.session?.ping(resolve));
  expect(channel.isOpen).toBe(false);
  await expect(say()).rejects.toThrow("Connection dropped");
  answer(stream, request);
  expect(await said).toBe("last");
  expect(channel.socket.destroyed).toBe(true);
});

test("a server that accepts and says nothing opens no channel", async () => {
  const limit = new AbortController();
  const silent = createServer((socket) => socket.once("data", () => limit.abort(new Error("too slow"))));
  await expect(Channel.open(await listen(silent), limit.signal)).rejects.toThrow("too slow");
});

test("a server of another protocol opens no channel", async () => {
  const other = createServer((socket) => socket.resume().write("HTTP/1.1 400 Bad Request\r\n\r\n"));
  await expect(Channel.open(await listen(other), never)).rejects.toThrow("does not speak HTTP/2");
});
