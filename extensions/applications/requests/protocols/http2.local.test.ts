// A relay reads and breaks the streams between a real client and a real server of HTTP/2.
import { once } from "node:events";
import { connect, createServer, type IncomingHttpHeaders, type ServerHttp2Stream } from "node:http2";
import type { AddressInfo } from "node:net";
import { expect, onTestFinished, test, vi } from "vitest";
import { field, grpcMessage } from "../testing/grpc-messages.js";
import { submittedId as id } from "../testing/recording-trace.js";
import { host, refusingRelay } from "../testing/refusing-relay.js";

const ofGrpc = { ":method": "POST", "content-type": "application/grpc", te: "trailers" };
const until = (condition: () => boolean) => vi.waitUntil(condition, 20_000);

/** The server answers each request at once, but leaves the calls of the method `Slow` to the test. */
async function openConnection(settings = {}) {
  const served: string[] = [];
  const slow: ServerHttp2Stream[] = [];

  const server = createServer().on("stream", (stream: ServerHttp2Stream, headers: IncomingHttpHeaders) => {
    const path = String(headers[":path"]);
    stream.on("error", () => undefined);
    if (headers["content-type"] !== ofGrpc["content-type"]) {
      served.push(`${path} ${String(headers["x-tenant"])}`);
      stream
        .resume()
        .on("end", () => stream.end("a page"))
        .respond();
      return;
    }

    stream.once("data", () => {
      served.push(path);
      stream.respond({ "content-type": "application/grpc" }, { waitForTrailers: true });
      stream.on("wantTrailers", () => stream.sendTrailers({ "grpc-status": "0" }));
      if (path.endsWith("Slow")) slow.push(stream);
      else stream.on("end", () => stream.end(grpcMessage(field(1, "done"))));
    });
  });
  await once(server.listen(0, host), "listening");

  const relay = await refusingRelay((server.address() as AddressInfo).port, "unavailable");
  const session = connect(`http://${host}:${relay.port}`, { settings }).on("error", () => undefined);
  onTestFinished(() => {
    session.destroy();
    server.close();
  });

  /** Resolves to the status of gRPC, or else to that of HTTP. */
  async function ask(headers: Record<string, string>, body?: Buffer): Promise<string> {
    const received: IncomingHttpHeaders = {};
    const keep = (fields: IncomingHttpHeaders): void => void Object.assign(received, fields);
    const stream = session.request(headers).on("response", keep).on("trailers", keep).resume();
    if (body !== undefined) stream.end(body);

    await once(stream, "close");
    return String(received["grpc-status"] ?? received[":status"]);
  }
  const call = (method: string, message = field(1, 5)) =>
    ask({ ...ofGrpc, ":path": `/shop.Billing/${method}` }, grpcMessage(message));
  const recorded = () => relay.requests.map(({ kind, ids, answer }) => [kind, ids, answer?.summary]);
  return { relay, session, ask, call, served, slow, recorded };
}

test("answers that overtake each other are paired with their calls", async () => {
  const { call, slow, recorded } = await openConnection();

  const first = call("Slow", field(1, field(2, id)));
  await until(() => slow.length === 1);
  await call("Charge");
  slow[0]?.end(grpcMessage(Buffer.alloc(0)));
  await first;

  expect(recorded()).toEqual([
    ["gRPC shop.Billing/Charge", [], "OK"],
    ["gRPC shop.Billing/Slow", [id], "OK"],
  ]);
});

test("each further message of a stream counts by itself, and a cancelled call has no answer", async () => {
  const { session, slow, recorded } = await openConnection();
  const open = () => session.request({ ...ofGrpc, ":path": "/shop.Billing/Slow" }).on("error", () => undefined);

  const stream = open();
  stream.write(grpcMessage(field(1, 1)));
  await until(() => slow.length === 1);
  for (const message of [field(1, 2), field(1, id)]) {
    slow[0]?.write(grpcMessage(message));
    await once(stream, "data");
  }
  stream.write(grpcMessage(field(1, id)));

  const cancelled = open().end(grpcMessage(field(1, 3)));
  await until(() => slow.length === 2);
  cancelled.close(8);
  await until(() => recorded().length === 4);

  expect(recorded()).toEqual([
    ["gRPC shop.Billing/Slow", [], "OK"],
    ["message of gRPC shop.Billing/Slow", [id], undefined],
    ["message to gRPC shop.Billing/Slow", [id], undefined],
    ["gRPC shop.Billing/Slow", [], undefined],
  ]);
});

test("a call gets UNAVAILABLE without any effect, while an earlier one stays open and a later one passes", async () => {
  const { relay, call, served, slow } = await openConnection();

  const earlier = call("Slow");
  await until(() => slow.length === 1);
  const statuses = [await relay.failing(() => call("Charge")), await call("Charge")];
  slow[0]?.end(grpcMessage(Buffer.alloc(0)));

  expect([...statuses, await earlier]).toEqual(["14", "0", "0"]);
  expect(served).toEqual(["/shop.Billing/Slow", "/shop.Billing/Charge"]);
  expect(relay.refusedKinds()).toEqual(["gRPC shop.Billing/Charge"]);
});

test.each([{}, { headerTableSize: 0 }])(
  "the first call of a connection with the settings %o can be refused",
  async (settings) => {
    const { relay, call } = await openConnection(settings);

    expect([await relay.failing(() => call("Charge")), await call("Charge")]).toEqual(["14", "0"]);
  },
);

test("refused calls do not use up the window of their connection", async () => {
  const { relay, call } = await openConnection();
  const large = field(1, "x".repeat(12_000));

  for (let count = 0; count < 8; count += 1) await relay.failing(() => call("Charge", large));

  expect(await call("Charge", large)).toBe("0");
});

test("the server never hears of a request that gets 503, and understands later headers that refer to it", async () => {
  const { relay, ask, served, recorded } = await openConnection();
  const get = (tenant: string) => ask({ ":path": `/orders/${id}`, "x-tenant": tenant });
  const post = (tenant: string) =>
    ask({ ":method": "POST", ":path": "/orders", "x-tenant": tenant }, Buffer.from(`[${id}]`));

  const statuses = [
    await get("first"),
    await relay.failing(() => get("second")),
    await get("second"),
    await relay.failing(() => post("third")),
    await post("third"),
    await get("first"),
  ];

  expect(statuses).toEqual(["200", "503", "200", "503", "200", "200"]);
  expect(served).toEqual([`/orders/${id} first`, `/orders/${id} second`, "/orders third", `/orders/${id} first`]);
  expect(recorded().slice(2, 4)).toEqual([
    ["GET /orders/?", [id], "200"],
    ["POST /orders", [id], "503"],
  ]);
});
