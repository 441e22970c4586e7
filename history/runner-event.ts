// What the runner, which is Minos itself, records about a run: its own problems, such as a dead proxy, and facts that
// the checkers need later, such as the links that carried traffic. The field `what` decides which `detail` an event
// has.
import type { FlushCounts, NotReset, PowerCutRecord } from "./evidence.js";
import type { Excuse } from "./excuse.js";
import type { OutsideCause, ProcessStatus } from "./node-event.js";
import type { JsonValue, TimeNs } from "./operation.js";
import type { Checkpoint, Stall } from "./progress.js";

/**
 * The ways in which a relay (nemesis/faults/connections.ts) breaks a connection. `cluster/relay/operation.ts` explains
 * each of them.
 */
export const breakages = [
  "answer-lost",
  "request-lost",
  "closed-after-answer",
  "closed-while-idle",
  "request-held",
  "request-withheld",
  "answer-withheld",
] as const;

/** A relay has broken the connection of one operation. This record says how, and what the client did next. */
export type BrokenConnection = {
  /** The `index` of the operation. */
  readonly operation: number;
  readonly how: (typeof breakages)[number];
  /** Which of the operation's requests was hit by the break, counted from 1. */
  readonly request: number;
  /** If the retry was broken too, in the same way: the request that was hit then, counted like `request`. */
  readonly again_at_request?: number;
  /** How many connections the client opened after the break, within this operation. */
  readonly new_connections: number;
  /** How many requests the client sent after the break, within this operation. */
  readonly later_requests: number;
  /** Whether a later request had the same bytes as the one that was hit. */
  readonly sent_again: boolean;
  /** Whether a later request had the same bytes as the first one of the operation. */
  readonly started_again: boolean;
  /** Only in a second event about a connection that fell silent: a later operation has used that connection. */
  readonly reused?: true;
  /** Only in a second event about a request that was held back: whether the server answered when it arrived. */
  readonly answered_late?: boolean;
  /** Only in a later event about such a request: the `index` of the operation between whose requests it arrived. */
  readonly arrived_during?: number;
  /** If such a request was kept until the end of a later write: the `index` of that write. */
  readonly arrived_after?: number;
};

/** A session has gone on over a new connection, because its client had handed out a session token. */
export type ResumedSession = {
  /** The `index` of the first operation on the new connection. */
  readonly operation: number;
  /** The node of the old connection, if the new one leads to another. */
  readonly moved_from?: string;
};

/**
 * The *transitions* of a system: the short periods in which a node or a group changes its state, and runs code that
 * normal service never runs. nemesis/transitions/ recognises them. They are unrelated to the phases of a run.
 * - `election`: a group gets a new leader.
 * - `catch-up`: a node gets the writes that it has missed.
 * - `snapshot-transfer`: a node gets a snapshot from another one. That is usually a part of a catch-up.
 * - `start`: a new process of a node runs, and is not ready yet.
 * - `shutdown`: a node has got the system's stop signal, and has not exited yet.
 */
export const transitionKinds = ["election", "catch-up", "snapshot-transfer", "start", "shutdown"] as const;
export type TransitionKind = (typeof transitionKinds)[number];

/** What can show a transition: the nodes' statuses, their logs, the bytes on their links, or their processes. */
export const transitionSigns = ["status", "log", "traffic", "process"] as const;

/** One transition that Minos has seen. It is recorded once, when it is over. */
export type Transition = {
  readonly kind: TransitionKind;
  /** The node that was elected, that caught up, that got the snapshot, that started or that shut down. */
  readonly node: string;
  /** The other nodes that took part: the voters of an election, or the source of a catch-up, if that is known. */
  readonly peers: readonly string[];
  /** Absent if the transition concerns the whole node, or if its sign does not tell the group. */
  readonly group?: number | undefined;
  /**
   * The first and the last time at which the transition is known to have been under way. It may have lasted longer.
   * The two are equal if it was over before Minos saw it.
   */
  readonly began_ns: TimeNs;
  readonly ended_ns: TimeNs;
  /** False if the transition was broken off, or if its end was not seen. */
  readonly completed: boolean;
  readonly seen_by: (typeof transitionSigns)[number];
};

/** Names a trial. */
export type TrialMark = {
  /** The trial's number in the plan, from 1. */
  readonly trial: number;
  readonly family: string;
};

/** What a client's own rule has said about the history of a run (docs/applications.md#a-rule-of-your-own). */
export type RuleJudgement = {
  /** The number of cases that the rule has checked. */
  readonly checked: number;
  /** `operations` has the `index` of each operation that shows the violation. */
  readonly violations: readonly {
    readonly class: string;
    readonly message: string;
    readonly operations: readonly number[];
    /** How many violations of this class the rule has reported. The list may have only the first ones. */
    readonly count?: number | undefined;
    /** The end of the longest part of the history in which the rule has found no violation of this class. */
    readonly held_ns?: TimeNs | undefined;
    /** The end of the shortest part in which it has found this one. */
    readonly broken_ns?: TimeNs | undefined;
  }[];
  /** Why the rule has given no judgement. Absent if it has. */
  readonly error?: string;
};

/**
 * Stands for the name of any event that an extension declares. The compiler knows none of those names, so code can read
 * such an event only through its declaration (extension.ts), which also gives the type of its detail.
 */
export type OfExtension = "(of an extension)";

/** The detail of each kind of runner event of the base. */
export interface RunnerDetails {
  /** A message for people. No code reads it. */
  readonly note: string;

  /** The run was cut short for this reason, so that it cannot be valid. */
  readonly interrupted: string;
  /** The proxy between the nodes has died. The detail is its message. */
  readonly "proxy-died": string;
  /** The cluster has reported an error of the machine, the container engine or a client. */
  readonly "cluster-error": string;
  /** Something outside of the system, such as a full disk, may have kept correct nodes from serving. */
  readonly "outside-cause": OutsideCause;
  /** A monitor has needed this excuse, so a trial within its period does not show that a bug is gone. */
  readonly excuse: Excuse;

  /**
   * The runner's event loop stood still for this long. A last event, marked `worst`, has the longest lag of the run.
   */
  readonly lag: { readonly lag_ms: number; readonly worst?: true };
  /** How hard the runner worked during the load. */
  readonly "runner-load": {
    readonly lag_p99_ms: number;
    /** The share of the time in which the event loop was busy, from 0 to 1. */
    readonly busy_share?: number;
    /** For how long, and how often, a CPU quota held the runner back. Both are absent without a cgroup. */
    readonly throttled_ms?: number;
    readonly throttled_periods?: number;
  };
  /** Since Minos last sampled this node, it has waited for a processor for much longer than it has run. */
  readonly "node-starved": { readonly node: string; readonly waited_ms: number; readonly ran_ms: number };
  /** `count` operations were due while every client was busy, and were skipped. */
  readonly "dropped-arrivals": { readonly count: number };

  /** The first fault of a trial is due. `trials.ts` reads this event and the next. */
  readonly "trial-begin": TrialMark;
  /** The trial's faults have ended, the system has served again, and Minos has looked at the result. */
  readonly "trial-end": TrialMark;
  /** The machine was overloaded, so this trial had only bursts in place of much of its steady load. */
  readonly "shed-load": TrialMark;
  /** The faults wait for the first acknowledged write. None came within `waited_ms`, so no fault began. */
  readonly "no-write": { readonly waited_ms: number };
  /** After a fault was over, these nodes gave no answer and these groups accepted no write for this long. */
  readonly "not-settled": {
    readonly nodes: readonly string[];
    readonly groups: readonly number[];
    /** The keys, as JSON, that accepted no write although others of their groups did. */
    readonly keys?: readonly string[];
    readonly waited_ms: number;
  };
  /**
   * At the end of the run, a node answered its last reads of these keys only with errors. The keys were written once,
   * outside of the history, and their writes were acknowledged.
   */
  readonly "unreadable-keys": {
    readonly node: string;
    readonly keys: readonly string[];
    /** How many reads failed in a row, and how long that took. */
    readonly tries: number;
    readonly tried_ms: number;
    /** The error of the last read. */
    readonly error: string | null;
  };
  /**
   * Under a weak consistency model, the replicas should agree by the end of the run. They did not in time (`missed`),
   * or the plan did not require it (`off`).
   */
  readonly convergence: { readonly outcome: "missed" | "off" };
  /**
   * After a trial, a replica did not reach the position that its group had then, although the load ran and no fault was
   * on. A position is the `decidedIndex` of a status.
   */
  readonly "lagging-replica": {
    readonly node: string;
    readonly group: number;
    /** The highest position of the replica. */
    readonly position: number;
    /** The highest position of any member when the wait began, and when it ended. */
    readonly target: number;
    readonly group_position: number;
    readonly waited_ms: number;
    /** Whether the replica has stayed at `position` for the recovery bound. Otherwise it moved, but too slowly. */
    readonly is_stuck: boolean;
    readonly is_bound_assumed?: boolean | undefined;
  };
  /** Between two trials, or after the final reads, Minos compared the digests of these nodes. */
  readonly "replicas-compared": {
    readonly nodes: readonly string[];
    /** Why some replicas were not compared. The field is absent if all were. */
    readonly incomplete?: string | undefined;
    /** The keys without a digit that all compared replicas have, such as `count`. Other keys come and go with the load. */
    readonly fields?: readonly string[] | undefined;
    /** The keys among `fields` whose values differ between the replicas. */
    readonly differing_fields?: readonly string[] | undefined;
  };

  /** An election, a catch-up, a transfer of a snapshot, a start or a shutdown is over. */
  readonly transition: Transition;
  /** The directions of links, such as "n1>n2", that carried bytes during the load. */
  readonly "used-links": { readonly links: readonly string[] };
  /** While this partition kept two nodes apart, they were still connected through these services, in this order. */
  readonly detour: { readonly fault: number; readonly between: readonly string[]; readonly through: readonly string[] };
  /** What a node did with its disks around each power cut. The ages count back from the time of this event. */
  readonly "power-cuts": { readonly node: string; readonly cuts: readonly PowerCutRecord[] };
  /** Whether a node flushed its disks before the writes were acknowledged. Only disks that can lose power tell. */
  readonly flushes: FlushCounts;
  /** A power cut has left a node some state that a reboot resets, such as the boot id. */
  readonly "not-reset": NotReset;
  /** How many messages the nodes sent each other. Only a cluster that carries the messages itself can count them. */
  readonly "message-counts": { readonly sent: number; readonly dropped: number };
  readonly "broken-connection": BrokenConnection;
  readonly "resumed-session": ResumedSession;
  /** A supervisor inside a node has replaced a server program that ended by itself. */
  readonly "server-replaced": { readonly node: string; readonly program: string };
  /** A process inside a node has failed in a way that proves no crash. */
  readonly "process-failed": { readonly node: string; readonly process: ProcessStatus };
  /** Minos could not see how the processes inside a node end. `why` is a clause that can follow "because". */
  readonly "exits-unseen": { readonly node: string; readonly why: string };

  readonly stalled: Stall;
  readonly checkpoint: Checkpoint;

  /** The check of the growing history has found a violation while the run went on. */
  readonly "live-violation": {
    readonly key: JsonValue;
    readonly message: string;
    /** If the run has gone on: the fingerprints that its hunt had found before, among which is that of this violation. */
    readonly found_before?: readonly string[];
  };
  /** A simulated system has violated one of its own invariants. */
  readonly "violated-invariant": { readonly invariant: string; readonly message: string };
  /**
   * The cluster was paused at a violation, so that a person could inspect it. Both times count from the detection of
   * the violation: until all nodes were paused (null if one never was), and until they were released.
   */
  readonly frozen: { readonly all_paused_after_ms: number | null; readonly held_ms: number };

  /** An entry of the nemesis in a file of Jepsen, with its `:f`, `:type` and `:value`. Minos has not confirmed it. */
  readonly nemesis: { readonly function: string; readonly type: string; readonly value: JsonValue };
}

/** The runner's events of the base, by kind. */
type StandardEvents = {
  [Kind in keyof RunnerDetails]: {
    readonly type: "runner";
    readonly time: TimeNs;
    readonly what: Kind;
    readonly detail: RunnerDetails[Kind];
  };
};

/** An event of an extension. Only its declaration knows the type of its detail. */
export interface DeclaredEvent<Detail = unknown> {
  readonly type: "runner";
  readonly time: TimeNs;
  readonly what: OfExtension;
  readonly detail: Detail;
}

/** A record of the runner. `RunnerEvent<"lag">` is a lag, and `RunnerEvent` is any event of the base. */
export type RunnerEvent<What extends keyof RunnerDetails = keyof RunnerDetails> = StandardEvents[What];
