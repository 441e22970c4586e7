// Shows which addresses of a network belong to this machine, and which networks must stay closed.
import type Docker from "dockerode";
import { expect, test } from "vitest";
import type { Service } from "../file/model.js";
import { networkOf, networksOpenTo, type Network } from "./networks.js";

test.each([
  [{ Subnet: "10.208.3.0/24" }, "10.208.3.1", "10.208.3.255"],
  [{ Subnet: "10.5.0.0/16", Gateway: "10.5.0.254" }, "10.5.0.254", "10.5.255.255"],
  [{ Subnet: "10.5.0.0/16", IPRange: "10.5.7.0/24" }, "10.5.7.0", "10.5.255.255"],
  [{ Subnet: "fd00:1::/64" }, "fd00:1::1", null],
  [{ Subnet: "fd00:1::/64", Gateway: "fd00:1::9/64" }, "fd00:1::9", null],
])("in the range %j, this machine has %s", (range, gateway, broadcast) => {
  const inspection = { Name: "net", Driver: "bridge", Internal: false, IPAM: { Config: [range] } };

  const { ranges } = networkOf(inspection as Docker.NetworkInspectInfo);

  expect(ranges).toEqual([{ subnet: range.Subnet, gateway, broadcast }]);
});

test.each<[Service, readonly string[]]>([
  [{ networks: { own: null } }, ["own"]],
  [{ networks: { lan: null } }, ["own", "lan"]],
  [{ network_mode: "default" }, ["own", "bridge"]],
])("a network outside the run is open only to the services that join it, so %j reaches %j", (service, names) => {
  const named = (name: string): Network => ({ name, ranges: [], leadsToHost: true });
  const model = { name: "shop", services: {}, networks: { own: {}, lan: { external: true } } };
  const networks = { own: named("own"), lan: named("lan") };

  const open = networksOpenTo(service, model, networks, new Map([["bridge", named("bridge")]]));

  expect(open.map(({ name }) => name)).toEqual(names);
});
