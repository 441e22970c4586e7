import { once } from "node:events";
import { type ServerHttp2Stream, createServer, type ServerHttp2Session } from "node:http2";
import type { AddressInfo } from "node:net";
import { expect, onTestFinished, test } from "vitest";
import { until } from "../../../cluster/testing/until.js";
import { leaseChannel, type Lease } from "./leases.js";

/** A server that echoes each request, and so many leases of it. */
async function scene(count: number) {
  const sessions = new Set<ServerHttp2Session>();
  const server = createServer()
    .on("session", (session) => sessions.add(session.on("close", () => sessions.delete(session))))
    .on("stream", (stream: ServerHttp2Stream) => {
      stream.on("error", () => undefined).respond({ ":status": 200 }, { waitForTrailers: true });
      stream.once("wantTrailers", () => stream.sendTrailers({ "grpc-status": "0" })).pipe(stream);
    });
  await once(server.listen(0, "127.0.0.1"), "listening");
  const leases: Lease[] = [];
  const take = async (): Promise<Lease> => {
    const address = { host: "127.0.0.1", port: (server.address() as AddressInfo).port };
    const lease = await leaseChannel(address, new AbortController().signal);
    leases.push(lease);
    return lease;
  };
  onTestFinished(() => {
    for (const lease of leases) lease.close();
    server.close();
  });
  return { sessions, take, leases: await Promise.all(Array.from({ length: count }, take)) };
}

const echo = async ({ channel }: Lease, text: string): Promise<string> =>
  (await channel.call("/test.Echo/Say", [[1, text]])).text(1);

test("a few clients get a channel each", async () => {
  const { leases } = await scene(12);
  expect(new Set(leases.map(({ channel }) => channel)).size).toBe(12);
  expect(leases.every((lease) => lease.isOpen())).toBe(true);
});

test("many clients move to one channel, and each gets its own answer there", async () => {
  const { leases, take, sessions } = await scene(20);
  const moved = await Promise.all(leases.map(async (lease) => (lease.isOpen() ? lease : (lease.close(), take()))));
  await until("the other connections have ended", () => sessions.size === 1);
  const texts = moved.map((_, at) => `client ${at}`);
  expect(await Promise.all(moved.map((lease, at) => echo(lease, `client ${at}`)))).toEqual(texts);
});

test("a shared channel outlives a client that leaves, takes no further one, and ends with its last", async () => {
  const { leases, take, sessions } = await scene(14);
  const [leaving, staying] = leases.slice(12) as [Lease, Lease];
  leaving.close();
  expect(await echo(staying, "still here")).toBe("still here");
  const next = await take();
  expect(next.channel).not.toBe(staying.channel);
  for (const lease of [...leases, next]) lease.close();
  await until("all connections have ended", () => sessions.size === 0);
});
