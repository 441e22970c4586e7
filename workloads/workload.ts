// A workload: what clients do, and what makes its answers right or wrong.
import type { CheckerResult, JudgeFloors } from "../checker/index.js";
import type { ClientRequest, GroupLayout, NodeName } from "../cluster/index.js";
import type { HistoryEvent, JsonValue, Operation } from "../history/index.js";
import type { Generator } from "./generator.js";

/** Everything a workload may depend on besides the seed. */
export interface WorkloadOptions {
  readonly nodes: readonly NodeName[];
  readonly groups: readonly GroupLayout[];
  /** `System.groupOfKey` with these groups. */
  readonly groupOfKey: (key: JsonValue) => number;
  readonly initialValue: JsonValue;
  /** Threads; at least the number of nodes, so that the final reads reach every node. */
  readonly concurrency: number;
  readonly keys: number;
  /** No thread is kept for reads. Default: false. */
  readonly allThreadsWrite?: boolean;
  /** Mean arrivals a second over all threads; open loop. */
  readonly ratePerS: number;
  readonly timeLimitMs: number;
  readonly operationTimeoutMs: number;
  /** The workload's own options, as in the plan; unknown names are refused by `problems`. */
  readonly own: { readonly [name: string]: JsonValue };
}

/** What a workload's own checker may look at. */
export interface WorkloadHistory {
  readonly operations: readonly Operation[];
  readonly events: readonly HistoryEvent[];
}

export interface WorkloadRun {
  /** The run's keys, including any created so far. The final reads cover all of them. */
  readonly keys: readonly JsonValue[];
  readonly load: Generator;
  /** Reads every key through every node not in `without`, for at most `boundMs`. */
  finalReads(boundMs: number, without?: ReadonlySet<string>): Generator;
  /** Checks expectations beyond the model, e.g. a scenario's exact answers. Pure. */
  readonly judge: ((history: WorkloadHistory) => CheckerResult) | null;
}

export interface WorkloadFloors {
  readonly completedOperations: number;
  readonly operationsPerNode: number;
}

export interface Workload {
  readonly name: string;
  readonly description: string;
  /** Kebab-case name of the model that judges it. */
  readonly model: string;
  readonly functions: readonly string[];
  /** The workload creates keys while it runs, so they are known only at the end. */
  readonly bearsKeys?: boolean;
  /** The requests that read these keys at the end. Default: a `get` of each. */
  readonly readsOf?: (keys: readonly JsonValue[], options: WorkloadOptions) => readonly ClientRequest[];
  /** What its own judge checks. Completes the sentence "judged by the model … and by …". */
  readonly judgedBy?: string;
  /** Its own options: default and meaning of each. */
  readonly ownOptions: readonly { readonly name: string; readonly default: JsonValue; readonly meaning: string }[];
  /** Overrides the plan's defaults, but not the user's choices. */
  readonly prefers?: { readonly keys?: number; readonly nodes?: number };
  /** A fixed schedule (faults as JSON) that replaces the drawn one; null: the plan decides. */
  readonly ownFaults: ((options: WorkloadOptions) => readonly JsonValue[]) | null;
  /** The minimum work of a meaningful run, if that does not follow from rate and time. */
  readonly floors?: (options: WorkloadOptions) => WorkloadFloors;
  /** The floors that this load cannot guarantee, with the reason. */
  readonly floorsBeyond?: Readonly<Partial<Record<keyof JudgeFloors, string>>>;
  /** Returns one sentence for each problem with the options. */
  problems(options: WorkloadOptions): readonly string[];
  create(options: WorkloadOptions, seed: number): WorkloadRun;
}
