// The rules that compare a read with earlier steps of its own session on the same key. They make up read your writes
// and monotonic reads. A session that writes or reads one key learns nothing about another key from these two
// guarantees, because neither says that writes of different keys become visible in any order.
import type { Age } from "./age.js";
import type { Breach } from "./breach.js";
import { eachSession, initialValue, SessionColumn, type SessionSteps } from "./session-steps.js";

/** Finds the reads that return a write which their own session makes only later. No model allows that. */
export function* readsOfLaterOwnWrites({ facts, isVersion, sessions }: SessionSteps): Generator<Breach> {
  const { history, transactionOf, writeOf } = facts;
  const { firstValue, values, process } = history;
  for (const read of sessions.items) {
    if (history.isWrite[read] === 1) continue;
    for (let index = firstValue[read] ?? 0; index < (firstValue[read + 1] ?? 0); index++) {
      const write = writeOf[values[index] ?? 0] ?? -1;
      if (write < read || isVersion[write] === 0) continue;
      if (process[transactionOf[write] ?? 0] !== process[transactionOf[read] ?? 0]) continue;
      yield {
        kind: "circular",
        key: history.key[read] ?? 0,
        prove: () => ({ chain: [write, read, write], support: [] }),
      };
    }
  }
}

/** Finds the reads that miss a write of an earlier transaction of their session. */
export function* readsThatMissOwnWrites(age: Age): Generator<Breach> {
  const { facts, source, sessions } = age.steps;
  const { history, transactionOf } = facts;
  // By key: the session's latest write, which depends on all its earlier ones, and its write with the highest rank.
  const latest = new SessionColumn(history.keyCount);
  const highest = new SessionColumn(history.keyCount);

  for (const steps of eachSession(sessions)) {
    latest.clear();
    highest.clear();
    let noted = 0;

    for (const read of steps) {
      if (history.isWrite[read] === 1) continue;
      for (; transactionOf[steps[noted] ?? read] !== transactionOf[read]; noted++) {
        const write = steps[noted] ?? 0;
        const written = history.key[write] ?? 0;
        if (history.isWrite[write] === 0) continue;
        latest.set(written, write);
        highest.set(written, age.higherRanked(highest.get(written), write));
      }

      const key = history.key[read] ?? 0;
      const returned = source[read] ?? initialValue;
      const missed = [latest.get(key), highest.get(key)].find((write) => write >= 0 && age.isOlder(returned, write));
      if (missed === undefined) continue;
      yield {
        kind: "missed write",
        key,
        prove: () => ({ chain: [missed, read], support: age.proof(returned, missed) }),
      };
    }
  }
}

/**
 * Finds the reads that go back behind an earlier read of their session: they miss the write that it returned, or they
 * return a write again after the session has seen another one in its place.
 */
export function* readsThatGoBack(age: Age): Generator<Breach> {
  const { facts, source, sessions, previousRead } = age.steps;
  const { history } = facts;
  // By write: a read of the session that returned it. By key: such a read of the write with the highest rank.
  const readOfWrite = new SessionColumn(source.length);
  const readOfHighest = new SessionColumn(history.keyCount);
  const sourceOf = (read: number): number => source[read] ?? initialValue;

  for (const steps of eachSession(sessions)) {
    readOfWrite.clear();
    readOfHighest.clear();

    for (const read of steps) {
      const previous = previousRead[read] ?? -1;
      const returned = sourceOf(read);
      if (history.isWrite[read] === 1 || returned === sourceOf(previous)) continue;

      const key = history.key[read] ?? 0;
      const highest = readOfHighest.get(key);
      const newer = [previous, highest].find((other) => sourceOf(other) >= 0 && age.isOlder(returned, sourceOf(other)));
      const sameBefore = readOfWrite.get(returned);
      if (newer !== undefined) yield missedAfterRead(age, newer, read);
      else if (sameBefore >= 0 && sourceOf(previous) >= 0) {
        const chain = [sourceOf(previous), previous, read];
        yield { kind: "returned value", key, prove: () => ({ chain, support: [returned, sameBefore] }) };
      }

      if (returned === initialValue) continue;
      readOfWrite.set(returned, read);
      if (age.higherRanked(sourceOf(highest), returned) === returned) readOfHighest.set(key, read);
    }
  }
}

/**
 * Finds the reads that return a write on which the result of the session's previous read of the key depends, although
 * the history does not show the order of the two writes. Either the read went back, or the writes were reordered.
 */
export function* readsAgainstDependencies(age: Age): Generator<Breach> {
  const { source, sessions, previousRead } = age.steps;
  for (const read of sessions.items) {
    const previous = previousRead[read] ?? -1;
    const before = source[previous] ?? initialValue;
    const returned = source[read] ?? initialValue;
    if (before < 0 || age.isShownOlder(returned, before) || !age.isOlder(returned, before)) continue;
    yield missedAfterRead(age, previous, read);
  }
}

function missedAfterRead(age: Age, earlierRead: number, read: number): Breach {
  const { facts, source } = age.steps;
  const missed = source[earlierRead] ?? 0;
  return {
    kind: "missed write",
    key: facts.history.key[read] ?? 0,
    prove: () => ({ chain: [missed, earlierRead, read], support: age.proof(source[read] ?? initialValue, missed) }),
  };
}
