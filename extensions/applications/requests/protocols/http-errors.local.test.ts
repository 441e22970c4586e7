// A relay answers 503 in the place of a real server of HTTP.
import { once } from "node:events";
import { createServer } from "node:http";
import { connect, type AddressInfo } from "node:net";
import { expect, onTestFinished, test, vi } from "vitest";
import { host, refusingRelay } from "../testing/refusing-relay.js";

async function openConnection() {
  const served: (string | undefined)[] = [];
  const server = createServer((request, response) => {
    served.push(request.url);
    request.resume().on("end", () => response.end("done"));
  });
  await once(server.listen(0, host), "listening");
  onTestFinished(() => void server.close());
  const relay = await refusingRelay((server.address() as AddressInfo).port, "unavailable");

  let received = "";
  const socket = connect({ host, port: relay.port, noDelay: true }).on("data", (bytes: Buffer) => {
    received += String(bytes);
  });
  const statuses = () => [...received.matchAll(/HTTP\/1\.1 (\d+)/g)].map(([, status]) => Number(status));
  async function ask(request: string): Promise<void> {
    const count = statuses().length;
    socket.write(request);
    await vi.waitUntil(() => statuses().length > count, 20_000);
  }
  return { relay, socket, ask, served, statuses, received: () => received };
}

const requestOf = (line: string, rest = "\r\n"): string => `${line} HTTP/1.1\r\nHost: shop\r\n${rest}`;

test("the server never gets the refused request, and serves the next one on the same connection", async () => {
  const { relay, ask, served, statuses } = await openConnection();

  await ask(requestOf("GET /first"));
  await relay.failing(() => ask(requestOf("POST /orders", "Content-Length: 2\r\n\r\n{}")));
  await ask(requestOf("GET /last"));

  expect({ served, statuses: statuses() }).toEqual({ served: ["/first", "/last"], statuses: [200, 503, 200] });
  expect(relay.refusedKinds()).toEqual(["POST /orders"]);
});

test("a request whose head has reached the server is not refused, and its answer comes before the error of the next", async () => {
  const { relay, socket, served, statuses } = await openConnection();

  socket.write(requestOf("POST /orders", "Content-Length: 2\r\n\r\n"));
  await vi.waitUntil(() => served.length > 0, 20_000);
  await relay.failing(async () => {
    socket.write(`{}${requestOf("GET /next")}`);
    await vi.waitUntil(() => statuses().length === 2, 20_000);
  });

  expect({ served, statuses: statuses() }).toEqual({ served: ["/orders"], statuses: [200, 503] });
});

test("the answer to HEAD has no body, and a caller that asks for it gets a closed connection", async () => {
  const { relay, socket, ask, received } = await openConnection();
  const closed = once(socket, "close");

  await relay.failing(() => ask(requestOf("HEAD /", "Connection: close\r\n\r\n")));
  await closed;

  expect(received()).toMatch(/^HTTP\/1\.1 503 [^]*Connection: close\r\n\r\n$/);
});
