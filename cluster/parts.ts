// The parts of a cluster. Each is a small interface for one thing on which faults act, such as processes, links or
// disks, and has methods that change it and methods that observe it. A cluster has only the parts that it can provide.
//
// A method that changes something resolves when the tool behind it, such as Docker or a proxy, reports success. That
// does not prove an effect, so a fault confirms it with a method that observes. Every method waits at most ten seconds.
import type { Client } from "./client.js";
import type { DamagedFile } from "./damage.js";
import type { MemberChange, RemovedNode } from "./membership.js";
import type { DirectedLink, NodeName } from "./names.js";
import type { DiskFile } from "./system.js";
import type { NotReset, PowerCutRecord } from "../history/index.js";

export interface Processes {
  start(node: NodeName): Promise<void>;
  /** Sends SIGKILL. */
  kill(node: NodeName): Promise<void>;
  /** Sends the system's stop signal. */
  terminate(node: NodeName): Promise<void>;
  pause(node: NodeName): Promise<void>;
  /**
   * Stops the node's processes at once, on clusters where `pause` is slow. Call `pause` next.
   * `resume` undoes both. Returns whether the kernel confirmed that all processes have stopped.
   */
  suspendNow?(node: NodeName): Promise<boolean>;
  resume(node: NodeName): Promise<void>;
  observe(node: NodeName): Promise<ProcessObservation>;
  /**
   * The ids of the node's processes on this machine. The run asks every second, to see whether they get too little
   * processor time. The mode `known` returns only the processes found earlier. `search` also looks for new ones, which
   * costs more.
   */
  readonly pids?: (node: NodeName, mode?: "known" | "search") => Promise<readonly number[]>;
  /** Whether `observe` is so cheap that the run may call it each time that it asks for a node's status. */
  readonly isCheapToObserve?: boolean;
}

/** The programs of which a node consists, such as a database and its agent. */
export interface Programs {
  /** Lists the node's programs, without shells and other wrappers. A program is paused if one of its processes is. */
  observe(node: NodeName): Promise<readonly { readonly name: string; readonly isPaused: boolean }[]>;
  /** Stops or resumes all processes of the program. Resuming also resumes any other stopped process of the node. */
  setPaused(node: NodeName, name: string, isPaused: boolean): Promise<void>;
}

/** The directed links between the nodes. */
export interface Links {
  /**
   * Cutting a link twice is an error.
   * The cut n1>n2 stops all bytes from n1 to n2, also on connections that n2 opened.
   */
  cut(links: readonly DirectedLink[], mode: CutMode): Promise<void>;
  /** Degrades the links without cutting them, for example by latency. */
  shape(links: readonly DirectedLink[], shape: LinkShape): Promise<void>;
  /** Undoes `cut` and `shape` on these links. */
  heal(links: readonly DirectedLink[]): Promise<void>;
  /**
   * Holds back what the links carry within `collectMs` of their next byte, and then resets those connections for their
   * senders alone. Null delivers the held bytes. Neither `cut` nor `heal` affects them.
   */
  holdNext?(links: readonly DirectedLink[], collectMs: number | null): Promise<void>;
  /** Reads the counters of all n(n-1) links. */
  observe(): Promise<readonly LinkObservation[]>;
  /** Tries a new connection on the path from `link.from` to `link.to`. Rejects if nothing answers. */
  attempt(link: DirectedLink): Promise<"accepted" | "refused">;
}

/** The packets of the links, below TCP. */
export interface Packets {
  /** Drops a percentage of the links' packets. Null stops that. */
  drop(links: readonly DirectedLink[], percent: number | null): Promise<void>;
  /** Reads the counters of the links that drop packets now. */
  observe(): Promise<readonly PacketCounts[]>;
}

export interface Clocks {
  /** How far these clocks may be made wrong without voiding the system's promises. */
  readonly tolerance?: ClockTolerance | undefined;
  /** Changes the node's clock, never the machine's. Null restores it. */
  set(node: NodeName, trouble: ClockTrouble | null): Promise<void>;
  /**
   * Returns what the node saw when it first read its clocks after the previous call. Rejects unless the node runs.
   */
  observe(node: NodeName): Promise<ClockReading>;
}

/** How far a node's two clocks were ahead of the machine's when the machine's monotonic clock showed `machineMs`. */
export interface ClockReading {
  readonly machineMs: number;
  readonly wallAheadMs: number;
  readonly monotonicAheadMs: number;
  /**
   * Whether the node itself has made this reading. If false, it has read no clock since the previous observation, and
   * the values are those that it would have got.
   */
  readonly isOwn: boolean;
}

/** How wrong the clocks of nodes may be while the system still keeps its promises. */
export interface ClockTolerance {
  /** How far a node's time of day may be wrong. Infinity means that the system does not depend on the time of day. */
  readonly offsetMs?: number | undefined;
  /**
   * By which fraction a node's monotonic clock may run slow or fast, at most 0.9. So 0.1 allows rates of 0.9 to 1.1.
   */
  readonly drift?: number | undefined;
}

/** What a simulated disk can do wrong while its node runs. */
export const diskFaults = ["fail-fsync", "disk-full", "slow-call"] as const;
export type DiskFault = (typeof diskFaults)[number];

/** The disks of stopped nodes, and in the simulation also of running ones. */
export interface Disks {
  /**
   * Makes the next start begin on an empty disk. `isReplaced` says that the node will be added to its group as a new
   * member, so that it must serve again. Any other wiped node may be rejected by its group.
   */
  wipe(node: NodeName, isReplaced?: boolean): Promise<void>;
  /** Returns `System.dataFiles`: the patterns of the files that hold a node's data, if the system names them. */
  dataFiles(): readonly string[] | undefined;
  /**
   * Reads the wanted files of the data directory. Left out are the files that Minos writes before each start, and those
   * through which damage would reach anybody else (real/own-files.ts).
   */
  read(node: NodeName, isWanted: (path: string) => boolean): Promise<readonly DiskFile[]>;
  /** Changes a file, after which the node may end by itself. Read the file afterwards to confirm the change. */
  overwrite(node: NodeName, file: DamagedFile): Promise<void>;
  /** Makes the next stop of this node keep its unsynced writes. Absent in a cluster whose stops never lose them. */
  keepCache?(node: NodeName): void;
  /** Makes a sector unreadable. */
  breakSector(node: NodeName): Promise<void>;
  /** Starts a fault of a simulated disk. Null ends it, and restarts the node if it is down or has met an error. */
  setFault?(node: NodeName, fault: DiskFault | null): void;
  faultOf?(node: NodeName): DiskFault | null;
}

export interface Power {
  /** Kills the node and drops what it has not synced to its disk. A real node then sees a new boot of its machine. */
  cut(node: NodeName, options?: Partial<PowerCut>): Promise<CutResult>;
  /** What the node did with its files around each cut so far. A node has one record for each of its file systems. */
  cuts?(node: NodeName): Promise<readonly PowerCutRecord[]>;
  /** The state that has outlasted a cut although a reboot resets it, and that a node may have read. Never rejects. */
  notReset?(): Promise<readonly NotReset[]>;
  /**
   * What the node's disks received shortly before each of its ends, and before now. The list is empty if the kernel
   * cannot trace that. Call this only after the load.
   */
  traceWrites?(node: NodeName): Promise<readonly TracedSpan[]>;
}

/** All that a node's disks received between two times. The times are those of `performance.now`. */
export interface TracedSpan {
  readonly sinceMs: number;
  readonly untilMs: number;
  /** The disks may be on a machine with another clock, so each time may be wrong by this much. */
  readonly errorMs: number;
  /** Sorted by time. */
  readonly writes: readonly DiskWrite[];
}

/** Something has gone from the kernel to the disk, where it is volatile until a flush. */
export interface DiskWrite {
  readonly atMs: number;
  /** When the sync began that flushed this write. Null if no sync did so within the span. */
  readonly flushedMs: number | null;
  /** False for metadata, and for a file that the node has never read after a power cut, such as a text log. */
  readonly mayBeData: boolean;
}

/** The limits of a node's processors, memory and disk. */
export interface Resources {
  /** Limits the node to this many cores, which may be a fraction. Null restores the limit. */
  limitCpu(node: NodeName, cores: number | null): Promise<void>;
  /** Lowers the node's memory limit until the kernel kills it, which is then no crash. Null restores the limit. */
  limitMemory(node: NodeName, limit: "until-killed" | null): Promise<void>;
  /** Limits the rate of the node's disk writes. Null removes the limit. */
  slowDisk(node: NodeName, bytesPerS: number | null): Promise<void>;
  /** Measures a disk write under the same limits as the node's processes. */
  probeWrites(node: NodeName, bytes: number): Promise<WriteProbe>;
  /** Fills the node's disk completely, or frees that space again. */
  fillDisk(node: NodeName, full: boolean): Promise<void>;
  /** Reads the space of the file system that holds the node's data. */
  observeDisk(node: NodeName): Promise<DiskSpace>;
}

/** The members of the system's groups. */
export interface Members {
  readonly removedNode: RemovedNode;
  /** Asks the node `through`, a single time, to make the change. Rejects unless the node confirms it. */
  change(change: MemberChange, through: NodeName, timeoutMs: number): Promise<void>;
  /** The members as the node knows them. Undefined if the system lists them only in its status. */
  list(node: NodeName): Promise<readonly NodeName[] | undefined>;
  /**
   * Records how far the node has got in leaving or joining its group, which decides how it is started and whether it
   * may exit. This matters only for a system whose removed nodes stop.
   */
  mark(node: NodeName, standing: Standing): void;
}

/** Where a node stands in a change of members. A node passes the four in this order, and then is a member again. */
export type Standing = "member" | "leaving" | "removed" | "joining";

/** The part of a cluster that carries all messages itself, as Maelstrom does, instead of giving its nodes a network. */
export interface Messages {
  /** Creates a client for a node. The run uses this instead of `System.connect`. */
  clientOf(node: NodeName, thread: number): Client;
  /** Called when the load begins, with the clock of the history. */
  loadBegins(nowNs: () => number): void;
  /** Counts the messages between the nodes so far. */
  counts(): { readonly sent: number; readonly dropped: number };
}

/** Lets a user examine a paused node and its files. */
export interface Inspection {
  /** One line for the user: the command that attaches to the node, or where to find its files. */
  attachLine(node: NodeName): Promise<string>;
  /** Copies the data of a running or paused node to a local directory, which need not exist. */
  copyData(node: NodeName, directory: string): Promise<void>;
}

/**
 * How a directed link is cut. A proxy makes the cut, so the sender's TCP packets are still acknowledged.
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
  readonly exitCode: number | null;
  readonly exitSignal: string | null;
  /** Whether the kernel killed the process for lack of memory. Absent if unknown. */
  readonly outOfMemory?: boolean;
  /** Total time for which the CPU quota throttled its control group; null if unknown. */
  readonly throttledMs?: number | null;
  /** The node has exited, and a supervisor other than Minos, such as a kubelet, will start it again. */
  readonly awaitsRestart?: true;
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
  /**
   * The bytes that `Links.holdNext` holds now, and those that it has delivered. A proxy counts both among `lostBytes`. A
   * packet filter counts them among `deliveredBytes`, as it does datagrams. So it also reports `passedBytes`, the bytes
   * of connections that were not held.
   */
  readonly late?: { readonly heldBytes: number; readonly deliveredBytes: number; readonly passedBytes?: number };
  /** Offered bytes that open connections have not delivered yet. Reported by a proxy that cannot give `lostBytes`. */
  readonly waitingBytes?: number;
  /**
   * `exact`, the default, means that each counted byte is known to belong to this link. `conservation-bound` means that
   * some bytes could not be attributed to a link, so that the counts are only bounds.
   */
  readonly certainty?: "exact" | "conservation-bound";
  /** The connections from `link.from` to `link.to` that are open now. */
  readonly openConnections: number;
  /** The connections from `link.from` to `link.to` that the proxy has accepted since the boot. */
  readonly acceptedConnections: number;
  /** Connections that are open, or closed on one side only. Absent if that cannot happen. */
  readonly heldConnections?: number;
  /** Refused attempts by `link.from` since boot. Null if the proxy cannot count them; `Links.attempt` then tells. */
  readonly refusedConnections: number | null;
  /**
   * When the reading of the counts began and ended. The times come from the clock of whoever read them, so only their
   * differences are meaningful. The interval is narrower, and so more exact, than the duration of `Links.observe`.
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
  /** For this long before the cut, the disk hangs and stores no write. */
  readonly hangMs: number;
  /** Makes the cut a control experiment: the disk does not hang and is flushed first, so that it loses nothing. */
  readonly flush: boolean;
  /** What becomes of data that is not synced. Default: `drop`. */
  readonly unsynced?: (typeof unsyncedFates)[number];
  /** The seed of the random choices of where files are torn. */
  readonly seed?: number;
  /**
   * Minos watches the node's folders for this long before the cut. If the node creates or renames a file meanwhile and
   * does not sync its folder, the cut undoes that too.
   */
  readonly watchNamesMs?: number;
}

/** Unsynced data is lost completely (`drop`), kept in part (`tear`), or replaced by zeros (`zero`). */
export const unsyncedFates = ["drop", "tear", "zero"] as const;

/** A file that a power cut has changed. The `bytes` from `offset` on span all that differs from what the node wrote. */
export type CutFile = {
  /** The file's path below the node's data directory or volume. */
  readonly file: string;
  /**
   * `dropped`, `torn` and `zeroed` are the `unsyncedFates` of the file's data. The other two mean that the cut has
   * undone an unsynced change of the file's name (see `PowerCut.watchNamesMs`).
   */
  readonly what: "dropped" | "torn" | "zeroed" | "name-lost" | "name-undone";
  readonly offset: number;
  readonly bytes: number;
};

export interface CutResult {
  readonly marker: Marker;
  /** The files that the cut has changed: at most 20 for each file system, the most recently written first. */
  readonly files: readonly CutFile[];
}

/**
 * What became of a marker file that Minos writes, without a sync, just before a power cut. `lost` proves that the cut
 * has really dropped unsynced data.
 */
export type Marker = "lost" | "kept";

/** How a link is degraded. The fields correspond to Toxiproxy's toxics. */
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

/**
 * How a node's clock is wrong.
 * - `rate`: its monotonic clock runs at this multiple of the true speed.
 * - `jump`: its time of day is off by a fixed offset.
 * - `drift`: the offset of its time of day grows steadily.
 * - `strobe`: its time of day alternates between the true time and the offset.
 */
export type ClockTrouble =
  | { readonly how: "rate"; readonly rate: number }
  | { readonly how: "jump"; readonly offsetMs: number }
  | { readonly how: "drift"; readonly msPerS: number }
  | { readonly how: "strobe"; readonly offsetMs: number; readonly periodMs: number };

/** The part of a cluster whose nodes a platform such as Kubernetes starts and replaces, at its own pace. */
export interface Platform {
  /** How long the platform may take until it has ended these nodes and begins to start their successors. */
  timeToReplaceMs(nodes: readonly NodeName[]): number;
  /** Whether an operator manages the nodes, even if Minos may not kill it. That is known before the boot. */
  readonly hasOperator: boolean;
  /** Aborts when Minos has lost control of the nodes. That ends the run, and no wait for a confirmation is of use then. */
  readonly lost?: AbortSignal | undefined;
}
