// The state of a stream in its model, and what the operations of that model share.
import type { JsonValue } from "../../../cluster/index.js";
import type { ModelOperation, ObjectView, StepResult } from "../../../extensions/model-based/index.js";

export type StreamSettings = {
  /**
   * Tells a stream from the earlier ones of its name. Each subject begins with this number, so that a server which still
   * has a deleted stream cannot acknowledge a message for the new one.
   */
  readonly life: number;
  /** Set if the stream was created while a fault may have held back copies of the requests for its predecessor. */
  readonly mayGetLateRequests?: true;
  /** The subjects and the sizes from which the writer draws its messages. */
  readonly subjects: readonly string[];
  readonly messageBytes: readonly number[];
  /** The stream's configuration, in the terms of NATS. A limit of -1 is none. */
  readonly config: {
    readonly storage: "file" | "memory";
    readonly num_replicas: number;
    readonly max_msgs: number;
    readonly max_msgs_per_subject: number;
    readonly max_bytes: number;
    readonly compression: "none" | "s2";
    readonly allow_atomic?: true;
  };
};

export type Message = { readonly seq: number; readonly subject: string; readonly id: number; readonly bytes: number };

export type Delivery = {
  readonly seq: number;
  /** A consumer numbers its deliveries, so a gap shows how many were lost on their way. */
  readonly number: number;
  readonly ackSubject: string;
};

export type Consumer = {
  readonly name: string;
  /** The consumer's filter, or null for all subjects. */
  readonly subject: string | null;
  /** The consumer must deliver each message from this number on. Null while that number is not known. */
  readonly owesFrom: number | null;
  /** The highest `seq` and the highest `number` among the deliveries that have arrived. */
  readonly position: number;
  readonly deliveries: number;
  /** How many lost deliveries no skipped message accounts for yet. Each may have carried one beyond `position`. */
  readonly lost: number;
  readonly unacknowledged: readonly Delivery[];
  readonly acknowledged: readonly number[];
};

export type Stream = {
  readonly settings: StreamSettings;
  /** The number of the last message that was stored, even if it has been removed. */
  readonly last: number;
  readonly messages: readonly Message[];
  readonly consumers: readonly Consumer[];
};

/** Null while the stream does not exist. */
export type StreamState = Stream | null;
export type StreamOperations = Readonly<Record<string, ModelOperation<StreamState>>>;

/** What the models must know of their run. */
export interface ModelOptions {
  readonly serverCount: number;
  /** Whether the servers take atomic batches, as they do since 2.12. */
  readonly hasBatches: boolean;
  /** Whether the draws include the operations that NATS is known to get wrong (allowances.ts). */
  readonly provokesKnownBugs: boolean;
}

type Results = StepResult<StreamState> | readonly StepResult<StreamState>[];

/** Makes the `step` of an operation that only an existing stream can answer. */
export const onStream =
  <Input extends JsonValue, Seen extends JsonValue | undefined>(
    step: (stream: Stream, input: Input, seen: Seen) => Results,
  ) =>
  (state: StreamState, input: Input, seen: Seen): Results =>
    state === null ? [] : step(state, input, seen);

/** The messages with this subject, or all for null. */
export const matching = (messages: readonly Message[], subject: string | null): readonly Message[] =>
  messages.filter((message) => subject === null || message.subject === subject);

/** The stream, unless it is absent, or an unanswered request may have created or deleted it. */
export function certainStream({ state, states }: ObjectView<StreamState>): StreamState {
  return states.every((other) => other?.settings.life === state?.settings.life) ? state : null;
}

/**
 * The stream, if the answers of JetStream's API can be trusted to concern it. During a fault, a server that has missed a
 * deletion may answer for the earlier stream of that name.
 */
export function addressableStream(object: ObjectView<StreamState>): StreamState {
  const stream = certainStream(object);
  const isKnownToAll = stream?.settings.life === object.audited?.settings.life;
  return object.isCalm || isKnownToAll ? stream : null;
}

/** After these faults, a server either serves as before or has ended. */
const faultsWithoutDelay: ReadonlySet<string> = new Set([
  "kill",
  "kill-again",
  "terminate",
  "restart",
  "power-cut",
  "crash-point",
  "load-pause",
  "large-values",
  "bulk-load",
]);

/**
 * Whether a fault may have left a deposed leader, or have held a request back. Each server gets a copy of a request to the
 * API. So such a leader may refuse what its successor performs, and a late copy may be performed once more.
 */
export const mayHaveDeposedLeader = ({ isCalm, faults }: ObjectView): boolean =>
  !isCalm && [...faults].some((kind) => !faultsWithoutDelay.has(kind));

/** Whether an answer without a quorum behind it, such as that to a read, comes from the stream's current leader. */
export const isFromCurrentLeader = (object: ObjectView<StreamState>): boolean =>
  object.isCalm || (!mayHaveDeposedLeader(object) && addressableStream(object) !== null);
