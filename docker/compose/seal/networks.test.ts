// Shows which addresses of a network belong to this machine, and must stay closed.
import type Docker from "dockerode";
import { expect, test } from "vitest";
import { networkOf } from "./networks.js";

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
