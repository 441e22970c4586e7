// What the faults of pods (extensions/kubernetes/pods/part.ts) share: their time limits, and the sign that a pod is back.
//
// Minos only begins these faults. Controllers and kubelets then stop, replace and restart pods at their own pace. So
// the evidence of a start never has a node's `state`, which would claim that the node stays down until the heal.
import type { NodeName, Platform } from "../../../cluster/index.js";
import type { Pods } from "../pods/part.js";
import { messageOf } from "../../../common/index.js";
import type { NoEffect } from "../../../history/index.js";
import {
  confirmGathered,
  confirmNodes,
  notYet,
  seenAtNode,
  type ClusterView,
  type Confirmation,
  type Observation,
} from "../../../nemesis/index.js";

/** The time for a controller to notice a change, for a kubelet's first back-offs, and for a few rounds of probes. */
export const reactionMs = 60_000;
/** Pods take seconds for each change, and each sample costs requests to the nodes. */
export const podPollMs = 250;

/** The longest wait until the pods of these nodes have ended. */
export function graceMsOf(pods: Pods, nodes: readonly NodeName[]): number {
  const periodsMs = nodes.map((node) => pods.podOf(node)?.gracePeriodMs ?? 0);
  return Math.max(0, ...periodsMs);
}

/** What the base must know about Kubernetes. `lost` aborts when Minos has lost control of the pods. */
export const platformOf = (pods: Pods, lost?: AbortSignal): Platform => ({
  timeToReplaceMs: (nodes) => graceMsOf(pods, nodes) + reactionMs,
  hasOperator: pods.hasOperator,
  lost,
});

/** A schedule is checked before its run, so only a cluster with pods gets these faults. */
export function podsIn({ parts }: ClusterView): Pods {
  if (parts?.pods === undefined) throw new Error("this cluster has no pods");
  return parts.pods;
}

/** Confirms that each node is ready by its own status, and also in the eyes of Kubernetes. */
export const confirmPodsReady = (pods: Pods, nodes: readonly NodeName[]): Confirmation =>
  confirmNodes(nodes, { processes: nodes, ready: nodes }, (node, sample) => {
    const pod = pods.podOf(node);
    const state = sample.processes.get(node)?.state ?? "unseen";
    const isPodReady = pod !== null && pod.isReady && !pod.isTerminating;

    return seenAtNode(isPodReady && state === "running" && sample.ready.get(node) === true, {
      state,
      ...(!isPodReady && { not_ready: "Kubernetes has no ready pod for it" }),
      extra: { pod: pod?.name ?? null, machine: pod?.machine ?? null },
    });
  });

/** Confirms by a probe that may reject, as it does while a node has no pod. */
export const confirmByProbe = (probe: () => Promise<Observation>): Confirmation => ({
  probes: () => ({ custom: () => probe().catch((error: unknown) => notYet({ missing: messageOf(error) })) }),
  evaluate: (sample) => sample.custom ?? notYet(),
});

/** Ends the wait for a fault that has turned out to change nothing. */
export const withoutEffect = (noEffect: NoEffect): Confirmation =>
  confirmGathered(() => ({ ...notYet({ no_effect: noEffect }), isFinal: true }));

/** Shared by all kinds of this folder. Kubernetes sets their pace, and the docs list them together. */
export const sharedByPodFaults = { subject: "Kubernetes", onlyByName: true, platformMs: 0 } as const;
