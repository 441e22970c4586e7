// An observer takes part in one run: it gathers evidence, changes the load, or checks the system between its faults.
// observers.ts lists those of the base, and an extension adds one through `observe`. Each implements only the hooks that
// it needs:
//
//   the run                    the hooks
//   ─────────────────────────  ────────────────────────────────────────────────────────────────────────────────
//   (nothing runs yet)         observe            creates the observer
//   boot                       afterBoot
//   the history begins         backgroundRequests, wrapLoad
//                              betweenTrials      creates a check, if the plan has trials              ┐
//                              beforeLoad                                                              │
//   load, trial 1, trial 2 …     └─► afterTrial   and the check's other hooks (between-trials/check.ts)│ see,
//   heal, quiet                                                                                        │ onStatus
//   final reads                prolongFinalReads                                                       │
//   replicas catch up          afterFinalReads                                                         ┘
//   teardown                   afterTeardown
//   the verdict                awaits, checker
//
// An observer should record what it finds as a runner event. That is stored with the history, so `minos check` sees it too.
import type { Checker, ProgressSubject } from "../../checker/index.js";
import type { ClientRequest, Cluster, GroupLayout, Runtime, StatusSample } from "../../cluster/index.js";
import type { History, HistoryEvent } from "../../history/index.js";
import type { HealReport } from "../../nemesis/index.js";
import type { Generator } from "../../workloads/index.js";
import type { RunningWorkload } from "../prepare/sharing.js";
import type { PreparedTest } from "../prepare/test.js";
import type { RunRecord } from "../run-record.js";
import type { Check, CheckContext } from "./between-trials/check.js";
import type { Bursts } from "./load/bursts.js";
import type { LoadChanges } from "./load/load-changes.js";
import type { WithheldCalls } from "./load/withheld-calls.js";
import type { Recording } from "./recording.js";
import { type BackgroundContext, type BackgroundRequests } from "./background-requests.js";

export interface Observer {
  /** The nodes are up, and the wait for their leaders is over. The history has not begun, and waits for this hook. `interrupted` is the signal of Ctrl-C. */
  afterBoot?(interrupted: AbortSignal): void | Promise<void>;
  /** Takes over the faults of clients that send their requests in the background. Only the first such hook of a run is called. */
  backgroundRequests?(context: BackgroundContext): BackgroundRequests;
  /** Returns the load that takes the place of `load`. The reads between trials do not pass through it. */
  wrapLoad?(load: Generator, context: LoadContext): Generator;
  /** Creates the check that follows each trial. Returns null if the check does not apply to this system or workload. */
  betweenTrials?(context: CheckContext): Check | null;
  /** The first operation is about to be sent. */
  beforeLoad?(context: LoadContext): void;
  /** Gets each event that is recorded after `wrapLoad`. A run may have millions of them. */
  see?(event: HistoryEvent): void;
  /** Gets each status of a node that is sampled while the history is open. */
  onStatus?(sample: StatusSample): void;
  /** Each key has had its final read. The hook may wait for work that the system still owes, and read again. */
  prolongFinalReads?(reads: FinalReads): Promise<void>;
  /** The nodes still run, and the history is still open. A run that ends before its final reads skips this hook. */
  afterFinalReads?(end: EndOfLoad): Promise<Findings | void>;
  /** The nodes are gone and the history is closed, so only files can be read. */
  afterTeardown?(): Promise<Findings | void>;

  /** Whether the observer has waited a bound in vain without an event `stalled`. Either shortens the final reads. */
  hasWaitedInVain?(history: History): boolean;
  /** What the observer waits for, in the words of the judge of progress (../README.md#one-rule-for-progress). */
  readonly awaits?: readonly ProgressSubject[];
  /** Adds figures or violations to the verdict. It is read when the run is over. */
  readonly checker?: Checker | undefined;
}

/** Creates an observer before the boot. Returns null if the run does not need it. */
export type Observe = (run: RunContext) => Observer | null;

export interface RunContext {
  readonly test: PreparedTest;
  readonly cluster: Cluster;
  /** The run's clock, which is virtual in a simulation. An observer must use no other. */
  readonly runtime: Runtime;
  /** Takes the observer's events and notes. */
  readonly recording: Recording;
  /** The path of the run's folder. A simulated run may have none. */
  readonly directory: string | undefined;
  /** Null unless the run belongs to a hunt. */
  readonly sharedStates: SharedStates | null;
}

/** The texts that the runs of a hunt pass on to each other (../judge/states.ts). */
export interface SharedStates {
  read(): ReadonlyMap<string, number>;
  add(states: readonly string[]): void;
}

/** The workloads of a run, and the controls by which its faults steer their load. */
export interface LoadContext {
  readonly workloads: readonly RunningWorkload[];
  readonly withheld: WithheldCalls;
  readonly bursts: Bursts;
  readonly changes: LoadChanges;
}

/** Lets an observer add to the final reads. */
export interface FinalReads {
  readonly history: History;
  /** Aborts when the run must end. */
  readonly interrupted: AbortSignal;
  /** Sends each request through each server that must answer. */
  readonly ask: (requests: readonly ClientRequest[]) => Promise<void>;
  /** Repeats the final reads of the workload. */
  readonly readAgain: () => Promise<void>;
}

/** The state of a run after its final reads. */
export interface EndOfLoad {
  /** The groups without the nodes that refuse to serve because a fault has damaged their disks. */
  readonly groups: readonly GroupLayout[];
  /** What the final heal has found. */
  readonly heal: HealReport | null;
  readonly history: History;
}

/** Evidence that is too large for the history, or that comes after its end. It goes into the record of the run. */
export type Findings = Partial<Pick<RunRecord, "decisions" | "snapshots">>;

/** A note that begins with these words tells a result before the run has ended. A hunt passes it on to its own terminal. */
export const interimNote = "so far: ";
