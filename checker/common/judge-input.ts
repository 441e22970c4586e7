// What `judge` is given, and what it gives to a checker.
import type { HistoryDocument, HistoryEvent, JsonValue, Operation, Reading, TimeNs } from "../../history/index.js";
import type { WatchedLimits } from "./budget.js";
import type { EngineName } from "../engines/engine.js";
import type { JudgedSignature } from "../strength/effects.js";
import type { Requirements } from "../strength/requirements.js";
import type { FaultSpan } from "./faults.js";

/** A replication group. */
export interface JudgeGroup {
  readonly group: number;
  readonly members: readonly string[];
}

/** One sample of a node's status, as campaign/ keeps it in nodes/<n>/status.jsonl. */
export interface StatusSample {
  readonly timeNs: TimeNs;
  readonly node: string;
  /** Identifies the start of the node that answered. Absent if unknown. */
  readonly incarnation?: number | string | undefined;
  readonly groups: readonly {
    readonly group: number;
    // cluster/system.ts defines these fields. Checkers ignore missing fields and empty strings.
    readonly leader?: string | null | undefined;
    readonly leads?: boolean | undefined;
    readonly ballot?: string | undefined;
    readonly decidedIndex?: number | undefined;
    readonly logHash?: string | undefined;
  }[];
}

/** What one node's log had decided. */
export interface NodeDecisions {
  readonly node: string;
  readonly group: number;
  /** In the order of their indices, which count from 1. Those that the node had trimmed are missing. */
  readonly decisions: readonly Decided[];
  /** The node did not give its log at the end of the run. */
  readonly isPartial?: boolean;
  /** The run kept only the beginning of the log. */
  readonly isTooLong?: boolean;
}

export interface Decided {
  readonly index: number;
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
  /** `run` also judges faults, vacuity and availability. `history` is for recorded histories. */
  readonly mode: "run" | "history";
  readonly events: readonly HistoryEvent[];
  /** The value of each key before the first operation. */
  readonly initial: JsonValue;
  /** What the system promises. Default: the header's, else linearizable or strict-serializable. */
  readonly consistency?: string | undefined;
  /** The place of an event in its file. Sentences name a transaction by it. */
  readonly placeOf?: HistoryDocument["placeOf"];
  /** Whether event times are nanoseconds (the default) or positions in a file without times. */
  readonly clock?: Reading["clock"];
  readonly budget?: WatchedLimits;
  /** Default: chosen for each key. */
  readonly engine?: EngineName;
  readonly requirements?: Partial<Requirements>;
  /** The reason for each requirement that does not apply to this run. It is shown with the measure. */
  readonly waivedRequirements?: { readonly [requirement: string]: string };
  /** How many damaged copies of the history are judged (default 1,000), and their seed. */
  readonly corruptions?: { readonly count?: number; readonly seed?: number };
  /** mode run: a read counts as near a fault until this long after the fault ends. */
  readonly nearFaultNs?: number;
  /** mode run: how many faults the schedule holds; each must be confirmed. */
  readonly expectedFaults?: number;
  /** mode run: the nodes that get clients; each must be read through at the end. None if the clients route. */
  readonly nodes?: readonly string[];
  /** mode run: the clients choose their nodes, so operations name none. One final read of each key is enough. */
  readonly clientsRoute?: boolean;
  /** mode run: all nodes that clients which route may reach. */
  readonly routesTo?: readonly string[];
  /** mode run: what the workload and the client declare about each function. */
  readonly signatures?: { readonly [name: string]: JudgedSignature };
  /** mode run: all keys. Each needs a completed write, a completed read and its final reads. */
  readonly keys?: readonly JsonValue[];
  /** mode run: what the workload began with. */
  readonly setup?: WorkloadSetup | undefined;
  readonly groups?: readonly JudgeGroup[];
  /** Which group serves a key; needed for the availability check per group. */
  readonly groupOfKey?: (key: JsonValue) => number;
  /** mode run: after the final heal each group must serve within this bound. */
  readonly recoveryBoundMs?: number;
  /** mode run: whether the workload ends with every key read through every node. Default true. */
  readonly finalReads?: boolean;
  /** mode run: followers refuse reads, so one final read of each key is enough. */
  readonly onlyLeaderServes?: boolean;
  readonly statuses?: readonly StatusSample[];
  readonly decisions?: readonly NodeDecisions[];
  /** Why the run was cut short; then it is unknown at best. */
  readonly interrupted?: string | null;
  /** The run was cut short because a client broke its contract. */
  readonly interruptedByClient?: boolean;
  /** mode run: the load stopped at a live violation, so skipped work is not reported. */
  readonly endedByViolation?: boolean;
  /** Warnings about the file (a torn last line) or the infrastructure. */
  readonly warnings?: readonly string[];
  /** See `Verdict.limitations`. Default: none for a run, and the limits of any history for a recorded one. */
  readonly limitations?: readonly string[];
}

export interface WorkloadSetup {
  readonly keys: readonly string[];
  /** The workload's own options, with their defaults. */
  readonly options: { readonly [name: string]: JsonValue };
  /** A user's workload says what its functions do, because Minos may not know them. */
  readonly declared?: {
    readonly functions: readonly string[];
    /** Those that change nothing. */
    readonly reads: readonly string[];
    /** Those whose answers do not show that the system is available. */
    readonly passive?: readonly string[];
    /** Each node must answer these in the end. */
    readonly finalReads: readonly Pick<Operation, "function" | "key" | "input">[];
  };
}

/** What a checker judges. */
export interface Recorded extends Observed {
  /** In the order of their calls. `index` is an operation's place in this list. */
  readonly operations: readonly Operation[];
  readonly faults: readonly FaultSpan[];
  /** The system had not recovered when the final reads began. A write that they miss may still exist. */
  readonly isUnsettled?: boolean;
  /** The commands on a key in the decided log, if the system shows one. */
  readonly logs?: { onKey(key: JsonValue): readonly LoggedCommand[] | null } | null;
}
