// For the isolation levels at which a transaction must see certain others (its "past", see `View` in definitions.ts),
// checks that none of its reads is older than a write of that past.
//
// The past of a client only grows. So the transactions of a session (one client) are checked in order, and what the
// session has seen is kept, so that it visits each other transaction at most once. A session is identified by its first
// transaction. A "position" is an index into the order of commits, and a "step" is one read or write.
import { outcomeCodes } from "../history/transaction-history.js";
import type { View } from "./definitions.js";
import { column, Refusal, type Replay } from "./replay.js";

/**
 * Throws a Refusal if a read is older than a write of its transaction's past. The caller must have checked that the
 * reads show only earlier commits. `previousInSession` gives the transaction before each one in its session, or -1.
 */
export function checkPasts(replay: Replay, sees: View, previousInSession: Int32Array): void {
  const { count, outcome } = replay.history;
  const nextInSession = column(count);
  // A transaction's "horizon" is the position of the first commit that a read of it, or of a later transaction of its
  // session, fails to show. Commits before the horizon cannot make any of these reads wrong.
  const horizons = new Int32Array(count);
  for (let reader = count - 1; reader >= 0; reader--) {
    const previous = previousInSession[reader] ?? -1;
    // An indeterminate transaction has no reads, and its client's later transactions need not see it, so it is skipped.
    if (previous >= 0 && outcome[reader] === outcomeCodes.ok) nextInSession[previous] = reader;
    const next = nextInSession[reader] ?? -1;
    horizons[reader] = Math.min(firstMissedBy(replay, reader), next < 0 ? replay.order.length : (horizons[next] ?? 0));
  }

  const past = new Past(replay, sees, previousInSession);
  for (const first of replay.order) {
    if (previousInSession[first] !== -1) continue;
    for (let reader = first; reader >= 0; reader = nextInSession[reader] ?? -1) {
      // All that a transaction must see commits before it, so one that misses no earlier commit needs no check.
      const horizon = horizons[reader] ?? 0;
      if (horizon < (replay.commitAt[reader] ?? 0)) past.check(first, reader, horizon);
    }
  }
}

/** The position of the first commit that one of the transaction's reads does not show. */
function firstMissedBy(replay: Replay, reader: number): number {
  const { firstStep, isWrite } = replay.history;
  let first = replay.order.length;
  for (let step = firstStep[reader] ?? 0; step < (firstStep[reader + 1] ?? 0); step++)
    if (isWrite[step] === 0) first = Math.min(first, replay.replacedAt(replay.valueOfStep(step)));
  return first;
}

/**
 * What the current session has seen. An entry of the arrays names the session that set it, and counts only for that
 * session, so the arrays need no reset between sessions.
 */
class Past {
  /** For each transaction, value and key, the latest session that saw it. */
  readonly #seenBy: Int32Array;
  readonly #valueSeenBy: Int32Array;
  readonly #keySeenBy: Int32Array;
  /** For each key, the position of its latest commit that the session saw. */
  readonly #newest: Int32Array;
  /** The transactions that the session must see, and whose writes are not noted yet. */
  readonly #pending: number[] = [];

  constructor(
    private readonly replay: Replay,
    private readonly sees: View,
    private readonly previousInSession: Int32Array,
  ) {
    this.#seenBy = column(replay.history.count);
    this.#valueSeenBy = column(replay.history.valueCount);
    this.#keySeenBy = column(replay.history.keyCount);
    this.#newest = column(replay.history.keyCount);
  }

  /** Checks the reads of the transaction `reader`. Transactions that commit before `horizon` are not visited. */
  check(session: number, reader: number, horizon: number): void {
    const { replay } = this;
    const { firstStep, key } = replay.history;
    const isStepwise = this.sees === "earlier sources";
    if (!isStepwise) this.#addSources(session, reader);
    // The loop below also calls `#seePending`, but it does not run for a transaction without steps. Without this call,
    // such a transaction would leave entries in `#pending` for the next session.
    this.#seePending(session, reader, horizon);

    for (let step = firstStep[reader] ?? 0; step < (firstStep[reader + 1] ?? 0); step++) {
      if (isStepwise) this.#addSourcesOfStep(session, step);
      this.#seePending(session, reader, horizon);
      if (this.#newestOf(session, key[step] ?? 0) > (replay.writtenAt[replay.valueOfStep(step)] ?? -1))
        throw new Refusal(reader, "misses a write that it must see");
    }
  }

  /**
   * Notes the writes of the pending transactions in `#newest`. Under the views `past` and `rivals`, a transaction must
   * also see all that a seen one saw, so the transactions that a pending one read from become pending too.
   */
  #seePending(session: number, reader: number, horizon: number): void {
    const { replay } = this;
    const { firstStep, isWrite, key } = replay.history;
    for (let seen = this.#pending.pop(); seen !== undefined; seen = this.#pending.pop()) {
      if (seen < 0 || seen === reader || this.#seenBy[seen] === session) continue;
      this.#seenBy[seen] = session;
      const committedAt = replay.commitAt[seen] ?? 0;
      if (committedAt < horizon) continue;

      if (this.sees === "past" || this.sees === "rivals") this.#addSources(session, seen);
      for (let step = firstStep[seen] ?? 0; step < (firstStep[seen + 1] ?? 0); step++) {
        const written = key[step] ?? 0;
        if (isWrite[step] === 0 || this.#newestOf(session, written) > committedAt) continue;
        this.#keySeenBy[written] = session;
        this.#newest[written] = committedAt;
      }
    }
  }

  /** The position of the latest commit of the key that the session has seen, or -1. */
  #newestOf(session: number, key: number): number {
    return this.#keySeenBy[key] === session ? (this.#newest[key] ?? -1) : -1;
  }

  /** Adds to `#pending` the transactions that this one read from, and the previous one of its session. */
  #addSources(session: number, transaction: number): void {
    const { firstStep } = this.replay.history;
    this.#pending.push(this.previousInSession[transaction] ?? -1);
    for (let step = firstStep[transaction] ?? 0; step < (firstStep[transaction + 1] ?? 0); step++)
      this.#addSourcesOfStep(session, step);
  }

  /**
   * Adds to `#pending` the writers of what a read returned. Under the view `rivals`, a write adds the transaction that
   * wrote the previous value of its key.
   */
  #addSourcesOfStep(session: number, step: number): void {
    const { history, writer, previous } = this.replay;
    const { isWrite, firstValue, values } = history;
    if (isWrite[step] === 1) {
      if (this.sees === "rivals") this.#pending.push(writer[previous[this.replay.valueOfStep(step)] ?? 0] ?? -1);
      return;
    }

    for (let index = (firstValue[step + 1] ?? 0) - 1; index >= (firstValue[step] ?? 0); index--) {
      const value = values[index] ?? 0;
      // The elements of a list are visited from the last. A session that has seen one has also seen those before it.
      if (this.#valueSeenBy[value] === session) break;
      this.#valueSeenBy[value] = session;
      this.#pending.push(writer[value] ?? -1);
    }
  }
}
