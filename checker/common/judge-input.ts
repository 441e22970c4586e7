// The types of everything that is known about a run. `judge` gets an `Observed`, and hands each checker a `Recorded`,
// which adds what it has derived from the events.
import type {
  Excuse,
  HistoryDocument,
  HistoryEvent,
  HistoryFormat,
  JsonValue,
  Operation,
  Reading,
  SessionFormat,
  TimeNs,
} from "../../history/index.js";
import type { WatchedLimits } from "./budget.js";
import type { EngineName } from "../engines/engine.js";
import type { JudgedSignature } from "../strength/effects.js";
import type { Requirements } from "../strength/requirements.js";
import type { FaultSpan, LossKind } from "./faults.js";

/** A replication group: the nodes that hold copies of the same keys. */
export interface JudgeGroup {
  readonly group: number;
  readonly members: readonly string[];
}

/** One sample of a node's status, as a run keeps it in nodes/<n>/status.jsonl. */
export interface StatusSample {
  readonly timeNs: TimeNs;
  readonly node: string;
  /** Identifies the process that answered, and so changes with each restart. Absent if unknown. */
  readonly incarnation?: number | string | undefined;
  /** Whether the node answered, and said that it is ready. Absent if unknown. */
  readonly isReady?: boolean;
  readonly groups: readonly {
    readonly group: number;
    // The next fields are optional parts of a node's status. Checkers ignore missing fields and empty strings.
    /** The node that this node takes for the leader, or null if it knows none. */
    readonly leader?: string | null | undefined;
    /** Whether this node acts as the leader. */
    readonly leads?: boolean | undefined;
    /** The ballot (in Raft, the term) that the node has promised to follow. */
    readonly ballot?: string | undefined;
    /** The number of log entries that the node knows to be decided (committed). */
    readonly decidedIndex?: number | undefined;
    /** A hash of those entries. */
    readonly logHash?: string | undefined;
  }[];
}

/** The entries of one group's replicated log that one node knew to be decided (in Raft's terms, committed). */
export interface NodeDecisions {
  readonly node: string;
  readonly group: number;
  /** In the order of their indices, which count from 1. Entries that the node had already trimmed are missing. */
  readonly decisions: readonly Decided[];
  /** The node did not give its log at the end of the run. */
  readonly isPartial?: boolean;
  /** The run kept only the beginning of the log. */
  readonly isTooLong?: boolean;
}

/** One decided entry of a log. */
export interface Decided {
  readonly index: number;
  /** A hash of the log up to and including this entry. */
  readonly hash: string;
  /** The decided command, if the system reports it. Null if it is not a client's operation. */
  readonly command?: LoggedCommand | null;
}

/** A client's operation in a decided log. */
export interface LoggedCommand {
  /** Equal for repetitions of one request, different for different requests. */
  readonly id: string;
  readonly function: string;
  readonly key: JsonValue;
  readonly input: JsonValue;
}

/** What is known of a run or a recorded history. */
export interface Observed {
  /**
   * `run`: Minos made the history, so it also judges whether the faults took effect, whether the run tested enough, and
   * whether the system recovered. `history`: only the operations of a recorded history are judged. The fields whose
   * descriptions begin with "In a run" matter only in the mode `run`.
   */
  readonly mode: "run" | "history";
  readonly events: readonly HistoryEvent[];
  /** The value of each key before the first operation. */
  readonly initial: JsonValue;
  /** What the system promises. Default: the header's, else linearizable or strict-serializable. */
  readonly consistency?: string | undefined;
  /** With `off`, nothing is required of the final reads. A run notes this in its history instead. */
  readonly convergence?: "on" | "off" | undefined;
  /** The format of the history's file. Not every format can mark final reads. */
  readonly format?: HistoryFormat | SessionFormat | undefined;
  /** Finds the line of an event in its file. Messages name a transaction by that line. */
  readonly placeOf?: HistoryDocument["placeOf"];
  /** Whether event times are nanoseconds (the default) or positions in a file without times. */
  readonly clock?: Reading["clock"];
  /** The limits of time, memory and work for the checkers. */
  readonly budget?: WatchedLimits;
  /** The algorithm that searches for linearizations. Default: chosen for each key. */
  readonly engine?: EngineName;
  /** The minimums and limits of test strength that the plan sets. */
  readonly requirements?: Partial<Requirements>;
  /** For each requirement that does not apply to this run, the reason, which is shown with the measure. */
  readonly waivedRequirements?: { readonly [requirement: string]: string };
  /** How many copies of the history with one planted error are judged to measure test strength (default 1,000). */
  readonly corruptions?: { readonly count?: number; readonly seed?: number };
  /** Leaves out the figures that decide nothing, which are the latencies and the concurrency, because nobody will see them. */
  readonly omitsFigures?: boolean;
  /** In a run, how long after a fault's end a read still counts as near that fault (strength/corruptions.ts). */
  readonly nearFaultNs?: number;
  /** In a run, the number of faults in the schedule. Each must be confirmed. */
  readonly expectedFaults?: number;
  /**
   * In a run, the kinds of faults that take their targets away although every process runs, each with what it takes.
   * Other faults only slow their targets down, or their evidence shows that a node is down.
   */
  readonly lossByKind?: ReadonlyMap<string, LossKind>;
  /** In a run, the nodes that get clients. Each must answer the final reads. Empty if `clientsRoute` is set. */
  readonly nodes?: readonly string[];
  /**
   * In a run, whether the clients choose their nodes. Operations then name none, and one final read of a key is enough.
   */
  readonly clientsRoute?: boolean;
  /** In a run whose clients choose their nodes, all nodes that they may reach. */
  readonly routesTo?: readonly string[];
  /** In a run, the functions that the workload is meant to call. */
  readonly functions?: readonly string[];
  /** In a run, what the workload and the client declare about each function. */
  readonly signatures?: { readonly [name: string]: JudgedSignature };
  /** In a run, all keys. Each needs a completed write, a completed read and its final reads. */
  readonly keys?: readonly JsonValue[];
  /** In a run, the keys, options and declarations with which the workload started. */
  readonly setup?: WorkloadSetup | undefined;
  /** In a run with several workloads, what holds for each of them in place of the same fields here. */
  readonly workloads?: readonly WorkloadFacts[] | undefined;
  /** The replication groups of the system. */
  readonly groups?: readonly JudgeGroup[];
  /** The service that each node runs, if the system has several. Only nodes of one service are replicas of each other. */
  readonly services?: { readonly [node: string]: string } | undefined;
  /** The group that serves a key. Without this function, availability and the decided logs are not judged. */
  readonly groupOfKey?: (key: JsonValue) => number;
  /** In a run, the time within which each group must serve again after the last fault is healed. */
  readonly recoveryBoundMs?: number;
  /** In a run, whether that bound is only a default of Minos, which nobody has promised. */
  readonly isBoundAssumed?: boolean;
  /** In a run, how long the first boot of the cluster took. A restart is compared with it. Default: 0. */
  readonly firstBootMs?: number;
  /** In a run, the excuses that its faults give the system. The judge adds those that the history records. */
  readonly excuses?: readonly Excuse[];
  /** In a run, whether the workload ends by reading every key through every node. Default true. */
  readonly finalReads?: boolean;
  /** In a run, whether followers refuse reads. One final read of each key is then enough. */
  readonly onlyLeaderServes?: boolean;
  /** The samples of the nodes' status, in time order. Absent if the system reports no status. */
  readonly statuses?: readonly StatusSample[];
  /** Each node's decided log for each of its groups. Absent if the system does not show its logs. */
  readonly decisions?: readonly NodeDecisions[];
  /** Why the run was cut short. Such a run is unknown at best. */
  readonly interrupted?: string | null;
  /** Set if the run was cut short because a client broke its contract, or because a node's log passed its limit. */
  readonly interruptedBy?: "client" | "log" | undefined;
  /** In a run, whether a violation ended the load early. The verdict then does not list the faults that never came. */
  readonly endedByViolation?: boolean;
  /** Warnings about the file (a torn last line) or the infrastructure. */
  readonly warnings?: readonly string[];
  /** See `Verdict.limitations`. Default: none for a run, and the limits of any history for a recorded one. */
  readonly limitations?: readonly string[];
}

/** What is known of one of the workloads of a run. The header of the history has the rest. */
export interface WorkloadFacts extends Pick<
  Observed,
  "keys" | "setup" | "functions" | "signatures" | "requirements" | "waivedRequirements" | "corruptions"
> {
  readonly name: string;
}

/** What a workload knows at the start of a run. */
export interface WorkloadSetup {
  readonly keys: readonly string[];
  /** The workload's own options, with their defaults. */
  readonly options: { readonly [name: string]: JsonValue };
  /** A user's workload says what its functions do, because Minos may not know them. */
  readonly declared?: {
    readonly functions: readonly string[];
    /** The functions that change nothing. */
    readonly reads: readonly string[];
    /** The functions whose answers do not show that the system is available. */
    readonly passive?: readonly string[];
    /** The requests that each node must answer at the end of the run. */
    readonly finalReads: readonly Pick<Operation, "function" | "key" | "input">[];
  };
}

/** What a checker judges. */
export interface Recorded extends Observed {
  /** In the order of their calls. `index` is an operation's position in this list. */
  readonly operations: readonly Operation[];
  readonly faults: readonly FaultSpan[];
  /** The system had not recovered when the final reads began. A write that they miss may still exist. */
  readonly isUnsettled?: boolean;
  /** The commands on a key in the decided log, if the system shows one. */
  readonly logs?: { onKey(key: JsonValue): readonly LoggedCommand[] | null } | null;
}
