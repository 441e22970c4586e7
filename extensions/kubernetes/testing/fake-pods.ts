// A model of Kubernetes on top of the fake cluster. Its times exceed the executor's usual limits, as the real ones do.
// The nodes n1 and n4 share a machine, and so do n2 and n5, and n3 and n6.
import type { Cluster, NodeName } from "../../../cluster/index.js";
import type { PodObservation, Pods } from "../pods/part.js";
import type { VirtualTime } from "../../../nemesis/testing/virtual-time.js";

export const podTimesMs = { grace: 30_000, ready: 15_000, machineMissed: 45_000, operatorBack: 80_000 } as const;

const never = new AbortController().signal;

export function createFakePods({ nodes, processes }: Cluster, { nowMs, delay }: VirtualTime): Pods {
  const changes = new Map<NodeName, Partial<PodObservation>>();
  /** Since when each machine, or each pair of a node and a service, has been cut off. */
  const cutSinceMs = new Map<string, number>();
  let operatorKilledMs = -Infinity;

  const podOf = (node: NodeName): PodObservation => ({
    name: node,
    uid: `${node} at boot`,
    machine: `machine-${nodes.indexOf(node) % 3}`,
    isReady: true,
    isTerminating: false,
    gracePeriodMs: podTimesMs.grace,
    ...changes.get(node),
  });
  const change = (node: NodeName, fields: Partial<PodObservation>) => changes.set(node, { ...podOf(node), ...fields });
  const replicasOf = (node: NodeName) => (nodes.indexOf(node) < 3 ? nodes.slice(0, 3) : nodes.slice(3));
  const reachabilityOf = (key: string) => ({
    isReached: !cutSinceMs.has(key),
    droppedPackets: Number(cutSinceMs.has(key)),
  });

  async function setCut(key: string, isCut: boolean): Promise<void> {
    if (isCut) cutSinceMs.set(key, nowMs());
    else cutSinceMs.delete(key);
  }

  async function replace(replaced: readonly NodeName[]): Promise<void> {
    for (const node of replaced) {
      change(node, { isTerminating: true });
      await delay(podTimesMs.grace, never);

      await processes.kill(node);
      await processes.start(node);
      change(node, { uid: `${node} at ${nowMs()}`, isTerminating: false, isReady: false });

      await delay(podTimesMs.ready, never);
      change(node, { isReady: true });
    }
  }

  return {
    podOf,
    replicasOf,
    async remove(node) {
      void replace([node]);
      return "accepted";
    },
    async beginRollingRestart(node) {
      void replace(replicasOf(node));
      return replicasOf(node);
    },
    setCutOff: (node, service, isCut) => setCut(`${node} ${service}`, isCut),
    probe: async (node, service) => reachabilityOf(`${node} ${service}`),
    whyMachineIsSpared: () => null,
    setMachineCutOff: setCut,
    async probeMachine(machine) {
      const silentMs = nowMs() - (cutSinceMs.get(machine) ?? Infinity);
      return { ...reachabilityOf(machine), isReady: silentMs < podTimesMs.machineMissed };
    },
    hasOperator: true,
    async killOperator() {
      operatorKilledMs = nowMs();
    },
    async observeOperator() {
      const isReady = nowMs() - operatorKilledMs >= podTimesMs.operatorBack;
      return { containers: isReady ? [`after ${operatorKilledMs}`] : [], isReady };
    },
  };
}
