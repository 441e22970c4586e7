// The operations on one key and their effects. `true-claims.ts` checks claims against them.
import type { JsonValue, Operation } from "../../../history/index.js";
import type { Claim } from "../../../checker/explain/claims.js";
import type { Clock } from "../../../checker/explain/moments.js";
import { modelNamed } from "../../../checker/models/index.js";
import { canonical, fieldOf } from "../../../checker/common/values.js";
import { verifyCore } from "../../../checker/verifier/verifier-core.js";
import type { Violation } from "../../../checker/common/verdict.js";

export interface JudgedHistory {
  readonly model: string;
  readonly initial: JsonValue;
  readonly clock: Clock;
  /** All of the history. */
  readonly operations: readonly Operation[];
  readonly attemptsOf: (operation: Operation) => number | null;
}

/** What an operation does to the value: makes it `to`, where it is `from`, or anyhow. */
interface Effect {
  readonly from: string | null;
  readonly to: string;
}

/** The operations on one key, with values as strings. */
export class ObjectHistory {
  readonly operations: readonly Operation[];
  readonly initial: ReadonlySet<string>;

  constructor(
    readonly violation: Violation,
    readonly claims: readonly Claim[],
    readonly reported: JudgedHistory,
  ) {
    const key = canonical(violation.key);
    this.operations = reported.operations.filter((operation) => canonical(operation.key) === key);
    const { initial, model } = reported;
    const elements = model === "set" || model === "queue" || model === "unordered-queue";
    this.initial = new Set(elements ? listOf(initial).map(canonical) : [canonical(initial)]);
  }

  at(index: number): Operation {
    const operation = this.operations.find((one) => one.index === index);
    if (operation === undefined) throw new Error(`the sentence names operation ${index}, which is not on its key`);
    return operation;
  }

  /** The latest time of its read. For an unknown operation, the time its effect was seen. */
  until(operation: Operation): number {
    if (operation.returnNs !== null) return operation.returnNs;
    const seen = this.claims.find((claim) => claim.says === "came of" && claim.operation === operation.index);
    return seen?.says === "came of" ? (this.at(seen.seenBy).returnNs ?? Infinity) : Infinity;
  }

  begunBy(untilNs: number): readonly Operation[] {
    return this.operations.filter(({ callNs }) => callNs <= untilNs);
  }

  /**
   * All values that these operations can lead to, in any order and any number of times.
   * `believing`: a put replaced what it says only.
   */
  reach(from: ReadonlySet<string>, operations: readonly Operation[], believing = false): ReadonlySet<string> {
    const values = new Set(from);
    for (let size = 0; size !== values.size;) {
      size = values.size;
      for (const operation of operations) {
        const effect = effectOf(operation, believing);
        if (effect !== null && (effect.from === null || values.has(effect.from))) values.add(effect.to);
      }
    }
    return values;
  }

  /** It saw something that cannot have been there without the other one. */
  shows(observer: Operation, other: Operation): boolean {
    if (observer === other || observer.outcome !== "ok" || observer.returnNs === null) return false;
    const others = this.begunBy(observer.returnNs).filter((one) => one !== other && one !== observer);
    const possible = this.reach(this.initial, others);
    return seenBy(observer).some((value) => !possible.has(value));
  }

  /** One surely took effect before the other did. */
  isBefore(one: Operation, other: Operation): boolean {
    if (one === other) return false;
    if ((one.returnNs ?? Infinity) < other.callNs || this.shows(other, one)) return true;
    return this.operations.some(
      (observer) => (observer.returnNs ?? Infinity) < other.callNs && this.shows(observer, one),
    );
  }

  /** Values that can have been there after an operation took effect, by a time. */
  since(after: Operation, untilNs: number): ReadonlySet<string> {
    const value = effectOf(after)?.to ?? seenBy(after)[0];
    if (value === undefined) throw new Error(`operation ${after.index} neither writes nor sees a value`);
    const later = this.begunBy(untilNs).filter((one) => one !== after && !this.isBefore(one, after));
    return this.reach(new Set([value]), later);
  }

  /** What is left when the call of an answer that is too old is moved to the beginning. */
  explainsEarlier(answer: Operation): boolean {
    const operations = this.operations.map((one) =>
      one === answer ? { ...one, callNs: Number.MIN_SAFE_INTEGER } : one,
    );
    return this.judge(operations) === "consistent";
  }

  judge(operations: readonly Operation[], core = this.violation.operations): string {
    const model = modelNamed(this.reported.model);
    if (model === null) throw new Error(`no model ${this.reported.model}`);
    const context = this.violation.certificate?.context ?? "open-ended";
    return model.open((opened) => {
      const specification = {
        initial: opened.initial(this.reported.initial),
        step: (state: Parameters<typeof opened.identify>[0], operation: Operation) => {
          const after = opened.step(state, operation);
          return after === "illegal" ? undefined : after.state;
        },
        text: (state: Parameters<typeof opened.identify>[0]) => opened.identify(state),
      };
      return verifyCore(specification, operations, { operations: core, context });
    });
  }
}

function listOf(value: JsonValue): readonly JsonValue[] {
  return Array.isArray(value) ? (value as readonly JsonValue[]) : [];
}

/** Null: it changed nothing, or certainly did not happen. */
export function effectOf({ function: name, input, output, outcome }: Operation, believing = false): Effect | null {
  if (outcome === "fail") return null;
  const previous = outcome === "ok" && believing ? fieldOf(output, "previous") : undefined;
  const from = previous === undefined ? null : canonical(previous);
  const status = outcome === "ok" ? (fieldOf(output, "status") ?? "ok") : "ok";
  switch (name) {
    case "put":
    case "enqueue":
    case "add":
      return { from, to: canonical(input) };
    case "delete":
      return status === "ok" ? { from, to: "null" } : null;
    case "cas":
      if (status !== "ok") return null;
      return { from: canonical(fieldOf(input, "expected") ?? null), to: canonical(fieldOf(input, "new") ?? null) };
    default:
      return null;
  }
}

/** Values that an answer says were there. */
export function seenBy({ function: name, input, output, outcome }: Operation): readonly string[] {
  if (outcome !== "ok") return [];
  if (name === "get" && Array.isArray(output)) return listOf(output).map(canonical);
  if (name === "get" || name === "dequeue") return [canonical(output)];
  if (name === "contains") return output === true ? [canonical(input)] : [];
  const previous = fieldOf(output, "previous");
  const reported = previous === undefined ? fieldOf(output, "observed") : previous;
  if (reported !== undefined) return [canonical(reported)];
  const status = fieldOf(output, "status");
  if (status === "not-found") return ["null"];
  return name === "cas" && status === "ok" ? [canonical(fieldOf(input, "expected") ?? null)] : [];
}

/** What it would have written, had it happened. */
export function meant(operation: Operation): string | null {
  return effectOf({ ...operation, outcome: "info" })?.to ?? null;
}

export const saw = (operation: Operation, value: JsonValue): boolean => seenBy(operation).includes(canonical(value));
export const isOver = (one: Operation, before: Operation): boolean =>
  one.outcome === "ok" && (one.returnNs ?? Infinity) < before.callNs;

/** At least `count` messages are missing, and the indeterminate dequeues cannot have taken them all. */
export function exceeds(
  missing: number,
  { operation, count, unknown }: Readonly<Record<"operation" | "count" | "unknown", number>>,
  object: ObjectHistory,
): boolean {
  const begun = object.begunBy(object.until(object.at(operation)));
  const open = begun.filter((one) => one.function === "dequeue" && one.outcome === "info").length;
  return open <= unknown && unknown < count && count <= missing;
}

/** Every addition that surely or possibly counts by an answer, its own included. */
export function boundOf({ operations, reported }: ObjectHistory, answer: Operation, bound: "least" | "most"): number {
  let sum = typeof reported.initial === "number" ? reported.initial : 0;
  for (const one of operations) {
    const { function: name, input, outcome, callNs, returnNs } = one;
    if (name !== "add" || outcome === "fail" || typeof input !== "number") continue;
    const surely = one === answer || (returnNs ?? Infinity) < answer.callNs;
    const perhaps = surely || callNs <= (answer.returnNs ?? Infinity);
    if (surely || (perhaps && input > 0 === (bound === "most"))) sum += input;
  }
  return sum;
}
