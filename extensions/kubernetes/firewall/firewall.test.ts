// Shows that a run does not go on where Minos cannot confine its pods. The API server and the agent are functions here.
import { createPrivateKey, X509Certificate } from "node:crypto";
import type { V1Pod } from "@kubernetes/client-node";
import { expect, onTestFinished, test, vi } from "vitest";
import { UsageError } from "../../../common/index.js";
import { inVirtualTime } from "../../../test/testing/clock.js";
import { patchFor } from "../agent/program/admission.js";
import { parseRecords } from "../../../docker/compose/seal/firewall-rules.js";
import { gateName } from "../agent/program/protocol.js";
import { ApiError } from "../api.js";
import { selfSignedCertificate } from "./certificate.js";
import { Firewall, type FirewallOptions } from "./firewall.js";

const podAtGate = {
  metadata: { name: "db-0", uid: "1" },
  spec: { nodeName: "machine-1", initContainers: [{ name: gateName }], containers: [] },
  status: {
    podIPs: [{ ip: "10.244.1.2" }],
    initContainerStatuses: [{ name: gateName, containerID: "containerd://gate", state: { running: {} } }],
  },
} as unknown as V1Pod;

interface World {
  readonly call?: (method: string, path: string) => unknown;
  readonly ask?: (query: string) => unknown;
}

function firewallIn({ call = () => podAtGate, ask = () => undefined }: World) {
  const queries: string[] = [];
  const failures: string[] = [];
  const agent = {
    machine: "machine-1",
    facts: { apiServer: { host: "10.96.0.1", port: 443 }, nameServers: [] },
    async ask(query: string) {
      queries.push(query);
      return ask(query);
    },
  };
  const api = { call: async (method: string, path: string) => call(method, path), list: async () => [] };

  const firewall = new Firewall({
    namespace: { api, name: "run", path: "/run" },
    installation: { agentImage: "agent", allowedHosts: [], outsideHosts: [], operator: null },
    agents: { connected: [agent], on: async () => agent, startFirst: async () => agent },
    services: () => [],
    slices: () => [],
    memberOf: () => undefined,
    onFailure: ({ message }: Error) => failures.push(message),
  } as unknown as FirewallOptions);
  onTestFinished(() => firewall.close());
  return { firewall, queries, failures, start: () => inVirtualTime(firewall.start(new AbortController().signal)) };
}

const asksForConsent = { hint: expect.stringContaining("--allow open-network") };

test("without the right to register a webhook, the run needs a consent", async () => {
  const { start } = firewallIn({
    call: (method) => (method === "POST" ? Promise.reject(new ApiError(403, "forbidden", "ask doctor")) : {}),
  });

  const error: unknown = await start().catch((reason: unknown) => reason);

  expect(error).toBeInstanceOf(UsageError);
  expect(error).toMatchObject(asksForConsent);
});

test("a cluster that accepts the webhook and does not call it gets no pods", async () => {
  const { start } = firewallIn({ call: () => ({ spec: { containers: [] } }) });

  await expect(start()).rejects.toMatchObject({ message: expect.stringContaining("does not call"), ...asksForConsent });
});

test.each([
  ["has the network of its machine", { initContainers: [{ name: gateName }], hostNetwork: true }],
  [`does not begin with ${gateName}`, { initContainers: [{ name: "injected" }, { name: gateName }] }],
])("a pod that %s ends the run", (reason, spec) => {
  const { firewall, queries } = firewallIn({});

  expect(() => firewall.seePod({ spec: { containers: [], ...spec } }, false)).toThrow(reason);
  expect(queries).toEqual([]);
});

test("a gate opens once, after its pod has a firewall that knows the run's addresses", async () => {
  const { firewall, queries } = firewallIn({});

  firewall.seePod(podAtGate, false);
  firewall.seePod(podAtGate, false);
  await vi.advanceTimersByTimeAsync(1_000);

  expect(queries.slice(queries.indexOf("addFirewall"))).toEqual(["addFirewall", "setReach", "openGate"]);
});

const failingAt = (failing: string): World => ({
  ask: (query) => (query === failing ? Promise.reject(new Error("no such match")) : undefined),
});

test("a pod that gets no firewall stays at its gate, and ends the run", async () => {
  const { firewall, queries, failures } = firewallIn(failingAt("addFirewall"));

  firewall.seePod(podAtGate, false);
  await vi.advanceTimersByTimeAsync(11_000);

  expect(queries).not.toContain("openGate");
  expect(failures).toEqual([expect.stringContaining("db-0 gets no firewall: no such match")]);
});

test("a pod that is deleted at its gate is no failure", async () => {
  const { firewall, failures } = firewallIn(failingAt("addFirewall"));

  firewall.seePod(podAtGate, false);
  await vi.advanceTimersByTimeAsync(1_000);
  firewall.seePod(podAtGate, true);
  await vi.advanceTimersByTimeAsync(11_000);

  expect(failures).toEqual([]);
});

test("a pod that removes its firewall ends the run", async () => {
  const removed = [{ podUid: "1", isInPlace: false, refusals: [] }];
  const { firewall, failures } = firewallIn({ ask: (query) => (query === "readFirewalls" ? removed : undefined) });
  firewall.seePod(podAtGate, false);

  await firewall.collectRefusals();

  expect(failures).toEqual([expect.stringContaining("db-0 has removed its firewall")]);
});

test("the gate comes first, also after another webhook, and asks for no more than the pod does", () => {
  const resources = { requests: { cpu: "1" }, limits: { cpu: "1" } };
  const containers = [{ name: "main", resources }];
  const injected = { name: "injected" };

  expect(patchFor({ containers, initContainers: [injected] }, "agent")).toMatchObject([
    { value: [{ name: gateName, image: "agent", resources }, injected] },
  ]);
  expect(patchFor({ containers, initContainers: [injected, { name: gateName }] }, "agent")).toMatchObject([
    { value: [{ name: gateName }, injected] },
  ]);
});

test("the webhook's certificate is signed by its own key, and names only its host", () => {
  const { certificate, key } = selfSignedCertificate("hook.run.svc");
  const parsed = new X509Certificate(certificate);

  expect(parsed.verify(parsed.publicKey)).toBe(true);
  expect(parsed.checkPrivateKey(createPrivateKey(key))).toBe(true);
  expect(parsed.subjectAltName).toBe("DNS:hook.run.svc");
});

test("the kernel's records give addresses in the form in which Kubernetes writes them", () => {
  const ipv6 = "7 0000:0000:0000:0000:0000:0000:0000:0000:0->fd09:0000:0000:0000:0000:0000:0000:0002:8125 1 1 1\n";

  expect(parseRecords(`7 0.0.0.0:0->10.9.0.2:80 1 1 1\n${ipv6}`, "udp")).toEqual([
    { address: "10.9.0.2", port: 80, protocol: "udp" },
    { address: "fd09::2", port: 8125, protocol: "udp" },
  ]);
});
