// What a run needs of a cluster while time passes: a clock, clients, statuses and decided logs.
// `run/execute/real/runtime.ts` gives this to every cluster on the real clock. The simulation brings its own.
import type { Driver } from "./driver.js";
import type { NodeName } from "./names.js";
import type { StatusSample } from "./real/status-sampler.js";
import type { Decision, GroupLayout, NodeStatus } from "./status.js";

export interface Runtime {
  /** A steady clock. Only differences are meaningful. */
  readonly nowMs: () => number;
  /** Resolves after `ms`, or when `signal` aborts. */
  readonly delay: (ms: number, signal: AbortSignal) => Promise<void>;
  /** Asks every node for its status, again and again from now on. It may ask more often while `isUrgent`. */
  sample(take: (samples: readonly StatusSample[]) => void, isUrgent?: () => boolean): void;
  /** Lets a little time pass before the load. */
  idle(): Promise<void>;
  /** Starts the history's clock, and returns it with the clients. */
  begin(): Driver;
  /** Lets time pass until the phases of the run have ended. */
  drive(phases: () => Promise<void>): Promise<void>;
  /** The load is over, and only the final reads follow. */
  loadOver?(): void;
  /** A page of a node's decided log, as in `System.decisions`. Fails if the node does not answer. */
  decisions(node: NodeName, group: number, from: number): readonly Decision[] | Promise<readonly Decision[]>;
  /** Ends the sampling. */
  end?(): Promise<void>;
  readonly inside?: Inside;
}

/** What a run learns at once if the nodes live in its own process, in virtual time. */
export interface Inside {
  /** Null: the node does not answer. */
  statusOf(node: NodeName): NodeStatus | null;
  incarnationOf(node: NodeName): number;
  /** The nodes that refuse to serve after damage to their disks, as they must. */
  refused(): readonly { readonly node: NodeName; readonly reason: string }[];
  /** Reports a group that has no leader before any fault. Absent if the nodes need none. */
  leaderless?(group: GroupLayout): void;
  logOf(node: NodeName): readonly string[];
  /** The content of `trace.jsonl`. */
  trace(): string;
  counts(): Readonly<Record<"events" | "messages" | "writes", number>>;
  /** The listener is called as soon as a node takes a snapshot. A crash may then trim its log. */
  onSnapshot?(listener: (node: NodeName, group: number) => void): void;
  onViolation?(listener: (violation: { readonly invariant: string; readonly message: string }) => void): void;
}
