// Checks the form of outputs. A checker would blame the system for a value that the client has garbled.
import { firstProblem, type ClientRequest, type Signatures } from "../../index.js";
import { canonical, transactionFunction, type JsonValue } from "../../../history/index.js";
import type { OutputCheck } from "./conversation.js";
import { shown } from "./protocol.js";

export type Step = readonly JsonValue[];

/** A client that garbles values does so from its first reads on. So values are checked only this long. */
const maxWrites = 10_000;

const isList = (value: JsonValue | undefined): value is readonly JsonValue[] => Array.isArray(value);
const text = (value: JsonValue | undefined): string => shown(JSON.stringify(value ?? null), 60);

/** The steps of a transaction; null for any other request. */
export const stepsOf = ({ function: name, input }: ClientRequest): readonly Step[] | null =>
  name === transactionFunction && isList(input) && input.every(isList) ? input : null;

/** A value's JSON type. A string in quotes is JSON, or Python's bytes, that the client did not decode. */
function formOf(value: JsonValue): string {
  if (typeof value === "string") return /^b?["']/.test(value) ? "quoted" : "string";
  return isList(value) ? "list" : typeof value;
}

/** Knows the forms of the values that one cluster's clients have written. */
export class Outputs {
  /** For each key, one written value of each form. */
  readonly #written = new Map<string, Map<string, JsonValue>>();
  readonly #lists = new Set<string>();
  /** A system that mixes up keys returns one of these, and that is not the client's mistake. */
  readonly #values: Set<string>;
  #writesLeft = maxWrites;

  constructor(
    initialValue: JsonValue,
    private readonly signatures: Signatures = new Map(),
  ) {
    this.#values = new Set([canonical(initialValue)]);
  }

  /** Whether a request certainly changes nothing. */
  isRead(request: ClientRequest): boolean {
    const { reads = false } = this.signatures.get(request.function) ?? {};
    const steps = stepsOf(request);
    if (steps !== null) return steps.every(([action]) => action === "r");
    return typeof reads === "boolean" ? reads : reads(request.input);
  }

  /** Call this before the request is sent. A function without a signature may answer anything. */
  expect(request: ClientRequest): OutputCheck | undefined {
    const { function: name, key, input } = request;
    const steps = stepsOf(request);
    if (steps !== null) return this.#expectSteps(steps);
    const { reads, stores, answer } = this.signatures.get(name) ?? {};
    for (const value of stores?.(input) ?? []) this.#note(key, value);
    // It may leave any value.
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

  #expectSteps(steps: readonly Step[]): OutputCheck {
    for (const [action, key = null, value = null] of steps) {
      if (action !== "r") this.#note(key, value);
      if (action === "append" && this.#writesLeft > 0) this.#lists.add(canonical(key));
    }
    return (output) => {
      if (!isList(output) || output.length !== steps.length)
        return `but a transaction answers its ${steps.length} steps, with the value of each read filled in`;
      return firstProblem(steps, (step, at) => this.#problemOfStep(step, output[at]));
    };
  }

  #problemOfStep(step: Step, answer: JsonValue | undefined): string | null {
    const [action, key = null] = step;
    const kept = action === "r" ? 2 : 3;
    if (!isList(answer) || answer.length < 3 || canonical(answer.slice(0, kept)) !== canonical(step.slice(0, kept)))
      return `but ${text(answer)} is no answer to the step ${text(step)}; keep the steps in their order`;
    const [, , value = null] = answer;
    if (action !== "r" || value === null) return null;
    return this.#lists.has(canonical(key)) ? this.#problemOfList(key, value) : this.#problemOfValue(key, value);
  }

  #problemOfList(key: JsonValue, value: JsonValue): string | null {
    if (!isList(value)) return `but ${text(key)} is a list, so its read answers a list or null`;
    return firstProblem(value, (one) => this.#problemOfValue(key, one));
  }

  #note(key: JsonValue, value: JsonValue): void {
    if (--this.#writesLeft <= 0) return;
    const name = canonical(key);
    const forms = this.#written.get(name) ?? new Map<string, JsonValue>();
    this.#written.set(name, forms.set(formOf(value), value));
    this.#values.add(canonical(value));
  }

  #problemOfValue(key: JsonValue, value: JsonValue): string | null {
    const forms = value === null || this.#writesLeft <= 0 ? undefined : this.#written.get(canonical(key));
    if (forms === undefined || forms.has(formOf(value)) || this.#values.has(canonical(value))) return null;
    const [example] = forms.values();
    return `but ${text(key)} got values such as ${text(example)}, and none such as ${text(value)}. Store each value as JSON, and decode it when you read it`;
  }
}
