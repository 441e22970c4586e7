// All the data that the page gets: a small JSON document and the large columns of operations. Each
// section is deflated; then they are joined and encoded in base 64.
import type { JsonValue, NodeEvent, Reading, RunnerEvent, TimeNs } from "../history/index.js";
import type { Measure, MeasureDescription, Verdict } from "../checker/index.js";
import type { Plan } from "../cluster/index.js";
import type { Dictionaries } from "./columns.js";
import type { NodeSeries } from "./nodes.js";
import type { Diagram } from "./trace/diagram.js";

export const payloadVersion = 5;
/** Id of the script element that carries the payload. */
export const payloadElement = "minos-data";

/** The part of a plan that the report needs. */
export type ReportPlan = Omit<Plan, "version" | "requirements" | "checker">;

/** What the source of the system says about it. */
export interface ReportSubject {
  /** The name of the system, if the plan's own is not enough. */
  readonly title?: string | undefined;
  /** False: the report has only the messages and the logs of the nodes, and neither leaders nor disks. */
  readonly hasStatus?: boolean | undefined;
}

/** How the page's nanoseconds stand for the times of a history: `time = origin + ns / scale`. */
export interface PageClock {
  /** The history's unit: nanoseconds, line numbers or event numbers. */
  readonly unit: Reading["clock"];
  readonly scale: number;
  readonly origin: number;
}

/** Replaces the plan for a history that was read from a file. */
export interface RecordedFile {
  readonly on: "file";
  readonly name: string;
  readonly build: null;
  /** The assumptions behind the verdict, a few words each. */
  readonly assumed: readonly string[];
  readonly clock: PageClock;
}

export function isRecorded(plan: ReportPlan | RecordedFile): plan is RecordedFile {
  return "assumed" in plan;
}

/** The clock of a run, which the page uses unchanged. */
export const runClock: PageClock = { unit: "times", scale: 1, origin: 0 };
export const pageClock = (plan: ReportPlan | RecordedFile): PageClock => (isRecorded(plan) ? plan.clock : runClock);

/** One fault with its events. A time is null if the fault never reached that stage. */
export interface FaultRecord {
  readonly fault: number;
  readonly kind: string;
  /** `partition isolate-leader, stall`, `kill`, `latency 40 ± 15 ms`. */
  readonly title: string;
  /** Its start and its end, for the description of a violation. */
  readonly begins: string;
  readonly ends: string;
  readonly spec: JsonValue;
  readonly targets: readonly string[];
  readonly requestedNs: TimeNs;
  readonly confirmedOnNs: TimeNs | null;
  readonly healRequestedNs: TimeNs | null;
  readonly confirmedOffNs: TimeNs | null;
  readonly state: "confirmed" | "still on" | "unconfirmed" | "skipped";
  readonly evidence: readonly { readonly stage: string; readonly timeNs: TimeNs; readonly evidence: JsonValue }[];
}

export interface PhaseRecord {
  readonly phase: string;
  readonly fromNs: TimeNs;
  readonly toNs: TimeNs;
}

/** A node's reported role in a group, valid until its next record. */
export interface LeaderRecord {
  readonly timeNs: TimeNs;
  /** `leader`: it says it leads; `follower`: it does not; `silent`: it gave no answer. */
  readonly role: "leader" | "follower" | "silent";
  /** The leader according to this node. */
  readonly leader: string | null;
  readonly ballot: string;
}

export interface NodeLane {
  readonly node: string;
  readonly records: readonly LeaderRecord[];
}

export interface GroupRecord {
  readonly group: number;
  readonly nodes: readonly NodeLane[];
}

/** A start, an exit, a panic, a change of leader, or trouble of Minos itself. */
export type MarkRecord = MarkOf<NodeEvent | RunnerEvent>;

type MarkOf<Event> = Event extends NodeEvent | RunnerEvent
  ? Pick<Event, "what" | "detail"> & {
      readonly timeNs: TimeNs;
      /** Null for an event of the runner. */
      readonly node: string | null;
      /** False for a crash of a node or a problem of the runner, which the timeline highlights. */
      readonly expected: boolean;
    }
  : never;

/** The exact times of an operation that a violation names; the columns keep microseconds only. */
export interface ExactTimes {
  readonly operation: number;
  readonly callNs: TimeNs;
  readonly endNs: TimeNs | null;
}

export interface LogExcerpt {
  readonly node: string;
  readonly title: string;
  readonly lines: readonly string[];
  /** When each line was written, on the run's clock; absent if unknown. */
  readonly timesNs?: readonly TimeNs[];
}

/** A measure with its description, and whether its value keeps its bound. */
export type PayloadMeasure = Measure & MeasureDescription & { readonly enough: boolean };
/** Its linearizations are null, because they are stored in a separate section. */
export interface PayloadVerdict extends Verdict {
  readonly strength: readonly PayloadMeasure[];
}

export interface Payload {
  readonly version: typeof payloadVersion;
  readonly plan: ReportPlan | RecordedFile;
  readonly subject?: ReportSubject | undefined;
  readonly environment: JsonValue;
  readonly verdict: PayloadVerdict;
  readonly rerun: string;
  readonly run: {
    readonly id: string;
    readonly startedAt: string;
    readonly model: string;
    readonly initial: JsonValue;
    /** Whether operations carry keys that are judged independently. */
    readonly keyed: boolean;
    readonly build: string | null;
  };
  readonly endNs: TimeNs;
  readonly phases: readonly PhaseRecord[];
  readonly faults: readonly FaultRecord[];
  readonly groups: readonly GroupRecord[];
  readonly nodes: readonly NodeSeries[];
  readonly marks: readonly MarkRecord[];
  readonly exact: readonly ExactTimes[];
  readonly logs: readonly LogExcerpt[];
  /** Simulated runs only. */
  readonly diagram: Diagram | null;
  readonly operations: Dictionaries;
}
