// The interface between a workload's generator and the run loop. As in Jepsen, a generator decides which thread sends
// which operation, and when. A generator does no I/O and reads no clock: the run loop tells it the time and the
// answers, so the same generator works in real and in virtual time.
import type { ClientReply, ClientRequest, JsonValue, NodeName } from "../cluster/index.js";
import type { Phase } from "../history/index.js";

/** The input of `Generator.next`. Times are milliseconds since the load (or phase) began. */
export interface GeneratorContext {
  readonly nowMs: number;
  /** The threads without an open operation, in ascending order. With n nodes, thread t is pinned to node t mod n. */
  readonly freeThreads: readonly number[];
  /**
   * True while a fault is still in force or yet to come, although the time limit has passed. A load with a time limit
   * continues until this is false, so that no fault hits an idle system.
   */
  readonly keepGoing?: boolean;
  /** True while the run sends only bursts. No operation becomes due at the load's rate then. */
  readonly rests?: boolean;
  /**
   * Asks for one operation now, in addition to those of the load's rate. The run does that for each operation of a
   * burst. With `write`, a load should choose an operation that changes something, and with `read` one that
   * shows the state.
   */
  readonly extra?: "write" | "read" | "any";
  /** True while a fault pauses the writes. A load should choose reads then, because the run holds each write back. */
  readonly writesRest?: boolean;
  /**
   * Takes a value that the load writes only once, and returns the value to write in its place. During the fault
   * `large-values`, that is the label of a long text, such as "17 padded to 4096 bytes". Default: the value stays as it is.
   */
  readonly sized?: (value: number | string) => JsonValue;
  /**
   * Whether some clients read slowly, or are catching up after that. A load should keep its streams open then, so that
   * they fall far behind, and so that a gap in them shows.
   */
  readonly slowClients?: "slow" | "catching-up" | null;
}

/** An operation that a thread is to start now. */
export interface PlannedOperation extends ClientRequest {
  readonly thread: number;
  /** The scheduled start, on the clock of `nowMs`. Latency is measured from here. */
  readonly intendedMs: number;
  readonly phase: Phase;
  /** The node to which the thread reconnects for this operation. Only loads whose clients change nodes set it. */
  readonly node?: NodeName;
  /** Marks one of the last few writes with which a load prepares a pause of its writes. The run lets it pass. */
  readonly precedesPause?: true;
}

export type GeneratorStep =
  /** The run loop is to invoke the operation at once, and then ask again. */
  | { readonly type: "operation"; readonly operation: PlannedOperation }
  /** The run loop is to ask again at `untilMs` or after the next completion. With null, only after a completion. */
  | { readonly type: "wait"; readonly untilMs: number | null }
  /** The generator has no more operations. Earlier ones may still be open. */
  | { readonly type: "done" };

/** The completion of an operation. */
export interface GeneratorUpdate {
  readonly nowMs: number;
  readonly operation: PlannedOperation;
  readonly reply: ClientReply;
}

/**
 * A pure state machine that produces operations. It depends only on its seed and these calls.
 * The run loop calls `next` until it must wait, and `update` once for each completion. After an `info`, the run loop
 * gives the thread a new client, and raises its process number by the concurrency, as Jepsen does. The generator just
 * sees that the thread is free again.
 */
export interface Generator {
  next(context: GeneratorContext): GeneratorStep;
  update(update: GeneratorUpdate): void;
  /** The number of arrivals so far that found neither a free thread nor room in the backlog. Default: 0. */
  droppedArrivals?(): number;
}

/** The request that reads a key. */
export const getOf = (key: JsonValue): ClientRequest => ({ function: "get", key, input: null });

/** The unique value at the size that the load has now (see `GeneratorContext.sized`). */
export const sizedValue = (value: number | string, context?: Pick<GeneratorContext, "sized">): JsonValue =>
  context?.sized?.(value) ?? value;
