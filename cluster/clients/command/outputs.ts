// Checks the form of a client's answers, so that the system is not blamed for a value that the client has garbled.
//
// For example, a client writes 7, forgets to decode what it reads, and answers "7". A checker would report a read of a
// value that nobody wrote. So Minos remembers which JSON types were written to each key. If a read has another type,
// and its value was never written to any key, the client has made a mistake and the run is unknown.
//
// A client says that the stored text itself was damaged by a string that begins with `no JSON: `. That goes to the
// checker, but only once the client has shown that it can read a written value back.
import { firstProblem, type ClientRequest, type Signatures } from "../../index.js";
import { plural } from "../../../common/index.js";
import { canonical, transactionFunction, type JsonValue } from "../../../history/index.js";
import { printable, type OutputCheck } from "./protocol.js";

/** One step of a transaction: `[action, key, value]`, where the action is "r", "w" or "append". */
export type JsonTransactionStep = readonly JsonValue[];

/**
 * Values are checked only until this many have been written, which bounds the memory. That is enough, because a client
 * that garbles values does so from its first operation.
 */
const maxWrites = 10_000;

const isList = (value: JsonValue | undefined): value is readonly JsonValue[] => Array.isArray(value);
const quoted = (value: JsonValue | undefined): string => printable(JSON.stringify(value ?? null), 60);

/** The steps of a transaction; null for any other request. */
export const stepsOf = ({ function: name, input }: ClientRequest): readonly JsonTransactionStep[] | null =>
  name === transactionFunction && isList(input) && input.every(isList) ? input : null;

/**
 * A string that begins with a quote is probably JSON text, or Python's `b'…'` form of bytes, that the client has
 * forgotten to decode.
 */
const undecodedString = /^b?["']/;

/** How a client's answer for a damaged value begins (docs/clients.md). */
const markOfDamage = "no JSON: ";

/** The form of a value is its JSON type, except that undecoded strings have a form of their own. */
function formOf(value: JsonValue): string {
  if (typeof value === "string") return undecodedString.test(value) ? "quoted" : "string";
  return isList(value) ? "list" : typeof value;
}

/** Knows the forms of the values that one cluster's clients have written. */
export class Outputs {
  /** For each key, one written value of each form. */
  readonly #examplesByKey = new Map<string, Map<string, JsonValue>>();
  /** The keys to which a transaction has appended, and whose reads must therefore answer lists. */
  readonly #listKeys = new Set<string>();
  /**
   * The values written to any key. A read of one of these is never blamed on the client, because a system that mixes up
   * keys would return such a value.
   */
  readonly #allWrittenValues: Set<string>;
  /**
   * How many more writes are recorded. At 0 or below, some written values are not known. A correct read of such a value
   * could look like a mistake, so values are no longer checked.
   */
  #writesLeft = maxWrites;
  /** Whether a client has answered with a value that was written. */
  #hasReadBack = false;

  constructor(
    initialValue: JsonValue,
    private readonly signatures: Signatures = new Map(),
  ) {
    this.#allWrittenValues = new Set([canonical(initialValue)]);
  }

  /** Whether a request certainly changes nothing. */
  isRead(request: ClientRequest): boolean {
    const { reads = false } = this.signatures.get(request.function) ?? {};
    const steps = stepsOf(request);
    if (steps !== null) return steps.every(([action]) => action === "r");
    return typeof reads === "boolean" ? reads : reads(request.input);
  }

  /** Whether the process that gets this request must end with its client. */
  keepsProcess(request: ClientRequest): boolean {
    return this.signatures.get(request.function)?.keepsProcess === true;
  }

  /**
   * Records what the request writes, and returns the check for its answer. Call this before the request is sent.
   * Returns undefined if the workload declares no form for the answers of this function (see `Signatures`).
   */
  expect(request: ClientRequest): OutputCheck | undefined {
    const { function: name, key, input } = request;
    const steps = stepsOf(request);
    if (steps !== null) return this.#expectSteps(steps);

    const { reads, stores, answer } = this.signatures.get(name) ?? {};
    for (const value of stores?.(input) ?? []) this.#recordWrite(key, value);
    // If the workload declares neither that the function only reads nor what it stores, it may write any value. No
    // later read can then be checked.
    if (reads === undefined && stores === undefined) this.#writesLeft = 0;

    if (answer === undefined) return undefined;
    return (output) =>
      answer(output, {
        key,
        isKnown: this.#writesLeft > 0,
        problemOfValue: (value) => this.#problemOfValue(key, value),
        problemOfList: (value) => this.#problemOfList(key, value),
      });
  }

  #expectSteps(steps: readonly JsonTransactionStep[]): OutputCheck {
    for (const [action, key = null, value = null] of steps) {
      if (action !== "r") this.#recordWrite(key, value);
      if (action === "append" && this.#writesLeft > 0) this.#listKeys.add(canonical(key));
    }

    return (output) => {
      if (!isList(output) || output.length !== steps.length)
        return `but a transaction answers its ${plural(steps.length, "step")}, with the value of each read filled in`;
      return firstProblem(steps, (step, index) => this.#problemOfStep(step, output[index]));
    };
  }

  #problemOfStep(step: JsonTransactionStep, answer: JsonValue | undefined): string | null {
    const [action, key = null] = step;
    // The answer repeats the action and the key of each step, and also the value of a write.
    const echoedFields = action === "r" ? 2 : 3;
    if (
      !isList(answer) ||
      answer.length < 3 ||
      canonical(answer.slice(0, echoedFields)) !== canonical(step.slice(0, echoedFields))
    )
      return `but ${quoted(answer)} is no answer to the step ${quoted(step)}; keep the steps in their order`;

    const [, , value = null] = answer;
    if (action !== "r" || value === null) return null;
    return this.#listKeys.has(canonical(key)) ? this.#problemOfList(key, value) : this.#problemOfValue(key, value);
  }

  #problemOfList(key: JsonValue, value: JsonValue): string | null {
    if (!isList(value)) return `but ${quoted(key)} is a list, so its read answers a list or null`;
    return firstProblem(value, (element) => this.#problemOfValue(key, element));
  }

  #recordWrite(key: JsonValue, value: JsonValue): void {
    this.#writesLeft -= 1;
    if (this.#writesLeft <= 0) return;

    const keyText = canonical(key);
    const forms = this.#examplesByKey.get(keyText) ?? new Map<string, JsonValue>();
    this.#examplesByKey.set(keyText, forms.set(formOf(value), value));
    this.#allWrittenValues.add(canonical(value));
  }

  /** Says what is wrong if no value of this form was written to the key, and the value itself to no key. Else null. */
  #problemOfValue(key: JsonValue, value: JsonValue): string | null {
    const forms = value === null || this.#writesLeft <= 0 ? undefined : this.#examplesByKey.get(canonical(key));
    if (forms === undefined) return null;

    const isWritten = this.#allWrittenValues.has(canonical(value));
    this.#hasReadBack ||= isWritten;
    const isDamaged = this.#hasReadBack && typeof value === "string" && value.startsWith(markOfDamage);
    if (isWritten || isDamaged || forms.has(formOf(value))) return null;

    const [example] = forms.values();
    return `but ${quoted(key)} got values such as ${quoted(example)}, and none such as ${quoted(value)}. Store each value as JSON, and decode it when you read it`;
  }
}
