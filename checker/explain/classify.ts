// Gives a register's violation its class, such as "stale read" or "lost write", and finds the claims (claims.ts) that
// show it. docs/verdict.md defines the classes.
//
// Classes describe what the system did, but a history shows only answers, so some cases are ambiguous. The classifier
// tries a list of rules, from the most specific to the most general, on a few suspect operations. A rule applies only
// if its claims are true whatever happened inside the system. If none applies, the class is "wrong answer", or "stale
// read" for a read that would have been right earlier. What a write or a cas has found weighs more than what a read has
// returned, because a system may serve reads from a stale replica, but must order its writes.
//
// Values are the numbers of engines/register/normalise.ts, where 0 is the initial value. A `required` operation is one
// that returned, and so is not indeterminate. The "witness" is the operation whose return made the history
// inconsistent.
import { itemAt, type JsonValue, type Operation } from "../../history/index.js";
import { isWrite, observedValue, type RegisterOperation } from "../engines/register/normalise.js";
import { canonical, fieldOf } from "../common/values.js";
import type { ViolationClass } from "../common/verdict.js";
import { denial, type Claim } from "./claims.js";
import { repeatedWrite, seenLater } from "./likelihood.js";
import type { ExplainInput } from "./explain-register.js";
import { valueAfter, wouldWrite, type RegisterFacts } from "./register-facts.js";

export interface Evidence extends Pick<ExplainInput, "operations" | "attemptsOf" | "leaderChangesNs" | "settledNs"> {
  /** Facts about the operations in which the violation was found. They may be the key's operations without its gets. */
  readonly facts: RegisterFacts;
  /** Facts about all operations on the key. */
  readonly allFacts: RegisterFacts;
  /** The answered operation whose return made the history inconsistent. */
  readonly witness: RegisterOperation;
  /** The few operations that contradict each other (see minimise.ts), as positions in `operations`. */
  readonly core: readonly number[];
  /** The canonical JSON of each value, by number. */
  readonly values: readonly string[];
  /** Whether the witness would have been right if it had begun earlier. */
  readonly wasRightEarlier: () => boolean;
}

export interface Classified {
  readonly class: ViolationClass;
  readonly claims: readonly Claim[];
  /** The operation whose answer is blamed: the witness, or another suspect (see `Classifier`). */
  readonly culprit: RegisterOperation;
  /** The operation whose value was seen although it failed or was refused. */
  readonly denied?: Operation;
}

export function classify(evidence: Evidence): Classified {
  const found = new Classifier(evidence).find();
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

/**
 * The suspects include the cas that wrote what the witness saw, the cas that wrote what that cas saw, and so on. This
 * is the greatest length of that chain, with the witness.
 */
const maxChainLength = 64;
/** How many recent operations outside the core are tried as the one that replaced a value. */
const maxTriedOutsideCore = 30;

class Classifier {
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
    for (let current = evidence.witness; chain.length < maxChainLength;) {
      const seen = observedValue(current);
      const writer = seen === null ? null : this.#facts.onlyWriterOf(seen, this.#readDeadline(current));
      if (writer === null || writer.kind !== "cas" || chain.includes(writer)) break;
      if (this.#facts.doneBy(writer) < current.call) break;
      chain.push(writer);
      current = writer;
    }

    const others = evidence.facts.normal.filter(
      (operation) => operation.required && this.#core.has(operation.position) && !chain.includes(operation),
    );
    this.#suspects = [...chain, ...others.toSorted((left, right) => right.return - left.return)];
  }

  /** Tries each rule on all suspects before the next rule. Returns null if none applies. */
  find(): Classified | null {
    const rules: readonly ((suspect: RegisterOperation) => Classified | null)[] = [
      (suspect) => this.#valueWithoutWriter(suspect),
      (suspect) => this.#ownEffect(suspect),
      (suspect) => this.#repeatedPut(suspect),
      (suspect) => this.#fork(suspect),
      (suspect) => this.#replaced(suspect, true),
      (suspect) => this.#replaced(suspect, false),
      (suspect) => this.#stillThere(suspect),
    ];

    for (const rule of rules)
      for (const suspect of this.#suspects) {
        const found = rule(suspect);
        if (found !== null) return found;
      }
    return null;
  }

  /** The latest time at which the operation can have read the value. */
  #readDeadline(suspect: RegisterOperation): number {
    return Math.min(suspect.return, this.#facts.doneBy(suspect));
  }

  /** The operation as it stands in the history. */
  #original({ position }: RegisterOperation): Operation {
    return itemAt(this.#evidence.operations, position);
  }

  /** The `Operation.index` by which claims name an operation. */
  #index(suspect: RegisterOperation): number {
    return this.#original(suspect).index;
  }

  /** The JSON value that has this number. */
  #value(number: number): JsonValue {
    return JSON.parse(this.#evidence.values[number] ?? "null") as JsonValue;
  }

  /**
   * Builds the result of a rule: the class `name`, and the claims `more` after the claim that states the answer. An
   * indeterminate suspect has no answer, so the witness takes the blame for it.
   */
  #classified(name: ViolationClass, suspect: RegisterOperation, more: readonly Claim[]): Classified {
    const { witness } = this.#evidence;
    if (suspect.required)
      return { class: name, culprit: suspect, claims: [{ says: "answer", operation: this.#index(suspect) }, ...more] };
    const seenBy = this.#index(witness);
    const value = this.#value(observedValue(witness) ?? 0);
    const cameOf: Claim = { says: "came of", value, seenBy, operation: this.#index(suspect) };
    return { class: name, culprit: witness, claims: [{ says: "answer", operation: seenBy }, cameOf, ...more] };
  }

  /**
   * Finds a value that was seen before any other operation that can have written it began. The value then comes from
   * the suspect itself, or from an operation that failed or was refused, or from nowhere.
   */
  #valueWithoutWriter(suspect: RegisterOperation): Classified | null {
    const seen = observedValue(suspect);
    if (seen === null || !suspect.required || this.#facts.canBeLeft(seen, suspect.return, suspect)) return null;

    const { operations, values, attemptsOf } = this.#evidence;
    const text = values[seen];
    const value = this.#value(seen);
    const operation = this.#index(suspect);
    const canBeThere = (expected: number): boolean => this.#facts.canBeLeft(expected, suspect.return, suspect);
    const mayBeOwn =
      wouldWrite(this.#original(suspect)) === text && this.#canWrite(this.#original(suspect), canBeThere);
    if (mayBeOwn || this.#facts.canBeLeft(seen, suspect.return))
      return this.#classified("resurrected write", suspect, [{ says: "saw itself", value, operation }]);

    const denied = operations.find(
      (writer) =>
        writer.index !== operation &&
        wouldWrite(writer) === text &&
        reportsNoEffect(writer) &&
        writer.callNs <= suspect.return,
    );
    if (denied === undefined)
      return this.#classified("value from nowhere", suspect, [{ says: "from nowhere", value, seenBy: operation }]);

    const denialClaims = denial(value, operation, denied);
    // A refused cas that was sent several times may have taken effect in an earlier attempt than the one that answered.
    const attempts = attemptsOf(denied) ?? 1;
    const isRepeated = denied.outcome === "ok" && attempts > 1;
    const claims: readonly Claim[] = isRepeated
      ? [...denialClaims, { says: "sent again", operation: denied.index, attempts }]
      : denialClaims;
    return {
      ...this.#classified(isRepeated ? "resurrected write" : "read of a failed write", suspect, claims),
      denied,
    };
  }

  /** Whether an operation can have written its value. A cas can only if `canBeThere` allows its expected value. */
  #canWrite({ function: name, input }: Operation, canBeThere: (expected: number) => boolean): boolean {
    if (name !== "cas") return true;
    const expected = this.#evidence.values.indexOf(canonical(fieldOf(input, "expected") ?? null));
    return expected !== -1 && canBeThere(expected);
  }

  /** Finds an operation that saw its own effect, and so took effect twice. */
  #ownEffect(suspect: RegisterOperation): Classified | null {
    const seen = observedValue(suspect);
    if (seen === null || !suspect.required || !this.#facts.comesOfItself(suspect, seen, suspect.return)) return null;
    const claim: Claim = { says: "saw itself", value: this.#value(seen), operation: this.#index(suspect) };
    return this.#classified("resurrected write", suspect, [claim]);
  }

  /** Finds a put that reports its own value as previous, after that value was replaced. */
  #repeatedPut(suspect: RegisterOperation): Classified | null {
    const seen = observedValue(suspect);
    if (seen === null || isWrite(suspect) || this.#original(suspect).function !== "put") return null;
    const replacer = this.#finishedBefore(suspect, seen, false).find(
      (earlier) => !this.#facts.canFollow(seen, earlier, suspect.return, suspect),
    );
    if (replacer === undefined) return null;

    const value = this.#value(seen);
    const operation = this.#index(suspect);
    const since = this.#index(replacer);
    return this.#classified("resurrected write", suspect, [{ says: "saw itself", value, operation, since }]);
  }

  /** Finds two concurrent operations that both replaced a value that was written once. */
  #fork(suspect: RegisterOperation): Classified | null {
    const seen = observedValue(suspect);
    if (seen === null || !isWrite(suspect)) return null;

    const rivals = this.#facts.observersOf(seen).filter((rival) => {
      if (rival === suspect || !isWrite(rival) || rival.return < suspect.call || suspect.return < rival.call)
        return false;
      // Both replaced the very same write only if the value had just one source by the time that both had read it.
      const laterDeadline = Math.max(this.#readDeadline(suspect), this.#readDeadline(rival));
      if (laterDeadline === Infinity) return false;
      return seen === 0
        ? this.#facts.writersOf(seen, laterDeadline).length === 0
        : this.#facts.onlyWriterOf(seen, laterDeadline) !== null;
    });

    const rival = rivals.find(({ position }) => this.#core.has(position)) ?? rivals[0];
    if (rival === undefined) return null;

    // Blame the suspect, unless it is indeterminate and its rival is not.
    const blamesSuspect = suspect.required || !rival.required;
    const culprit = blamesSuspect ? suspect : rival;
    const other = blamesSuspect ? rival : suspect;
    const shownBy = this.#facts.effectOf(other)?.shownBy ?? other;
    const claim: Claim = {
      says: "same replaced",
      value: this.#value(seen),
      one: this.#index(culprit),
      other: this.#index(other),
      shownBy: other.required ? null : this.#index(shownBy),
    };
    const isCas = this.#facts.isConditional(suspect) && this.#facts.isConditional(rival);
    return this.#classified(isCas ? "forked CAS" : "lost write", culprit, [claim]);
  }

  /**
   * Finds a value that was gone before the suspect was called. With `byWriteOnly`, a write must have followed all
   * writes of that value. Without it, any operation that wrote or saw another value is proof enough.
   */
  #replaced(suspect: RegisterOperation, byWriteOnly: boolean): Classified | null {
    const seen = observedValue(suspect);
    if (seen === null) return null;

    const until = this.#readDeadline(suspect);
    for (const replacer of this.#finishedBefore(suspect, seen, byWriteOnly)) {
      if (this.#facts.canFollow(seen, replacer, until)) continue;
      const wasThere = byWriteOnly
        ? this.#facts
            .writersOf(seen, until)
            .every((writer) => writer === suspect || this.#facts.isBefore(writer, replacer))
        : this.#facts.canBeLeft(seen, replacer.return, suspect);
      if (!wasThere) continue;

      const says = byWriteOnly ? "replaced" : "left behind";
      const claim: Claim = { says, value: this.#value(seen), by: this.#index(replacer), before: this.#index(suspect) };
      return this.#classifyReplaced(suspect, seen, replacer, claim);
    }
    return null;
  }

  /**
   * The operations that returned before the suspect's call, and wrote or saw a value other than `seen`. Those of the
   * core come first. Within each group, writes come before reads, and recent operations before older ones.
   */
  #finishedBefore(suspect: RegisterOperation, seen: number, writesOnly: boolean): readonly RegisterOperation[] {
    const others = this.#facts.normal.filter((earlier) => {
      if (!earlier.required || earlier.return >= suspect.call) return false;
      return isWrite(earlier) ? earlier.value !== seen : !writesOnly && (observedValue(earlier) ?? seen) !== seen;
    });
    others.sort((left, right) => Number(isWrite(right)) - Number(isWrite(left)) || right.return - left.return);
    const inCore = others.filter(({ position }) => this.#core.has(position));
    return [...inCore, ...others.filter(({ position }) => !this.#core.has(position)).slice(0, maxTriedOutsideCore)];
  }

  /**
   * Decides why a replaced value was seen: a stale or dirty read, or a lost or repeated write. The suspect saw the
   * value `seen`, although `replacer` had already written or seen a newer one, as the claim `replaced` states.
   */
  #classifyReplaced(
    suspect: RegisterOperation,
    seen: number,
    replacer: RegisterOperation,
    replaced: Claim,
  ): Classified {
    const newer = valueAfter(replacer) ?? 0;
    // The write of the newer value, which the suspect should have seen.
    const missedWrite = isWrite(replacer) ? replacer : this.#facts.onlyWriterOf(newer, replacer.return);
    const isReadOnly = this.#facts.isReadOnly(suspect);
    if (missedWrite === null) return this.#classified(isReadOnly ? "stale read" : "wrong answer", suspect, [replaced]);

    const later = isReadOnly ? seenLater(suspect, seen, this.#evidence) : null;
    if (later?.shows === "another value") return this.#classified("stale read", suspect, [replaced]);

    const notAgain = later === null || later.by === null ? [] : this.#notSeenAgain(newer, suspect);
    if (!missedWrite.required) {
      const operation = this.#index(missedWrite);
      const never: Claim = { says: "never acknowledged", operation, value: this.#value(newer) };
      return this.#classified("dirty read", suspect, [replaced, ...notAgain, never]);
    }

    // The write is certainly lost only if a write or cas found the old value. If only reads did, they may be stale,
    // unless they went on after the system had recovered from all faults (`settledNs`).
    const laterWrite = later?.shows === "the state" ? later.by : null;
    const shownBy = later === null ? suspect : laterWrite;
    if (shownBy === null || this.#facts.canFollow(seen, replacer, this.#readDeadline(shownBy))) {
      const { settledNs } = this.#evidence;
      const isSettled = settledNs !== null && (later?.by?.call ?? -Infinity) >= settledNs;
      const name = isSettled && notAgain.length > 0 ? "lost write" : "stale read";
      return this.#classified(name, suspect, [replaced, ...notAgain]);
    }

    const value = this.#value(seen);
    const seenToo: readonly Claim[] =
      shownBy === suspect ? [] : [{ says: "seen too", value, operation: this.#index(shownBy) }];
    const survivor = this.#stillSeenBy(missedWrite, shownBy);
    if (survivor !== undefined) {
      const operation = this.#index(survivor);
      const notGone: Claim = { says: "not gone", value: this.#value(newer), operation, after: this.#index(shownBy) };
      return this.#classified("stale read", suspect, [replaced, ...seenToo, notGone]);
    }

    // The register really holds the old value again. Either its write was applied again, or the newer write was lost.
    const repeated = repeatedWrite(suspect, seen, this.#evidence);
    const since = this.#index(replacer);
    if (
      repeated !== null &&
      this.#canWrite(repeated, (expected) => this.#facts.canFollow(expected, replacer, this.#readDeadline(suspect)))
    ) {
      const attempts = this.#evidence.attemptsOf(repeated);
      const again: Claim = { says: "may have come again", operation: repeated.index, value, attempts, since };
      return this.#classified("resurrected write", suspect, [replaced, ...seenToo, again]);
    }

    const gone: Claim = { says: "gone", operation: this.#index(missedWrite), since, shownBy: this.#index(shownBy) };
    return this.#classified("lost write", suspect, [replaced, ...seenToo, gone]);
  }

  /**
   * Finds an operation that still saw the value of `write`, after `finder` had missed that write. There is none if the
   * register has forked, because one of its branches is then lost: something later saw what `finder` has left, or both
   * branches have got a write.
   */
  #stillSeenBy(write: RegisterOperation, finder: RegisterOperation): RegisterOperation | undefined {
    const { allFacts } = this.#evidence;
    const isLaterWriter = (writer: RegisterOperation): boolean =>
      ![write.position, finder.position].includes(writer.position) && writer.return >= write.call;
    const laterObserverOf = (source: RegisterOperation): RegisterOperation | undefined => {
      const value = valueAfter(source) ?? 0;
      const rewrittenAt = allFacts.writersOf(value).find(isLaterWriter)?.call ?? Infinity;
      return allFacts
        .observersOf(value)
        .find((observer) => observer.required && observer.call > finder.return && observer.return < rewrittenAt);
    };

    const survivor = laterObserverOf(write);
    if (survivor === undefined || laterObserverOf(finder) !== undefined) return undefined;
    return isWrite(finder) && isWrite(survivor) ? undefined : survivor;
  }

  /** The claim that no later operation saw the value, or no claim if one did. */
  #notSeenAgain(value: number, after: RegisterOperation): readonly Claim[] {
    const again = this.#evidence.allFacts
      .observersOf(value)
      .some((observer) => observer.required && observer.call >= after.call);
    return again ? [] : [{ says: "not seen again", value: this.#value(value), after: this.#index(after) }];
  }

  /** Finds a cas that was refused although its expected value was current throughout. */
  #stillThere(suspect: RegisterOperation): Classified | null {
    if (suspect.kind !== "not") return null;

    const { value } = suspect;
    const canLeave = (since: RegisterOperation | null): boolean => this.#facts.canLeave(value, since, suspect.return);
    const since = this.#facts.normal
      .filter((earlier) => earlier.required && earlier.return < suspect.call && valueAfter(earlier) === value)
      .toSorted((left, right) => right.return - left.return)
      .find((earlier) => !canLeave(earlier));
    if (since === undefined && (value !== 0 || canLeave(null))) return null;

    const claim: Claim = {
      says: "still there",
      value: this.#value(value),
      since: since === undefined ? null : this.#index(since),
      seenBy: this.#index(suspect),
    };
    return this.#classified(since === undefined ? "wrong answer" : "stale read", suspect, [claim]);
  }
}

/** Whether an operation failed, or answered with a status such as "mismatch". */
function reportsNoEffect({ outcome, output }: Operation): boolean {
  const status = fieldOf(output, "status");
  return outcome === "fail" || (outcome === "ok" && status !== undefined && status !== "ok");
}
