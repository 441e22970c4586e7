// The outside service on real sockets.
import { once } from "node:events";
import { createServer } from "node:http";
import { connect, createServer as createTcpServer, type AddressInfo, type Server } from "node:net";
import { brotliCompressSync, gzipSync } from "node:zlib";
import { createTransport } from "nodemailer";
import { SMTPServer } from "smtp-server";
import { expect, onTestFinished, test } from "vitest";
import { OutsideService } from "./service.js";
import type { ServiceCall } from "../effects/events.js";

const host = "127.0.0.1";

async function openService() {
  const service = new OutsideService();
  onTestFinished(() => service.close());
  const calls: ServiceCall[] = [];
  service.desk.onCall = (call) => calls.push(call);
  return { service, calls, url: await service.admit("n1", "127.0.0.1") };
}

test("each node has an address of its own, by which its calls are known", async () => {
  const { service, calls, url } = await openService();
  const secondUrl = await service.admit("n2", "127.0.0.1");

  await fetch(`${url}/charges?id=1100000001`, { method: "POST" });
  await fetch(secondUrl, { method: "PUT", headers: { "content-encoding": "gzip" }, body: gzipSync("[1100000002]") });

  expect(calls).toMatchObject([
    { caller: "n1", method: "POST", path: "/charges", ids: [1_100_000_001], result: "carried-out" },
    { caller: "n2", method: "PUT", path: "", ids: [1_100_000_002], result: "carried-out" },
  ]);
});

test("a call whose body cannot be unpacked is carried out, and recorded as unread", async () => {
  const { calls, url } = await openService();
  const body = brotliCompressSync("[1100000001]");

  for (const encoding of ["BR", "zstd", "gzip"])
    await fetch(url, { method: "POST", headers: { "content-encoding": encoding }, body });

  const unread = { ids: [], unread_body: true, result: "carried-out" };
  expect(calls).toMatchObject([{ ids: [1_100_000_001] }, unread, unread]);
});

test("a call without its node's path is refused and recorded", async () => {
  const { calls, url } = await openService();

  const { status } = await fetch(new URL("/charges/1100000001", url), { method: "POST" });

  expect(status).toBe(403);
  expect(calls).toMatchObject([{ caller: "n1", ids: [1_100_000_001], result: "misaddressed" }]);
});

test("a connection from an address outside the run is closed", async () => {
  const { service, calls, url } = await openService();
  service.isOwnAddress = async () => false;

  const stranger = connect(Number(new URL(url).port), host).on("error", () => undefined);
  stranger.write(`POST ${new URL(url).pathname} HTTP/1.1\r\nHost: minos\r\n\r\n`);
  await new Promise((resolve) => stranger.resume().once("close", resolve));

  expect(stranger.bytesRead).toBe(0);
  expect(calls).toEqual([]);
});

async function inFrontOf(server: Server) {
  await once(server.listen(0, host), "listening");
  onTestFinished(() => void server.close());

  const { service, calls } = await openService();
  const mock = { host, port: (server.address() as AddressInfo).port };
  return { desk: service.desk, calls, port: await service.open({ caller: "n1", service: "mock", mock }, host) };
}

test("a mock gets a call as it was sent, and its answer comes back", async () => {
  const mock = createServer((request, response) => {
    request.pipe(response.writeHead(201, { "x-seen": `${request.url} ${request.headers.authorization}` }));
  });
  const { calls, port } = await inFrontOf(mock);

  const call = { method: "POST", headers: { authorization: "test" }, body: "[1100000001]" };
  const answer = await fetch(`http://${host}:${port}/charges?a=1`, call);

  expect(answer.headers.get("x-seen")).toBe("/charges?a=1 test");
  expect(await answer.text()).toBe(call.body);
  expect(calls).toMatchObject([{ route: "POST /charges at mock", result: "carried-out", status: 201 }]);
});

test.each([
  ["reaches the mock without a fault", null, "250", 1],
  ["gets 451 during an outage", "refuse", "451", 0],
  ["gets 450 under a rate limit", "throttle", "450", 0],
  ["gets no error once the mock has accepted it", "fail-after", undefined, 1],
] as const)("a mail in Base64 %s", async (_, trouble, code, deliveredCount) => {
  const delivered: string[] = [];
  const mock = new SMTPServer({
    disabledCommands: ["STARTTLS"],
    disableReverseLookup: true,
    onAuth: ({ username }, _session, done) => done(null, { user: username }),
    onData(stream, { id }, done) {
      delivered.push(id);
      stream.resume().once("end", () => done());
    },
  });
  const { desk, calls, port } = await inFrontOf(mock.on("error", () => undefined).server);
  if (trouble !== null) desk.disturb(trouble);

  const { response } = await createTransport({ host, port, auth: { user: "shop", pass: "test" } })
    .sendMail({ from: "shop@example.com", to: "buyer@example.com", text: "Grüße, 1100000001", textEncoding: "base64" })
    .catch((error: { response?: string }) => error);

  expect(response?.slice(0, 3)).toBe(code);
  expect(delivered).toHaveLength(deliveredCount);
  expect(calls).toMatchObject([{ method: "MAIL", path: "buyer@example.com", ids: [1_100_000_001] }]);
});

test("a connection in another protocol is passed on, and recorded as unread", async () => {
  const { calls, port } = await inFrontOf(
    createTcpServer((socket) => socket.on("error", () => undefined).pipe(socket)),
  );
  const startOfTls = Buffer.from([0x16, 3, 1]);

  const socket = connect(port, host);
  socket.write(startOfTls);

  expect(await once(socket, "data")).toEqual([startOfTls]);
  expect(calls).toMatchObject([{ method: "TCP", unread_body: true }]);
});

test("a mock gets the body of a DELETE that came in chunks", async () => {
  const { port } = await inFrontOf(createServer((request, response) => void request.pipe(response)));
  const body = new Blob(["[1100000001]"]).stream();

  const answer = await fetch(`http://${host}:${port}/orders`, { method: "DELETE", body, duplex: "half" });

  expect(await answer.text()).toBe("[1100000001]");
});
