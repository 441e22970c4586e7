// Locks by cas, with fencing tokens. Keys come in pairs: a lock `token:owner` and a guarded counter
// `token,count`. A client takes the lock with the next token, reads it back, writes the counter and
// releases the lock. Clients break a lock that is held too long, because its owner's answer may be
// lost. The token then stops an owner that was only slow.
import {
  checkCounter,
  describeAnswers,
  violationAt,
  type CheckerResult,
  type Recorded,
  type Violation,
} from "../checker/index.js";
import type { ClientReply, JsonValue } from "../cluster/index.js";
import { countWhile, type Operation } from "../history/index.js";
import { derivedOf, derivedRead, judgeDerived, objectKey } from "./derived.js";
import { objectWorkload, type ObjectContext } from "./object-workload.js";
import { answerOf, objectText, parseObject, sightings, swapOf, type Swap } from "./objects.js";
import { wholeNumber } from "./options.js";
import { checkRising, type Observation } from "./rising.js";
import { getOf, readOf, type Task, type TaskStep } from "./task-load.js";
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

/** A cas that acquires or releases a lock. Breaking a lock counts as a release. */
interface LockSwap extends Swap {
  readonly kind: "acquire" | "release";
  readonly owner: string;
  readonly token: number;
}

function lockSwapOf(swap: Swap): LockSwap | null {
  const [from, to] = [lockIn(swap.from), lockIn(swap.to)];
  if (from === null || to === null) return null;
  if (from.owner === "" && to.owner !== "") return { ...swap, kind: "acquire", owner: to.owner, token: to.token };
  if (from.owner !== "" && to.owner === "") return { ...swap, kind: "release", owner: from.owner, token: to.token };
  return null;
}

/** When an owner surely held a lock: from its acquire's return to the first possible release. */
interface Holding {
  readonly acquire: LockSwap;
  readonly fromNs: number;
  readonly untilNs: number;
}

function holdingsOf(swaps: readonly LockSwap[]): readonly Holding[] {
  const released = new Map<string, number>();
  for (const { kind, owner, effect, operation } of swaps)
    if (kind === "release" && effect !== "none")
      released.set(owner, Math.min(released.get(owner) ?? Infinity, operation.callNs));
  return swaps
    .filter(({ kind, effect }) => kind === "acquire" && effect === "done")
    .map((acquire) => ({
      acquire,
      fromNs: acquire.operation.returnNs ?? Infinity,
      untilNs: released.get(acquire.owner) ?? Infinity,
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

const shownAtMost = 5;

/** The last part of the fingerprint, by class. */
const shapes = {
  "forked CAS": "two owners",
  "lock held twice": "two owners",
  "stale read": "owner not seen",
} as const;

/** Finds up to five cases of two owners at once, or of a read that missed the owner. */
function checkLock({ swaps, sights }: LockHistory): readonly Violation[] {
  const violations: Violation[] = [];
  const found = (kind: keyof typeof shapes, operation: Operation, but: string, by: Operation): void => {
    if (violations.length >= shownAtMost) return;
    const sentence = `${describeAnswers(operation, by).join(", though ")} ${but}.`;
    violations.push(violationAt(kind, ["mutex", shapes[kind]], [by, operation], sentence));
  };
  const holdings = holdingsOf(swaps);
  const tokens = new Map<number, LockSwap>();
  for (const swap of swaps) {
    if (swap.kind !== "acquire" || swap.effect !== "done") continue;
    const same = tokens.get(swap.token);
    if (same !== undefined) found("forked CAS", swap.operation, "and was given the same token", same.operation);
    tokens.set(swap.token, same ?? swap);
    const held = heldDuring(holdings, swap.operation);
    if (held !== null && same === undefined)
      found("lock held twice", swap.operation, "and the lock had not been released", held.acquire.operation);
  }
  for (const { operation, owner } of sights) {
    const held = heldDuring(holdings, operation);
    if (held !== null && held.acquire.owner !== owner)
      found("stale read", operation, "and held the lock all the while", held.acquire.operation);
  }
  return violations;
}

interface LockHistory {
  readonly swaps: LockSwap[];
  readonly sights: { readonly operation: Operation; readonly owner: string }[];
}

function check({ operations }: Recorded): CheckerResult {
  const locks = new Map<string, LockHistory>();
  const tokens: Observation[] = [];
  const fences: Observation[] = [];
  /** The guarded counters, for the checker of counters. */
  const guarded: Operation[] = [];
  for (const operation of operations) {
    const objectOf = (made: number): JsonValue => objectKey(operation.key, made);
    const lockAt = (made: number): LockHistory => {
      const name = JSON.stringify(objectOf(made));
      const known = locks.get(name) ?? { swaps: [], sights: [] };
      locks.set(name, known);
      return known;
    };
    const observe = (list: Observation[], made: number, low: number, high: number): void =>
      void list.push({ operation, object: objectOf(made), position: 0, low, high });
    for (const { made, rest } of sightings(operation)) {
      const lock = lockIn(rest);
      const count = guardedIn(rest);
      if (lock !== null) {
        lockAt(made).sights.push({ operation, owner: lock.owner });
        observe(tokens, made, lock.token, lock.token);
      }
      if (count === null) continue;
      guarded.push(derivedRead(operation, objectOf(made), count.count));
      observe(fences, made, count.token, count.token);
    }
    const swap = swapOf(operation);
    if (swap === null) continue;
    const change = lockSwapOf(swap);
    if (change !== null) {
      lockAt(swap.made).swaps.push(change);
      const before = change.kind === "acquire" ? change.token - 1 : change.token;
      if (swap.effect === "done") observe(tokens, swap.made, before, change.token);
    }
    const [from, to] = [guardedIn(swap.from), guardedIn(swap.to)];
    if (from === null || to === null || swap.effect === "none") continue;
    const call = { function: "add", key: objectOf(swap.made), input: to.count - from.count, output: to.count };
    guarded.push(derivedOf([swap], call));
    if (swap.effect === "done") observe(fences, swap.made, from.token, to.token);
  }
  const histories = [...locks.values()];
  const swaps = histories.flatMap((one) => one.swaps);
  const count = (kind: LockSwap["kind"], effect: LockSwap["effect"]): number =>
    swaps.filter((swap) => swap.kind === kind && swap.effect === effect).length;
  const acquired = count("acquire", "done");
  const written = guarded.filter((operation) => operation.function === "add" && operation.outcome === "ok").length;
  const results = [
    { violations: histories.flatMap(checkLock) },
    checkRising("mutex", "stale read", "with token", tokens),
    checkRising("mutex", "resurrected write", "with token", fences),
    checkCounter(guarded, 0),
  ];
  const sentence = `Locks were taken ${acquired} times and released ${count("release", "done")} times; ${written} writes were made under their tokens.`;
  const details = {
    acquired,
    acquires_unknown: count("acquire", "unknown"),
    released: count("release", "done"),
    releases_unknown: count("release", "unknown"),
    guarded_writes: written,
  };
  return judgeDerived("mutex", results, { done: acquired, what: "lock", sentence, details });
}

/** What clients remember of a lock: who holds it, and since when that was seen. */
interface Memory {
  readonly text: string;
  readonly sinceMs: number;
}

/** Acquires a lock, reads it back, writes the guarded key, and releases the lock. */
class LockTask implements Task {
  readonly first: TaskStep;
  #stage: "taking" | "looking" | "writing" | "releasing" = "taking";
  /** The text of the lock while this client holds it. */
  #mine: { readonly made: number; readonly lock: Lock } | null = null;

  constructor(
    readonly lockKey: string,
    readonly guardedKey: string | null,
    readonly owner: string,
    readonly breakAfterMs: number,
    readonly memory: Map<string, Memory>,
  ) {
    this.first = getOf(lockKey);
  }

  after(reply: ClientReply, step: TaskStep, nowMs: number): TaskStep | null {
    const answer = answerOf(reply, step);
    if (answer === null) return null;
    switch (this.#stage) {
      case "taking":
        return answer.swapped ? this.#taken(step) : this.#take(answer.seen, nowMs);
      case "looking":
        if (this.guardedKey === null) return this.#release();
        this.#stage = "writing";
        return getOf(this.guardedKey);
      case "writing":
        return answer.swapped ? this.#release() : this.#write(answer.seen);
      case "releasing":
        return null;
    }
  }

  #taken(step: TaskStep): TaskStep | null {
    // This client only broke the lock, so it is free now.
    if (this.#mine === null) return null;
    this.#stage = "looking";
    return getOf(step.key);
  }

  #take(seen: JsonValue, nowMs: number): TaskStep | null {
    const object = parseObject(seen);
    const lock = object === null ? null : lockIn(object.rest);
    if (object === null || lock === null || typeof seen !== "string") return null;
    if (lock.owner === "") {
      const mine = { token: lock.token + 1, owner: this.owner };
      this.#mine = { made: object.made, lock: mine };
      return swap(this.lockKey, seen, objectText(object.made, lockText(mine)));
    }
    this.#mine = null;
    const known = this.memory.get(this.lockKey);
    if (known?.text !== seen) {
      this.memory.set(this.lockKey, { text: seen, sinceMs: nowMs });
      return null;
    }
    if (nowMs - known.sinceMs < this.breakAfterMs) return null;
    return swap(this.lockKey, seen, objectText(object.made, lockText({ token: lock.token, owner: "" })));
  }

  #write(seen: JsonValue): TaskStep | null {
    const object = parseObject(seen);
    const guarded = object === null ? null : guardedIn(object.rest);
    const token = this.#mine?.lock.token ?? 0;
    // A later token means that this client's lock was broken, so it must not write.
    if (object === null || guarded === null || guarded.token > token || this.guardedKey === null)
      return this.#release();
    const next = objectText(object.made, guardedText({ token, count: guarded.count + 1 }));
    return swap(this.guardedKey, seen, next);
  }

  #release(): TaskStep | null {
    this.#stage = "releasing";
    if (this.#mine === null) return null;
    const { made, lock } = this.#mine;
    const held = objectText(made, lockText(lock));
    return swap(this.lockKey, held, objectText(made, lockText({ token: lock.token, owner: "" })));
  }
}

const swap = (key: string, expected: JsonValue, next: string): TaskStep => ({
  function: "cas",
  key,
  input: { expected, new: next },
});

export const mutex: Workload = objectWorkload({
  name: "mutex",
  description:
    "Clients take locks by cas, with fencing tokens. Each lock guards a second key. A client takes the lock with the next token, reads it back, writes the guarded key under this token, and releases the lock. If a lock seems held for too long, other clients break it. The old token then prevents late writes.",
  readShare: 0.35,
  options: [
    wholeNumber(
      "break_after_ms",
      1500,
      [1, 3_600_000],
      "other clients break a lock that one owner has held for this long",
    ),
  ],
  empty: (_key, place) => (place % 2 === 0 ? lockText({ token: 0, owner: "" }) : guardedText({ token: 0, count: 0 })),
  checker: {
    name: "mutex",
    question:
      "whether two owners held a lock at once, a token fell, an old owner wrote after a new one, or a guarded write was lost",
    check,
  },
  writer(context: ObjectContext) {
    const { objects, own } = context;
    const memory = new Map<string, Memory>();
    let clients = 0;
    return (key) => {
      const place = Math.floor(objects.keys.indexOf(key) / 2) * 2;
      const [lockKey = key, guardedKey] = objects.keys.slice(place, place + 2);
      clients += 1;
      const { there } = objects;
      const guards = guardedKey !== undefined && there.includes(guardedKey) ? guardedKey : null;
      if (!there.includes(lockKey)) return readOf(key);
      return new LockTask(lockKey, guards, `c${clients}`, own("break_after_ms"), memory);
    };
  },
});
