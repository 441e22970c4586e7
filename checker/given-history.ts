// The histories that a caller of the library hands over. JavaScript has no type check, so each field
// that bears on the meaning is used or refused.
import { messageOf } from "../common/index.js";
import {
  contradictionOfSuccess,
  contradictionIn,
  extrasOf,
  foundQueueEmpty,
  KeySuspects,
  MalformedHistory,
  misplacedValueIn,
  emptyValueOf,
  notJsonIn,
  knownEventFields,
  notJsonMessage,
  operationsOf,
  outcomes,
  problemOfEvent,
  functionsWithInput,
  unclearDequeue,
  type ExtraField,
  type Fields,
  type HistoryDocument,
  type HistoryEvent,
  type JsonValue,
  type Operation,
} from "../history/index.js";
import type { AnyModel } from "./common/model.js";
import type { AnyFunctions, FunctionTable } from "./models/define-model.js";
import { modelNamed } from "./models/index.js";

/**
 * One operation, as your test or tool records it.
 * Times are safe integers from one clock. Use nanoseconds, so that messages show correct seconds.
 * `returnNs` is null if the operation got no answer and it is indeterminate.
 */
export type RecordedOperation<Functions extends FunctionTable<Functions> = AnyFunctions> = {
  [Name in keyof Functions & string]: {
    /** The sequential client. It must not call again after an indeterminate operation. */
    readonly process: number;
    readonly function: Name;
    /** Default null: one object only. */
    readonly key?: JsonValue;
    readonly input: Functions[Name]["input"];
    readonly callNs: number;
  } & (
    | { readonly outcome?: "ok"; readonly output: Functions[Name]["output"]; readonly returnNs: number }
    /** It certainly did not happen. */
    | { readonly outcome: "fail"; readonly returnNs: number }
    | { readonly outcome?: "info"; readonly returnNs: null }
  );
}[keyof Functions & string];

/** The accepted forms of a history. Operations read from a file count as recorded operations. */
export type GivenHistory = HistoryDocument | readonly HistoryEvent[] | readonly RecordedOperation[];

export function isDocument(history: GivenHistory): history is HistoryDocument {
  return !Array.isArray(history);
}

/** The initial value in a history's header, or null without a header. */
export function initialOf(history: GivenHistory): JsonValue {
  if (isDocument(history)) return history.initial;
  const [first] = history;
  return first !== undefined && "type" in first && first.type === "header" ? first.initial : null;
}

/** An ignored option, such as `isolation` or `initialValue`, could accuse a correct system. Throws Error. */
export function requireKnownOptions(options: { readonly budget?: object }, names: readonly string[]): void {
  for (const [name, limit = 0] of Object.entries<unknown>({ ...options.budget }))
    if (!["timeMs", "memoryMb", "configurations"].includes(name) || typeof limit !== "number" || Number.isNaN(limit))
      throw new Error(`budget.${name} is no limit; give a number as timeMs, memoryMb or configurations`);
  const unknown = Object.keys(options).find((name) => !names.includes(name));
  if (unknown !== undefined) throw new Error(`unknown option "${unknown}"; known are ${names.join(", ")}`);
}

/** Throws MalformedHistory. */
export function requireJson(value: unknown, place: string): void {
  const found = notJsonIn(value);
  if (found !== null) throw new MalformedHistory(notJsonMessage(place, found));
}

/** The operations of a history in any accepted form. Throws MalformedHistory. */
export function operationsIn(history: GivenHistory, model?: AnyModel): readonly Operation[] {
  if (history instanceof Error) throw new MalformedHistory(history.message);
  if (isDocument(history)) {
    if (!Array.isArray(history.operations))
      throw new MalformedHistory("a history is an array of operations or of events, or the result of `readHistory`");
    if (history.reading.keyed !== "unclear" || model === undefined) return history.operations;
    throw new MalformedHistory(
      "its values are pairs: read it with `keyed: true` if each is [key value], or with `keyed: false`",
    );
  }
  const events: HistoryEvent[] = [];
  const recorded: RecordedOperation[] = [];
  for (const item of history) {
    if (Object(item) !== item)
      throw new MalformedHistory(`item ${events.length + recorded.length} of the history is no object`);
    if ("type" in item && !("callNs" in item)) events.push(item);
    else recorded.push(item as RecordedOperation);
  }
  if (events.length > 0 && recorded.length > 0) {
    if (recorded.some((item) => "callNs" in item)) throw new Error("a history holds events or operations, not both");
    throw new MalformedHistory(`event ${history.findIndex((item) => !("type" in item))}: \`type\` is missing`);
  }
  // Only the functions of a built-in model are known to need a value.
  const isBuiltIn = model !== undefined && modelNamed(model.name) === model;
  const given = new Given(isBuiltIn);
  const operations =
    events.length > 0
      ? operationsOf(events.map((event, index) => given.event(event, index)))
      : recorded.map((one, index) => given.operation(one, index));
  if (model !== undefined && model.partition === undefined) given.requireKeys();
  return isBuiltIn && !model.register ? operations.map((one) => asAnswer(one, model.name)) : operations;
}

/** An empty queue is an answer, and a counter or a set does not exist before its first add. */
function asAnswer(operation: Operation, model: string): Operation {
  const { function: name, outcome, output } = operation;
  if (foundQueueEmpty(model, outcome, operation)) return { ...operation, outcome: "ok", output: null };
  const isNil = name === "get" && outcome === "ok" && output === null;
  return isNil ? { ...operation, output: emptyValueOf(model) } : operation;
}

const hasUndefined = (value: unknown): boolean =>
  value === undefined || (typeof value === "object" && value !== null && Object.values(value).some(hasUndefined));

/** A value that `notJsonIn` has passed, without its undefined fields. */
export function asJson(value: unknown): JsonValue {
  return (hasUndefined(value) ? JSON.parse(JSON.stringify(value ?? null)) : value) as JsonValue;
}

const needed = ["process", "function", "callNs", "returnNs"] as const;
const optional = ["index", "key", "input", "output", "outcome", "error", "node", "callEvent", "returnEvent"];
const known: ReadonlySet<string> = new Set([...needed, ...optional]);
const reads: readonly unknown[] = ["get", "dequeue", "contains"];
const isOutcome = (value: unknown): boolean => outcomes.some((outcome) => outcome === value);
const list = (names: readonly string[]): string => names.map((name) => `\`${name}\``).join(", ");

/** Methods throw MalformedHistory. */
class Given {
  #hasKeys = false;
  #withoutKey: number | null = null;
  #noun = "operation";
  #keyLike: string | null = null;
  readonly #suspects = new KeySuspects();

  constructor(private readonly isBuiltIn: boolean) {}

  event(event: HistoryEvent, index: number): HistoryEvent {
    this.#noun = "event";
    const fields: Fields = { ...event };
    const { type } = fields;
    if (event.type === "header" || event.type === "phase") return event;
    if (event.type === "fault" || event.type === "node" || event.type === "runner") {
      const problem = problemOfEvent(event);
      if (problem !== null) throw this.#bad(index, problem);
      return event;
    }
    if (type !== "invoke" && !isOutcome(type))
      throw this.#bad(index, `\`type\` must be "invoke", "ok", "fail" or "info", found ${String(type)}`);
    if (typeof fields["function"] !== "string") throw this.#bad(index, "`function` is missing");
    const problem = contradictionIn(fields);
    if (problem !== null) throw this.#bad(index, problem);
    if (type === "invoke") this.#detectKey(extrasOf(fields, knownEventFields), fields["process"]);
    this.#values(fields, index, type === "invoke", type === "ok");
    const input = type === "invoke" ? { input: asJson(fields["input"]) } : {};
    const output = type === "ok" && "output" in fields ? { output: asJson(fields["output"]) } : {};
    return { ...event, key: asJson(fields["key"]), ...input, ...output } as HistoryEvent;
  }

  /** Fills in the fields that a user's history may omit. */
  operation(recorded: RecordedOperation, index: number): Operation {
    const fields: Fields = recorded;
    const { process, function: name, key = null, callNs, returnNs } = recorded;
    const outcome = recorded.outcome ?? (returnNs === null ? "info" : "ok");
    const extras = extrasOf(fields, known);
    const missing = needed.filter(
      (field) => fields[field] === undefined && !(field === "returnNs" && outcome === "info"),
    );
    if (missing.length > 0) {
      const all = extras.length > 0 && fields["input"] === undefined ? [...missing, "input"] : missing;
      const found = extras.length === 0 ? "" : `; found ${list(extras.map(([field]) => field))}`;
      throw this.#bad(index, `${list(all)} ${all.length === 1 ? "is" : "are"} missing${found}`);
    }
    if (!isOutcome(outcome)) throw this.#bad(index, `\`outcome\` must be "ok", "fail" or "info", found ${outcome}`);
    const isRead = reads.includes(name);
    const problem =
      (outcome === "ok" ? contradictionOfSuccess(fields, extras) : null) ??
      (outcome === "fail" ? unclearDequeue(fields, known) : null) ??
      (outcome === "fail" || name === "get" || name === "dequeue"
        ? null
        : this.#misplacedValueIn("input", fields, extras)) ??
      (outcome === "ok" && (isRead || !("output" in fields))
        ? misplacedValueIn("output", fields["output"], extras)
        : null);
    if (problem !== null) throw this.#bad(index, problem);
    this.#detectKey(extras, process);
    this.#values(fields, index, outcome !== "fail", outcome === "ok");
    const {
      node = null,
      error = null,
      callEvent = index,
      returnEvent = null,
      index: own = index,
    } = recorded as Partial<Operation>;
    return {
      index: own,
      node,
      // A caller may pass what it has caught.
      error: error === null || typeof error === "string" ? error : messageOf(error),
      callEvent,
      returnEvent,
      process,
      function: name,
      key: asJson(key),
      input: asJson(recorded.input),
      output: outcome === "ok" && "output" in recorded ? asJson(recorded.output) : null,
      outcome,
      callNs,
      returnNs: outcome === "info" ? null : returnNs,
    };
  }

  /** An operation without a key would be judged apart from all others. */
  requireKeys(): void {
    if (this.#hasKeys && this.#withoutKey !== null)
      throw this.#bad(this.#withoutKey, "`key` is missing, while others have one; null is a key of its own");
    if (!this.#hasKeys && this.#keyLike !== null)
      throw new MalformedHistory(`the field \`${this.#keyLike}\` may be the key: call it \`key\`, or remove it`);
  }

  #detectKey(extras: readonly ExtraField[], process: unknown): void {
    for (const extra of extras)
      if (notJsonIn(extra[1]) === null && this.#suspects.take(extra, process)) this.#keyLike ??= extra[0];
  }

  #misplacedValueIn(name: string, fields: Fields, extras: readonly ExtraField[]): string | null {
    return fields[name] === undefined || functionsWithInput.has(String(fields["function"]))
      ? misplacedValueIn(name, fields[name], extras)
      : null;
  }

  #values(fields: Fields, index: number, hasInput: boolean, hasOutput: boolean): void {
    const { function: name, key, input, output } = fields;
    if (key === undefined) this.#withoutKey ??= index;
    else if (key !== null) this.#hasKeys = true;
    if (this.isBuiltIn && hasInput && input === undefined && functionsWithInput.has(String(name)))
      throw this.#bad(index, `\`input\` of a ${String(name)} is undefined; write null if that is the value`);
    if (this.isBuiltIn && hasOutput && !("output" in fields) && reads.includes(name))
      throw this.#bad(index, `\`output\` of a ${String(name)} is missing; write null if there was no value`);
    const found = notJsonIn(key ?? null) ?? notJsonIn(input ?? null) ?? (hasOutput ? notJsonIn(output ?? null) : null);
    if (found !== null) throw new MalformedHistory(notJsonMessage(`${this.#noun} ${index}`, found));
  }

  #bad(index: number, problem: string): MalformedHistory {
    return new MalformedHistory(`${this.#noun} ${index}: ${problem}`);
  }
}
