// A workload says what the clients do, and what makes their answers right or wrong. A `Workload` is a fixed
// description. For each run, its `create` returns a `WorkloadRun` with two generators: the load, which runs during the
// faults, and the final reads, which follow after the system has recovered.
import type { Checker, RequirementsBeyond, IsolationLevel, WorkloadSetup, MissedBugs } from "../checker/index.js";
import type { ClientRequest, ClientRule, GroupLayout, NodeName, Signatures } from "../cluster/index.js";
import {
  transactFunction,
  transactionFunction,
  type HistoryEvent,
  type TimeNs,
  type JsonValue,
} from "../history/index.js";
import type { Generator } from "./generator.js";

/** Everything a workload may depend on besides the seed. */
export interface WorkloadOptions {
  /** The nodes that get clients (`System.servers`). Faults target the members of `groups`. */
  readonly nodes: readonly NodeName[];
  /** The groups of nodes. Each key is served by one group, and a system without shards has a single group. */
  readonly groups: readonly GroupLayout[];
  /** Returns the number of the group that serves a key. */
  readonly groupOfKey: (key: JsonValue) => number;
  /** The number of threads. It is at least the number of nodes, so that the final reads reach every node. */
  readonly concurrency: number;
  /** The number of keys. */
  readonly keys: number;
  /** Each key must be this text and a number. Several workloads in one run get different ones. Default: `k`. */
  readonly keyPrefix?: string;
  /** If true, no thread is kept for reads only. Default: false. */
  readonly allThreadsWrite?: boolean;
  /** The consistency model that the run requires, if its plan names one. */
  readonly consistency?: string | undefined;
  /** The mean number of operations that become due in a second, over all threads. Infinity for `--rate max`. */
  readonly ratePerS: number;
  readonly timeLimitMs: number;
  readonly operationTimeoutMs: number;
  /** The functions of the system's client, for a workload that calls some only if they exist. Default: none. */
  readonly functions?: readonly string[];
  /** The process of the client's own rule, while a run has one. Only the workload `rule` uses it. */
  readonly rule?: Pick<ClientRule, "draw"> | undefined;
  /** A text that no other run has, if the system may hold the data of earlier runs. The clients put it before each key. */
  readonly runPrefix?: string | undefined;
  /** The workload's own options, as in the plan; unknown names are refused by `problems`. */
  readonly own: { readonly [name: string]: JsonValue };
}

/** The state of a workload in one run. */
export interface WorkloadRun {
  /** The run's keys, including any created so far. The final reads cover all of them. */
  readonly keys: readonly JsonValue[];
  readonly load: Generator;
  /** Reads every key through every node not in `without`, for at most `boundMs`. */
  finalReads(boundMs: number, without?: ReadonlySet<string>): Generator;
  /** What the workload's checker needs to know of this run. */
  readonly setup?: WorkloadSetup | undefined;
  /** The run of each of `Workload.parts`. */
  readonly parts?: readonly WorkloadRun[] | undefined;
}

/** The least work that a run must have done to be valid. */
export interface WorkloadRequirements {
  readonly completedOperations: number;
  readonly operationsPerNode: number;
}

export type { MissedBugs };

export interface Workload {
  readonly name: string;
  readonly description: string;
  /**
   * Where a workload of the base or of an extension stands among the others, lower numbers first. `place` orders the docs
   * and the choices of a hunt. If a run names no workload, those with a `placeAsDefault` are tried first, in that order.
   * Default: after all others.
   */
  readonly listing?: { readonly place: number; readonly placeAsDefault?: number } | undefined;
  /** Judges the history of a run. */
  readonly checker: Checker;
  /** The functions of the client that the workload calls. */
  readonly functions: readonly string[];
  /** The functions that change nothing. Default: `get`. */
  readonly reads?: readonly string[];
  /**
   * The functions that replace a value without showing it, and so hide the loss of an earlier write. Default: `put`.
   */
  readonly overwrites?: readonly string[];
  /**
   * The bugs that the checker misses, or a function that returns them for the run's consistency model. Default: none.
   */
  readonly notTested?: MissedBugs | ((consistency: string | undefined) => MissedBugs);
  /** What the functions store and answer, and what counts as their effect. `declareFunctions` creates this field. */
  readonly signatures?: Signatures;
  /**
   * A variant that calls a system's own functions, such as `set-add`, in place of cas. `formOf` chooses between both.
   */
  readonly native?: Workload;
  /** A variant that never calls cas. `formOf` chooses it for a client that lacks this function. */
  readonly withoutCas?: Workload;
  /** Only in the result of `combineWorkloads`: the workloads that run at the same time. */
  readonly parts?: readonly Workload[];
  /**
   * Set if the workload makes its keys from `WorkloadOptions.keyPrefix`, and none of its operations reads or changes
   * anything beyond its own keys. Only such a workload can share a cluster with others.
   */
  readonly keepsToKeys?: boolean;
  /** Set if the functions are the system's own, and share at most their names with those of the built-in workloads. */
  readonly hasOwnFunctions?: true;
  /** Set if the run must ask the client's own rule for its judgement, which the checker then finds in the history. */
  readonly asksRule?: true;
  /** Set if the run must wait for the effects of the ids that the load submits (docs/applications.md). */
  readonly awaitsEffects?: true;
  /** Set if the run must wait for the ticks of a schedule (docs/applications.md#exclusive-and-scheduled-jobs). */
  readonly awaitsTicks?: true;
  /** The workload creates keys while it runs, so they are known only at the end. */
  readonly createsKeys?: boolean;
  /** The requests that read these keys at the end. Default: a `get` of each. */
  readonly readsOf?: (keys: readonly JsonValue[], options: WorkloadOptions) => readonly ClientRequest[];
  /**
   * Set if the final reads depend on their own answers, so that no fixed list can stand for them. A run that replays a
   * list of operations then ends with `WorkloadRun.finalReads` too, and not with the requests of `readsOf`.
   */
  readonly hasOwnFinalReads?: true;
  /**
   * Set if a request is legal only after certain answers. A fixed list of operations must then not replace the load,
   * because it could accuse a correct system.
   */
  readonly dependsOnAnswers?: true;
  /**
   * Set if the load writes the same few values again and again. Under many faults, a few indeterminate writes could
   * then explain every read. So a hunt, which tries many runs with random workloads and faults, leaves this one out.
   */
  readonly repeatsValues?: boolean;
  /** The weakest isolation level that passes the checker. A hunt draws the workload only if the system claims it. */
  readonly needsIsolation?: IsolationLevel;
  /** The options that only this workload has, with the default and the meaning of each. */
  readonly ownOptions: readonly { readonly name: string; readonly default: JsonValue; readonly meaning: string }[];
  /** Overrides the plan's defaults, but not the user's choices. */
  readonly prefers?: { readonly keys?: number; readonly nodes?: number; readonly nemesis?: string };
  /**
   * Set if each client is a candidate (election.ts) with a lease. Takes the workload's own options, and returns the
   * length of that lease, from which the lengths of the candidates' faults follow.
   */
  readonly leaseMsOf?: (own: WorkloadOptions["own"]) => number;
  /** The least time limit that a run needs by default. Takes the workload's own options. */
  readonly minTimeLimitMsOf?: (own: WorkloadOptions["own"]) => number;
  /** Why no client with this workload's functions can run on a faster clock, if that is so. */
  readonly needsRealTime?: string;
  /**
   * Set if the system does the work of a request after its answer. Returns when each piece of that work was seen to be done,
   * so that `minos check-system` can fit its rate to the system.
   */
  readonly workDoneTimesIn?: (events: readonly HistoryEvent[]) => readonly TimeNs[];
  /** Returns a fixed schedule (faults as JSON) that replaces the drawn one. With null, the plan decides the faults. */
  readonly ownFaults: ((options: WorkloadOptions) => readonly JsonValue[]) | null;
  /** The minimum work of a meaningful run, if that does not follow from rate and time. */
  readonly requirements?: (options: WorkloadOptions) => WorkloadRequirements;
  /** The requirements on the strength of a test that this load cannot guarantee and need not meet, with the reason. */
  readonly requirementsBeyond?: RequirementsBeyond;
  /** Returns one sentence for each problem with the options. */
  problems(options: WorkloadOptions): readonly string[];
  /** Creates the generators of one run. */
  create(options: WorkloadOptions, seed: number): WorkloadRun;
}

export const hasTransactions = ({ functions }: Workload): boolean => functions.includes(transactionFunction);
export const hasLogTransactions = ({ functions }: Workload): boolean => functions.includes(transactFunction);
export const hasWatchers = ({ functions }: Workload): boolean => functions.includes("watch");
