// The contract of a cluster: where a system runs and what can be done to it there.
import type { Checker } from "../checker/index.js";
import type { Client, ClientReply } from "./client.js";
import type { DiskContents } from "./disk-contents.js";
import type { MemberChange } from "./membership.js";
import type { Address, DirectedLink, NodeName } from "./names.js";
import type { ProtocolMistake } from "./protocol-mistake.js";
import type { NodeStatus, System } from "./system.js";

export type ClusterKind = "simulation" | "local" | "docker" | "stdio";

/** The abilities that faults need. A cluster has each one, or gives a reason why not. */
export const capabilityNames = [
  "kill",
  "terminate",
  "pause",
  "cut-reset",
  "cut-drop",
  "cut-stall",
  "shape-latency",
  "shape-bandwidth",
  "shape-slicing",
  "shape-limit-data",
  "shape-reset",
  "shape-slow-close",
  /** Byte counts that distinguish lost bytes from late ones. */
  "count-lost-bytes",
  "wipe-disk",
  "bit-flip",
  "truncate",
  "latent-error",
  "clock",
  "disk-full",
  "disk-slow",
  "roll-back",
  "power-cut",
  "cpu-quota",
  "memory-limit",
  "packet-loss",
  "client-death",
  "repeat-requests",
  "change-members",
  "spare-nodes",
] as const;
export type CapabilityName = (typeof capabilityNames)[number];
export type Capability = { readonly able: true } | { readonly able: false; readonly reason: string };
export type Capabilities = Readonly<Record<CapabilityName, Capability>>;

/**
 * How a directed link is cut. ACKs still flow below the proxy.
 * - `reset`: connections end (FIN), and new ones are refused.
 * - `drop`: bytes are discarded, and the connection ends when the link heals.
 * - `stall`: bytes are held, and delivered when the link heals.
 */
export type CutMode = "reset" | "drop" | "stall";

/** The state of a node's process, freshly read from the operating system or the engine. */
export interface ProcessObservation {
  readonly node: NodeName;
  readonly state: "running" | "paused" | "exited" | "never-started";
  readonly pid: number | null;
  /** Changes at every start, even if the pid is reused. */
  readonly incarnation: string | null;
  readonly cpuTimeMs: number | null;
  /** Memory in use, if it is cheap to read. */
  readonly residentBytes?: number | null;
  /** The node is not asked for its status, so it may use no CPU time while it runs. */
  readonly mayIdle?: boolean;
  readonly exitCode: number | null;
  readonly exitSignal: string | null;
  /** Whether the kernel killed the process for lack of memory. Absent if unknown. */
  readonly outOfMemory?: boolean;
  /** Total time for which the CPU quota throttled its control group; null if unknown. */
  readonly throttledMs?: number | null;
}

/**
 * Byte counts of one directed link, over all connections of both sides since boot.
 * The proxy has read the offered bytes from the sender, and written the delivered bytes to the
 * receiver.
 */
export interface LinkObservation {
  readonly link: DirectedLink;
  readonly offeredBytes: number;
  readonly deliveredBytes: number;
  /** Offered bytes that were discarded or lost with their connection. Absent if unknown. */
  readonly lostBytes?: number;
  /** In place of `lostBytes`: offered bytes that open connections have not delivered yet. */
  readonly waitingBytes?: number;
  /** Whether each byte is known to belong to this link (docs/links.md). Default: `exact`. */
  readonly certainty?: "exact" | "conservation-bound";
  /** Connections from `link.from` to `link.to` open now, and accepted since boot. */
  readonly openConnections: number;
  readonly acceptedConnections: number;
  /** Connections that are open, or closed on one side only. Absent if that cannot happen. */
  readonly heldConnections?: number;
  /** Refused attempts by `link.from` since boot. If this is null, use `attempt`. */
  readonly refusedConnections: number | null;
  /**
   * When the counts were read, by the reader's clock. Only differences are meaningful.
   * This interval is narrower than one that the caller can measure.
   */
  readonly read?: { readonly startedMs: number; readonly endedMs: number };
}

/** Packet counts of one directed link since its drop rule was added. */
export interface PacketCounts {
  readonly link: DirectedLink;
  readonly offeredPackets: number;
  readonly droppedPackets: number;
}

/** How long it took to write and sync some bytes in a node's data directory. */
export interface WriteProbe {
  readonly bytes: number;
  readonly tookMs: number;
}

export interface DiskSpace {
  readonly freeBytes: number;
  readonly totalBytes: number;
}

export interface PowerCut {
  /** The disk takes no write for this long before the cut. */
  readonly hangMs: number;
  /** A control: the disk does not hang and is flushed first, so that it loses nothing. */
  readonly flush: boolean;
}

/** What became of a file that was written just before a power cut, and not synced. */
export type Canary = "lost" | "kept";

export interface LinkShape {
  readonly latencyMs?: number;
  readonly jitterMs?: number;
  readonly bandwidthKbPerS?: number;
  /** Forwards bytes in pieces of at most `pieceBytes`, with `pauseMs` between them. */
  readonly slicing?: { readonly pieceBytes: number; readonly pauseMs: number };
  /** Each connection ends after this many bytes each way. */
  readonly limitBytes?: number;
  /** Resets each connection this long after data arrives. No data gets through. */
  readonly resetAfterMs?: number;
  /** Delays the close of each connection by this time. */
  readonly closeAfterMs?: number;
}

const shapeCapabilities: Readonly<Record<keyof LinkShape, CapabilityName>> = {
  latencyMs: "shape-latency",
  jitterMs: "shape-latency",
  bandwidthKbPerS: "shape-bandwidth",
  slicing: "shape-slicing",
  limitBytes: "shape-limit-data",
  resetAfterMs: "shape-reset",
  closeAfterMs: "shape-slow-close",
};

/** The capabilities that a shape needs. */
export const neededForShape = (shape: LinkShape): readonly CapabilityName[] =>
  Object.entries(shapeCapabilities).flatMap(([part, name]) =>
    shape[part as keyof LinkShape] === undefined ? [] : name,
  );

/** How a node's wall clock is wrong: by a fixed, a growing or an alternating offset. */
export type ClockTrouble =
  | { readonly how: "jump"; readonly offsetMs: number }
  | { readonly how: "drift"; readonly msPerS: number }
  | { readonly how: "strobe"; readonly offsetMs: number; readonly periodMs: number };

/** Things that a cluster reports while it runs. */
export type ClusterEvent =
  | { readonly type: "started"; readonly node: NodeName; readonly pid: number | null; readonly incarnation: string }
  | {
      readonly type: "exited";
      readonly node: NodeName;
      readonly code: number | null;
      readonly signal: string | null;
      /** True when kill or terminate of this cluster asked for it. */
      readonly expected: boolean;
      readonly logTail: readonly string[];
      /** The exit decides the verdict, and nothing after it is judged. */
      readonly endsRun?: true;
    }
  | ({ readonly type: "protocol-error"; readonly endsRun?: true } & ProtocolMistake)
  /** A line that the user asked to see at once. It is not recorded. */
  | { readonly type: "output"; readonly line: string }
  | { readonly type: "panic"; readonly node: NodeName; readonly line: string }
  | { readonly type: "proxy-died"; readonly detail: string }
  /** `endsRun`: the machine has failed, so later events say nothing about the system. */
  | { readonly type: "error"; readonly detail: string; readonly endsRun?: true }
  /** A harmless event for the run's record, such as a recreated proxy. */
  | { readonly type: "notice"; readonly detail: string };

export interface BootReport {
  readonly bootMs: number;
  /** Which proxy, image, engine, … for environment.json and the first lines of a run. */
  readonly details: Readonly<Record<string, string>>;
}

/** What teardown could not remove; empty means nothing was left behind. */
export interface TeardownReport {
  readonly teardownMs: number;
  readonly leftBehind: readonly string[];
}

/** A problem of the machine: no engine, a taken port, a node that died at boot. Exit code 255. */
export class ClusterError extends Error {
  constructor(
    message: string,
    /** What the user can do about it. */
    readonly hint: string | null = null,
    readonly logTail: readonly string[] = [],
  ) {
    super(message);
    this.name = "ClusterError";
  }
}

/** The boot failed because the system's description gave an invalid status. */
export class DescriptionError extends ClusterError {}

/**
 * One running cluster.
 * A method that changes something resolves when the underlying API reports success. Use
 * `observeProcess`, `observeLinks` and `attempt` to confirm the effect. Methods honour their
 * `signal` and wait at most ten seconds.
 */
export interface Cluster {
  readonly kind: ClusterKind;
  readonly nodes: readonly NodeName[];
  readonly capabilities: Capabilities;
  /** Judges what only this cluster can see, such as the messages between nodes. */
  readonly checker?: Checker;

  /**
   * Starts proxies and nodes, and waits until every node is ready.
   * On failure it cleans up and rejects with ClusterError.
   */
  boot(signal: AbortSignal): Promise<BootReport>;
  onEvent(listener: (event: ClusterEvent) => void): void;

  /** For a cluster that carries all messages itself: a client of a node, in place of the system's. */
  clientOf?(node: NodeName, thread: number): Client;
  /** Such a cluster gets the run's clock, and counts the messages between its nodes. */
  loadBegins?(nowNs: () => number): void;
  messageCounts?(): { readonly sent: number; readonly dropped: number };

  /** The address of the node's client proxy. It stays the same across restarts. */
  clientAddress(node: NodeName): Address;
  /** The address of the node's admin port. Faults do not affect it. */
  adminAddress(node: NodeName): Address;
  status(node: NodeName, signal: AbortSignal): Promise<NodeStatus>;

  start(node: NodeName): Promise<void>;
  /** SIGKILL. */
  kill(node: NodeName): Promise<void>;
  /** The system's stop signal. */
  terminate(node: NodeName): Promise<void>;
  pause(node: NodeName): Promise<void>;
  /**
   * Stops the node's processes at once, on clusters where `pause` is slow. Call `pause` next.
   * `resume` undoes both. Returns whether the kernel confirmed that all processes have stopped.
   */
  suspendNow?(node: NodeName): Promise<boolean>;
  resume(node: NodeName): Promise<void>;
  observeProcess(node: NodeName): Promise<ProcessObservation>;

  /**
   * Cuts directed links. Cutting a link twice is an error.
   * The cut n1>n2 stops all bytes from n1 to n2, also on connections that n2 opened.
   */
  cut(links: readonly DirectedLink[], mode: CutMode): Promise<void>;
  /** Undoes `cut` and `shape` on these links. */
  heal(links: readonly DirectedLink[]): Promise<void>;
  shape(links: readonly DirectedLink[], shape: LinkShape): Promise<void>;
  /** All n(n-1) links. */
  observeLinks(): Promise<readonly LinkObservation[]>;
  /** Tries a new connection on the path from `link.from` to `link.to`. */
  attempt(link: DirectedLink): Promise<"accepted" | "refused">;
  /** Disables all link proxies. Conformance tests then check that no nodes exchange bytes. */
  disableAllLinks(): Promise<void>;
  /** Enables all proxies, removes all toxics, and resumes or starts all nodes. */
  healEverything(): Promise<void>;

  /** Asks once for a change of members, with a new client of the node `through`. */
  changeMember?(change: MemberChange, through: NodeName, timeoutMs: number): Promise<ClientReply>;

  /** Makes the next start of a stopped node begin on an empty disk. A replaced node must serve again. */
  wipe?(node: NodeName, isReplaced?: boolean): Promise<void>;
  /** Damages durable data of a stopped node, but never the last batch. */
  damageDisk?(node: NodeName, how: "bit-flip" | "truncate" | "latent-error", bits: number): Promise<void>;

  /**
   * Replaces the saved copy of the node's disk, and returns a summary of it.
   * The node must be paused or stopped, so that the copy is a state that a crash could leave.
   */
  keepDisk?(node: NodeName): Promise<DiskContents>;

  /** Replaces the disk of a stopped node with the saved copy, which is then used up. */
  rollBackDisk?(node: NodeName): Promise<void>;

  /** Reads the disk of a stopped node and returns a summary. */
  observeFiles?(node: NodeName): Promise<DiskContents>;

  /** Kills the node and drops what it has not synced to its disk. Needs `prepare`. */
  cutPower?(node: NodeName, how: PowerCut): Promise<Canary>;

  /** Limits the node to this many cores, which may be a fraction. Null restores the limit. */
  limitCpu?(node: NodeName, cores: number | null): Promise<void>;

  /** Lowers the memory limit until an expected OOM kill. Null restores it. */
  limitMemory?(node: NodeName, how: "until-killed" | null): Promise<void>;

  /** Drops a percentage of the links' packets below TCP. Null stops that. Needs `prepare`. */
  dropPackets?(links: readonly DirectedLink[], percent: number | null): Promise<void>;

  /** Reads the kernel's counters for the links that drop packets now. Needs `prepare`. */
  observePackets?(): Promise<readonly PacketCounts[]>;

  /** Limits the rate of the node's disk writes. Null removes the limit. */
  slowDisk?(node: NodeName, bytesPerS: number | null): Promise<void>;

  /** Measures a disk write under the same limits as the node's processes. */
  probeWrites?(node: NodeName, bytes: number): Promise<WriteProbe>;

  /** Fills the node's disk completely, or frees that space again. Needs `prepare`. */
  fillDisk?(node: NodeName, full: boolean): Promise<void>;

  /** Reads the space of the file system that holds the node's data. Needs `prepare`. */
  observeDisk?(node: NodeName): Promise<DiskSpace>;

  /** Changes the node's wall clock, never the machine's. Null restores it. Needs `prepare`. */
  setClock?(node: NodeName, trouble: ClockTrouble | null): Promise<void>;

  /** Lets a user examine a paused node and its files. */
  readonly inspection?: Inspection;

  /** Stops and removes everything. Safe to call twice, and after a failed boot. */
  teardown(): Promise<TeardownReport>;
}

export interface Inspection {
  /** A command, or where to look, on one line. */
  attachLine(node: NodeName): Promise<string>;
  /** Copies the data of a running or paused node to a local directory, which need not exist. */
  copyData(node: NodeName, directory: string): Promise<void>;
}

/** The options that all clusters take. */
export interface ClusterOptions {
  readonly system: System;
  readonly nodes: readonly NodeName[];
  readonly replication: number;
  /** Appears in labels, directory names and process titles. Lower-case letters, digits and "-". */
  readonly runId: string;
  /** Where data directories and node logs go: `<directory>/nodes/<n>/{data,log.txt}`. */
  readonly directory: string;
  /** What the run's faults need. A cluster sets up libraries, disks and sidecars only for these. */
  readonly prepare?: readonly CapabilityName[];
}

/** The signal of `boot` was aborted. Neither the system nor the machine has failed. */
export class BootInterrupted extends ClusterError {
  constructor() {
    super("the boot was interrupted");
  }
}
