// The relays of a client in a container. This process stands for the service, and no engine is needed.
import { once } from "node:events";
import { createServer, type AddressInfo } from "node:net";
import type Docker from "dockerode";
import { expect, onTestFinished, test, vi } from "vitest";
import { nodeName, type Address, type Relay } from "../../cluster/index.js";
import type { Filter } from "./packet-filter/filter.js";
import { relaysTo } from "./relays.js";

async function openPort(host: string): Promise<number> {
  const server = createServer().listen(0, host);
  onTestFinished(() => void server.close());
  await once(server, "listening");
  return (server.address() as AddressInfo).port;
}

test.runIf(process.platform === "linux")("each port that a client can reach leads to its own relay", async () => {
  const [main, second, hidden] = await Promise.all([openPort("0.0.0.0"), openPort("0.0.0.0"), openPort("127.0.0.1")]);
  const container = { State: { Pid: process.pid }, NetworkSettings: { Networks: { one: { Gateway: "192.0.2.1" } } } };
  const services = new Map(["n1", "app"].map((name) => [name, container as unknown as Docker.ContainerInspectInfo]));
  const filter = { request: vi.fn<Filter["request"]>(async () => []), close: () => undefined };
  const relay = { listen: async ({ port }: Address, { host }: Address) => ({ host, port: port + 1 }) };
  const relayTo = relaysTo({ services, filters: new Map() }, { name: "app", filter });
  const { host, port } = await relayTo(relay as unknown as Relay, nodeName("n1"), { host: "192.0.2.2", port: main });
  const [request, from, to, ...rules] = filter.request.mock.lastCall ?? [];
  expect([request, from, to, port]).toEqual(["redirect", host, "192.0.2.1", main]);
  expect(rules).toEqual(expect.arrayContaining([`${main}:${main + 1}`, `${second}:${second + 1}`]));
  expect(rules).not.toContain(`${hidden}:${hidden + 1}`);
});
