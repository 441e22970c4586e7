// The events of `history.jsonl`, the record of a run. Each line is one JSON object, and the lines are in time order.
//
// After the header come the calls of clients and their completions. Between them stand the events that say what else
// happened: the phases of the run, the stages of each fault, observations of nodes, and records of the runner.
import type { FaultEvidence } from "./evidence.js";
import type { NodeDetails, NodeEvent } from "./node-event.js";
import type { JsonValue, Outcome, TimeNs } from "./operation.js";
import type { DeclaredEvent, RunnerDetails, RunnerEvent } from "./runner-event.js";
import type { InSession } from "./session.js";
import type { RunSpeed } from "./speed.js";

/** The version of the format that Minos writes. */
export const historyVersion = 2;

/** One of the workloads of a run that has several. */
export interface HeaderWorkload {
  readonly name: string;
  /** All keys of the workload begin with this text, and no other key does. */
  readonly keyPrefix: string;
  /** The model and the consistency model, as the header would have them if the workload had run alone. */
  readonly model: string;
  readonly consistency?: string;
}

/** First line of the file. */
export interface HeaderEvent {
  readonly type: "header";
  readonly format: "minos-history";
  /** Operations have the same form in both versions, so a file that has only operations may also say 1. */
  readonly version: 1 | typeof historyVersion;
  /** Kebab-case name of the model that the system claims, e.g. `cas-register`. */
  readonly model: string;
  /** The consistency model that the run required. */
  readonly consistency?: string;
  /**
   * The name of a checker that is specific to the system under test, and that the run used too. Without that checker's
   * result, the history cannot be called valid.
   */
  readonly systemChecker?: string;
  /** The extensions that have observed the run, if any have. Without one of them, the history cannot be judged. */
  readonly extensions?: readonly string[];
  /** Absent at normal speed. */
  readonly speed?: RunSpeed;
  /** Only if several workloads have shared the run. Each is judged by itself (workload-history.ts). */
  readonly workloads?: readonly HeaderWorkload[];
  /** Initial value of every key. */
  readonly initial: JsonValue;
  /** Whether operations carry keys that are judged independently. */
  readonly keyed: boolean;
  /** With `line` or `event`, the source file had no times, and events use positions instead. */
  readonly clock: { readonly unit: "ns" | "line" | "event"; readonly origin: "run-start" };
  /** Identifies the run's plan. */
  readonly plan: string;
  /** Identifies the run. */
  readonly run: string;
  /** Content hash of the system build under test. */
  readonly build: string | null;
  /**
   * The number of client threads. As in Jepsen, a thread whose operation ends with `info` goes on under a new process
   * number: its old one plus `concurrency`.
   */
  readonly concurrency: number;
  /** When the run began, by the wall clock. */
  readonly startedAt: string;
}

/** A client's call, stamped before its request is sent. */
export interface InvokeEvent extends InSession {
  readonly type: "invoke";
  readonly time: TimeNs;
  readonly process: number;
  /** The client thread, which stays the same when an `info` gives the client a new process number. */
  readonly thread: number;
  /** The node to which the request is sent. Null if that is unknown, or if the client chooses it. */
  readonly node: string | null;
  readonly function: string;
  readonly key: JsonValue;
  readonly input: JsonValue;
  /** When the call was due by the load's rate. Latency measured from here includes the wait for a free client. */
  readonly intended?: TimeNs;
  /** The phase in which the call was made. The checkers look only for `final-read`. */
  readonly phase?: Phase;
}

/** The end of a call as the client knows it. */
export interface CompleteEvent {
  readonly type: Outcome;
  readonly time: TimeNs;
  readonly process: number;
  readonly function: string;
  readonly key: JsonValue;
  readonly output: JsonValue;
  readonly error?: string;
  /** How often the client sent the request. 0 if it was never sent. */
  readonly attempts?: number;
  /** The operation's index in the system's own replicated log. It is only for people, and never affects a verdict. */
  readonly systemIndex?: number;
}

/**
 * The phases of a run, in their order: the `load` under faults, the `heal` that ends all faults, the `quiet` time in
 * which the system recovers, and the `final-read` of every key.
 */
export type Phase = "load" | "heal" | "quiet" | "final-read";

export interface PhaseEvent {
  readonly type: "phase";
  readonly time: TimeNs;
  readonly phase: Phase | "end";
  /** Only on `end`, in a run's folder: what the run's checkers have found. `minos check` uses it. */
  readonly findings?: JsonValue;
}

/**
 * The stages of one fault.
 * - `requested`, `heal-requested`: recorded before Minos asks the cluster to begin the fault, or to end it.
 * - `confirmed-on`, `confirmed-off`: recorded after Minos has seen at the target that the fault has begun, or has
 *   ended.
 * - `unconfirmed`: requested, but never seen.
 * - `void`: skipped because it was impossible, for example without a leader or with a target that is already down.
 */
export type FaultStage = "requested" | "confirmed-on" | "heal-requested" | "confirmed-off" | "unconfirmed" | "void";

/**
 * The fields of a planned fault that the checkers read. The event holds all the other fields of the fault's kind too
 * (docs/schemas/fault.schema.json), and `faultOf` in `nemesis/` gives them their types.
 */
export type FaultSpec = {
  readonly kind: string;
  /** A name that related faults share, such as the repeated cuts of a flapping link. They count as one disturbance. */
  readonly series?: string;
  /** Only in a step of an exact sequence: its time after the first step. */
  readonly start_ms?: number;
  /** The number of the fault's trial (`trials.ts`). */
  readonly trial?: number;
  /** The number of the fault's sequence within that trial. A background fault has none. */
  readonly sequence?: number;
  /** Nobody has asked for this particular fault, so the run may be valid although it shows no effect. */
  readonly may_miss?: boolean;
  /** The name by which the record calls the fault's trial. */
  readonly family?: string;
  /** The fault had no fixed time, and began when the system had served after the one before it. */
  readonly paced?: boolean;
  /** The fault only accompanies the other faults of its trial. */
  readonly background?: boolean;
  /** The load has rested for this long before the fault's sequence. */
  readonly idle_ms?: number;
  /** The load has stopped at this fault, and stayed off until the system had finished its work. */
  readonly stops_load?: boolean;
};

/** One stage of one fault. */
export interface FaultEvent {
  readonly type: "fault";
  readonly time: TimeNs;
  /** Which fault of the schedule, from 0. */
  readonly fault: number;
  readonly stage: FaultStage;
  readonly kind: string;
  /** The fault as planned. */
  readonly spec: FaultSpec;
  /**
   * The nodes that the fault hit, or the directions of links, written "n1>n2". Where the plan names a role, such as
   * "leader", this names the node that had the role.
   */
  readonly targets: readonly string[];
  /** What was observed at the target. */
  readonly evidence: FaultEvidence;
  /** On a fault's first event: a short title for a table, and messages for its start and its end. */
  readonly words?: { readonly title: string; readonly begins: string; readonly ends: string };
}

export type HistoryEvent =
  | HeaderEvent
  | InvokeEvent
  | CompleteEvent
  | PhaseEvent
  | FaultEvent
  | NodeEvent
  | RunnerEvent
  | DeclaredEvent;

/** The runner's events of one kind, in the order of their times. */
export function runnerEvents<What extends keyof RunnerDetails>(
  events: readonly HistoryEvent[],
  what: What,
): readonly RunnerEvent<What>[] {
  return events.filter((event) => event.type === "runner" && event.what === what) as RunnerEvent<What>[];
}

/** The nodes' events of one kind, in the order of their times. */
export function nodeEvents<What extends keyof NodeDetails>(
  events: readonly HistoryEvent[],
  what: What,
): readonly NodeEvent<What>[] {
  return events.filter((event) => event.type === "node" && event.what === what) as NodeEvent<What>[];
}
