// Tests `getJson`, and through it the kept connections, against a server that writes raw bytes.
import { once } from "node:events";
import { createServer, type AddressInfo, type Socket } from "node:net";
import { setImmediate as nextTurn } from "node:timers/promises";
import { expect, onTestFinished, test } from "vitest";
import { getJson } from "./get-json.js";

const responseOf = (body: string, more = ""): string =>
  `HTTP/1.1 200 OK\r\n${more}Content-Length: ${Buffer.byteLength(body)}\r\n\r\n${body}`;

/** `serve` gets the number of each request, from 1. */
async function scene(serve: (socket: Socket, request: number, path: string) => unknown) {
  const sockets: Socket[] = [];
  let requests = 0;
  const server = createServer({ noDelay: true }, (socket) => {
    sockets.push(socket.on("error", () => undefined));
    socket.on("data", (bytes) => serve(socket, ++requests, String(bytes).split(" ")[1] ?? ""));
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => {
    server.close();
    for (const socket of sockets) socket.destroy();
  });
  const address = { host: "127.0.0.1", port: (server.address() as AddressInfo).port };
  const get = (path = "/", signal = new AbortController().signal) => getJson(address, path, signal);
  return { get, sockets };
}

test("questions in a row share a connection, and those at once get their own answers", async () => {
  const { get, sockets } = await scene((socket, _, path) => socket.write(responseOf(JSON.stringify(path))));
  expect([await get("/a"), await get("/b"), sockets.length]).toEqual(["/a", "/b", 1]);
  expect(await Promise.all([get("/c"), get("/d"), get("/e")])).toEqual(["/c", "/d", "/e"]);
});

test("an answer may be cut in two at any byte", async () => {
  const bytes = Buffer.from(responseOf('[\r\n\r\n"ü"]'));
  const { get, sockets } = await scene(async (socket, request) => {
    socket.write(bytes.subarray(0, request));
    await nextTurn().then(nextTurn);
    socket.write(bytes.subarray(request));
  });
  for (let cut = 1; cut < bytes.length; cut++) expect(await get()).toEqual(["ü"]);
  expect(sockets).toHaveLength(1);
});

test("an answer may be longer than the buffer of a read", async () => {
  const numbers = Array.from({ length: 50_000 }, (_, place) => place);
  const { get } = await scene((socket) => socket.write(responseOf(JSON.stringify(numbers))));
  expect(String(await get())).toBe(String(numbers));
});

test("a server that says it closes gets a new connection", async () => {
  const { get, sockets } = await scene((socket, request) =>
    socket.write(responseOf(`${request}`, "Connection: close\r\n")),
  );
  expect([await get(), await get(), sockets.length]).toEqual([1, 2, 2]);
});

test("a question is asked once more if a kept connection ends under it, but not if a new one does", async () => {
  const { get, sockets } = await scene((socket, request) =>
    request % 2 === 0 || request > 3 ? socket.destroy() : socket.write(responseOf(`${request}`)),
  );
  expect([await get(), await get()]).toEqual([1, 3]);
  await expect(get()).rejects.toThrow("the connection was closed");
  expect(sockets).toHaveLength(3);
});

test("the late answer to an aborted question never passes for that of the next", async () => {
  const limit = new AbortController();
  const { get, sockets } = await scene((socket, request) => {
    if (request === 2) return limit.abort(new Error("too slow"));
    if (request === 3) sockets[0]?.write(responseOf("2"));
    return socket.write(responseOf(`${request}`));
  });
  await get();
  await expect(get("/", limit.signal)).rejects.toThrow("too slow");
  expect(await get()).toBe(3);
});

test.each([
  ["HTTP/1.1 404 Not Found\r\nContent-Length: 2\r\n\r\nno", "/ answers 404: no"],
  ["HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n", "without a Content-Length"],
  ["HTTP/1.1 200 OK\r\nContent-Length: 99999999999\r\n\r\n", "more than"],
  ["HTTP/1.1 200 OK\r\nContent-Length: 3\r\n\r\n12", "the connection was closed"],
  ["+PONG\r\n\r\n", "not HTTP"],
])("the answer %j is refused", async (response, problem) => {
  const { get } = await scene((socket) => socket.end(response));
  await expect(get()).rejects.toThrow(problem);
});
