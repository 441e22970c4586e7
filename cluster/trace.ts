// A trace lists what has happened inside a cluster whose messages Minos carries: a simulation, or Maelstrom programs.
// It shows each message, write and change of state, as one JSON object per line in `trace.jsonl`. Times are
// nanoseconds since the load began, and negative before that.
//
// A ballot (Raft's term) is written as `3.n2` (number and node), as `3.1.n2` (number, priority and node), or as `none`.
// A decided entry of a log is a committed one. A batch is the set of changes that a node writes to its disk at once.
import type { JsonValue } from "../history/index.js";

/** A command of a log, or a request that may become one. */
export interface TracedCommand {
  /** Identifies one attempt of a client's request; null if no client sent the command. */
  readonly id: string | null;
  /** An id that is equal for all attempts of one request. Null if the command has no such id. */
  readonly request: string | null;
  readonly key: JsonValue;
  /** The keys of a transaction, whose `key` is null. */
  readonly keys?: readonly JsonValue[];
  /** The command for people to read, such as `put k1 = 7`. */
  readonly text: string;
  /**
   * `read` is a command that changes nothing, and `refusal` an answer that nothing was done. Absent for all others.
   */
  readonly kind?: "read" | "refusal";
}

export interface TracedMessage {
  /** The system's name for the kind of message. */
  readonly kind: string;
  /** The purpose of the message: `agreement`, `election`, `liveness`, `requests` or `boot`. */
  readonly topic: string;
  readonly text: string;
  /** The sender's current ballot, if the message carries one. */
  readonly ballot?: string;
  /** The log index (from 0) of the first command, if the message carries it. */
  readonly base?: number;
  /** The number of commands. `commands` may hold only the last ones. */
  readonly count?: number;
  readonly commands?: readonly TracedCommand[];
  /** The length of the sender's log that is accepted under `ballot`. */
  readonly accepted?: number;
  /** The length of the sender's log that is decided. */
  readonly decided?: number;
}

/** One change of what a disk holds. */
export type TracedChange =
  | { readonly type: "promised" | "accepted"; readonly ballot: string }
  | { readonly type: "truncate" | "decided"; readonly length: number }
  | {
      readonly type: "append";
      readonly index: number;
      readonly count: number;
      /** May hold only the last commands. */
      readonly commands: readonly TracedCommand[];
    }
  | { readonly type: "other"; readonly text: string };

/** The part of a node's state that decides its behaviour. */
export interface TracedState {
  readonly group: number;
  /** Absent until the group's members have changed. */
  readonly epoch?: number;
  readonly role: string;
  readonly phase: string;
  /** The greatest ballot that the node has promised. */
  readonly promised: string;
  /** The number of entries in the log. */
  readonly length: number;
  /** How many of them are decided. */
  readonly decided: number;
  readonly leader: string | null;
}

/** A connection of a client, as the node knows it. */
export interface TracedConnection {
  readonly node: string;
  readonly incarnation: number;
  readonly connection: number;
}

/** Describes a system's messages and writes for a trace. */
export interface TraceDescriber {
  message(message: unknown): TracedMessage;
  changes(batch: unknown): readonly TracedChange[];
  /** Null leaves the request out of the trace. */
  request(request: unknown, connection: TracedConnection): TracedCommand | null;
  answer(response: unknown, connection: TracedConnection): TracedCommand | null;
}

/** What becomes of a message as it is sent; whether it arrives is another event. */
export type SendFate = "sent" | "no connection" | "discarded by a cut" | "held by a cut" | "lost";

interface TimeAndNode {
  readonly time_ns: number;
  /** Where the event happened; null if it concerns the whole cluster. */
  readonly node: string | null;
}

export type TraceEvent =
  | (TimeAndNode & {
      readonly what: "send";
      readonly id: number;
      readonly to: string;
      readonly fate: SendFate;
      readonly message: TracedMessage;
    })
  /** `node` received message `id`. The `send` event has the details. */
  | (TimeAndNode & {
      readonly what: "receive";
      readonly id: number;
      readonly from: string;
      readonly message: TracedMessage;
    })
  /**
   * The four stages of an operation: the request leaves the client (`ask`) and reaches the node (`asked`), and then the
   * answer leaves the node (`answer`) and reaches the client (`answered`).
   */
  | (TimeAndNode & {
      readonly what: "ask" | "asked" | "answer" | "answered";
      /** The client's thread. */
      readonly thread: number;
      readonly command: TracedCommand;
    })
  /** `write`: the node has written a batch. `durable`: the fsync of that write has returned. */
  | (TimeAndNode & { readonly what: "write"; readonly write: number; readonly changes: readonly TracedChange[] })
  | (TimeAndNode & { readonly what: "durable"; readonly write: number })
  | (TimeAndNode & { readonly what: "state"; readonly state: TracedState })
  /** Something was done to a node or a link. */
  | (TimeAndNode & {
      readonly what: "start" | "crash" | "pause" | "resume" | "cut" | "heal" | "shape" | "disk";
      readonly text: string;
      /** For a link: its receiver. */
      readonly to?: string;
      /** For a crash: the number of the write that was not durable yet. */
      readonly write?: number;
      /** For a crash: whether the disk has all of that write, a part of it, or nothing. */
      readonly batch?: "kept" | "torn" | "lost";
    })
  /** A program wrote this line to its standard error. */
  | (TimeAndNode & { readonly what: "log"; readonly text: string })
  | (TimeAndNode & { readonly what: "violation"; readonly invariant: string; readonly text: string });

/** The first line of a `trace.jsonl`. */
export interface TraceHeader {
  readonly format: "minos-trace";
  readonly version: 1;
  /**
   * The number of events that were dropped to save space. An `opaque` trace drops its last events, others their first.
   */
  readonly dropped: number;
  /** The trace is of real programs, so it has their messages in real time, but neither states nor writes. */
  readonly opaque?: true;
}

export interface TraceDocument {
  readonly header: TraceHeader;
  readonly events: readonly TraceEvent[];
}
