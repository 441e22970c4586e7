// Searches a history for the acknowledged writes before a fault, and for the reads after it. A history may have
// millions of operations, so the searches read single fields by index, and make an object only where they need one.
import { canonical, isRefusedCas, isTransaction, keysRead, keysWritten } from "../../../checker/index.js";
import {
  declaredEvents,
  some,
  type History,
  type JsonValue,
  type Operation,
  type TimeNs,
} from "../../../history/index.js";
import { keysChanged, type Functions } from "../../../workloads/index.js";

/**
 * A search for a loss may pass the whole history and find nothing, and a long run has thousands of faults. So once
 * all searches together have passed the history this often, each further search is limited to `shortSearchLength`.
 */
const maxPasses = 5;
/** A short search ends this many operations after the heal of its fault. */
const shortSearchLength = 10_000;

/** Describes the writes that a fault could have lost. */
export interface PossibleLoss {
  /** Only a write that was called from this time on can have been lost. */
  readonly writtenSinceNs: TimeNs;
  readonly faultBeganNs: TimeNs;
  /** When the nodes began to return. */
  readonly healNs: TimeNs;
  /** Whether the fault can have taken this key's value. */
  readonly canBeLost: (key: JsonValue) => boolean;
}

export class Operations {
  /** How many operations all searches for a loss have passed. */
  #searchedCount = 0;
  /** The result of `#finishedTimesNs`, once it was needed. */
  #finishedTimes: Map<string, TimeNs> | undefined;

  constructor(
    private readonly history: History,
    private readonly workload: Functions,
  ) {}

  /** The first write that was called and acknowledged between these times. */
  firstWrite(fromNs: TimeNs, untilNs: TimeNs): Operation | undefined {
    for (const operation of this.#successful(fromNs, untilNs)) {
      if (this.history.completedNs(operation.index) <= untilNs && this.#isWrite(operation)) return operation;
    }
    return undefined;
  }

  /** The last write that was acknowledged by this time. */
  lastWrite(untilNs: TimeNs): Operation | undefined {
    return this.#writesBackwards(0, untilNs).next().value;
  }

  /** The first successful read that was called from this time on. */
  firstRead(fromNs: TimeNs): Operation | undefined {
    for (const operation of this.#successful(fromNs, Infinity)) {
      if (this.#keysShown(operation).length > 0) return operation;
    }
    return undefined;
  }

  /**
   * Finds the last acknowledged write of some key before the heal, and a read that would have shown its loss.
   *
   * The search goes through the successful operations that were called after the fault began and ended after the heal
   * began. Only the first read of each key among them is tried. That read would have shown a loss in two cases. Either
   * no overwrite can have replaced the value before the read ended. Or the read returned the value from before the
   * heal, and none of those overwrites has written the same value.
   */
  findReadThatShowsLoss(loss: PossibleLoss): { readonly write: Operation; readonly read: Operation } | undefined {
    const { writtenSinceNs, faultBeganNs, healNs, canBeLost } = loss;
    const { history } = this;
    const lastWriteOf = this.#lastWritesByKey(writtenSinceNs, healNs);
    const endOfShortSearch = history.calledBy(healNs) + shortSearchLength;
    // The keys that can no longer show a loss, and for the remaining keys the values of their overwrites. Keys and
    // values are held as canonical JSON.
    const ruledOutKeys = new Set<string>();
    const overwritesByKey = new Map<string, Set<string>>();
    // The index of the first operation that `scanOverwrites` has not looked at yet.
    let nextUnscanned = history.calledBy(faultBeganNs);

    /** Notes the values of the overwrites that may have taken effect between the heal and the end of this read. */
    const scanOverwrites = (read: Operation, readEndNs: TimeNs): void => {
      for (; nextUnscanned < history.length && history.callNs(nextUnscanned) < readEndNs; nextUnscanned++) {
        if (history.outcome(nextUnscanned) === "fail" || history.completedNs(nextUnscanned) < healNs) continue;
        const overwrite = history.at(nextUnscanned);
        // A transaction reads a key before it replaces the value, so it does not hide a loss from itself.
        if (overwrite === undefined || overwrite.index === read.index) continue;

        for (const key of this.#keysReplaced(overwrite).map(canonical)) {
          if (ruledOutKeys.has(key)) continue;
          const values = overwritesByKey.get(key) ?? new Set<string>();
          overwritesByKey.set(key, values.add(canonical(overwrite.input)));
        }
      }
    };

    for (const read of this.#successful(faultBeganNs, Infinity)) {
      this.#searchedCount += 1;
      if (this.#searchedCount > maxPasses * history.length && read.index > endOfShortSearch) break;

      const readEndNs = history.completedNs(read.index);
      if (readEndNs < healNs) continue;
      scanOverwrites(read, readEndNs);

      for (const key of this.#keysShown(read)) {
        if (ruledOutKeys.has(canonical(key))) continue;

        const write = lastWriteOf(key);
        const value = canonical(write?.input ?? null);
        const overwrites = overwritesByKey.get(canonical(key));
        const isNotReplaced = overwrites === undefined || (canonical(read.output) === value && !overwrites.has(value));
        if (write !== undefined && isNotReplaced && canBeLost(key) && !this.#isConsumed(write, healNs)) {
          return { write, read };
        }
        ruledOutKeys.add(canonical(key));
      }

      for (const key of this.#keysReplaced(read)) ruledOutKeys.add(canonical(key));
      if (read.key !== null && ruledOutKeys.size >= history.keys.length) break;
    }
    return undefined;
  }

  /**
   * Returns a test for the keys that depend on the nodes that were down between these times. If no read was answered
   * meanwhile, all keys depend on them. Otherwise a cache, a replica or another shard has data too. A key then counts
   * only if clients tried to read it meanwhile, and never got an answer.
   */
  keysThatNeedDownNodes(fromNs: TimeNs, untilNs: TimeNs): (key: JsonValue) => boolean {
    const { history, workload } = this;
    const answered = new Set<string>();
    const unanswered = new Set<string>();

    const endIndex = history.calledBy(untilNs);
    for (let index = history.calledBy(fromNs); index < endIndex; index++) {
      const operation = history.at(index);
      if (operation === undefined || operation.function === "cas") continue;
      // A client may answer a buffered function without asking a node, so such an answer shows nothing.
      if (workload.signatures?.get(operation.function)?.buffered === true) continue;

      const isAnswered = operation.outcome === "ok" && history.completedNs(index) < untilNs;
      const keys = isAnswered ? answered : unanswered;
      for (const key of this.#keysShown(operation)) keys.add(canonical(key));
    }

    return (key) => answered.size === 0 || (unanswered.has(canonical(key)) && !answered.has(canonical(key)));
  }

  /** Whether an operation that was called between these times, and that `isRelevant` accepts, did not succeed. */
  hasUnsuccessful(fromNs: TimeNs, untilNs: TimeNs, isRelevant: (index: number) => boolean = () => true): boolean {
    const { history } = this;
    const endIndex = history.calledBy(untilNs);
    for (let index = history.calledBy(fromNs); index < endIndex; index++) {
      if (history.outcome(index) !== "ok" && isRelevant(index)) return true;
    }
    return false;
  }

  /** The writes that were called and acknowledged between these times, the last call first. */
  *#writesBackwards(sinceNs: TimeNs, untilNs: TimeNs): Generator<Operation, undefined> {
    const { history } = this;
    for (let index = history.calledBy(untilNs) - 1; index >= 0 && history.callNs(index) >= sinceNs; index--) {
      const isAcknowledged = history.outcome(index) === "ok" && history.completedNs(index) <= untilNs;
      const operation = isAcknowledged ? history.at(index) : undefined;
      if (operation !== undefined && this.#isWrite(operation)) yield operation;
    }
  }

  /**
   * Returns a function that finds the last write of a key between these times. All calls of that function share one
   * backward pass through the history.
   * A read without a key may show any write, so the key null finds the last write of all.
   */
  #lastWritesByKey(sinceNs: TimeNs, untilNs: TimeNs): (key: JsonValue) => Operation | undefined {
    const writes = this.#writesBackwards(sinceNs, untilNs);
    const lastWrites = new Map<string, Operation>();

    return (wantedKey) => {
      const wanted = canonical(wantedKey);
      while (!lastWrites.has(wanted)) {
        const write = writes.next().value;
        if (write === undefined) break;
        for (const key of [null, ...keysChanged(write, this.workload)].map(canonical)) {
          if (!lastWrites.has(key)) lastWrites.set(key, write);
        }
      }
      return lastWrites.get(wanted);
    };
  }

  /**
   * Whether the write has served its purpose by then, so that nothing would show its loss. That holds for a message that
   * has left its queue, and for a write that an event of an extension has finished.
   */
  #isConsumed(write: Operation, untilNs: TimeNs): boolean {
    const finishedNs = this.#finishedTimesNs().get(canonical([write.function, write.input]));
    if (finishedNs !== undefined) return finishedNs <= untilNs;

    const takesMessage = ({ function: name, output }: Operation): boolean =>
      name === "dequeue" && output === write.input;
    return write.function === "enqueue" && some(this.#successful(write.callNs, untilNs), takesMessage);
  }

  /** When each write was first seen to be done with, by its function and its input. */
  #finishedTimesNs(): ReadonlyMap<string, TimeNs> {
    if (this.#finishedTimes !== undefined) return this.#finishedTimes;

    const kinds = declaredEvents();
    this.#finishedTimes = new Map();
    for (const event of this.history.others.toReversed()) {
      if (event.type !== "runner") continue;
      for (const write of kinds.get(event.what)?.finishes?.(event.detail) ?? [])
        this.#finishedTimes.set(canonical([write.function, write.input]), event.time);
    }
    return this.#finishedTimes;
  }

  /** The operations with the outcome `ok` that were called between these times, both included. */
  *#successful(fromNs: TimeNs, untilNs: TimeNs): Generator<Operation> {
    const { history } = this;
    const endIndex = history.calledBy(untilNs);
    for (let index = history.calledBy(fromNs - 1); index < endIndex; index++) {
      const operation = history.outcome(index) === "ok" ? history.at(index) : undefined;
      if (operation !== undefined) yield operation;
    }
  }

  #isWrite(operation: Operation): boolean {
    return keysChanged(operation, this.workload).length > 0;
  }

  /**
   * The keys whose state the operation's answer shows. A cas that has swapped shows the value that it found. In a
   * workload without reads, each write shows the state, as a newly generated id does.
   */
  #keysShown(operation: Operation): readonly JsonValue[] {
    if (isTransaction(operation)) return keysRead(operation);
    if (operation.function === "cas") return isRefusedCas(operation) ? [] : [operation.key];

    const { reads } = this.workload;
    const showsState = reads?.length === 0 || keysWritten(operation, reads).length === 0;
    return showsState ? [operation.key] : [];
  }

  /** The keys whose old value the operation wipes out. A put does that, and an append does not. */
  #keysReplaced(operation: Operation): readonly JsonValue[] {
    const { overwrites = ["put"] } = this.workload;
    return overwrites.includes(operation.function) ? keysWritten(operation) : [];
  }
}
