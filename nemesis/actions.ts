// An action changes a cluster or its clients for a fault. It defines how the change begins and
// ends, and what confirms both at the targets. A successful call confirms nothing.
import type { Canary, Cluster, NodeName } from "../cluster/index.js";
import type { NodeControl, RolledBack } from "./node-control.js";
import type { Looks, Sample } from "./observe.js";
import type { Watcher } from "./watcher.js";

/** What a watcher knows when it starts. */
export interface Seen {
  /** Samples from before the fault was requested; at least one. */
  readonly before: readonly Sample[];
  /** The last of them. */
  readonly last: Sample;
  /** How long a target must be seen unchanged. */
  readonly observationMs: number;
  /** Two states of each disk that was set back. */
  readonly rolledBack: ReadonlyMap<NodeName, RolledBack>;
  /** What each disk showed after its latest power cut. */
  readonly canaries: ReadonlyMap<NodeName, Canary>;
}

/** The rules of one action. A call throws if the cluster does not support it. */
export interface Action<A> {
  begin(action: A, cluster: Cluster, control: NodeControl): Promise<unknown>;
  end(action: A, cluster: Cluster, control: NodeControl): Promise<unknown>;
  /** What to observe beforehand, for comparison. Default: the processes or the links. */
  looksBefore?(action: A): Looks;
  /** Default: once. */
  readonly looksBeforeTimes?: number;
  /** Confirms the start. */
  watchOn(action: A, seen: Seen): Watcher;
  /** Confirms the end. `beforeHeal` is a sample from just before the heal. */
  watchOff(action: A, seen: Seen, beforeHeal: Sample): Watcher;

  /** Whether it may take as long as the system needs to stop. */
  beginsSlowly?(action: A): boolean;
  /** Its end may take as long as a node needs to boot. */
  readonly startsNodes?: true;
  /** Its calls take several steps, and may wait for a boot and an election between them. */
  readonly hasSteps?: true;
  /** Its end can be seen only while there is load. */
  readonly endsWithLoad?: true;
  /** A node may never serve again, or forget what it acknowledged. */
  readonly harmsDisks?: true;
  /** It is confirmed only if the call succeeded. */
  readonly callMustSucceed?: true;
  /** Whether its start, or its end, can be confirmed on unused links too. */
  isSeenOnUnusedLinks?(action: A, healed: boolean): boolean;
}
