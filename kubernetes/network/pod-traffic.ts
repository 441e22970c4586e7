// Shows the traffic of the pods of a run (cluster/traffic.ts). An agent reads the tables in the network of each pod.
import { text } from "node:stream/consumers";
import { setTimeout as elapse } from "node:timers/promises";
import type { V1Pod } from "@kubernetes/client-node";
import { trafficTables, type WatchedContainer } from "../../cluster/index.js";
import { isUsualCaller } from "../../cluster/roles/index.js";
import type { Agents } from "../agent/agents.js";
import { machineOf, mainContainerOf, nameOf, uidOf } from "../pods/pod-facts.js";
import { addressesOf, type PodLinksOptions } from "./pod-links.js";

const answerWithinMs = 5_000;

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

  const command = ["cat", ...trafficTables.map((table) => `/proc/net/${table}`)];
  try {
    const stream = agent.multiplexer.open({ type: "run", network: { podUid: uidOf(pod) }, command });
    const timedOut = elapse(answerWithinMs, "", { ref: false });
    return await Promise.race([text(stream), timedOut]).finally(() => stream.destroy());
  } catch {
    // The pod or its agent has just gone away.
    return "";
  }
}
