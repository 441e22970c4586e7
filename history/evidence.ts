// What Minos saw when it injected a fault.
//
// A call that returns without an error proves nothing, so the nemesis looks at a fault's targets until it sees the
// effect, and records what it saw. The verdict rests on this evidence. For example, a kill counts only if the process
// was seen to be gone, and a partition only if bytes were offered to a link and none arrived:
//
//   { "nodes": { "n1": { "state": "exited", "extra": { "pid": 4711, "exit_signal": "SIGKILL" } } } }
//   { "links": { "n1>n2": { "offered_bytes": 812, "delivered_bytes": 0 }, "n2>n3": { "unused": true } } }
//
// Everything that a verdict reads has a field of its own here, so that the compiler connects its writer in `nemesis/`
// with its readers in `checker/`, `run/judge/` and `reports/story/`. All else goes into `extra`, which is only shown.
//
// These are type aliases and not interfaces, because only an alias can be assigned to `JsonValue`.
import type { JsonValue } from "./operation.js";

/** Measurements that the report shows, and that no code reads. */
export type ExtraEvidence = { readonly [name: string]: JsonValue };

/** What was seen at one stage of a fault. The evidence is empty if there was nothing to see, as at a request. */
export type FaultEvidence = {
  /** What was seen at each node, by its name. */
  readonly nodes?: { readonly [node: string]: NodeEvidence };
  /** What was seen on each direction of a link, by a name such as "n1>n2". */
  readonly links?: { readonly [link: string]: LinkEvidence };
  /** The requests at which a fault has broken the connections between services so far. */
  readonly broken_requests?: readonly BrokenRequests[];
  /** The machine that a fault has cut off. The fault's targets are all nodes on it. */
  readonly machine?: MachineEvidence;
  /** Whether a group had no ready leader just after its operator was killed. */
  readonly during_failover?: boolean;
  /** Why the fault was skipped, or why it cannot have an effect. */
  readonly no_effect?: NoEffect;
  /** What keeps the fault from being confirmed, in words, where the other fields do not show that. */
  readonly missing?: string;
  /**
   * The error of the call that was to begin or to end the fault. A call may fail or time out although it has done its
   * work, so the error stands beside what was seen, and does not replace it.
   */
  readonly call_error?: string;
  /** A user's own fault writes all of its evidence here. */
  readonly extra?: ExtraEvidence;
};

export type MachineEvidence = {
  readonly name: string;
  /** Whether Kubernetes has called the machine not ready since the cut began. */
  readonly was_missed: boolean;
};

/** Some breaks of the connections between two services, which are alike in all these fields. */
export type BrokenRequests = {
  /** The caller and the service that it called, such as "api>db". */
  readonly link: string;
  /** How the connection was broken, such as "answer-lost". */
  readonly how: string;
  /** The kind of the request (requests.ts). Older histories lack it. */
  readonly kind?: string;
  readonly count: number;
};

/**
 * The reasons why a fault has no effect.
 * - `no-target`: no node or link could take the fault, for example because its target was already down.
 * - `no-leader`: the fault is aimed at a leader or a follower, and its group had no leader.
 * - `no-crash-point`: the fault waits for a crash point, and the run has seen that nodes like the target never come to
 *   that point.
 * - `no-transition`: the fault aims at a node in an election, a catch-up or the like, and none came.
 * - `no-functions`: the fault holds threads at functions, and no program of its targets allows that.
 * - `no-request`: the fault waits for a request of some sort, and the system has sent none.
 * - `load-ended`: the load was over before the fault was due.
 * - `relay-bypassed`: the clients or services did not connect through the relay, a proxy that was to break their connections.
 * - `eviction-refused`: a disruption budget has kept the pod.
 * - `never-reached`: the pod did not reach the service from which it was to be cut off.
 */
export const noEffectCauses = [
  "no-target",
  "no-leader",
  "no-crash-point",
  "no-transition",
  "no-functions",
  "no-request",
  "load-ended",
  "relay-bypassed",
  "eviction-refused",
  "never-reached",
] as const;

export type NoEffect = {
  readonly cause: (typeof noEffectCauses)[number];
  readonly message: string;
};

/** The states of a node's process. The state is `unseen` if Minos could not read it. */
export const processStates = ["running", "paused", "exited", "never-started", "unseen"] as const;

/** What was seen at one node. */
export type NodeEvidence = {
  readonly state?: (typeof processStates)[number];
  /** Why the node was still not ready when the nemesis stopped waiting for it. */
  readonly not_ready?: string;
  /**
   * The file call or log line at which the node got the fault, such as "sync wal/#.log". Only a fault that waits for a
   * crash point has this field. It is null if the node came to none in time.
   */
  readonly crash_point?: string | null;
  /** How many writes were sent and acknowledged after an error of the node's disk, while the node lived on. */
  readonly writes_after_error?: number;
  /** The file call that a fault of the kind `slow-call` has held up, named like a crash point. */
  readonly held_call?: string;
  /** In the last event of a fault `hold-threads`: each hold of a thread, and why some process could have none. */
  readonly holds?: readonly ThreadHold[];
  readonly why_no_holds?: string;
  /** What a power cut or a failed file call has taken from the node's files. */
  readonly files?: readonly FileChange[];
  /** The file that Minos has damaged while the node was stopped. */
  readonly damage?: FileDamage;
  /** In the last event of a fault that damages a file: whether the node refused to serve from the damaged files. */
  readonly refused_damage?: boolean;
  /** Whether the node's clock stayed within the error that the system says it tolerates. */
  readonly clock_is_tolerated?: boolean;
  /** In the last event of a fault that replaces pods: whether the node runs in another pod than before. */
  readonly has_new_pod?: boolean;
  readonly extra?: ExtraEvidence;
};

/** A thread was held at the entry of this function. The age of the hold's start counts back from its event. */
export type ThreadHold = { readonly function: string; readonly ms_ago: number };

/** What was seen on one direction of a link. */
export type LinkEvidence = {
  /** The bytes that the sender put into the link while it was watched. */
  readonly offered_bytes?: number;
  /** The bytes that reached the receiver in the same time. */
  readonly delivered_bytes?: number;
  /** At the end of `late-messages`: the held bytes that went to a receiver whose old connection was still open. */
  readonly late_bytes?: number;
  /** At least so many bytes reached the receiver on other connections while those were held. */
  readonly overtaking_bytes?: number;
  /** Whether the link refused a connection that Minos tried to make. */
  readonly refused?: boolean;
  /** The nodes sent too little over this link for the fault to show, as between two Raft followers. */
  readonly unused?: true;
  readonly extra?: ExtraEvidence;
};

/**
 * The ways in which a fault changes a file.
 * - A power cut leaves an unsynced write `dropped`, `torn` or `zeroed`.
 * - A power cut loses a directory entry that was not synced: `name-lost` if the file system lost the entry, and
 *   `name-undone` if Minos itself undid it.
 * - A file call gets an error, or writes only a part of its bytes: `sync-failed`, `write-failed` and `short`.
 * - A call gets an error that takes no bytes from its file, such as a read or a rename: `call-failed`.
 */
export const fileChangeKinds = [
  "dropped",
  "torn",
  "zeroed",
  "name-lost",
  "name-undone",
  "sync-failed",
  "write-failed",
  "short",
  "call-failed",
] as const;

/** A part of a file that does not hold what the node wrote there. */
export type FileChange = {
  /** The path below the node's data directory or volume. */
  readonly file: string;
  readonly what: (typeof fileChangeKinds)[number];
  /** The `bytes` from `offset` on span everything that differs. */
  readonly offset: number;
  readonly bytes: number;
};

export type FileDamage = {
  /** The path below the node's data directory or volume. */
  readonly path: string;
  /** What Minos did to the file, in words. */
  readonly change: string;
  /**
   * Whether the node already failed to start before this damage. Its next start then says nothing about this damage.
   */
  readonly was_down: boolean;
};

/**
 * What one file system of a node did around one power cut. This decides whether the cut has tested anything: a cut
 * cannot show a missing fsync unless the node wrote a file before it, and read that file again afterwards.
 *
 * The disk may be on another machine, with another clock. So the record has ages and no times. Each age counts back
 * from the moment at which Minos asked for the record. The age of a write is null if there was no such write.
 */
export type PowerCutRecord = {
  /** The age of the cut. */
  readonly cut_ms_ago: number;
  /** The age of the node's last change of any file before the cut. */
  readonly written_ms_ago: number | null;
  /** The age of the last change of a file that the node read again after the cut. */
  readonly read_back_ms_ago: number | null;
  /** Like `read_back_ms_ago`, but only for the files that the cut left torn or filled with zeros. */
  readonly torn_read_back_ms_ago: number | null;
  /** Whether the node created or renamed a file while Minos was tracking which directory entries were not synced. */
  readonly had_new_names: boolean;
};

/**
 * How one node has flushed its disks. Each number counts acknowledged writes, by what the node's disks received between
 * the write's call and its acknowledgement. The writes are a sample: those for which the disks of all nodes were traced.
 */
export type FlushCounts = {
  readonly node: string;
  /** The node flushed before the acknowledgement. */
  readonly flushed: number;
  /** Data went to the disk, and the node flushed it only after the acknowledgement. */
  readonly flushed_late: number;
  /** Data went to the disk, and the node had not flushed it when its process or the run ended. */
  readonly never_flushed: number;
  /** No data went to the disk, and the node flushed nothing. */
  readonly untouched: number;
  /** How many of the writes in `flushed_late` and `never_flushed` no other node has flushed in time either. */
  readonly flushed_by_no_node: number;
  /** How many of those were acknowledged although no node had synced any file in their time. Default: 0. */
  readonly without_any_sync?: number | undefined;
};

/** The state that a reboot resets, and by which a program can tell a power cut from a kill. */
export const bootStates = ["boot-id", "boot-time", "shared-memory"] as const;

/** State of a node's machine that has outlasted a power cut. Minos records none that the node has certainly not read. */
export type NotReset = {
  readonly node: string;
  readonly state: (typeof bootStates)[number];
  /** For shared memory: its file or folder, if it has one. */
  readonly path?: string;
  /** Whether the node has `read` the old state after the cut, or whether Minos cannot see that (`unobservable`). */
  readonly access: "read" | "unobservable";
  /** Why the state was not reset, in words. */
  readonly why: string;
  /** The age of the first such cut, counted back from the time of the event. */
  readonly cut_ms_ago: number;
};
