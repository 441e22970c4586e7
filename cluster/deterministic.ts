// The contract of a system that can be simulated: nodes and clients that are state machines without I/O, in the style
// of etcd's raft library. The simulation decides what arrives when, what the disk keeps, and how time passes.
//
// A node works in turns. In each turn it gets a list of inputs (messages, requests, ticks, completed writes), and
// returns the messages, the answers and the write that they cause. Start with `DeterministicSystem`, at the end.
//
// Values of type `unknown` (messages, requests, batches, disks) belong to the system; the simulation only carries them.
// A batch is the content of one atomic write. Neither side changes a value after handing it over.
//
// A ballot is what Paxos calls the number of a leader's reign, and Raft its term. To promise a ballot is to refuse all
// lower ones from then on. A decided entry is a committed one. A hunt is a search through many short seeded runs.
import type { ClientReply, ClientRequest } from "./client.js";
import type { NodeName } from "./names.js";
import type { Decision, NodeStatus } from "./status.js";
import type { TracedState, TraceDescriber } from "./trace.js";

/** A system call that waits for the disk. A sync of the name "." syncs the folder, which makes file names durable. */
export interface SlowCall {
  readonly call: "fdatasync" | "unlink";
  readonly name: string;
}

/** One folder of files, as POSIX has them. All calls but `later` throw their errors. */
export interface Files {
  list(): readonly string[];
  read(name: string): Buffer;
  /** Creates the file if needed. Returns how many bytes were written, which may be fewer than all. */
  write(name: string, bytes: Uint8Array, position: number): number;
  /**
   * Writes a few bytes at the start of a file that holds only a hint, which the node can do without. Such a file is
   * never synced, and a simulated power cut always loses these bytes.
   */
  writeHint(name: string, bytes: Uint8Array): void;
  rename(from: string, to: string): void;
  /** Makes the call, and blocks the process until it is done. */
  now(call: SlowCall): void;
  /** Makes the call in the background, and then calls `done`. */
  later(call: SlowCall, done: (error: Error | null) => void): void;
  close(): void;
}

export interface StorageListener {
  /** Every write up to and including this number is durable. */
  durable(write: number): void;
  /** The disk has failed, and accepts no further write. */
  failed(error: Error): void;
}

/**
 * The system's real storage code, which runs on simulated files. A simulation draws from its seed whether to use this,
 * or the simpler model of `applyBatch` and `recoverTorn`. Faults that damage files work only with this.
 */
export interface DeterministicStorage {
  /**
   * Recovers the node's state from its files when it starts. Returns that state as `disk`, in the form that
   * `applyBatch` takes, and `commit`, which stores the batch of a numbered write. Throws if the node refuses to start.
   */
  open(
    files: Files,
    listener: StorageListener,
  ): { readonly disk: unknown; commit(write: number, batch: unknown): void };
}

/** The first frame of a connection. It lets the receiver tell which of a peer's connections is the newest. */
export interface ConnectionRank {
  /** Identifies the sender's data directory. */
  readonly identity: string;
  /** Grows at each start of the sender. */
  readonly incarnation: number;
  /** The number that `DeterministicLinks.numbering` gave to this connection. */
  readonly connection: number;
}

/** Decides which of one peer's connections is the current one, so that data of an old connection is not delivered. */
export interface ConnectionGate<Connection> {
  readonly current: Connection | null;
  /** Returns whether this connection replaces the current one. */
  admit(connection: Connection, rank: ConnectionRank): boolean;
  /** Whether data of this connection may be delivered. */
  counts(connection: Connection): boolean;
  /** Records that the connection has ended. Returns whether the link is down because of that. */
  close(connection: Connection): boolean;
}

/** The system's real code for its connections. At each start, a node gets one numbering and one gate for each peer. */
export interface DeterministicLinks {
  /** Returns a function that gives the number of each new connection to the peer. */
  numbering(): () => number;
  gate<Connection>(): ConnectionGate<Connection>;
}

export interface DeterministicNodeOptions {
  /** The node's number: its index in `nodes` + 1. Messages and links name nodes by these numbers. */
  readonly node: number;
  readonly nodes: readonly NodeName[];
  readonly replication: number;
  readonly clusterId: string;
  /** Identifies the data directory. The simulation draws it at the first start. */
  readonly identity: string;
  /** A number that grows at each start of the node. */
  readonly incarnation: number;
  /** The system's own settings, as `NAME=VALUE,NAME=VALUE`. */
  readonly settings?: string;
}

export type NodeInput =
  /** What one peer sent at once, in order. */
  | { readonly type: "messages"; readonly from: number; readonly messages: readonly unknown[] }
  | { readonly type: "request"; readonly connection: number; readonly request: unknown }
  | { readonly type: "tick" }
  /** The write with this number, and every one before it, is durable. */
  | { readonly type: "persisted"; readonly write: number }
  /**
   * A connection between this node and a peer went up or down. The direction `out` means the connection that this node
   * has opened. `in` means the one that the peer has opened, and then `identity` identifies the peer's data directory.
   */
  | {
      readonly type: "link";
      readonly peer: number;
      readonly direction: "in" | "out";
      readonly up: boolean;
      readonly identity?: string;
    };

/** The effects of one turn, which happen at once. A node must itself hold back a message until its write is durable. */
export interface NodeOutput {
  readonly sends: readonly { readonly to: number; readonly messages: readonly unknown[] }[];
  /** Written atomically. A node must wait for `persisted` before it asks for the next write. */
  readonly write: { readonly number: number; readonly batch: unknown } | null;
  readonly answers: readonly { readonly connection: number; readonly response: unknown }[];
}

/** A node's protocol state, for the invariants that a simulation checks (extensions/simulation/cluster/invariants.ts). */
export interface NodeInspection {
  readonly group: number;
  /** Grows with each change of the group's members. */
  readonly epoch?: number;
  /** The members in that epoch, by their numbers. */
  readonly members?: readonly number[];
  /** The greatest ballot that the node has promised. Ballots are compared number by number from the left. */
  readonly ballot: readonly number[];
  /** Whether the node proposes under that ballot. */
  readonly leads: boolean;
  /** The number of decided entries in its log. */
  readonly decided: number;
  /**
   * The log index at which the node's last snapshot ends. When it changes, Minos reads `decisions` at once, because the
   * node may soon discard the entries that the snapshot covers.
   */
  readonly snapshotIndex?: number;
  /** Hashes of the decided log and of the resulting state. */
  readonly logHash: string;
  readonly stateHash: string;
}

/** The protocol state on a disk. */
export interface DiskInspection {
  /** The greatest ballot that the node has promised. */
  readonly promised: readonly number[];
  /** The ballot under which it has accepted its log. */
  readonly accepted: readonly number[];
  /** The number of entries in the log. */
  readonly length: number;
}

/** What a message claims about its sender's durable state. The simulation compares that with the sender's disk. */
export interface MessageClaim {
  readonly type: "promised" | "accepted";
  /** The epoch of the ballot, if members can change. */
  readonly epoch?: number;
  readonly ballot: readonly number[];
  /** For `accepted`: the accepted length of the log. */
  readonly length: number;
  /** For `promised`: the accepted ballot and length of the sender's log, if sent. */
  readonly log?: { readonly accepted: readonly number[]; readonly length: number };
}

/** One node between a start and a crash. A `turn` that throws is a panic: the node is gone. */
export interface DeterministicNode {
  /** `wallMs` is the node's time of day. During a turn, `Date` and `Math.random` are virtual too. */
  turn(inputs: readonly NodeInput[], wallMs?: number): NodeOutput;
  status(): NodeStatus;
  /** The decided entries of the node's log above the index `from`, as in `System.decisions`. */
  decisions(from: number): readonly Decision[];
  /** Null before the node belongs to a group. */
  inspect(): NodeInspection | null;
  /** The state that a trace shows for this node. */
  traceState?(): TracedState | null;
  /** The identity that the node presents to its peers. Default: the disk's identity. */
  readonly identity?: string;
}

/** An operation, with the token of its session if an earlier reply had one (see `ClientReply.sessionToken`). */
export type DeterministicInvocation = ClientRequest & Pick<ClientReply, "sessionToken">;

export type DeterministicClientEvent =
  | { readonly type: "invoke"; readonly invocation: DeterministicInvocation; readonly timeoutMs: number }
  | { readonly type: "connected" }
  | { readonly type: "disconnected"; readonly error: string }
  | { readonly type: "response"; readonly response: unknown }
  | { readonly type: "timer" }
  | { readonly type: "close" };

export type DeterministicClientEffect =
  | { readonly type: "connect" }
  | { readonly type: "disconnect" }
  /** `call` is true for the first request of an operation, whose time the history records as the call. */
  | { readonly type: "send"; readonly request: unknown; readonly call: boolean }
  /** Asks for a `timer` event at this time, in place of any that was asked for earlier. */
  | { readonly type: "wake"; readonly atMs: number }
  | { readonly type: "complete"; readonly reply: ClientReply };

/** One sequential client, pinned to one node. */
export interface DeterministicClient {
  handle(event: DeterministicClientEvent, nowMs: number): readonly DeterministicClientEffect[];
}

/** What a system may use to draw its settings for one seed of a hunt. */
export interface SettingsDraw {
  /** One of the values, chosen by the seed. */
  readonly pick: <T>(values: readonly T[]) => T;
  /** The load of this seed's run, as a multiple of the default load. It is 1 for most seeds, and at most 100. */
  readonly loadFactor: number;
}

/** The assumptions of a system whose leaders hold leases, and which therefore trusts clocks. */
export interface LeaseTerms {
  /** How far each node's time of day may be wrong. A hunt draws no greater offset for a clock. */
  readonly clockBoundMs: number;
  /** How long a new leader may have to wait for the old one's lease. */
  readonly waitMs: number;
}

export interface DeterministicSystem {
  /** Period of a node's ticks. */
  readonly tickMs: number;
  readonly electionTimeoutMs: number;
  /** The disk of a node that has never run. */
  emptyDisk(): unknown;
  /** Makes a batch durable: changes `disk`. */
  applyBatch(disk: unknown, batch: unknown): void;
  /**
   * Recovers from a crash in which only the first `share` (0 … 1) of a batch reached the disk.
   * Changes `disk` to what the system's reader accepts. Throws if the system refuses to start.
   */
  recoverTorn(disk: unknown, batch: unknown, share: number): void;
  /**
   * Allows a simulation to damage and wipe disks. The system then promises that a group survives the loss of a minority
   * of its disks, and that it refuses a node that returns with a wiped disk.
   */
  readonly survivesLostDisks?: boolean;
  readonly storage?: DeterministicStorage;
  /** Default: a node receives messages only on the newest connection from each peer. */
  readonly links?: DeterministicLinks;
  /** Starts a node from the content of `disk`. The node must copy what it keeps. */
  createNode(options: DeterministicNodeOptions, disk: unknown): DeterministicNode;
  createClient(): DeterministicClient;
  /** Draws the system's settings for one seed. The plan stores them, and each node gets them as `options.settings`. */
  drawSettings?(draw: SettingsDraw): Readonly<Record<string, string | number>>;
  /**
   * Returns what the leaders' leases assume under these settings. Returns null if the system then trusts no clock, in
   * which case a hunt may move clocks by any amount.
   */
  leaseOf?(settings: string): LeaseTerms | null;
  /**
   * A fault may send a request several times, to test that it is applied only once. Returns an id, unique per client,
   * if this request may be repeated in that way, and null otherwise.
   */
  repeatableRequest?(request: unknown): string | null;
  /** The id of the repeatable request that a response answers. */
  repeatedAnswer?(response: unknown): string | null;
  /**
   * Reads the protocol state from a disk. Together with `claimOf`, this lets the simulation check that a node sends a
   * promise or an acceptance only after it has made it durable.
   */
  inspectDisk?(disk: unknown): DiskInspection;
  /** Returns what a message claims about its sender's disk, or null if it claims nothing. */
  claimOf?(message: unknown): MessageClaim | null;
  /** The name of a message's kind, for faults that wait for one. */
  nameOf?(message: unknown): string;
  /** The kinds of consensus messages, as `nameOf` names them: first those of an election, then those of a request. */
  readonly messageNames?: readonly string[];
  /** The kinds of messages that a change of members causes. A hunt may start a fault when such a message is sent. */
  readonly changeMessageNames?: readonly string[];
  /**
   * The name of the setting that gives the system spare nodes, which begin outside of any group and may join one.
   * Without it, no run of a hunt has spare nodes.
   */
  readonly sparesSetting?: string;
  /** Encodes messages for a text protocol, such as Maelstrom's. Default: JSON. */
  encode?(messages: readonly unknown[]): string;
  decode?(text: string): readonly unknown[];
  /** Makes traces readable. Without it, a trace shows messages as JSON. */
  readonly describe?: TraceDescriber;
}
