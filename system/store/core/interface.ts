// The inputs and outputs of the store's pure core.
//
// The runtime calls the core in turns, as the simulator does (extensions/simulation/cluster/node.ts). Each takes a list of events
// (`CoreEvent`): messages, clients' requests, timer ticks, finished writes. It returns effects (`CoreEffects`):
// messages to send, answers, and at most one atomic write. A *guarded* message is one that vouches for durable state,
// such as a promise. The runtime must hold it back until the write that it depends on is on disk.
//
// Keys are partitioned among groups of nodes, and each group replicates its own log. `configuration.ts` explains the
// epochs of a group, and a node's `incarnation` counts its starts. A node's disk is its data directory, which is known
// by its *identity*: a random id that it gets when it is first used, and that a wipe destroys.
import type { PeerMessage, UnguardedMessage } from "./messages.js";

declare const nodeIdBrand: unique symbol;
/** A node's number, from 1 to n: its position in the list of nodes, plus 1. */
export type NodeId = number & { readonly [nodeIdBrand]: true };
export const nodeId = (id: number): NodeId => id as NodeId;

/** The number of a replication group, from 0. */
export type GroupId = number;

/**
 * One attempt of one node to lead. Ballots are totally ordered by (number, priority, node), and are unique because a
 * node does not reuse a number. Each epoch has its own range of numbers (`ballot.ts`).
 */
export interface Ballot {
  readonly number: number;
  /** Breaks ties between equal numbers before the node's id does. The election always sets it to 0. */
  readonly priority: number;
  readonly node: NodeId;
}

export type Value = null | boolean | number | string;

/** What a step of a transaction can do: read, write or append. The codecs send an action as its index in this list. */
export const stepActions = ["r", "w", "append"] as const;
/** A step of a transaction. The value of a read is null. */
export type TransactionStep<Content = Value> = readonly [
  action: (typeof stepActions)[number],
  key: string,
  value: Content,
];
/** A step in an answer. A read carries the value or the list that it has found. */
export type AnsweredStep = TransactionStep<Value | readonly Value[]>;

/**
 * What a client asks. `key` decides which group serves the operation. All keys of a transaction must be in that group.
 */
export type KvOperation =
  | { readonly function: "get"; readonly key: string }
  | { readonly function: "put"; readonly key: string; readonly value: Value }
  | { readonly function: "cas"; readonly key: string; readonly expected: Value; readonly new: Value }
  | { readonly function: "transaction"; readonly key: string; readonly steps: readonly TransactionStep[] };

/**
 * The state machine's answer. `index` is the operation's index in the log, or the length of the applied log for a get
 * that has no log entry. `previous` is the value that a put replaced, and `observed` is the value that a cas saw.
 */
export type KvResult =
  | { readonly function: "get"; readonly found: boolean; readonly value: Value; readonly index: number }
  | { readonly function: "put"; readonly previous: Value; readonly index: number }
  | { readonly function: "transaction"; readonly steps: readonly AnsweredStep[]; readonly index: number }
  | {
      readonly function: "cas";
      readonly status: "ok" | "mismatch" | "not-found";
      readonly observed: Value;
      readonly index: number;
    };

/** Adds a node to its group with the disk that it has now, or removes it. */
export interface MemberChange {
  readonly action: "add" | "remove";
  readonly node: NodeId;
}

/**
 * A client's request. The answer echoes its `id`.
 * `epoch` is the latest epoch of the group that the client knows of. A node in a later epoch refuses the request with
 * "old-table". A client that does not track epochs leaves the field out.
 */
export type ClientRequest =
  /** The first request on a connection. The node answers with "welcome", which tells the number of groups. */
  | { readonly type: "hello"; readonly id: number }
  | { readonly type: "open-session"; readonly id: number; readonly group: GroupId; readonly epoch?: number }
  /**
   * Reads the members of a group, after making the `change` if there is one. Repeating this request is harmless, so it
   * needs no session.
   */
  | {
      readonly type: "members";
      readonly id: number;
      /** The group whose members are read. A change ignores this field, because its node can join only one group. */
      readonly group: GroupId;
      readonly epoch: number;
      readonly change: MemberChange | null;
    }
  | {
      readonly type: "operation";
      readonly id: number;
      readonly group: GroupId;
      readonly epoch?: number;
      /** The session's id: the log index of the command that opened it in that group (see `sessions.ts`). */
      readonly session: number;
      /** The operation's number within its session, from 1. All attempts of one operation carry the same number. */
      readonly number: number;
      /** The client has got the answers to all its operations with lower numbers, so the session may forget them. */
      readonly acknowledgedBelow: number;
      readonly operation: KvOperation;
    };

export type ClientResponse =
  | { readonly type: "welcome"; readonly id: number; readonly node: NodeId; readonly groups: number }
  | { readonly type: "session-opened"; readonly id: number; readonly group: GroupId; readonly session: number }
  | { readonly type: "result"; readonly id: number; readonly result: KvResult }
  | { readonly type: "members"; readonly id: number; readonly epoch: number; readonly members: readonly NodeId[] }
  | {
      readonly type: "refused";
      readonly id: number;
      /** True if no log, buffer or other node has the request, so that this attempt can never take effect. */
      readonly definite: boolean;
      readonly reason: RefusalReason;
      /** With the reason "old-table": the group's current epoch. */
      readonly epoch?: number;
    };

/** Why a node may refuse a request. The client protocol sends a reason as its index in this list. */
export const refusalReasons = [
  // The node has no partition table yet, or its group does not know its disk.
  "not-ready",
  // The node knows no leader, or no connected node, to which it could forward the request.
  "no-leader",
  // Too many commands or reads are pending, or the session holds too many unacknowledged answers.
  "overloaded",
  // The group does not exist, or does not serve all keys of the operation.
  "wrong-group",
  // The request has been forwarded as often as `limits.hops` allows.
  "hop-limit",
  // The leader stepped down before it could answer.
  "lost-leadership",
  "unknown-session",
  "session-expired",
  // The client has already acknowledged the answer to this operation, and the session has forgotten it.
  "below-acknowledged",
  "malformed",
  // The request names an older epoch than the group's current one.
  "old-table",
  // A change of members is under way, and the log takes no commands until it is decided.
  "reconfiguring",
  // The requested change of members has been proposed. The client must ask again to learn whether it succeeded.
  "changing",
  // The node that is to be added is not connected to the leader.
  "not-connected",
  // The node that is to be removed is the group's only member.
  "last-member",
] as const;
export type RefusalReason = (typeof refusalReasons)[number];

/** Identifies a client's connection at its node. The number is unique within one start of that node. */
export type ConnectionId = number;

/** One command of a group's log. */
export type Command =
  | { readonly type: "noop" }
  /** Changes the members. It is the last command of a configuration, and names the next (`configuration.ts`). */
  | { readonly type: "stop-sign"; readonly next: Configuration }
  /** Opens a client's session. `waiter` is the address for the answer, and is not part of the replicated state. */
  | { readonly type: "open-session"; readonly waiter: Waiter }
  /** A client's operation. `ClientRequest` explains the fields. */
  | {
      readonly type: "operation";
      readonly session: number;
      readonly number: number;
      readonly acknowledgedBelow: number;
      readonly operation: KvOperation;
      readonly waiter: Waiter;
    };

/** The address for an answer: the client's connection at the node that it asked. */
export interface Waiter {
  /** The node that the client is connected to. */
  readonly origin: NodeId;
  /**
   * The start of that node in which the request arrived. If the node has restarted since, it drops the answer, because
   * the number of the connection may now belong to another client.
   */
  readonly incarnation: number;
  readonly connection: ConnectionId;
  /** The id of the request. */
  readonly id: number;
}

/**
 * Which nodes form which group. The lowest node makes this table at the first boot (`bootstrap.ts`). It never changes.
 */
export interface PartitionTable {
  readonly clusterId: string;
  /** The number of members with which each group begins. */
  readonly replication: number;
  /** `groups[g]` lists the first members of group g. The nodes in no list are spares (`partition-table.ts`). */
  readonly groups: readonly (readonly NodeId[])[];
  /** The identity that each node's data directory drew at its first boot. */
  readonly identities: ReadonlyMap<NodeId, string>;
}

/** A node's data directory, as its group knows it. */
export interface KnownDisk {
  readonly node: NodeId;
  readonly identity: string;
  /** The epoch that first recorded this disk. */
  readonly since: number;
}

/** The members of a group during one epoch. */
export interface Configuration {
  /** 0 for the members in the partition table; each stop-sign adds 1. */
  readonly epoch: number;
  readonly members: readonly NodeId[];
  /** The disks of all nodes that may join this group, members or not. */
  readonly disks: readonly KnownDisk[];
}

/** A key in a snapshot, with its value, and with the list that transactions have appended to it, if any. */
export type StoredCell = readonly [key: string, value: Value, list: readonly Value[] | null];
/** A client's session in a snapshot, with the answers that the client has not yet acknowledged. */
export type StoredSession = readonly [
  id: number,
  acknowledgedBelow: number,
  answers: readonly (readonly [number: number, result: KvResult])[],
];

/** A part of a snapshot that fits into a message. Sessions are in the order of their last use. */
export interface SnapshotPiece {
  readonly cells: readonly StoredCell[];
  readonly sessions: readonly StoredSession[];
}

export interface SnapshotHeader {
  /** The snapshot is the state after this many commands, all decided. */
  readonly index: number;
  /** The commands of the snapshot were chosen under this ballot or lower ones. */
  readonly ballot: Ballot;
  readonly configuration: Configuration;
  /** The hash chain over those commands (`log-hash.ts`). */
  readonly logHash: { readonly high: number; readonly low: number };
  /** The greatest id of an expired session, or -1 if none has expired. */
  readonly greatestExpired: number;
}

export interface Snapshot extends SnapshotHeader {
  readonly pieces: readonly SnapshotPiece[];
}

/** A change of durable state. A list of them is written atomically and in order. */
export type StorageOperation =
  /** `table`, `promised`, `accepted` and `decided` each set the field of that name in `DurableState`. */
  | { readonly type: "table"; readonly table: PartitionTable }
  | { readonly type: "promised"; readonly ballot: Ballot }
  | { readonly type: "accepted"; readonly ballot: Ballot }
  /** Drops every entry at `length` and beyond. */
  | { readonly type: "truncate"; readonly length: number }
  /** Appends at `index` (0-based), which is the log's length. */
  | { readonly type: "append"; readonly index: number; readonly commands: readonly Command[] }
  | { readonly type: "decided"; readonly length: number }
  /**
   * The whole state, which replaces all earlier operations, so that the disk may drop them. If `installed` is true,
   * the snapshot came from a peer. Otherwise it only sums up the earlier operations, and the disk may also skip it.
   */
  | { readonly type: "checkpoint"; readonly installed: boolean; readonly state: DurableState };

/** What the disk held at start. A node belongs to exactly one group. */
export interface DurableState {
  readonly table: PartitionTable | null;
  /** The greatest ballot that the node has promised. */
  readonly promised: Ballot;
  /** The ballot under which the node last accepted its log. */
  readonly accepted: Ballot;
  readonly snapshot: Snapshot | null;
  /** The commands after the snapshot. */
  readonly log: readonly Command[];
  /** The length of the decided log, counting the commands that the snapshot has replaced. */
  readonly decided: number;
}

/**
 * How a leader makes sure that a `get` is not stale. With "log", the get is decided like a write. With "index", a
 * majority confirms that the leader still leads (`read-leader.ts`). With "lease", the leader relies on `lease.ts`.
 */
export const readModes = ["log", "index", "lease"] as const;

/** The settings of one node's core. Not to be confused with `Configuration`, the members of a group. */
export interface CoreConfiguration {
  /** This node. */
  readonly node: NodeId;
  /** All nodes of the cluster, this one included. */
  readonly nodes: readonly NodeId[];
  /** The number of members with which each group begins. */
  readonly replication: number;
  /** This many nodes at the end of the list are not members at first, and can be added later. */
  readonly spares: number;
  readonly reads: {
    readonly mode: (typeof readModes)[number];
    /** Leases assume that no node's time of day is ever further than this from the true time. */
    readonly clockBoundMs: number;
  };
  readonly clusterId: string;
  /** The identity of this node's disk. */
  readonly identity: string;
  /** The number of this start of the node, from 1. */
  readonly incarnation: number;
  /** The periods of the timers, all in ticks (`runtime/timing.ts`). */
  readonly timing: {
    /** Period of election heartbeats. */
    readonly heartbeat: number;
    /** Period after which unanswered protocol messages are sent again. */
    readonly resend: number;
    /** The first period of the failure detector. */
    readonly detector: number;
    /** By how much that period grows after each false suspicion. */
    readonly detectorStep: number;
  };
  /**
   * Limits on what a node holds. A request beyond `pendingOperations` or `hops` is refused, and not queued.
   * `sessions` must be equal on all nodes, because it decides when a session expires.
   */
  readonly limits: {
    /** A leader holds at most this many undecided commands, and at most this many waiting reads. */
    readonly pendingOperations: number;
    /** How often a request may be forwarded. */
    readonly hops: number;
    /** The most open sessions of a group. */
    readonly sessions: number;
    /** The least number of commands between two snapshots. A change of members causes a snapshot sooner. */
    readonly snapshotEvery: number;
    /** The most keys and sessions in one piece of a snapshot. */
    readonly pieceEntries: number;
  };
}

/** Everything that can happen to a node. Only `clock` may come before `restored`. */
export type CoreEvent =
  /** The node has started, and this is what its disk holds. */
  | { readonly type: "restored"; readonly state: DurableState }
  | { readonly type: "message"; readonly from: NodeId; readonly message: PeerMessage }
  | { readonly type: "request"; readonly connection: ConnectionId; readonly request: ClientRequest }
  | { readonly type: "tick" }
  /** The time of day, read after all events of this turn had arrived. Only leases need it. */
  | { readonly type: "clock"; readonly wallMs: number }
  /** All writes up to and including this number are durable. */
  | { readonly type: "persisted"; readonly write: number }
  /**
   * A connection is ready. With "in", it is the peer's connection to this node, and `identity` names the peer's disk.
   * With "out", it is this node's connection to the peer.
   */
  | { readonly type: "link-up"; readonly peer: NodeId; readonly direction: "in" | "out"; readonly identity?: string }
  | { readonly type: "link-down"; readonly peer: NodeId; readonly direction: "in" | "out" };

/** The effects of a turn, in order. The type of `sendNow` makes it impossible to send a guarded message too early. */
export interface CoreEffects {
  /** Messages that leave at once. */
  readonly sendNow: readonly { readonly to: NodeId; readonly message: UnguardedMessage }[];
  /** One atomic write, or null. `write` is its number, counted from 1 in each start. It is not an index of the log. */
  readonly persist: { readonly write: number; readonly operations: readonly StorageOperation[] } | null;
  /** Messages that leave once every write up to number `after` is durable. If `after` is 0, they need not wait. */
  readonly sendAfterPersist: readonly { readonly after: number; readonly to: NodeId; readonly message: PeerMessage }[];
  /** Answers to local clients, once every write up to `after` is durable. */
  readonly replies: readonly {
    readonly after: number;
    readonly connection: ConnectionId;
    readonly response: ClientResponse;
  }[];
}

/** The state that a node reports on its admin port. */
export interface CoreStatus {
  /** Whether the node has the partition table, and its group knows its disk. */
  readonly ready: boolean;
  /** The epoch that first recorded the node's disk. */
  readonly knownSince: number;
  /** The node's group, or null while it has no partition table. */
  readonly group: GroupId | null;
  readonly epoch: number;
  readonly members: readonly NodeId[];
  readonly leader: NodeId | null;
  /** The greatest ballot that the node has promised. */
  readonly ballot: Ballot;
  readonly role: "leader" | "follower";
  /** The node's phase in Sequence Paxos (`sequence-paxos-state.ts`). A node that is not a member reports "none". */
  readonly phase: "recover" | "prepare" | "accept" | "none";
  /** The log in memory is trimmed below `logStart`. Its length counts from index 0. */
  readonly logStart: number;
  readonly logLength: number;
  /** The number of commands that the node's latest snapshot covers. */
  readonly snapshotIndex: number;
  /** The length of the decided log. */
  readonly decided: number;
  /** A hash chain over the decided commands, in hexadecimal. Replicas with equal `decided` must agree on it. */
  readonly logHash: string;
  /** A hash of the keys and sessions after `decided` commands, in hexadecimal. */
  readonly stateHash: string;
  /** The peers that the failure detector suspects to be down. */
  readonly suspected: readonly NodeId[];
  /** The number of open sessions. */
  readonly sessions: number;
  /** The number of keys. */
  readonly keys: number;
  readonly counters: Readonly<Record<string, number>>;
}

/** A decided command, as a node reports it, so that Minos can compare the logs of the replicas. */
export interface CoreDecision {
  /** The length of the log that ends with this command. */
  readonly index: number;
  /** The hash chain over the log up to and including this command, in hexadecimal. */
  readonly hash: string;
  /** The command. It is null only if a bug has removed it from the log. */
  readonly command: Command | null;
}

/** One node's core: bootstrap, router, failure detector, election, Paxos, state and sessions. */
export interface Core {
  /** Handles one event as a turn of its own. */
  handle(event: CoreEvent): CoreEffects;
  /**
   * Handles many events in order as one turn, with one write and one Accept per follower.
   * This batching gives the store its throughput. The caller must carry out the effects before the next call.
   * A guarded message never waits for an earlier write than the one before it, so a FIFO queue can hold them all.
   */
  handleBatch(events: readonly CoreEvent[]): CoreEffects;
  status(): CoreStatus;
  /** The decided commands after index `from` that are not trimmed, each with its hash. Returns at most 2,000. */
  decisions(from: number): readonly CoreDecision[];
}
