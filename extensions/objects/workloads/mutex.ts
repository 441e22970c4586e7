// The workload `mutex` builds locks with fencing tokens out of cas. Keys come in pairs: a lock, which holds
// `token:owner`, and a counter that the lock guards, which holds `token,count`. (objects.ts adds a prefix to both.)
// A client takes the lock with the next token, reads it back, writes the counter and releases the lock:
//
//   lock     4:   →   5:c9   →   (read)   →              →   5:
//   counter  4,17                             5,18
//
// An owner may never release its lock, for instance because the answer to its cas was lost. So clients break a lock
// that is held too long. If the owner was only slow, the newer token in the counter stops its write.
import { checkCounter } from "../checkers/counter.js";
import { describeAnswers, listsOf, violationAt, type Recorded, type Violation } from "../../../checker/index.js";
import { countWhile } from "../../../common/index.js";
import type { Operation } from "../../../history/index.js";
import { counterHistory } from "./counter.js";
import { judgeDerived } from "./derived.js";
import { casOf, getOf, wholeNumber, type Workload } from "../../../workloads/index.js";
import { nativeMutex } from "./native/leases.js";
import { objectWorkload } from "./object-workload.js";
import { objectText, swap, transitionsOf, type Change, type Steps, type Transition } from "./objects.js";
import { checkRising } from "./rising.js";

interface Lock {
  /** The fencing token, which rises by one each time the lock is taken. */
  readonly token: number;
  /** The client that holds the lock, or "" while the lock is free. */
  readonly owner: string;
}

/** The counter that a lock guards. */
interface Guarded {
  /** The token of the last write. */
  readonly token: number;
  readonly count: number;
}

const lockPattern = /^(\d+):(\w*)$/;
const guardedPattern = /^(\d+),(\d+)$/;

function parseLock(text: string): Lock | null {
  const found = lockPattern.exec(text);
  return found === null ? null : { token: Number(found[1]), owner: found[2] ?? "" };
}

function parseGuarded(text: string): Guarded | null {
  const found = guardedPattern.exec(text);
  return found === null ? null : { token: Number(found[1]), count: Number(found[2]) };
}

const lockText = ({ token, owner }: Lock): string => `${token}:${owner}`;
const guardedText = ({ token, count }: Guarded): string => `${token},${count}`;

/** A read of a lock, or a cas that tried to change it. */
type LockStep = Transition<Lock>;

const isAcquire = ({ from, to }: LockStep): boolean => from.owner === "" && to.owner !== "";
/** Breaking a lock counts as a release. */
const isRelease = ({ from, to }: LockStep): boolean => from.owner !== "" && to.owner === "";

/**
 * The time in which an owner surely held a lock: from the return of the cas that acquired it, to the call of the first
 * cas that may have released it.
 */
interface Holding {
  readonly acquire: LockStep;
  readonly fromNs: number;
  readonly untilNs: number;
}

/** The holdings of one lock, in the order in which they began. */
function holdingsOf(acquires: readonly LockStep[], releases: readonly LockStep[]): readonly Holding[] {
  /** By owner: the call of the first cas that may have released its lock. Each owner takes a lock only once. */
  const firstReleaseNs = new Map<string, number>();
  for (const { from, effect, operation } of releases) {
    if (effect === "none") continue;
    firstReleaseNs.set(from.owner, Math.min(firstReleaseNs.get(from.owner) ?? Infinity, operation.callNs));
  }

  return acquires
    .map((acquire) => ({
      acquire,
      fromNs: acquire.operation.returnNs ?? Infinity,
      untilNs: firstReleaseNs.get(acquire.to.owner) ?? Infinity,
    }))
    .filter(({ fromNs, untilNs }) => fromNs < untilNs)
    .toSorted((one, other) => one.fromNs - other.fromNs);
}

/** The latest holding that began before the operation, if it covers the whole operation. */
function heldDuring(holdings: readonly Holding[], { callNs, returnNs }: Operation): Holding | null {
  const begun = countWhile(holdings.length, (index) => (holdings[index]?.fromNs ?? Infinity) < callNs);
  const holding = holdings[begun - 1];
  return holding !== undefined && (returnNs ?? Infinity) < holding.untilNs ? holding : null;
}

/** The most violations to report for one lock. */
const maxShown = 5;

/** The last part of a violation's fingerprint, by the class of the violation. */
const fingerprintEnds = {
  "forked CAS": "two owners",
  "lock held twice": "two owners",
  "stale read": "owner not seen",
} as const;

/** Finds the cases in which one lock had two owners at once, or in which a read missed its owner. */
function checkLock(steps: readonly LockStep[]): readonly Violation[] {
  const violations: Violation[] = [];
  const report = (kind: keyof typeof fingerprintEnds, operation: Operation, remark: string, acquire: Operation) => {
    if (violations.length >= maxShown) return;
    const message = `${describeAnswers(operation, acquire).join(", though ")} ${remark}.`;
    violations.push(violationAt(kind, ["mutex", fingerprintEnds[kind]], [acquire, operation], message));
  };

  const acquires = steps.filter((step) => isAcquire(step) && step.effect === "done");
  const holdings = holdingsOf(acquires, steps.filter(isRelease));

  const acquireByToken = new Map<number, Operation>();
  for (const { operation, to } of acquires) {
    const sameToken = acquireByToken.get(to.token);
    if (sameToken !== undefined) report("forked CAS", operation, "and was given the same token", sameToken);
    acquireByToken.set(to.token, sameToken ?? operation);

    const held = heldDuring(holdings, operation);
    if (held !== null && sameToken === undefined)
      report("lock held twice", operation, "and the lock had not been released", held.acquire.operation);
  }

  for (const { operation, to } of steps.filter(({ isRead }) => isRead)) {
    const held = heldDuring(holdings, operation);
    if (held !== null && held.acquire.to.owner !== to.owner)
      report("stale read", operation, "and held the lock all the while", held.acquire.operation);
  }

  return violations;
}

function check(run: Recorded) {
  const { operations } = listsOf(run);
  const steps = transitionsOf(operations, parseLock);
  const locks = Map.groupBy(steps, ({ object }) => JSON.stringify(object));
  // Three more things are checked: the tokens of a lock only rise, the tokens in a guarded counter only rise, and the
  // guarded counter loses no increment.
  const lockTokens = transitionsOf(operations, (text) => parseLock(text)?.token ?? null);
  const guardedTokens = transitionsOf(operations, (text) => parseGuarded(text)?.token ?? null);
  const guarded = counterHistory(operations, (text) => parseGuarded(text)?.count ?? null);
  const results = [
    { violations: [...locks.values()].flatMap(checkLock) },
    checkRising("mutex", "stale read", "with token", lockTokens),
    checkRising("mutex", "resurrected write", "with token", guardedTokens),
    checkCounter(guarded, 0),
  ];

  const count = (isKind: typeof isAcquire, effect: LockStep["effect"]): number =>
    steps.filter((step) => isKind(step) && step.effect === effect).length;
  const acquired = count(isAcquire, "done");
  const released = count(isRelease, "done");
  const written = guarded.filter((operation) => operation.function === "add" && operation.outcome === "ok").length;
  const message = `Locks were taken ${acquired} times and released ${released} times; ${written} writes were made under their tokens.`;
  const details = {
    acquired,
    acquires_unknown: count(isAcquire, "unknown"),
    released,
    releases_unknown: count(isRelease, "unknown"),
    guarded_writes: written,
  };
  return judgeDerived("mutex", results, { acknowledged: acquired, changeName: "lock", message, details });
}

/** What the clients remember of a lock that is held: its stored text, and when they first saw that text. */
interface Sighting {
  readonly text: string;
  readonly sinceMs: number;
}

/**
 * Notes that a client saw this text in the lock at `seenMs`, and tells whether the text has been there for too long.
 */
type IsOverdue = (text: string, seenMs: number) => boolean;

/**
 * The steps of one client: it acquires a lock as `owner`, reads it back, writes the guarded key, and releases the lock.
 * `guardedKey` is null if the lock has no such key, or if that key has not been created yet.
 */
function* underLock(lockKey: string, guardedKey: string | null, owner: string, isOverdue: IsOverdue): Steps {
  /** The lock as this client's last cas leaves it. */
  let written = { objectId: 0, token: 0, owner: "" };
  const take: Change = ({ objectId, content }, seenMs) => {
    const lock = parseLock(content);
    if (lock === null) return null;

    const isFree = lock.owner === "";
    if (!isFree && !isOverdue(objectText(objectId, content), seenMs)) return null;

    // The client takes a free lock with the next token, and breaks an overdue one.
    written = isFree ? { objectId, token: lock.token + 1, owner } : { objectId, token: lock.token, owner: "" };
    return objectText(objectId, lockText(written));
  };

  const write: Change = ({ objectId, content }) => {
    const guarded = parseGuarded(content);
    // A later token means that this client's lock was broken, so it must not write.
    if (guarded === null || guarded.token > written.token) return null;
    return objectText(objectId, guardedText({ token: written.token, count: guarded.count + 1 }));
  };

  const hasSwapped = yield* swap(lockKey, take);
  // A client that only broke the lock leaves it free.
  if (!hasSwapped || written.owner === "") return;

  yield getOf(lockKey);
  if (guardedKey !== null) yield* swap(guardedKey, write);

  const held = objectText(written.objectId, lockText(written));
  const free = objectText(written.objectId, lockText({ ...written, owner: "" }));
  yield casOf(lockKey, held, free);
}

export const mutex: Workload = objectWorkload({
  name: "mutex",
  listing: { place: 60 },
  description:
    "Clients take locks with `cas`, and each lock guards a second key. Each holder gets a fencing token, a " +
    "number that is greater than that of the holder before.\n\n" +
    "A client takes the lock with the next token, reads the lock back, writes the guarded key under its token, " +
    "and releases the lock. If a lock seems to be held for too long, another client breaks it. A late write of " +
    "the old holder must then fail, because its token is too old.",
  native: nativeMutex,
  readShare: 0.35,
  options: [
    wholeNumber(
      "break_after_ms",
      1500,
      [1, 3_600_000],
      "other clients break a lock that one owner has held for this long",
    ),
  ],
  initialContent: (keyIndex) =>
    keyIndex % 2 === 0 ? lockText({ token: 0, owner: "" }) : guardedText({ token: 0, count: 0 }),
  checker: {
    name: "mutex",
    question:
      "whether two owners held a lock at once, a token fell, an old owner wrote after a new one, or a guarded write was lost",
    check,
  },
  writer({ objects, keys, numberOption }) {
    const sightings = new Map<string, Sighting>();
    let clientCount = 0;
    return (key) => {
      // Locks have the even indices among the keys, and each guards the key that follows it.
      const lockIndex = Math.floor(keys.indexOf(key) / 2) * 2;
      const [lockKey = key, guardedKey] = keys.slice(lockIndex, lockIndex + 2);
      clientCount += 1;
      // A lock that has not been created yet cannot be taken, so the task is a single read.
      if (!objects.has(lockKey)) return [getOf(key)].values();

      const isOverdue: IsOverdue = (text, seenMs) => {
        const sighting = sightings.get(lockKey);
        if (sighting?.text === text) return seenMs - sighting.sinceMs >= numberOption("break_after_ms");
        sightings.set(lockKey, { text, sinceMs: seenMs });
        return false;
      };

      const usableGuardedKey = guardedKey !== undefined && objects.has(guardedKey) ? guardedKey : null;
      return underLock(lockKey, usableGuardedKey, `c${clientCount}`, isOverdue);
    };
  },
});
