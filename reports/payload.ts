// The types of the payload, which is all the data that a report carries about its run. `Payload` is the JSON part.
// The operations and linearizations are too large for JSON, and travel beside it in binary sections (`encoding/`).
// `encode-payload.ts` writes the payload, and the viewer reads it in the browser.
import type { ClusterPlan } from "../cluster/index.js";
import type {
  EventLogEntry,
  DeclaredEvent,
  FaultEvidence,
  FaultSpec,
  FaultStage,
  HeaderWorkload,
  JsonValue,
  NodeEvent,
  Reading,
  RunnerEvent,
  TimeNs,
} from "../history/index.js";
import type { Measure, MeasureDescription, Verdict } from "../checker/index.js";
import type { StoredSchedule } from "../nemesis/index.js";
import type { Dictionaries } from "./encoding/columns.js";
import type { NodeSeries, TracedProgress } from "./nodes.js";
import type { ReportSummary } from "./summary.js";

export const payloadVersion = 8;
/**
 * The ids of the script elements that carry the payload, the story of its violation, and the logs of its nodes. The
 * logs may be larger than all the rest, so the page unpacks them only after it has appeared.
 */
export const dataElements = { payload: "minos-data", story: "minos-story", logs: "minos-logs" } as const;

/** The fields of a plan (docs/plans.md) that the report reads. The page shows all other fields only as JSON. */
export interface ReportPlan extends ClusterPlan {
  readonly name: string;
  readonly system: string;
  readonly system_version?: string;
  readonly build: string | null;
  readonly on: string;
  readonly nodes: number;
  readonly replication: number;
  readonly rate_per_s: number | "max";
  readonly keys: number;
  readonly workload: { readonly name: string; readonly options: { readonly [name: string]: JsonValue } };
  readonly nemesis: StoredSchedule;
}

/** What the report must know about the system under test beyond the plan. The code in `plan/sources/` provides it. */
export interface ReportSubject {
  /** A name for the system under test. If it is set, the page shows it in place of the name in the plan. */
  readonly title?: string | undefined;
  /**
   * False if Minos cannot ask the nodes for their status, as with programs written for Jepsen's Maelstrom.
   * The report then omits leaders and disks.
   */
  readonly hasStatus?: boolean | undefined;
}

/**
 * The page counts nanoseconds from zero, but a history from another tool may count lines, or begin at any time.
 * This clock converts the page's nanoseconds back to the history's times: `time = origin + ns / scale`.
 */
export interface PageClock {
  /** The history's unit: nanoseconds, line numbers or event numbers. */
  readonly unit: Reading["clock"];
  readonly scale: number;
  readonly origin: number;
}

/** Replaces the plan for a history that was read from a file. */
export interface RecordedFile {
  /** In a plan, `on` names the backend on which the nodes run. `file` says that the history was read from a file. */
  readonly on: "file";
  readonly name: string;
  /** In a plan, `build` identifies the build that ran. A file has none. */
  readonly build: null;
  /** The assumptions behind the verdict, a few words each. */
  readonly assumed: readonly string[];
  readonly clock: PageClock;
  /** Where operations stand in the file, such as "line 12", by row. A long history has this only for some. */
  readonly places?: Readonly<Record<number, string>>;
}

export function isRecorded(plan: ReportPlan | RecordedFile): plan is RecordedFile {
  return "assumed" in plan;
}

/** The clock of a run by Minos, whose times need no conversion. */
export const runClock: PageClock = { unit: "times", scale: 1, origin: 0 };
export const pageClock = (plan: ReportPlan | RecordedFile): PageClock => (isRecorded(plan) ? plan.clock : runClock);

/** One fault with its events. A time is null if the fault never reached that stage. */
export interface FaultRecord {
  /** The number of the fault within its run. */
  readonly fault: number;
  readonly kind: string;
  /** A short name, such as `kill` or `latency 40 ± 15 ms`. */
  readonly title: string;
  /** A clause that tells what happened when the fault began. */
  readonly begins: string;
  /** A clause that tells what happened when the fault ended. */
  readonly ends: string;
  /** The fault as it was planned. */
  readonly spec: FaultSpec;
  /** Nodes, such as `n1`, or directed links, such as `n2>n1`. */
  readonly targets: readonly string[];
  readonly requestedNs: TimeNs;
  readonly confirmedOnNs: TimeNs | null;
  readonly healRequestedNs: TimeNs | null;
  readonly confirmedOffNs: TimeNs | null;
  /**
   * `confirmed`: Minos saw the fault begin and end at its target. `still on`: it saw only the beginning.
   * `end unconfirmed`: it saw the beginning, and waited in vain for the end, as when a node never comes back.
   * `unconfirmed`: it could not confirm that the fault began. `skipped`: the fault was never carried out.
   */
  readonly state: "confirmed" | "still on" | "end unconfirmed" | "unconfirmed" | "skipped";
  /** One entry for each event of the fault, with what Minos observed at that stage. */
  readonly evidence: readonly {
    readonly stage: FaultStage;
    readonly timeNs: TimeNs;
    readonly evidence: FaultEvidence;
  }[];
}

export interface PhaseRecord {
  readonly phase: string;
  readonly fromNs: TimeNs;
  readonly toNs: TimeNs;
}

/** A node's reported role in a group, valid until its next record. */
export interface LeaderRecord {
  readonly timeNs: TimeNs;
  /** `leader`: the node says that it leads. `follower`: it answered, but does not lead. `silent`: it gave no answer. */
  readonly role: "leader" | "follower" | "silent";
  /** The leader according to this node. */
  readonly leader: string | null;
  /** The node's ballot, as in Paxos, or its term, as in Raft. The text is empty if the node reported none. */
  readonly ballot: string;
}

/** The roles of one node over time, which the timeline draws as one lane. */
export interface NodeLane {
  readonly node: string;
  readonly records: readonly LeaderRecord[];
}

/** A group is a set of nodes that hold copies of the same keys, and elect one leader. */
export interface GroupRecord {
  readonly group: number;
  readonly nodes: readonly NodeLane[];
}

/**
 * A mark is a small event that the timeline shows as a sign: the start or the exit of a node, a change of leader, or a
 * problem of Minos itself.
 */
export type MarkRecord = MarkOf<NodeEvent | RunnerEvent | DeclaredEvent>;

/**
 * The mark for each type of event. The conditional type is applied to each member of the union separately, so that a
 * test of a mark's `what` still tells TypeScript the type of its `detail`.
 */
type MarkOf<Event> = Event extends NodeEvent | RunnerEvent | DeclaredEvent
  ? Pick<Event, "what" | "detail"> & {
      readonly timeNs: TimeNs;
      /** Null for an event of the runner, the part of Minos that performs a run. */
      readonly node: string | null;
      /** False for a crash of a node or a problem of the runner, which the timeline highlights. */
      readonly expected: boolean;
      /** What the log says about an event of an extension, if anything. */
      readonly logEntry?: EventLogEntry;
    }
  : never;

/** The exact times of an operation that a violation names; the columns keep microseconds only. */
export interface ExactTimes {
  readonly operation: number;
  readonly callNs: TimeNs;
  readonly endNs: TimeNs | null;
}

/**
 * A measure of test strength (a number that says how much the run has tested) with its description.
 * `enough` says whether the measure meets its requirement.
 */
export type PayloadMeasure = Measure & MeasureDescription & { readonly enough: boolean };

/** The verdict in the JSON part. The keys' linearizations are null here, because a binary section holds them. */
export interface PayloadVerdict extends Verdict {
  readonly strength: readonly PayloadMeasure[];
}

/** The content of a panel that needs no component of its own. */
export interface PanelText {
  readonly paragraphs: readonly string[];
  readonly table?: { readonly columns: readonly string[]; readonly rows: readonly (readonly (string | number)[])[] };
}

/** A section that an extension adds to this report (extension.ts). */
export interface PanelRecord {
  readonly id: string;
  readonly title: string;
  /** Whether the panel explains the verdict, and so comes before the timeline. */
  readonly explains: boolean;
  readonly content: unknown;
}

export interface Payload {
  readonly version: typeof payloadVersion;
  readonly plan: ReportPlan | RecordedFile;
  readonly subject?: ReportSubject | undefined;
  /** The content of the run's `environment.json`: versions, hashes and options. */
  readonly environment: JsonValue;
  readonly verdict: PayloadVerdict;
  readonly summary: ReportSummary;
  /** The command that prints the whole trace, if the run has one. */
  readonly traceCommand?: string | undefined;
  /** The command line that repeats the run. */
  readonly rerun: string;
  /** Facts from the header of the history. */
  readonly run: {
    readonly id: string;
    readonly startedAt: string;
    /** The name of the model against which the history is checked. */
    readonly model: string;
    /** Only if several workloads have shared the run. */
    readonly workloads?: readonly HeaderWorkload[] | undefined;
    /** The model's initial value. */
    readonly initial: JsonValue;
    /** Whether operations carry keys that are judged independently. */
    readonly keyed: boolean;
    readonly build: string | null;
  };
  /** The time of the history's latest event. */
  readonly endNs: TimeNs;
  readonly phases: readonly PhaseRecord[];
  readonly faults: readonly FaultRecord[];
  readonly groups: readonly GroupRecord[];
  readonly nodes: readonly NodeSeries[];
  /** Null unless the run has a violation, and a trace with the states of its nodes. */
  readonly progressAtViolation: TracedProgress | null;
  readonly marks: readonly MarkRecord[];
  /** The exact times of the operations that a violation names. */
  readonly exact: readonly ExactTimes[];
  readonly panels: readonly PanelRecord[];
  /** The strings and sizes that are needed to decode the columns of the operations. */
  readonly operations: Dictionaries;
}
