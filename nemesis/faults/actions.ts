// An action changes a cluster or its clients for a fault. It defines how the change begins and
// ends, and what confirms both at the targets. A successful call confirms nothing.
import type { Cluster, DirectedLink, NodeName } from "../../cluster/index.js";
import type { JsonValue } from "../../history/index.js";
import type { NodeControl } from "./node-control.js";
import type { Probes, Sample } from "./observe.js";
import type { Changing } from "./view.js";
import type { Confirmation } from "./confirmation.js";

/** What a confirmation knows when it starts. */
export interface Baseline {
  /** Samples from before the fault was requested; at least one. */
  readonly before: readonly Sample[];
  /** The last of them. */
  readonly last: Sample;
  /** How long a target must be seen unchanged. */
  readonly observationMs: number;
}

/** What one fault does to its targets. A call throws if the cluster does not support it. */
export interface Action {
  begin(cluster: Cluster, control: NodeControl): Promise<unknown>;
  end(cluster: Cluster, control: NodeControl): Promise<unknown>;
  /** The fields that `begin` has chosen. The history adds them to the fault, so that a plan can repeat it. */
  chosen?(): Readonly<Record<string, JsonValue | undefined>>;
  /** What to observe beforehand, for comparison. Default: the processes or the links. */
  readonly probesBefore?: Probes;
  /** Default: once. */
  readonly probesBeforeTimes?: number;
  /** Confirms the start. */
  confirmOn(baseline: Baseline): Confirmation;
  /** Confirms the end. `beforeHeal` is a sample from just before the heal. */
  confirmOff(baseline: Baseline, beforeHeal: Sample): Confirmation;

  /** Its start may take as long as the system needs to stop. */
  readonly beginsSlowly?: boolean;
  /** Its end may take as long as a node needs to boot. */
  readonly startsNodes?: true;
  /** Its calls take several steps, and may wait for a boot and an election between them. */
  readonly hasSteps?: true;
  /** Its end can be seen only while there is load. */
  readonly endsWithLoad?: true;
  /** A node may never serve again, or forget what it acknowledged. */
  readonly harmsDisks?: true;
  /** Its nodes join or leave a group. */
  readonly changes?: Changing;
  /** It is a request that leaves nothing to undo. `end` only gives up on the answer. */
  readonly isRequest?: true;
  /** It is confirmed only if the call succeeded. */
  readonly callMustSucceed?: true;
  /** The final heal cannot undo it. So the system need not recover unless it is seen to end. */
  readonly outlastsFinalHeal?: () => boolean;
  /** Whether its start, or its end, can be confirmed on unused links too. */
  isSeenOnUnusedLinks?(healed: boolean): boolean;
}

/** An action with the nodes or the links that it targets. */
export type FaultAction = Action &
  ({ readonly nodes: readonly NodeName[] } | { readonly links: readonly DirectedLink[] });

/** What to observe before an action begins, for comparison. */
export const probesBefore = (action: FaultAction): Probes =>
  action.probesBefore ?? ("nodes" in action ? { processes: action.nodes } : { links: true });

export const linksOf = (action: FaultAction): readonly DirectedLink[] => ("links" in action ? action.links : []);
