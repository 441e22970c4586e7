// Checks the form of outputs. A checker would blame the system for a value that the client has garbled.
import { watchFunctions, watchReads, type ClientRequest } from "../../index.js";
import { canonical, fieldOf, transactionFunction, type JsonValue } from "../../../history/index.js";
import type { OutputCheck } from "./conversation.js";
import { shown } from "./protocol.js";

export type Step = readonly JsonValue[];

/** A client that garbles values does so from its first reads on. So values are checked only this long. */
const mostWrites = 10_000;
const statuses: readonly JsonValue[] = ["ok", "mismatch", "not-found"];

const isList = (value: JsonValue | undefined): value is readonly JsonValue[] => Array.isArray(value);
const text = (value: JsonValue | undefined): string => shown(JSON.stringify(value ?? null), 60);

const firstProblem = <Item>(items: readonly Item[], problemOf: (item: Item, at: number) => string | null) =>
  items.map(problemOf).find((one) => one !== null) ?? null;

/** The steps of a transaction; null for any other request. */
export const stepsOf = ({ function: name, input }: ClientRequest): readonly Step[] | null =>
  name === transactionFunction && isList(input) && input.every(isList) ? input : null;

/** Whether a request certainly changes nothing. */
export const isRead = (request: ClientRequest): boolean =>
  ["get", "is-empty", "set-get", "counter-get", "balances", ...watchReads].includes(request.function) ||
  // A user's own poll, without an offset, may take a message out.
  (request.function === "poll" && typeof request.input === "number") ||
  stepsOf(request)?.every(([action]) => action === "r") === true;

/** A value's JSON type. A string in quotes is JSON, or Python's bytes, that the client did not decode. */
function formOf(value: JsonValue): string {
  if (typeof value === "string") return /^b?["']/.test(value) ? "quoted" : "string";
  return isList(value) ? "list" : typeof value;
}

/** Different integers of 64 bits can become one number here, and would pass for a duplicate. */
const problemOfId: OutputCheck = (id) =>
  Number.isInteger(id) && !Number.isSafeInteger(id)
    ? "but an id beyond 53 bits loses digits; give it as a string"
    : null;

/** Knows the forms of the values that one cluster's clients have written. */
export class Outputs {
  /** For each key, one written value of each form. */
  readonly #written = new Map<string, Map<string, JsonValue>>();
  readonly #lists = new Set<string>();
  /** A system that mixes up keys returns one of these, and that is not the client's mistake. */
  readonly #values: Set<string>;
  #writesLeft = mostWrites;

  constructor(initialValue: JsonValue) {
    this.#values = new Set([canonical(initialValue)]);
  }

  /** Call this before the request is sent. A function of the user's own may answer anything. */
  expect(request: ClientRequest): OutputCheck | undefined {
    const { function: name, key, input } = request;
    const steps = stepsOf(request);
    if (steps !== null) return this.#expectSteps(steps);
    if (name === "get" || name === "dequeue") return (output) => this.#problemOfValue(key, output);
    if (name === "is-empty") return (output) => (typeof output === "boolean" ? null : "but is-empty answers a boolean");
    if (name === "set-get") return (output) => this.#problemOfList(key, output ?? []);
    if (name === "put" || name === "enqueue" || name === "set-add") {
      this.#note(key, input);
      return (output) => (typeof output === "object" && !isList(output) ? null : `but ${name} answers "ok":null`);
    }
    if (name === "poll") return (output) => this.#problemOfPoll(key, output);
    if (name === "send") {
      this.#note(key, input);
      return undefined;
    }
    if (watchFunctions.includes(name)) return this.#expectOfWatch(request);
    if (name !== "cas") {
      // It may leave any value.
      this.#writesLeft = 0;
      return name === "generate" ? problemOfId : undefined;
    }
    this.#note(key, fieldOf(input, "new") ?? null);
    return (output) =>
      statuses.includes(fieldOf(output, "status") ?? null)
        ? this.#problemOfValue(key, fieldOf(output, "observed") ?? null)
        : 'but cas answers "ok":{"status":…} with "ok", "mismatch" or "not-found"';
  }

  #expectOfWatch({ function: name, key, input }: ClientRequest): OutputCheck | undefined {
    if (name === "put-entry") this.#note(key, fieldOf(input, "value") ?? null);
    if (name !== "events") return undefined;
    return (output) => {
      const events = fieldOf(output, "events");
      // The checker judges the form of the answer.
      if (!isList(events) || this.#writesLeft <= 0) return null;
      return firstProblem(events.filter(isList), ([, entry, value = null]) =>
        typeof entry === "string" && typeof key === "string" && entry.includes(key)
          ? "but the name in an event must not contain the key"
          : this.#problemOfValue(key, value),
      );
    };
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

  /** The checker judges the form of the answer, because a user's own `poll` may have another one. */
  #problemOfPoll(key: JsonValue, output: JsonValue): string | null {
    const pairs = isList(output) ? output.filter(isList) : [];
    return firstProblem(pairs, ([, value = null]) => this.#problemOfValue(key, value));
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
