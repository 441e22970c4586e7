// What a node reports about itself. Minos asks each node several times a second. It uses the answers to wait for the
// boot, to aim faults at leaders, and to check rules that no client can see, such as "one leader per ballot". A ballot
// is what Raft calls a term, and a decided entry is a committed one.
import type { JsonValue } from "../history/index.js";
import type { NodeName } from "./names.js";

/**
 * One replication group, as one node sees it.
 * Minos checks each optional field that is present against the rules below. Leave out what the system does not have.
 */
export interface GroupStatus {
  /** The number of the group, from 0. */
  readonly group: number;
  /** Grows with each change of `members`. A node that is not a member may report the group too. */
  readonly epoch?: number | undefined;
  readonly members: readonly NodeName[];
  /** The group's leader, at which faults aim. Null while this node knows none; absent if the system has no leaders. */
  readonly leader?: NodeName | null | undefined;
  /**
   * Whether this node proposes under `ballot` now.
   * A restarted node must not lead under its old ballot, because it cannot know what it proposed.
   */
  readonly leads?: boolean | undefined;
  /**
   * The highest term or view that the node has joined (in Paxos: has promised), such as `3.0.n2`.
   * At most one node of a group leads under a ballot, and a node never returns to a ballot that it has left. If the
   * text begins with a number, that number never falls on one node.
   */
  readonly ballot?: string | undefined;
  /** The node's current step of the protocol, in the system's own words. */
  readonly phase?: string | undefined;
  /** How many entries of the log are decided. After all faults, each member must catch up within the recovery bound. */
  readonly decidedIndex?: number | undefined;
  /** A hash of the log up to `decidedIndex`. Replicas with equal indexes must have equal hashes. */
  readonly logHash?: string | undefined;
  /**
   * The index at which the node's last snapshot ends, or 0 before the first. If it never grows, the verdict says that
   * the run has not tested snapshots.
   */
  readonly snapshotIndex?: number | undefined;
  /** Whether the node is getting a snapshot from another one right now. Faults can then aim at that moment. */
  readonly receivesSnapshot?: boolean | undefined;
}

/** The full status of a node. A run stores its samples in `nodes/<node>/status.jsonl`. */
export interface NodeStatus {
  readonly node: NodeName;
  /** Whether the node can serve clients, or could if enough other members of its group were up. */
  readonly ready: boolean;
  /** A number that changes with every start of the node. Without it, Minos detects restarts from the process. */
  readonly incarnation?: number | undefined;
  readonly groups: readonly GroupStatus[];
  /** The peers that the node suspects to be dead. */
  readonly suspected?: readonly NodeName[] | undefined;
  /** Anything else that should be stored with the sample. */
  readonly extra?: JsonValue;
}

/**
 * The status of a node whose cluster is a single group, such as `{ leader: "n2" }`, or `{}` for "I am up".
 * By default, the node is ready and all nodes are members. A system with `membership` must report `members`.
 */
export type ShortStatus = Partial<Omit<NodeStatus, "node" | "groups"> & Omit<GroupStatus, "group">>;

/** A replication group and its members. */
export interface GroupLayout {
  readonly group: number;
  readonly members: readonly NodeName[];
  /** The nodes that began outside of the group and may join it. A spare that has joined is in `members` too. */
  readonly spares?: readonly NodeName[] | undefined;
}

/** One decided entry of a node's log. Replicas must agree on the hash at each index. */
export interface Decision {
  readonly group: number;
  readonly index: number;
  readonly hash: string;
  /** The decided command, if the system reports it. Null if the entry is not a client's operation. */
  readonly command?: DecidedCommand | null;
}

/** A client's operation in a log. */
export interface DecidedCommand {
  /** Equal for repetitions of one request, different for different requests. */
  readonly id: string;
  readonly function: string;
  readonly key: JsonValue;
  readonly input: JsonValue;
}
