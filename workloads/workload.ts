// A workload: what clients do, and what makes its answers right or wrong.
import type { Checker, RequirementsBeyond, IsolationLevel, WorkloadSetup } from "../checker/index.js";
import type { ClientRequest, GroupLayout, NodeName, Signatures } from "../cluster/index.js";
import { transactionFunction, type JsonValue, type Operation } from "../history/index.js";
import type { Generator } from "./generator.js";

/** Everything a workload may depend on besides the seed. */
export interface WorkloadOptions {
  /** Those that get clients (`System.servers`). Faults target the members of `groups`. */
  readonly nodes: readonly NodeName[];
  readonly groups: readonly GroupLayout[];
  /** `System.groupOfKey` with these groups. */
  readonly groupOfKey: (key: JsonValue) => number;
  /** Threads; at least the number of nodes, so that the final reads reach every node. */
  readonly concurrency: number;
  readonly keys: number;
  /** No thread is kept for reads. Default: false. */
  readonly allThreadsWrite?: boolean;
  /** The model that the run requires, if its plan names one. */
  readonly consistency?: string | undefined;
  /** Mean arrivals a second over all threads; open loop. Infinity for `--rate max`. */
  readonly ratePerS: number;
  readonly timeLimitMs: number;
  readonly operationTimeoutMs: number;
  /** The functions of the system's client, for a workload that calls some only if they exist. Default: none. */
  readonly functions?: readonly string[];
  /** The workload's own options, as in the plan; unknown names are refused by `problems`. */
  readonly own: { readonly [name: string]: JsonValue };
}

export interface WorkloadRun {
  /** The run's keys, including any created so far. The final reads cover all of them. */
  readonly keys: readonly JsonValue[];
  readonly load: Generator;
  /** Reads every key through every node not in `without`, for at most `boundMs`. */
  finalReads(boundMs: number, without?: ReadonlySet<string>): Generator;
  /** What the workload's checker needs to know of this run. */
  readonly setup?: WorkloadSetup | undefined;
}

export interface WorkloadRequirements {
  readonly completedOperations: number;
  readonly operationsPerNode: number;
}

/**
 * A sentence for each id, which every run lists as not tested. With `lost-writes`, no fault tests recovery, fsyncs
 * or disks either. docs/verdict.md#what-a-run-has-tested has the other ids of Minos, and you may add your own.
 */
export type MissedBugs = Readonly<Record<string, string>>;

export interface Workload {
  readonly name: string;
  readonly description: string;
  /** Judges its answers. */
  readonly checker: Checker;
  readonly functions: readonly string[];
  /** The functions that change nothing. Default: `get`. */
  readonly reads?: readonly string[];
  /** The functions that replace a value without showing it, and so hide the loss of an earlier write. Default: `put`. */
  readonly overwrites?: readonly string[];
  /** The bugs that its checker misses. A function gets the consistency model of the run. Default: none. */
  readonly notTested?: MissedBugs | ((consistency: string | undefined) => MissedBugs);
  /** What its own functions store and answer, and what counts as their effect. `declareFunctions` gives this, `functions` and `reads`. */
  readonly signatures?: Signatures;
  /**
   * What is wrong with the form of an operation in a file, or null. With this and a checker that has a `model`,
   * `minos check` judges the stored histories of a built-in workload.
   */
  readonly problemOfOperation?: (operation: Operation) => string | null;
  /** Its form for a system whose client has functions for these objects. `formOf` chooses. */
  readonly native?: Workload;
  /** The workload creates keys while it runs, so they are known only at the end. */
  readonly createsKeys?: boolean;
  /** The requests that read these keys at the end. Default: a `get` of each. */
  readonly readsOf?: (keys: readonly JsonValue[], options: WorkloadOptions) => readonly ClientRequest[];
  /** Its final reads depend on their answers. So they also follow listed operations, in place of `readsOf`. */
  readonly hasOwnFinalReads?: true;
  /** A request is legal only after certain answers. So no list can replace its load: it could accuse a correct system. */
  readonly dependsOnAnswers?: true;
  /** It writes the same few values, so a few indeterminate writes explain every read. A hunt does not draw it. */
  readonly repeatsValues?: boolean;
  /** Its checker accuses a system with a weaker level. A hunt draws it only if the system claims this one. */
  readonly needsIsolation?: IsolationLevel;
  /** Its own options: default and meaning of each. */
  readonly ownOptions: readonly { readonly name: string; readonly default: JsonValue; readonly meaning: string }[];
  /** Overrides the plan's defaults, but not the user's choices. */
  readonly prefers?: { readonly keys?: number; readonly nodes?: number };
  /** A fixed schedule (faults as JSON) that replaces the drawn one; null: the plan decides. */
  readonly ownFaults: ((options: WorkloadOptions) => readonly JsonValue[]) | null;
  /** The minimum work of a meaningful run, if that does not follow from rate and time. */
  readonly requirements?: (options: WorkloadOptions) => WorkloadRequirements;
  /** The test-strength requirements that this load cannot guarantee, with the reason. */
  readonly requirementsBeyond?: RequirementsBeyond;
  /** Returns one sentence for each problem with the options. */
  problems(options: WorkloadOptions): readonly string[];
  create(options: WorkloadOptions, seed: number): WorkloadRun;
}

export const hasTransactions = ({ functions }: Workload): boolean => functions.includes(transactionFunction);
export const hasWatchers = ({ functions }: Workload): boolean => functions.includes("watch");
