// Locks by cas, with fencing tokens. Keys come in pairs: a lock `token:owner` and a guarded counter
// `token,count`. A client takes the lock with the next token, reads it back, writes the counter and
// releases the lock. Clients break a lock that is held too long, because its owner's answer may be
// lost. The token then stops an owner that was only slow.
import {
  checkCounter,
  describeAnswers,
  grouped,
  sequencesOf,
  violationAt,
  type Recorded,
  type Violation,
} from "../checker/index.js";
import { countWhile } from "../common/index.js";
import { type Operation } from "../history/index.js";
import { counterHistory } from "./counter.js";
import { judgeDerived } from "./derived.js";
import { getOf } from "./generator.js";
import { nativeMutex } from "./native/leases.js";
import { objectWorkload } from "./object-workload.js";
import { casOf, objectText, swap, transitionsOf, type Change, type Steps, type Transition } from "./objects.js";
import { wholeNumber } from "./options.js";
import { checkRising } from "./rising.js";
import type { Workload } from "./workload.js";

interface Lock {
  readonly token: number;
  /** Empty: free. */
  readonly owner: string;
}
interface Guarded {
  /** The token of the last write. */
  readonly token: number;
  readonly count: number;
}

function lockIn(text: string): Lock | null {
  const found = /^(\d+):(\w*)$/.exec(text);
  return found === null ? null : { token: Number(found[1]), owner: found[2] ?? "" };
}

function guardedIn(text: string): Guarded | null {
  const found = /^(\d+),(\d+)$/.exec(text);
  return found === null ? null : { token: Number(found[1]), count: Number(found[2]) };
}

const lockText = ({ token, owner }: Lock): string => `${token}:${owner}`;
const guardedText = ({ token, count }: Guarded): string => `${token},${count}`;

type LockStep = Transition<Lock>;

const isAcquire = ({ from, to }: LockStep): boolean => from.owner === "" && to.owner !== "";
/** Breaking a lock counts as a release. */
const isRelease = ({ from, to }: LockStep): boolean => from.owner !== "" && to.owner === "";

/** When an owner surely held a lock: from its acquire's return to the first possible release. */
interface Holding {
  readonly acquire: LockStep;
  readonly fromNs: number;
  readonly untilNs: number;
}

function holdingsOf(acquires: readonly LockStep[], releases: readonly LockStep[]): readonly Holding[] {
  const released = new Map<string, number>();
  for (const { from, effect, operation } of releases)
    if (effect !== "none") released.set(from.owner, Math.min(released.get(from.owner) ?? Infinity, operation.callNs));
  return acquires
    .map((acquire) => ({
      acquire,
      fromNs: acquire.operation.returnNs ?? Infinity,
      untilNs: released.get(acquire.to.owner) ?? Infinity,
    }))
    .filter(({ fromNs, untilNs }) => fromNs < untilNs)
    .toSorted((one, other) => one.fromNs - other.fromNs);
}

/** The latest holding that began before the operation, if it covers the whole operation. */
function heldDuring(holdings: readonly Holding[], { callNs, returnNs }: Operation): Holding | null {
  const begun = countWhile(holdings.length, (at) => (holdings[at]?.fromNs ?? Infinity) < callNs);
  const holding = holdings[begun - 1];
  return holding !== undefined && (returnNs ?? Infinity) < holding.untilNs ? holding : null;
}

const maxShown = 5;

/** The last part of the fingerprint, by class. */
const shapes = {
  "forked CAS": "two owners",
  "lock held twice": "two owners",
  "stale read": "owner not seen",
} as const;

/** Finds up to five cases of two owners at once, or of a read that missed the owner. */
function checkLock(steps: readonly LockStep[]): readonly Violation[] {
  const violations: Violation[] = [];
  const found = (kind: keyof typeof shapes, operation: Operation, but: string, by: Operation): void => {
    if (violations.length >= maxShown) return;
    const message = `${describeAnswers(operation, by).join(", though ")} ${but}.`;
    violations.push(violationAt(kind, ["mutex", shapes[kind]], [by, operation], message));
  };
  const acquires = steps.filter((step) => isAcquire(step) && step.effect === "done");
  const holdings = holdingsOf(acquires, steps.filter(isRelease));
  const tokens = new Map<number, Operation>();
  for (const { operation, to } of acquires) {
    const same = tokens.get(to.token);
    if (same !== undefined) found("forked CAS", operation, "and was given the same token", same);
    tokens.set(to.token, same ?? operation);
    const held = heldDuring(holdings, operation);
    if (held !== null && same === undefined)
      found("lock held twice", operation, "and the lock had not been released", held.acquire.operation);
  }
  for (const { operation, to } of steps.filter(({ isRead }) => isRead)) {
    const held = heldDuring(holdings, operation);
    if (held !== null && held.acquire.to.owner !== to.owner)
      found("stale read", operation, "and held the lock all the while", held.acquire.operation);
  }
  return violations;
}

function check(run: Recorded) {
  const { operations } = sequencesOf(run);
  const steps = transitionsOf(operations, lockIn);
  const locks = grouped(steps, ({ object }) => JSON.stringify(object));
  const tokens = transitionsOf(operations, (text) => lockIn(text)?.token ?? null);
  const fences = transitionsOf(operations, (text) => guardedIn(text)?.token ?? null);
  const guarded = counterHistory(operations, (text) => guardedIn(text)?.count ?? null);
  const count = (isKind: typeof isAcquire, effect: LockStep["effect"]): number =>
    steps.filter((step) => isKind(step) && step.effect === effect).length;
  const acquired = count(isAcquire, "done");
  const written = guarded.filter((operation) => operation.function === "add" && operation.outcome === "ok").length;
  const results = [
    { violations: [...locks.values()].flatMap(checkLock) },
    checkRising("mutex", "stale read", "with token", tokens),
    checkRising("mutex", "resurrected write", "with token", fences),
    checkCounter(guarded, 0),
  ];
  const message = `Locks were taken ${acquired} times and released ${count(isRelease, "done")} times; ${written} writes were made under their tokens.`;
  const details = {
    acquired,
    acquires_unknown: count(isAcquire, "unknown"),
    released: count(isRelease, "done"),
    releases_unknown: count(isRelease, "unknown"),
    guarded_writes: written,
  };
  return judgeDerived("mutex", results, { done: acquired, what: "lock", message, details });
}

/** What clients remember of a lock: who holds it, and since when that was seen. */
interface Memory {
  readonly text: string;
  readonly sinceMs: number;
}

/** Whether clients have seen this text in the lock for too long. */
type IsOverdue = (text: string, seenMs: number) => boolean;

/** Acquires a lock, reads it back, writes the guarded key, and releases the lock. */
function* underLock(lockKey: string, guardedKey: string | null, owner: string, isOverdue: IsOverdue): Steps {
  /** The lock as this client's last cas leaves it. */
  let mine = { made: 0, token: 0, owner: "" };
  const take: Change = ({ made, rest }, seenMs) => {
    const lock = lockIn(rest);
    if (lock === null || (lock.owner !== "" && !isOverdue(objectText(made, rest), seenMs))) return null;
    mine = lock.owner === "" ? { made, token: lock.token + 1, owner } : { made, token: lock.token, owner: "" };
    return objectText(made, lockText(mine));
  };
  const write: Change = ({ made, rest }) => {
    const guarded = guardedIn(rest);
    // A later token means that this client's lock was broken, so it must not write.
    if (guarded === null || guarded.token > mine.token) return null;
    return objectText(made, guardedText({ token: mine.token, count: guarded.count + 1 }));
  };
  // A client that only broke the lock leaves it free.
  if (!(yield* swap(lockKey, take)) || mine.owner === "") return;
  yield getOf(lockKey);
  if (guardedKey !== null) yield* swap(guardedKey, write);
  yield casOf(lockKey, objectText(mine.made, lockText(mine)), objectText(mine.made, lockText({ ...mine, owner: "" })));
}

export const mutex: Workload = objectWorkload({
  name: "mutex",
  description:
    "Clients take locks by cas, with fencing tokens. Each lock guards a second key. A client takes the lock with the next token, reads it back, writes the guarded key under this token, and releases the lock. If a lock seems held for too long, other clients break it. The old token then prevents late writes.",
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
  empty: (place) => (place % 2 === 0 ? lockText({ token: 0, owner: "" }) : guardedText({ token: 0, count: 0 })),
  checker: {
    name: "mutex",
    question:
      "whether two owners held a lock at once, a token fell, an old owner wrote after a new one, or a guarded write was lost",
    check,
  },
  writer({ objects, keys, own }) {
    const memory = new Map<string, Memory>();
    let clients = 0;
    return (key) => {
      const place = Math.floor(keys.indexOf(key) / 2) * 2;
      const [lockKey = key, guardedKey] = keys.slice(place, place + 2);
      clients += 1;
      if (!objects.has(lockKey)) return [getOf(key)].values();
      const isOverdue: IsOverdue = (text, seenMs) => {
        const known = memory.get(lockKey);
        if (known?.text === text) return seenMs - known.sinceMs >= own("break_after_ms");
        memory.set(lockKey, { text, sinceMs: seenMs });
        return false;
      };
      const guards = guardedKey !== undefined && objects.has(guardedKey) ? guardedKey : null;
      return underLock(lockKey, guards, `c${clients}`, isOverdue);
    };
  },
});
