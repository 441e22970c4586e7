// Shows which addresses the pods of a run may reach, and which refusals the user hears of.
import type { V1EndpointSlice, V1Pod, V1Service } from "@kubernetes/client-node";
import { expect, test } from "vitest";
import type { Destination } from "../agent/program/protocol.js";
import { OwnAddresses } from "./own-addresses.js";

const podAt = (uid: string, ...addresses: readonly string[]): V1Pod => ({
  metadata: { uid },
  status: { podIPs: addresses.map((ip) => ({ ip })) },
});

const serviceAddress = "10.96.0.9";
const serviceWith = (selector?: Record<string, string>): V1Service => ({
  metadata: { name: "db" },
  spec: { clusterIPs: [serviceAddress], ...(selector && { selector }) },
});

const sliceTo = (address: string, managedBy = "somebody"): V1EndpointSlice => ({
  metadata: { labels: { "kubernetes.io/service-name": "db", "endpointslice.kubernetes.io/managed-by": managedBy } },
  addressType: "IPv4",
  endpoints: [{ addresses: [address], targetRef: { kind: "Pod", namespace: "run" } }],
  ports: [{ port: 5432 }],
});

function runWith(
  services: readonly V1Service[],
  slices: readonly V1EndpointSlice[],
  allowed: readonly Destination[] = [],
) {
  const own = new OwnAddresses({
    namespace: "run",
    services: () => services,
    slices: () => slices,
    allowedOutside: () => allowed,
  });
  own.addPod(podAt("first", "10.244.1.2"));
  return own;
}

const openIn = (own: OwnAddresses) => own.reach.open.map(({ address }) => address);
const refusalAt = (address: string) => ({ address, port: 80, protocol: "tcp" }) as const;

test("the address of a pod that is gone is closed in silence, until a new pod of the run gets it", () => {
  const own = runWith([], []);
  own.addPod(podAt("second", "10.244.2.2", "fd00::2"));

  own.removePod("second");
  expect(own.reach).toEqual({ open: [{ address: "10.244.1.2", port: null }], silent: ["10.244.2.2", "fd00::2"] });

  own.addPod(podAt("third", "10.244.2.2"));
  expect(openIn(own)).toEqual(["10.244.1.2", "10.244.2.2"]);
  expect(own.reach.silent).toEqual(["fd00::2"]);
});

const selector = { app: "db" };
const outside = "192.0.2.7";

test.each<[string, boolean, V1Service, readonly V1EndpointSlice[], Destination[]?]>([
  ["a selector and no endpoints yet", true, serviceWith(selector), []],
  [
    "a pod that only Kubernetes knows yet",
    true,
    serviceWith(selector),
    [sliceTo("10.244.3.3", "endpointslice-controller.k8s.io")],
  ],
  ["an endpoint that its leader has written", true, serviceWith(), [sliceTo("10.244.1.2")]],
  [
    "an endpoint in an allowed range",
    true,
    serviceWith(),
    [sliceTo(outside)],
    [{ address: "192.0.2.0/24", port: 5432 }],
  ],
  ["neither a selector nor endpoints", false, serviceWith(), []],
  ["an endpoint outside", false, serviceWith(), [sliceTo(outside)]],
  [
    "a selector and a further endpoint outside",
    false,
    serviceWith(selector),
    [sliceTo("10.244.1.2"), sliceTo(outside)],
  ],
  [
    "an endpoint that is allowed only at another port",
    false,
    serviceWith(),
    [sliceTo(outside)],
    [{ address: outside, port: 443 }],
  ],
])("whether a Service with %s is open is %s", (_, isOpen, service, slices, allowed) => {
  expect(openIn(runWith([service], slices, allowed)).includes(serviceAddress)).toBe(isOpen);
});

test("a refusal at a Service that leads outside names the endpoint", () => {
  const own = runWith([serviceWith()], [sliceTo(outside)]);

  expect(own.targetsOf(refusalAt(serviceAddress))).toEqual([{ address: outside, port: 5432 }]);
});

test("a call of the run's own new pod or Service is no refusal of a place outside", () => {
  const own = runWith([serviceWith()], []);

  expect(own.targetsOf(refusalAt("10.244.1.2"))).toEqual([]);
  expect(own.targetsOf(refusalAt(serviceAddress))).toEqual([]);
  expect(own.targetsOf(refusalAt(outside))).toEqual([{ address: outside, port: 80 }]);
});
