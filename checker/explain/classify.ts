// Classifies a violation and finds the facts that show it. docs/verdict.md defines the classes.
//
// Classes describe what the system did, but a history shows only answers, so some cases are
// ambiguous. A class needs claims that are true of the history in any case. Without them, the class
// is "wrong answer". Writes and comparisons weigh more than reads, because the system itself orders
// them.
import { itemAt, type JsonValue, type Operation } from "../../history/index.js";
import { isWrite, observedValue, type RegisterOperation } from "../engines/register/normalise.js";
import { canonical, fieldOf } from "../common/values.js";
import type { ViolationClass } from "../common/verdict.js";
import { denial, type Claim } from "./claims.js";
import { repeatedWrite, seenLater } from "./likelihood.js";
import type { ExplainInput } from "./explain-register.js";
import { valueAfter, wouldWrite, type RegisterFacts } from "./register-facts.js";

export interface Evidence extends Pick<ExplainInput, "operations" | "attemptsOf" | "leaderChangesNs" | "settledNs"> {
  readonly facts: RegisterFacts;
  /** Facts about all operations on the key. `facts` may omit the reads. */
  readonly allFacts: RegisterFacts;
  /** The answered operation whose return made the history inconsistent. */
  readonly witness: RegisterOperation;
  /** Positions in `operations`. */
  readonly core: readonly number[];
  /** The canonical JSON of each value, by number. */
  readonly values: readonly string[];
  /** Whether the witness would have been right if it had begun earlier. */
  readonly wasRightEarlier: () => boolean;
}

export interface Classified {
  readonly class: ViolationClass;
  readonly claims: readonly Claim[];
  /** Whose answer is wrong: the witness, or the operation whose effect it saw. */
  readonly culprit: RegisterOperation;
  /** The failed operation whose value was seen. */
  readonly denied?: Operation;
}

export function classify(evidence: Evidence): Classified {
  const found = new Finder(evidence).find();
  if (found !== null) return found;
  const { facts, witness, core, operations, wasRightEarlier } = evidence;
  const members = core.flatMap((position) => operations[position]?.index ?? []);
  const answer = operations[witness.position]?.index ?? -1;
  return {
    class: facts.isReadOnly(witness) && wasRightEarlier() ? "stale read" : "wrong answer",
    culprit: witness,
    claims: [
      { says: "answer", operation: answer },
      { says: "no order", operations: members },
    ],
  };
}

/** The longest chain of comparisons that is followed backwards. */
const chainLength = 64;
/** How many recent operations outside the core are tried as the one that replaced a value. */
const triedOutside = 30;

class Finder {
  readonly #evidence: Evidence;
  readonly #facts: RegisterFacts;
  readonly #core: ReadonlySet<number>;
  /**
   * The operations that may be to blame, in order.
   * First comes the witness, then the chain of concurrent cas that wrote what it saw, then the
   * other answered operations of the core.
   */
  readonly #suspects: readonly RegisterOperation[];

  constructor(evidence: Evidence) {
    this.#evidence = evidence;
    this.#facts = evidence.facts;
    this.#core = new Set(evidence.core);
    const chain = [evidence.witness];
    for (let at = evidence.witness; chain.length < chainLength;) {
      const seen = observedValue(at);
      const writer = seen === null ? null : this.#facts.onlyWriterOf(seen, this.#until(at));
      if (writer === null || writer.kind !== "cas" || chain.includes(writer)) break;
      if (this.#facts.doneBy(writer) < at.call) break;
      chain.push(writer);
      at = writer;
    }
    const others = evidence.facts.normal.filter(
      (one) => one.required && this.#core.has(one.position) && !chain.includes(one),
    );
    this.#suspects = [...chain, ...others.toSorted((left, right) => right.return - left.return)];
  }

  find(): Classified | null {
    const rules: readonly ((one: RegisterOperation) => Classified | null)[] = [
      (one) => this.#unexplained(one),
      (one) => this.#ownEffect(one),
      (one) => this.#again(one),
      (one) => this.#fork(one),
      (one) => this.#replaced(one, true),
      (one) => this.#replaced(one, false),
      (one) => this.#stillThere(one),
    ];
    for (const rule of rules)
      for (const one of this.#suspects) {
        const found = rule(one);
        if (found !== null) return found;
      }
    return null;
  }

  /** The latest time at which the operation can have read the value. */
  #until(one: RegisterOperation): number {
    return Math.min(one.return, this.#facts.doneBy(one));
  }

  #at({ position }: RegisterOperation): Operation {
    return itemAt(this.#evidence.operations, position);
  }

  #index(one: RegisterOperation): number {
    return this.#at(one).index;
  }

  #value(number: number): JsonValue {
    return JSON.parse(this.#evidence.values[number] ?? "null") as JsonValue;
  }

  #found(name: ViolationClass, one: RegisterOperation, more: readonly Claim[]): Classified {
    const { witness } = this.#evidence;
    if (one.required)
      return { class: name, culprit: one, claims: [{ says: "answer", operation: this.#index(one) }, ...more] };
    const seenBy = this.#index(witness);
    const value = this.#value(observedValue(witness) ?? 0);
    const cameOf: Claim = { says: "came of", value, seenBy, operation: this.#index(one) };
    return { class: name, culprit: witness, claims: [{ says: "answer", operation: seenBy }, cameOf, ...more] };
  }

  /** Finds a value that was seen before any other possible writer began. */
  #unexplained(one: RegisterOperation): Classified | null {
    const seen = observedValue(one);
    if (seen === null || !one.required || this.#facts.canBeLeft(seen, one.return, one)) return null;
    const { operations, values, attemptsOf } = this.#evidence;
    const text = values[seen];
    const value = this.#value(seen);
    const operation = this.#index(one);
    const canBeThere = (expected: number): boolean => this.#facts.canBeLeft(expected, one.return, one);
    const mayBeOwn = wouldWrite(this.#at(one)) === text && this.#canWrite(this.#at(one), canBeThere);
    if (mayBeOwn || this.#facts.canBeLeft(seen, one.return))
      return this.#found("resurrected write", one, [{ says: "saw itself", value, operation }]);
    const denied = operations.find(
      (other) =>
        other.index !== operation && wouldWrite(other) === text && saysItDidNot(other) && other.callNs <= one.return,
    );
    if (denied === undefined)
      return this.#found("value from nowhere", one, [{ says: "from nowhere", value, seenBy: operation }]);
    const but = denial(value, operation, denied);
    // With retries, an earlier attempt had the effect and a later attempt gave the answer.
    const attempts = attemptsOf(denied) ?? 1;
    const isRepeated = denied.outcome === "ok" && attempts > 1;
    const claims: readonly Claim[] = isRepeated
      ? [...but, { says: "sent again", operation: denied.index, attempts }]
      : but;
    return { ...this.#found(isRepeated ? "resurrected write" : "read of a failed write", one, claims), denied };
  }

  /** A comparison writes only where it finds what it expects. */
  #canWrite({ function: name, input }: Operation, canBeThere: (expected: number) => boolean): boolean {
    if (name !== "cas") return true;
    const expected = this.#evidence.values.indexOf(canonical(fieldOf(input, "expected") ?? null));
    return expected !== -1 && canBeThere(expected);
  }

  /** Finds an operation that saw its own effect, and so took effect twice. */
  #ownEffect(one: RegisterOperation): Classified | null {
    const seen = observedValue(one);
    if (seen === null || !one.required || !this.#facts.comesOfItself(one, seen, one.return)) return null;
    const claim: Claim = { says: "saw itself", value: this.#value(seen), operation: this.#index(one) };
    return this.#found("resurrected write", one, [claim]);
  }

  /** Finds a put that reports its own value as previous, after that value was replaced. */
  #again(one: RegisterOperation): Classified | null {
    const seen = observedValue(one);
    if (seen === null || isWrite(one) || this.#at(one).function !== "put") return null;
    const by = this.#before(one, seen, false).find((other) => !this.#facts.canFollow(seen, other, one.return, one));
    if (by === undefined) return null;
    const value = this.#value(seen);
    const operation = this.#index(one);
    const since = this.#index(by);
    return this.#found("resurrected write", one, [{ says: "saw itself", value, operation, since }]);
  }

  /** Finds two concurrent operations that both replaced a value that was written once. */
  #fork(one: RegisterOperation): Classified | null {
    const seen = observedValue(one);
    if (seen === null || !isWrite(one)) return null;
    const rivals = this.#facts.observersOf(seen).filter((other) => {
      if (other === one || !isWrite(other) || other.return < one.call || one.return < other.call) return false;
      const both = Math.max(this.#until(one), this.#until(other));
      if (both === Infinity) return false;
      return seen === 0
        ? this.#facts.writersOf(seen, both).length === 0
        : this.#facts.onlyWriterOf(seen, both) !== null;
    });
    const rival = rivals.find(({ position }) => this.#core.has(position)) ?? rivals[0];
    if (rival === undefined) return null;
    const [culprit, other] = one.required || !rival.required ? [one, rival] : [rival, one];
    const shownBy = this.#facts.effectOf(other)?.shownBy ?? other;
    const claim: Claim = {
      says: "same replaced",
      value: this.#value(seen),
      one: this.#index(culprit),
      other: this.#index(other),
      shownBy: other.required ? null : this.#index(shownBy),
    };
    const isCas = this.#facts.isConditional(one) && this.#facts.isConditional(rival);
    return this.#found(isCas ? "forked CAS" : "lost write", culprit, [claim]);
  }

  /** Finds a value that was gone before the call. `strictly`: a write replaced that very value. */
  #replaced(one: RegisterOperation, strictly: boolean): Classified | null {
    const seen = observedValue(one);
    if (seen === null) return null;
    const until = this.#until(one);
    for (const by of this.#before(one, seen, strictly)) {
      if (this.#facts.canFollow(seen, by, until)) continue;
      const wasThere = strictly
        ? this.#facts.writersOf(seen, until).every((writer) => writer === one || this.#facts.isBefore(writer, by))
        : this.#facts.canBeLeft(seen, by.return, one);
      if (!wasThere) continue;
      const says = strictly ? "replaced" : "left behind";
      const claim: Claim = { says, value: this.#value(seen), by: this.#index(by), before: this.#index(one) };
      return this.#blame(one, seen, by, claim);
    }
    return null;
  }

  /** Finished operations that wrote or saw another value. Core members and recent ones first. */
  #before(one: RegisterOperation, seen: number, writesOnly: boolean): readonly RegisterOperation[] {
    const others = this.#facts.normal.filter((other) => {
      if (!other.required || other.return >= one.call) return false;
      return isWrite(other) ? other.value !== seen : !writesOnly && (observedValue(other) ?? seen) !== seen;
    });
    others.sort((left, right) => Number(isWrite(right)) - Number(isWrite(left)) || right.return - left.return);
    const inCore = others.filter(({ position }) => this.#core.has(position));
    return [...inCore, ...others.filter(({ position }) => !this.#core.has(position)).slice(0, triedOutside)];
  }

  /** Decides why a replaced value was seen: a stale or dirty read, or a lost or repeated write. */
  #blame(one: RegisterOperation, seen: number, by: RegisterOperation, replaced: Claim): Classified {
    const newer = valueAfter(by) ?? 0;
    const missing = isWrite(by) ? by : this.#facts.onlyWriterOf(newer, by.return);
    const isReadOnly = this.#facts.isReadOnly(one);
    if (missing === null) return this.#found(isReadOnly ? "stale read" : "wrong answer", one, [replaced]);
    const later = isReadOnly ? seenLater(one, seen, this.#evidence) : null;
    if (later?.shows === "another value") return this.#found("stale read", one, [replaced]);
    const notAgain = later === null || later.by === null ? [] : this.#notAgain(newer, one);
    if (!missing.required) {
      const operation = this.#index(missing);
      const never: Claim = { says: "never acknowledged", operation, value: this.#value(newer) };
      return this.#found("dirty read", one, [replaced, ...notAgain, never]);
    }
    const shownBy = later === null ? one : later.shows === "the state" ? later.by : null;
    if (shownBy === null || this.#facts.canFollow(seen, by, this.#until(shownBy))) {
      const { settledNs } = this.#evidence;
      const isSettled = settledNs !== null && (later?.by?.call ?? -Infinity) >= settledNs;
      return this.#found(isSettled && notAgain.length > 0 ? "lost write" : "stale read", one, [replaced, ...notAgain]);
    }
    const value = this.#value(seen);
    const too: readonly Claim[] = shownBy === one ? [] : [{ says: "seen too", value, operation: this.#index(shownBy) }];
    const suspect = repeatedWrite(one, seen, this.#evidence);
    const since = this.#index(by);
    if (
      suspect !== null &&
      this.#canWrite(suspect, (expected) => this.#facts.canFollow(expected, by, this.#until(one)))
    ) {
      const attempts = this.#evidence.attemptsOf(suspect);
      const again: Claim = { says: "may have come again", operation: suspect.index, value, attempts, since };
      return this.#found("resurrected write", one, [replaced, ...too, again]);
    }
    const gone: Claim = { says: "gone", operation: this.#index(missing), since, shownBy: this.#index(shownBy) };
    return this.#found("lost write", one, [replaced, ...too, gone]);
  }

  #notAgain(value: number, after: RegisterOperation): readonly Claim[] {
    const again = this.#evidence.allFacts
      .observersOf(value)
      .some((other) => other.required && other.call >= after.call);
    return again ? [] : [{ says: "not seen again", value: this.#value(value), after: this.#index(after) }];
  }

  /** Finds a cas that failed although its expected value was current throughout. */
  #stillThere(one: RegisterOperation): Classified | null {
    if (one.kind !== "not") return null;
    const { value } = one;
    const canLeave = (since: RegisterOperation | null): boolean => this.#facts.canLeave(value, since, one.return);
    const since = this.#facts.normal
      .filter((other) => other.required && other.return < one.call && valueAfter(other) === value)
      .toSorted((left, right) => right.return - left.return)
      .find((other) => !canLeave(other));
    if (since === undefined && (value !== 0 || canLeave(null))) return null;
    const claim: Claim = {
      says: "still there",
      value: this.#value(value),
      since: since === undefined ? null : this.#index(since),
      seenBy: this.#index(one),
    };
    return this.#found(since === undefined ? "wrong answer" : "stale read", one, [claim]);
  }
}

function saysItDidNot({ outcome, output }: Operation): boolean {
  const status = fieldOf(output, "status");
  return outcome === "fail" || (outcome === "ok" && status !== undefined && status !== "ok");
}
