// Minos refuses the faults that would hit more than their target, or less, and restricts no pod by its own policies.
import { expect, test } from "vitest";
import { whySpared } from "./cuts.js";
import { assertFilterable } from "./pod-links.js";
import { policiesForMinos } from "./policies.js";

const worker = { metadata: { name: "worker" } };

test("a machine that the API server dials directly may be cut off", () => {
  expect(whySpared(worker, { locallyDialledPorts: [41_000] })).toBeNull();
});

test("a machine whose kubelet is reached through a tunnel is spared", () => {
  expect(whySpared(worker, { locallyDialledPorts: [10_250] })).toContain("tunnel");
});

test("a machine of the control plane is spared", () => {
  const machine = { metadata: { name: "first", labels: { "node-role.kubernetes.io/control-plane": "" } } };

  expect(whySpared(machine, { locallyDialledPorts: [] })).toBe("first runs the control plane");
});

test("a pod in its machine's network cannot be a node", () => {
  expect(() => assertFilterable({ spec: { hostNetwork: true, containers: [] } })).toThrow("would hit others");
});

test("a pod that also has an IPv6 address cannot be a node", () => {
  expect(() => assertFilterable({ status: { podIPs: [{ ip: "192.0.2.1" }, { ip: "2001:db8::1" }] } })).toThrow("IPv6");
});

test("a namespace without policies gets none", () => {
  expect(policiesForMinos([])).toEqual([]);
});

test("an added policy restricts only the pods and the directions that were restricted before", () => {
  const scope = { podSelector: { matchLabels: { app: "db" } }, policyTypes: ["Ingress"] };

  expect(policiesForMinos([scope])).toMatchObject([scope, { policyTypes: ["Egress"], egress: [{}] }]);
});
