// An action is what one fault does once its targets are known. The definition of a kind of fault (`definition.ts`)
// creates it, and an executor calls it in this order:
//
//   sample the targets -> begin -> confirmOn -> the fault lasts -> sample the targets -> end -> confirmOff
//
// `begin` and `end` change the cluster or its clients. The success of such a call does not prove that the fault is on
// or off. So `confirmOn` and `confirmOff` each return a *confirmation* (`confirmation.ts`), which judges *samples*:
// readings of the targets' processes and links (`observe.ts`).
import { linkName, type Cluster, type DirectedLink, type NodeName } from "../../cluster/index.js";
import type { JsonValue } from "../../history/index.js";
import type { NodeControl } from "./node-control.js";
import type { Probes, Sample } from "./observe.js";
import type { Changing } from "./view.js";
import type { Confirmation } from "./confirmation.js";

/** The state of the targets before the fault, with which a confirmation compares later samples. */
export interface Baseline {
  /** Samples from before the fault was requested; at least one. */
  readonly before: readonly Sample[];
  /** The last sample of `before`. */
  readonly last: Sample;
  /** How long a target must be seen unchanged, such as the byte count of a cut link. */
  readonly observationMs: number;
}

/** What one fault does to its targets. `begin` and `end` throw if the cluster does not support what they need. */
export interface Action {
  /** Injects the fault. */
  begin(cluster: Cluster, control: NodeControl): Promise<unknown>;
  /**
   * The fault lasts until this resolves, and takes its `for_ms` only as a guide. It must resolve soon once `stopped` aborts. A step of an
   * exact sequence keeps to its times, and does not call this.
   */
  untilDone?(stopped: AbortSignal): Promise<void>;
  /** Heals the fault. It is also called if `begin` has failed, or was not confirmed. */
  end(cluster: Cluster, control: NodeControl): Promise<unknown>;
  /**
   * The fields of the fault that the plan left open and `begin` has chosen, such as the file to damage. The history
   * adds them to the fault, so that a later run can repeat it exactly.
   */
  chosen?(): Readonly<Record<string, JsonValue | undefined>>;
  /**
   * What is read for the samples from before the fault and before the heal. Default: the state of the target nodes'
   * processes or, for a fault of links, the counts of all links.
   */
  readonly probesBefore?: Probes;
  /** How many samples are taken before the fault. Default: 1. */
  readonly probesBeforeTimes?: number;
  /** Confirms the start. */
  confirmOn(baseline: Baseline): Confirmation;
  /** Confirms the end. `beforeHeal` is a sample from just before the heal. */
  confirmOff(baseline: Baseline, beforeHeal: Sample): Confirmation;

  /** Whether the start may take as long to confirm as the system needs for an orderly stop. */
  readonly beginsSlowly?: boolean;
  /** `end` starts nodes, so its confirmation may take as long as a boot. */
  readonly startsNodes?: true;
  /** How long the start may take to show, if something else than the system sets its pace, as Kubernetes does. */
  readonly timeToBeginMs?: number;
  /** How long the end of such a fault may take to show. `bootMs` is the time limit of one node's boot. */
  readonly timeToEndMs?: (bootMs: number) => number;
  /** The time between two samples, for a fault whose confirmations take so long that the usual pace would be a load. */
  readonly pollMs?: number;
  /** Whether Kubernetes has noticed the loss of the machine that the fault has cut off. The call never rejects. */
  readonly isMachineMissed?: () => Promise<boolean>;
  /** `begin` and `end` do several things in a row, and may wait for a boot and an election. So they get more time. */
  readonly hasSteps?: true;
  /** The end of the fault can be seen only while the clients send operations. */
  readonly endsWithLoad?: true;
  /** A target may never serve again, or forget what it acknowledged. Such faults are kept to a minority of a group. */
  readonly harmsDisks?: true;
  /** The membership change that the targets undergo, if any. */
  readonly changes?: Changing;
  /** The fault is a request to the system, and leaves nothing to undo. `end` only stops waiting for the answer. */
  readonly isRequest?: true;
  /** The start counts as confirmed only if `begin` has succeeded too, because the samples cannot show all of it. */
  readonly callMustSucceed?: true;
  /**
   * Whether the fault would survive the final heal, in which the cluster undoes the usual faults at the end of a run.
   * If so, and if the fault's own end was not confirmed, the system is not blamed for failing to recover.
   */
  readonly outlastsFinalHeal?: () => boolean;
  /**
   * Whether the start, or with `healed` the end, can be confirmed even on links that carry no traffic. If not, the
   * executor leaves such links out of the confirmation (`unused-links.ts`).
   */
  isSeenOnUnusedLinks?(healed: boolean): boolean;
}

/** An action with the nodes or the links that it targets. */
export type FaultAction = Action &
  ({ readonly nodes: readonly NodeName[] } | { readonly links: readonly DirectedLink[] });

/** What to observe before an action begins, for comparison. */
export const probesBefore = (action: FaultAction): Probes =>
  action.probesBefore ?? ("nodes" in action ? { processes: action.nodes } : { links: true });

/** The links that an action targets. An action on nodes has none. */
export const linksOf = (action: FaultAction): readonly DirectedLink[] => ("links" in action ? action.links : []);

/** Whether two actions hold the same node or link. A request to the system holds nothing. */
export function shareTargets(one: FaultAction, other: FaultAction): boolean {
  if (one.isRequest === true || other.isRequest === true) return false;
  if ("nodes" in one && "nodes" in other) return one.nodes.some((node) => other.nodes.includes(node));

  const names = new Set(linksOf(one).map(linkName));
  return linksOf(other).some((link) => names.has(linkName(link)));
}
