// Lets Minos' own packets pass the NetworkPolicies of a run: the connections of clients, which come from the agents, and
// the probes between the packet filters. Policies only ever add to what is allowed, so the user's stay as they are.
import type { V1LabelSelector } from "@kubernetes/client-node";
import { filterPort } from "../../../docker/compose/index.js";
import { admissionPort } from "../agent/program/protocol.js";
import { agentLabel, runLabel, type RunNamespace } from "../namespace.js";

interface PolicyScope {
  readonly podSelector: V1LabelSelector;
  readonly policyTypes: readonly string[];
}

const agents = { podSelector: { matchLabels: { [agentLabel]: "true" } } };
const anyPod = { podSelector: {} };
const filterPorts = ["TCP", "UDP"].map((protocol) => ({ protocol, port: filterPort }));

/** A policy forbids all else to the pods that it selects. So each new one selects only what is restricted already. */
export function policiesForMinos(existing: readonly PolicyScope[]): readonly object[] {
  if (existing.length === 0) return [];

  const rules = {
    ingress: [{ from: [agents] }, { from: [anyPod], ports: filterPorts }],
    egress: [{ to: [anyPod], ports: filterPorts }],
  };
  const additions = existing.map(({ podSelector, policyTypes }) => ({ podSelector, policyTypes, ...rules }));
  return [...additions, { ...agents, policyTypes: ["Egress"], egress: [{}] }];
}

const agentsPolicyName = "minos-agents";
const policiesPath = (namespace: string): string =>
  `/apis/networking.k8s.io/v1/namespaces/${namespace}/networkpolicies`;

/** Call this before the user's policies exist. The API server must reach the agents' webhook, and they must reach DNS. */
export async function admitCallsOfAgents({ api, name }: RunNamespace): Promise<void> {
  const ingress = [{ ports: [{ protocol: "TCP", port: admissionPort }] }];
  const spec = { ...agents, policyTypes: ["Ingress", "Egress"], ingress, egress: [{}] };
  await api.call("POST", policiesPath(name), {
    metadata: { name: agentsPolicyName, labels: { [runLabel]: name } },
    spec,
  });
}

/** Call this when the pods are ready, because an operator may make policies too. */
export async function admitMinos({ api, name }: RunNamespace): Promise<void> {
  const path = policiesPath(name);
  const existing = await api.list<{ readonly spec: PolicyScope }>(
    `${path}?fieldSelector=metadata.name!=${agentsPolicyName}`,
  );

  for (const spec of policiesForMinos(existing.map((policy) => policy.spec)))
    await api.call("POST", path, { metadata: { generateName: "minos-", labels: { [runLabel]: name } }, spec });
}
