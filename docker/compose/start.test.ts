import type Docker from "dockerode";
import { expect, test } from "vitest";
import { hostOf } from "./start.js";

const joined = (addresses: Readonly<Record<string, string>>) => {
  const networks = Object.entries(addresses).map(([name, IPAddress]) => [name, { IPAddress }] as const);
  const inspection = { Id: "id", HostConfig: {}, NetworkSettings: { Networks: Object.fromEntries(networks) } };
  return inspection as Docker.ContainerInspectInfo;
};

test("a client in a container gets a server's address in the network that they share", () => {
  const services = new Map([
    ["app", joined({ back: "192.0.2.1", front: "198.51.100.1" })],
    ["tests", joined({ front: "198.51.100.2" })],
  ]);
  const hosts = ["tests", null].map((client) => hostOf("app", { services, filters: new Map() }, client));
  expect(hosts).toEqual(["198.51.100.1", "192.0.2.1"]);
});
