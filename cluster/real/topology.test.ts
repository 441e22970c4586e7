import { expect, test } from "vitest";
import { tinySystem } from "../../test/tiny-system/description.js";
import { nodeName, nodeNames } from "../names.js";
import type { System } from "../system.js";
import { mixesTraffic, nodeContext, peerPortsOf } from "./topology.js";

const node = nodeName("n1");
const contextOf = (more: Partial<System>) =>
  nodeContext(
    { ...tinySystem(), ...more },
    { listen: (host, port) => ({ host, port }), dial: (from, to, port) => ({ host: `${from}>${to}`, port }) },
    { node, nodes: nodeNames(2), dataDirectory: "/data", replication: 2, clusterId: "test" },
  );

test("equal numbers are one port", () => {
  const ports = { election: 4, client: 1, peer: 2, admin: 3, gossip: 2 };
  expect(peerPortsOf(ports)).toEqual([2, 4]);
  expect([ports, { ...ports, client: 2 }, { ...ports, admin: 4 }].map(mixesTraffic)).toEqual([false, true, true]);
});

test("a node gets no address that would lead around the links", () => {
  expect(() => contextOf({}).addressOf(nodeName("n2"), "client")).toThrow(`cannot dial each other's port "client"`);
  expect(() => contextOf({}).listenOn("election")).toThrow('has no port "election"');
});
