// What a user writes for model-based testing (docs/object-models.md): the operations of one kind of object, each with a way
// to draw its input, and with what it must do to the object's state.
import type { Address, Client, JsonValue, NodeName, Thresholds } from "../../cluster/index.js";
import type { Random } from "../../common/index.js";

/** A model of one small object, such as a stream, a folder or a sorted set. Its state must consist of JSON values. */
export interface ObjectModel<State = unknown> {
  /** Lowercase letters, digits and dashes. The objects get the keys `NAME-0`, `NAME-1` and so on. */
  readonly name: string;
  /** How many objects are in use at a time. Default: 4. */
  readonly objects?: number;
  /** The state of an object before its first operation. */
  readonly initial: State;
  /** The operations, by the names of the client's functions. The first read also probes an object that has not answered. */
  readonly operations: Readonly<Record<string, ModelOperation<State>>>;
  /**
   * Returns all states in which the end of a node's process may leave an object that was in `state`, such as each prefix of
   * the writes since the last sync. Default: the object keeps its state.
   */
  afterCrash?(state: State, crash: Crash): readonly State[];
  /** Creates a client for the node at this address. Default: the operations go through the system's own client. */
  connect?(address: Address): Client;
  /**
   * Returns why the system may behave like this, or null if it may not. Minos gives an excused object up, and the verdict
   * lists the reason. Default: nothing is excused.
   */
  excuse?(problem: Problem, object: ObjectView<State>): string | null;
  /**
   * The reasons of `excuse` that are limitations of the system by design, such as the loss of data in memory at a restart. Any
   * other excuse may cover a bug, so its trial does not count for the fix of a regression.
   */
  readonly limitations?: readonly string[];
  /** The known bugs of the system that the draws stay away from, each with its versions. The verdict lists them. */
  readonly avoids?: readonly string[];
}

/** The end of one node's process. */
export interface Crash {
  /** `terminate` is an orderly shutdown. A process that has ended by itself counts as killed. */
  readonly kind: "kill" | "power-cut" | "terminate";
  readonly node: string;
  /** All nodes that are down at this moment, including `node`. */
  readonly down: ReadonlySet<string>;
}

export const operationKinds = ["write", "read", "replica-read"] as const;

export interface ModelOperation<State = unknown> {
  /**
   * A `write` may change the object. A `read` must show all earlier writes. A `replica-read` shows the copy of the node
   * that is asked, which may lag, so only audits send it.
   */
  readonly kind: (typeof operationKinds)[number];
  /** How often the operation is drawn, relative to the others. Default: 1. */
  readonly weight?: number;
  /**
   * Promises that a write takes effect at one moment, or that a read shows one moment. A second client then repeats such a
   * read while such a write is under way. Default: false, and the operation overlaps no other on its object.
   */
  readonly isAtomic?: boolean;
  /** Draws an input, or returns undefined if the operation does not suit the object now. Default: the input is null. */
  draw?(choice: DrawContext<State>): JsonValue | undefined;
  /**
   * Returns what the operation does in this state, or a list if the system has a choice. It must not change its arguments.
   * `seen` is the answer, from which a model can take what only the system knows, such as a generated id. It is undefined
   * for a write that got no answer.
   */
  step(state: State, input: JsonValue, seen: JsonValue | undefined): StepResult<State> | readonly StepResult<State>[];
  /** The inputs with which each audit sends the operation. Default: none for a write, and one drawn input for a read. */
  audit?(choice: DrawContext<State>): readonly JsonValue[];
  /** Whether the system stands by this answer. A write with another one counts as unanswered. Default: it always does. */
  isReliable?(seen: JsonValue, object: ObjectView<State>): boolean;
  /**
   * For a `replica-read`: whether the answer shows that the replica has applied all writes. Default: a replica must
   * agree with the model within the recovery bound.
   */
  hasCaughtUp?(seen: JsonValue, state: State): boolean;
}

export interface StepResult<State = unknown> {
  /** The answer. Default: null. */
  readonly output?: JsonValue;
  /** The state after a write. Default: it is unchanged. */
  readonly state?: State;
}

/** One call of an operation on an object. */
export interface ObjectRequest {
  readonly function: string;
  readonly input: JsonValue;
}

/** What Minos knows about an object at one moment. */
export interface ObjectView<State = unknown> {
  /** The possible state that needs the fewest of the unanswered writes. */
  readonly state: State;
  /** All states in which the object may be. */
  readonly states: readonly State[];
  /** The unanswered writes that may still take effect. */
  readonly pending: readonly ObjectRequest[];
  /** The state at the last complete audit, or else the initial one. */
  readonly audited: State;
  /** False from the start of a fault until an audit has waited for the replicas. */
  readonly isCalm: boolean;
  /** The kinds of the faults since the last complete audit. */
  readonly faults: ReadonlySet<string>;
  /** The nodes whose processes have ended since then. */
  readonly restarted: ReadonlySet<string>;
  /** The kinds of all faults of the run so far. */
  readonly faultsOfRun: ReadonlySet<string>;
}

export interface DrawContext<State = unknown> extends ObjectView<State> {
  /** Random numbers from the run's seed. A model must use no others. */
  readonly random: Random;
  /** A positive number that grows with each draw for this object, which suits unique values. */
  readonly unique: number;
}

export const problemKinds = ["wrong answer", "replica divergence", "stuck replica", "unanswered operation"] as const;

/** An answer, or the lack of one, that the model does not allow. */
export interface Problem extends ObjectRequest {
  readonly kind: (typeof problemKinds)[number];
  readonly node: string;
  /** The answer, or the last error of an unanswered operation. */
  readonly seen: JsonValue;
  /** The answers that the model allows. */
  readonly expected: readonly JsonValue[];
}

/** What a model may have to know of its run. */
export interface ModelledRun {
  readonly nodes: readonly NodeName[];
  readonly thresholds: Thresholds;
  /** The factor by which the system lives faster than normal (docs/faults.md#speed). */
  readonly speed: number;
}

/** A system's models, or a function that fits them to one run. */
export type ObjectModels = readonly ObjectModel[] | ((run: ModelledRun) => readonly ObjectModel[]);
