// What the executor of overlapping faults needs of a cluster beside its parts: its messages, and its state at this
// instant.
import type { NodeName } from "../../cluster/index.js";
import type { FaultAction } from "../faults/actions.js";
import type { Executor } from "./contract.js";
import type { Fault } from "../faults/index.js";
import type { NodeControl, NodeControlOptions } from "../faults/node-control.js";
import type { ClusterView } from "../faults/view.js";
import type { Observation } from "../faults/confirmation.js";
import type { Notice, Trigger } from "../triggers.js";

/** A fault with its targets. */
export interface Injection {
  readonly spec: Fault;
  readonly targets: readonly string[];
  readonly action: FaultAction;
}

/** Starts and records a fault. `cause` tells people what has set it off. The returned function ends the fault. */
export type BeginInjection = (injection: Injection | null, cause: string) => Promise<() => Promise<void>>;

/** When a trigger injects its fault, in ms since the load began, and for how long. */
export interface Moment {
  readonly nowMs: number;
  readonly forMs: number;
}

/** `open` holds the faults that were requested and are not yet seen to be over. */
export interface FaultHost extends Pick<Executor, "checker"> {
  nowNs(): number;
  /** The cluster as this fault finds it. */
  view(spec: Fault, open: Iterable<Injection>): ClusterView;
  /** Whether it can notice what the trigger waits for, and do what it asks. */
  takes(trigger: Trigger): boolean;
  /** What a trigger does to the node. Null if the node cannot take it now. */
  injectionOf(trigger: Trigger, node: NodeName, moment: Moment, open: Iterable<Injection>): Injection | null;
  /** Reports each message between nodes. Null stops that. */
  listen(notice: Notice | null): void;
  /** Looks at the targets after a step of a built-in fault. */
  observe(injection: Injection, step: "begin" | "end"): Observation | Promise<Observation>;
  /** One sentence for each problem that the final heal has left. */
  problemsAfterHeal(): Promise<readonly string[]>;
  /** The fault that is injected in place of a planned one. Default: that one. */
  substituteFor?(spec: Fault): Fault;
  /** Whether these nodes can take the fault, beyond what the view shows. Default: true. */
  allows?(spec: Fault, nodes: readonly NodeName[]): boolean;
  /** Plays faults of its own during the load. Resolves to the number that found no target. */
  play?(begin: BeginInjection, signal: AbortSignal): Promise<number>;
  /** Default: a `NodeControl`. */
  control?(options: NodeControlOptions): NodeControl;
}

/** Unlike the other faults, a membership change takes time, and may have to wait for the final heal. */
export const isChangeOfMembers = ({ kind }: Fault): boolean => kind.startsWith("member-");
