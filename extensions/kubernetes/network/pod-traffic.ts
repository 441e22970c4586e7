// Shows the traffic of the pods of a run (cluster/traffic.ts). An agent reads the tables in the network of each pod.
import type { V1Pod } from "@kubernetes/client-node";
import { trafficTables, type WatchedContainer } from "../../../cluster/index.js";
import { isUsualCaller } from "../../../docker/compose/index.js";
import type { Agents } from "../agent/agents.js";
import { machineOf, mainContainerOf, nameOf, uidOf } from "../pods/pod-facts.js";
import { addressesOf, type PodLinksOptions } from "./pod-links.js";

export function watchedPods({ nodes, agents, podOf, pods, services }: PodLinksOptions): readonly WatchedContainer[] {
  const nodeByUid = new Map(nodes.map((node) => [uidOf(podOf(node) ?? {}), node]));
  const running = pods().filter(({ spec, status }) => status?.phase === "Running" && spec?.hostNetwork !== true);

  return running.map((pod) => ({
    name: nodeByUid.get(uidOf(pod)) ?? nameOf(pod),
    addresses: [...addressesOf(pod, pods(), services()).values()],
    isUsualCaller: isUsualCaller(nameOf(pod), mainContainerOf(pod)?.image),
    readTables: () => readTables(pod, agents),
  }));
}

/** No agent is started just for this. The connections of a pod that has none are known from their other ends. */
async function readTables(pod: V1Pod, agents: Agents): Promise<string> {
  const agent = agents.connected.find(({ machine }) => machine === machineOf(pod));
  if (agent === undefined) return "";

  // The agent's machine may be cut off.
  return agent.ask("readNetworkTables", uidOf(pod), trafficTables).catch(() => "");
}
