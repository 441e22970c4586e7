// The part of a cluster whose nodes are the pods of a Kubernetes. Like those in cluster/parts.ts, it has methods that change
// something, and methods with which a fault confirms the change.
//
// Kubernetes calls its machines nodes. Minos does not: a node is a member of the system under test, and keeps its name
// when a controller replaces its pod, also on another machine.
import type { NodeName } from "../../../cluster/index.js";

/**
 * `delete` gives a pod its grace period. `force` removes it from the API server at once, so that its successor may start
 * while it still runs. `evict` is a `delete` that a disruption budget may refuse.
 */
export type PodRemoval = "delete" | "force" | "evict";

/** The services of Kubernetes from which a pod can be cut off. */
export const platformServices = ["api-server", "dns"] as const;
export type PlatformService = (typeof platformServices)[number];

export interface PodObservation {
  readonly name: string;
  /** Tells a pod from its successor, which may have the same name. */
  readonly uid: string;
  /** Null until the scheduler has placed the pod. */
  readonly machine: string | null;
  readonly isReady: boolean;
  readonly isTerminating: boolean;
  /** How long the pod may take to end after a fault has removed it. Minos shortens a long period. */
  readonly gracePeriodMs: number;
}

/** What a test connection from a pod or a machine has shown. */
export interface Reachability {
  readonly isReached: boolean;
  /** The packets that the current cut has dropped, or 0 if there is none. */
  readonly droppedPackets: number;
}

export interface OperatorObservation {
  /** The ids of the operator's containers that have a live process. */
  readonly containers: readonly string[];
  /** Whether all its pods run and are ready. */
  readonly isReady: boolean;
}

export interface Pods {
  /** The node's current pod, as the API server has last told it. Null while the node has none. */
  podOf(node: NodeName): PodObservation | null;
  /** Removes the node's pod, without waiting for its end. Its controller makes a new one as soon as it likes. */
  remove(node: NodeName, how: PodRemoval): Promise<"accepted" | "refused">;
  /**
   * Begins to replace the pods of the node's StatefulSet, Deployment or custom resource one after another, and returns
   * all nodes that will get a new pod. The replacement goes on by itself, as fast as the new pods get ready.
   */
  beginRollingRestart(node: NodeName): Promise<readonly NodeName[]>;
  /** The nodes that `beginRollingRestart` would return. They are known before the boot. */
  replicasOf(node: NodeName): readonly NodeName[];

  /** Drops the packets between the node and a service, or ends that. The cut also applies to the node's later pods. */
  setCutOff(node: NodeName, service: PlatformService, isCut: boolean): Promise<void>;
  /** Tries a connection from the node's pod, which takes up to a second. Rejects while the node has no pod. */
  probe(node: NodeName, service: PlatformService): Promise<Reachability>;

  /** Why this machine must not be cut off, such as that it runs the control plane. Null if it may. */
  whyMachineIsSpared(machine: string): string | null;
  /**
   * Cuts a machine off from all others and from the control plane, or ends that. Its pods still reach each other, and
   * their clients still reach them.
   */
  setMachineCutOff(machine: string, isCut: boolean): Promise<void>;
  /** Tries a connection from the machine to the API server. `isReady` is what Kubernetes thinks of the machine. */
  probeMachine(machine: string): Promise<Reachability & { readonly isReady: boolean }>;

  /** Whether an operator manages the nodes, even if Minos may not kill it. That is known before the boot. */
  readonly hasOperator: boolean;
  /** Kills the operator's containers with SIGKILL. Their kubelets start them again. */
  killOperator(): Promise<void>;
  observeOperator(): Promise<OperatorObservation>;
}

declare module "../../../cluster/index.js" {
  interface Parts {
    readonly pods: Pods;
  }
}
