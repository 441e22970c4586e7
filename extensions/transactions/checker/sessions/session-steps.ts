// The reads and writes of a history, arranged for the models that speak of sessions (see decide.ts).
//
// A step is one read or write of a transaction, and a get or a put is a transaction of one step. The source of a read
// is the write whose value it returned. For a list, that is the last committed append that the read shows.
import { emptyColumn, lastValueOf, roles, valuesOf, type Facts } from "../common/facts.js";
import { groupsOf, versionNumberOf, type Groups } from "../registers/accesses.js";

/** The source of a read that returned the initial value. */
export const initialValue = -1;
/** The source of a step that shows no committed write: a write itself, or a dirty read of a register. */
export const noSource = -2;

export interface SessionSteps {
  readonly facts: Facts;
  /** By step: 1 for a committed write that other transactions may see. */
  readonly isVersion: Uint8Array;
  /** By step: its source, or `initialValue` or `noSource`. */
  readonly source: Int32Array;
  /**
   * By write: a number that is larger for a write of the same key that the history shows to be newer, or NaN.
   * Lists, version numbers and final reads show that.
   */
  readonly rank: Float64Array;
  /** The reads with a source and the versions of acknowledged transactions, grouped by session and in their order. */
  readonly sessions: Groups;
  /** By read: the previous and the next read of the same key in its session, or -1. */
  readonly previousRead: Int32Array;
  readonly nextRead: Int32Array;
}

/** `finalWrites` maps a key to the write whose value its final reads returned after the replicas had converged. */
export function sessionStepsOf(facts: Facts, finalWrites: ReadonlyMap<number, number>): SessionSteps {
  const { history, role, committed, transactionOf } = facts;
  const isList = history.model === "list-append";

  const isVersion = new Uint8Array(role.length);
  for (let step = 0; step < role.length; step++) {
    const isVisible = isList ? history.isWrite[step] === 1 : role[step] === roles.finalWrite;
    if (isVisible) isVersion[step] = committed[transactionOf[step] ?? 0] ?? 0;
  }

  const source = new Int32Array(role.length).fill(noSource);
  for (let step = 0; step < role.length; step++)
    if (history.isWrite[step] === 0) source[step] = sourceOf(facts, isVersion, step);

  const rank = isList ? ranksOfAppends(facts) : ranksOfRegisters(facts, isVersion, finalWrites);
  const sessions = groupBySession(facts, isVersion, source);
  return { facts, isVersion, source, rank, sessions, ...linkReads(facts, sessions) };
}

function sourceOf({ history, writeOf }: Facts, isVersion: Uint8Array, read: number): number {
  const start = history.firstValue[read] ?? 0;
  const end = history.firstValue[read + 1] ?? 0;
  for (let index = end - 1; index >= start; index--) {
    const write = writeOf[history.values[index] ?? 0] ?? -1;
    if (isVersion[write] === 1) return write;
  }
  return start === end || history.model === "list-append" ? initialValue : noSource;
}

/** An append ranks by its place in the longest read of its list. Appends that no read shows rank after all others. */
function ranksOfAppends({ history, role, longestRead, writeOf }: Facts): Float64Array {
  const rank = new Float64Array(role.length).fill(Infinity);
  for (const read of longestRead)
    if (read >= 0) for (const [place, value] of valuesOf(history, read).entries()) rank[writeOf[value] ?? -1] = place;
  return rank;
}

/**
 * A write ranks by its version number. On a key with a final value, the write of that value ranks above all
 * acknowledged writes. An indeterminate write gets no rank there, because it may have shown and vanished again.
 */
function ranksOfRegisters(facts: Facts, isVersion: Uint8Array, finalWrites: ReadonlyMap<number, number>): Float64Array {
  const { history, transactionOf } = facts;
  const rank = new Float64Array(isVersion.length).fill(NaN);
  if (history.version === null && finalWrites.size === 0) return rank;

  for (let write = 0; write < isVersion.length; write++) {
    if (isVersion[write] === 0) continue;
    const finalWrite = finalWrites.get(history.key[write] ?? 0);
    if (finalWrite === undefined) rank[write] = versionNumberOf(facts, write);
    else if (finalWrite === write) rank[write] = 1;
    else if (history.returnNs[transactionOf[write] ?? 0] !== Infinity) rank[write] = 0;
  }
  return rank;
}

function groupBySession(facts: Facts, isVersion: Uint8Array, source: Int32Array): Groups {
  const { history, previousInSession } = facts;
  const sessionOfTransaction = new Int32Array(history.count);
  const sessionOfStep = new Int32Array(source.length);
  const steps = new Int32Array(source.length);
  let sessionCount = 0;
  let stepCount = 0;

  for (let transaction = 0; transaction < history.count; transaction++) {
    if (facts.committed[transaction] === 0 || history.returnNs[transaction] === Infinity) continue;
    const previous = previousInSession[transaction] ?? -1;
    const session = previous < 0 ? sessionCount++ : (sessionOfTransaction[previous] ?? 0);
    sessionOfTransaction[transaction] = session;

    for (let step = history.firstStep[transaction] ?? 0; step < (history.firstStep[transaction + 1] ?? 0); step++) {
      if (isVersion[step] === 0 && source[step] === noSource) continue;
      sessionOfStep[step] = session;
      steps[stepCount++] = step;
    }
  }
  return groupsOf(steps.subarray(0, stepCount), sessionOfStep, sessionCount);
}

function linkReads({ history, role }: Facts, sessions: Groups): Pick<SessionSteps, "previousRead" | "nextRead"> {
  const previousRead = emptyColumn(role.length);
  const nextRead = emptyColumn(role.length);
  const latestRead = new SessionColumn(history.keyCount);

  for (const steps of eachSession(sessions)) {
    latestRead.clear();
    for (const step of steps) {
      if (history.isWrite[step] === 1) continue;
      const key = history.key[step] ?? 0;
      const previous = latestRead.get(key);
      previousRead[step] = previous;
      if (previous >= 0) nextRead[previous] = step;
      latestRead.set(key, step);
    }
  }
  return { previousRead, nextRead };
}

/** The steps of one session after another. */
export function* eachSession({ first, items }: Groups): Generator<Int32Array> {
  for (let session = 0; session + 1 < first.length; session++) yield items.subarray(first[session], first[session + 1]);
}

/** Whether a read returned the value of this write, alone or as an element of a list. */
export function shows({ history }: Facts, read: number, write: number): boolean {
  return history.isWrite[read] === 0 && valuesOf(history, read).includes(lastValueOf(history, write));
}

/**
 * A column whose entries hold for one session. `clear` takes constant time, so that thousands of short sessions cost no
 * more than a few long ones.
 */
export class SessionColumn {
  readonly #entries: Int32Array;
  /** By entry: the value of `#generation` at which it was set. */
  readonly #setAt: Int32Array;
  #generation = 1;

  constructor(length: number) {
    this.#entries = new Int32Array(length);
    this.#setAt = new Int32Array(length);
  }

  /** Returns -1 for an entry that has not been set since the last `clear`. */
  get(index: number): number {
    return this.#setAt[index] === this.#generation ? (this.#entries[index] ?? -1) : -1;
  }

  set(index: number, entry: number): void {
    this.#setAt[index] = this.#generation;
    this.#entries[index] = entry;
  }

  clear(): void {
    this.#generation += 1;
  }
}
