// A runtime is what a run needs while time passes: a clock, clients, and the statuses and committed ("decided") log
// entries of the nodes. It hides whether time is real or virtual. The simulation has its own runtime, and all other
// clusters get that of run/execute/real/runtime.ts.
import type { Driver } from "./driver.js";
import type { NodeName } from "./names.js";
import type { StatusSample } from "./real/status-sampler.js";
import type { Decision, GroupLayout, NodeStatus } from "./status.js";

/** How soon a run needs to learn of a change in the nodes' statuses. */
export type StatusUrgency = "resting" | "normal" | "urgent";

export interface Runtime {
  /** A steady clock. Only differences are meaningful. */
  readonly nowMs: () => number;
  /** Resolves after `ms`, or when `signal` aborts. */
  readonly delay: (ms: number, signal: AbortSignal) => Promise<void>;
  /** From now on, keeps asking every node for its status. `urgencyOf` says how often that is wanted now. */
  sample(onSamples: (samples: readonly StatusSample[]) => void, urgencyOf?: () => StatusUrgency): void;
  /** Whether Minos has lately had to wait for a processor. A simulation never has to. */
  readonly isCongested?: () => boolean;
  /** Whether Minos or the nodes have lately waited so long for a processor that operations will soon time out. */
  readonly isOverloaded?: () => boolean;
  /** Lets a little time pass. The run calls this while it waits for the cluster before the load begins. */
  idle(): Promise<void>;
  /** Starts the history's clock, and returns the driver for the load. */
  begin(): Driver;
  /** Runs `phases` (the load, the healing and the final reads), and lets time pass until they have ended. */
  drive(phases: () => Promise<void>): Promise<void>;
  /** Called when the load is over, and only the final reads follow. */
  loadOver?(): void;
  /** A page of a node's decided log, as in `System.decisions`. Fails if the node does not answer. */
  decisions(node: NodeName, group: number, from: number): readonly Decision[] | Promise<readonly Decision[]>;
  /** Ends the sampling. */
  end?(): Promise<void>;
  /** Direct access to the nodes. Present only in a simulation. */
  readonly inside?: Inside;
}

/** A simulated run that has a folder, and whose nodes have stopped. */
export interface EndedSimulation {
  readonly directory: { readonly path: string; readonly traceFile: string };
  readonly nodes: readonly NodeName[];
  readonly samples: readonly StatusSample[];
  /** The processor time that the run took. */
  readonly cpu: NodeJS.CpuUsage;
}

/** A direct view into simulated nodes. They live in the run's own process, so each call answers at once. */
export interface Inside {
  /** Returns null if the node would not answer. */
  statusOf(node: NodeName): NodeStatus | null;
  /** A number that grows with each start of the node. */
  incarnationOf(node: NodeName): number;
  /** The nodes that refuse to serve after damage to their disks, as they must. */
  refused(): readonly { readonly node: NodeName; readonly reason: string }[];
  /** Reports that a group has elected no leader although no fault has begun. Absent if the system needs no leader. */
  leaderless?(group: GroupLayout): void;
  logOf(node: NodeName): readonly string[];
  /** Writes the nodes' files and the trace into the run's folder. Returns a note on the simulation's size and speed. */
  store(run: EndedSimulation): string;
  /** How many events the simulation has processed, and how many messages and disk writes the nodes have made. */
  counts(): { readonly events: number; readonly messages: number; readonly writes: number };
  /**
   * The listener is called as soon as a node takes a snapshot, so that the listener can read the node's log before the
   * node discards the entries that the snapshot covers.
   */
  onSnapshot?(listener: (node: NodeName, group: number) => void): void;
  /** The listener is called when the simulation finds one of the protocol's invariants broken. */
  onViolation?(listener: (violation: { readonly invariant: string; readonly message: string }) => void): void;
}
