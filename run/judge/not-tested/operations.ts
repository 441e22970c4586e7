// Finds the acknowledged writes before a fault, and the reads after it. It makes only the operations that it looks at.
import { canonical, isRefusedCas, isTransaction, keysRead, keysWritten } from "../../../checker/index.js";
import { some, type History, type JsonValue, type Operation, type TimeNs } from "../../../history/index.js";
import { keysChanged, type Functions } from "../../../workloads/index.js";

/**
 * A search for a loss may pass the whole history and find nothing, and a long run has thousands of faults. So after
 * this many passes, each further search looks only at the operations right after its fault.
 */
const maxPasses = 5;
const shortSearch = 10_000;

/** Searches the operations of a history by time. */
export class Operations {
  /** How many operations the searches for a loss have passed. */
  #searched = 0;

  constructor(
    private readonly history: History,
    private readonly workload: Functions,
  ) {}

  /** The first acknowledged write that lies between these times. */
  firstWrite(fromNs: TimeNs, untilNs: TimeNs): Operation | undefined {
    for (const one of this.#acknowledged(fromNs, untilNs))
      if (this.history.completedNs(one.index) <= untilNs && keysChanged(one, this.workload).length > 0) return one;
    return undefined;
  }

  /** The last write that was acknowledged by then. */
  lastWrite(untilNs: TimeNs): Operation | undefined {
    return this.#writesBackwards(0, untilNs).next().value;
  }

  *#writesBackwards(sinceNs: TimeNs, untilNs: TimeNs): Generator<Operation, undefined> {
    const { history, workload } = this;
    for (let index = history.calledBy(untilNs) - 1; index >= 0 && history.callNs(index) >= sinceNs; index--) {
      const one = history.outcome(index) === "ok" && history.completedNs(index) <= untilNs ? history.at(index) : null;
      if (one != null && keysChanged(one, workload).length > 0) yield one;
    }
  }

  /** Gives the last write of each key between these times, in one pass. A read without a key may show any. */
  #lastWrites(sinceNs: TimeNs, untilNs: TimeNs): (key: JsonValue) => Operation | undefined {
    const writes = this.#writesBackwards(sinceNs, untilNs);
    const last = new Map<string, Operation>();
    return (wanted) => {
      for (let one; !last.has(canonical(wanted)) && (one = writes.next().value) !== undefined;)
        for (const key of [null, ...keysChanged(one, this.workload)].map(canonical))
          if (!last.has(key)) last.set(key, one);
      return last.get(canonical(wanted));
    };
  }

  /** The first answered read that was called from then on. */
  firstRead(fromNs: TimeNs): Operation | undefined {
    for (const one of this.#acknowledged(fromNs, Infinity)) if (this.#keysShown(one).length > 0) return one;
    return undefined;
  }

  /**
   * A write that was called from `sinceNs` on, and a read that would have shown its loss at the fault that began at `fromNs`.
   * The read ends after the nodes begin to return at `backNs`, and no write since then has replaced the value.
   */
  readThatShowsLoss(sinceNs: TimeNs, fromNs: TimeNs, backNs: TimeNs, counts: (key: JsonValue) => boolean) {
    const { history } = this;
    const ruledOut = new Set<string>();
    const lastWriteOf = this.#lastWrites(sinceNs, backNs);
    const lastOfShortSearch = history.calledBy(backNs) + shortSearch;
    /** The inputs of the writes that may have replaced the value of each key. The read can show that none did. */
    const later = new Map<string, Set<string>>();
    let ahead = history.calledBy(fromNs);
    for (const read of this.#acknowledged(fromNs, Infinity)) {
      if (++this.#searched > maxPasses * history.length && read.index > lastOfShortSearch) break;
      const endNs = history.completedNs(read.index);
      if (endNs < backNs) continue;
      for (; ahead < history.length && history.callNs(ahead) < endNs; ahead++) {
        const other =
          history.outcome(ahead) === "fail" || history.completedNs(ahead) < backNs ? null : history.at(ahead);
        // A transaction reads a key before it replaces the value.
        if (other != null && other.index !== read.index)
          for (const key of this.#keysReplaced(other).map(canonical))
            if (!ruledOut.has(key)) later.set(key, (later.get(key) ?? new Set<string>()).add(canonical(other.input)));
      }
      for (const key of this.#keysShown(read)) {
        if (ruledOut.has(canonical(key))) continue;
        const write = lastWriteOf(key);
        const others = later.get(canonical(key));
        const value = canonical(write?.input ?? null);
        const isKept = others === undefined || (canonical(read.output) === value && !others.has(value));
        if (write !== undefined && isKept && counts(key) && !this.#isDelivered(write, backNs)) return { write, read };
        ruledOut.add(canonical(key));
      }
      for (const key of this.#keysReplaced(read)) ruledOut.add(canonical(key));
      if (read.key !== null && ruledOut.size >= history.keys.length) break;
    }
    return undefined;
  }

  /**
   * If reads were answered while nodes were down, a cache, a replica or another shard has data too.
   * Then only those keys depend on these nodes whose reads all failed in that time.
   */
  keysThatNeedNodes(fromNs: TimeNs, untilNs: TimeNs): (key: JsonValue) => boolean {
    const { history, workload } = this;
    const answered = new Set<string>();
    const failed = new Set<string>();
    for (let index = history.calledBy(fromNs), end = history.calledBy(untilNs); index < end; index++) {
      const one = history.at(index);
      if (one === undefined || one.function === "cas" || workload.signatures?.get(one.function)?.buffered === true)
        continue;
      const isAnswered = one.outcome === "ok" && history.completedNs(index) < untilNs;
      for (const key of this.#keysShown(one)) (isAnswered ? answered : failed).add(canonical(key));
    }
    return (key) => answered.size === 0 || (failed.has(canonical(key)) && !answered.has(canonical(key)));
  }

  /** Whether an operation that was called between these times did not succeed. */
  hasUnanswered(fromNs: TimeNs, untilNs: TimeNs, counts: (index: number) => boolean = () => true): boolean {
    const { history } = this;
    for (let index = history.calledBy(fromNs), end = history.calledBy(untilNs); index < end; index++)
      if (history.outcome(index) !== "ok" && counts(index)) return true;
    return false;
  }

  /** A message that has left its queue can no longer be lost. */
  #isDelivered({ function: name, callNs, input }: Operation, untilNs: TimeNs): boolean {
    const isOwn = (one: Operation): boolean => one.function === "dequeue" && one.output === input;
    return name === "enqueue" && some(this.#acknowledged(callNs, untilNs), isOwn);
  }

  *#acknowledged(fromNs: TimeNs, untilNs: TimeNs): Generator<Operation> {
    const { history } = this;
    for (let index = history.calledBy(fromNs - 1), end = history.calledBy(untilNs); index < end; index++) {
      const one = history.outcome(index) === "ok" ? history.at(index) : undefined;
      if (one !== undefined) yield one;
    }
  }

  /** A cas that succeeds shows the value that it found. In a workload without reads, each write shows the state, as a new id does. */
  #keysShown(one: Operation): readonly JsonValue[] {
    if (isTransaction(one)) return keysRead(one);
    const { reads } = this.workload;
    if (one.function === "cas") return isRefusedCas(one) ? [] : [one.key];
    return reads?.length === 0 || keysWritten(one, reads).length === 0 ? [one.key] : [];
  }

  #keysReplaced(one: Operation): readonly JsonValue[] {
    return (this.workload.overwrites ?? ["put"]).includes(one.function) ? keysWritten(one) : [];
  }
}
