// What the executor of overlapping faults (`overlapping.ts`) needs beyond the ordinary `Cluster`.
//
// That executor acts within a millisecond, so it cannot poll. A "fault host" is a cluster whose messages pass through
// Minos and whose state can be read at once. There are two: the simulation (`world-host.ts`), and the network
// of Maelstrom programs (`extensions/maelstrom/rough/fault-host.ts`).
import type { NodeName } from "../../../cluster/index.js";
import type {
  ClusterView,
  Executor,
  FaultAction,
  ListedFault,
  NodeControl,
  NodeControlOptions,
  Notice,
  Observation,
  Trigger,
} from "../../../nemesis/index.js";

/** A fault that is ready to be injected: its targets are resolved, and it has its action. */
export interface Injection {
  readonly spec: ListedFault;
  readonly targets: readonly string[];
  readonly action: FaultAction;
}

/**
 * Starts and records a fault, and returns the function that ends it. `cause` tells the reader of the history what has
 * set the fault off. If `injection` is null, nothing is started, and the returned function does nothing.
 */
export type BeginInjection = (injection: Injection | null, cause: string) => Promise<() => Promise<void>>;

/**
 * When a trigger injects its fault, and for how long. A trigger is a rule that reacts to a message (`nemesis/triggers.ts`).
 */
export interface Moment {
  /** Milliseconds since the load began. */
  readonly nowMs: number;
  readonly forMs: number;
}

/**
 * A cluster on which faults can be injected and observed at once. In these methods, the parameter `open` holds the
 * faults that were requested and are not yet seen to be over.
 */
export interface FaultHost extends Pick<Executor, "checker"> {
  /** The cluster's current time in nanoseconds. */
  nowNs(): number;
  /** The cluster as it is now, for planning this fault. */
  view(spec: ListedFault, open: Iterable<Injection>): ClusterView;
  /** Whether the host can notice the event that the trigger waits for, and inject the fault that it asks for. */
  takes(trigger: Trigger): boolean;
  /** The fault that a trigger injects at the node, or null if the node cannot take it now. */
  injectionOf(trigger: Trigger, node: NodeName, moment: Moment, open: Iterable<Injection>): Injection | null;
  /** Calls `notice` for each message between nodes from now on. With null, the calls stop. */
  listen(notice: Notice | null): void;
  /** Looks at the targets of a built-in fault, after the `begin` or the `end` of its action was called. */
  observe(injection: Injection, step: "begin" | "end"): Observation | Promise<Observation>;
  /** One sentence for each problem that is left after all faults were healed at the end of the run. */
  problemsAfterHeal(): Promise<readonly string[]>;
  /** The fault to inject in place of a planned one. By default, the planned fault is injected as it is. */
  substituteFor?(spec: ListedFault): ListedFault;
  /** Whether the fault may be injected at these nodes now, given what only the host knows. Default: true. */
  allows?(spec: ListedFault, nodes: readonly NodeName[]): boolean;
  /**
   * Plays the scenes, which are scripts of several faults (`nemesis/scenes.ts`), during the load. Resolves to the number of
   * scenes that could not be played.
   */
  play?(begin: BeginInjection, signal: AbortSignal): Promise<number>;
  /** Creates the `NodeControl` for the actions, if the host needs a subclass of it. */
  control?(options: NodeControlOptions): NodeControl;
}
