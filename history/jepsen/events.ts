// Converts entries into history events, and counts those that carry no information.
import type { LeftOut, Reading, TextPlace } from "../document.js";
import { ednToJson } from "../edn/values.js";
import type { CompleteEvent, HistoryEvent, InvokeEvent } from "../event.js";
import type { Meaning, Understanding } from "../meaning/stated.js";
import { understand, type Understood } from "../meaning/understand.js";
import { Unjudged } from "../meaning/unjudged.js";
import type { JsonValue, TimeNs } from "../operation.js";
import { MalformedHistory } from "../malformed.js";
import { repeats } from "../transactions/ambiguities.js";
import { transactionFunction, type MicroOperation } from "../transactions/micro-operation.js";
import type { Call, Calls, Part } from "./calls.js";
import { Counted } from "./counted.js";
import { drainsIn, type Answers } from "./drain.js";
import { isFinal, type Entry } from "./entry.js";
import { isTransaction } from "./keyed.js";
import { errorOf, extrasOf, outcomeOf, requireKeys, requireNote, statedBy } from "./stated.js";
import { stepsOfCall, stepsOfEntry } from "./steps.js";
import { requirePlainFields } from "./transaction-fields.js";
import { guardLimits } from "../read-file.js";

export interface Events extends Omit<Understood, "meanings"> {
  readonly events: readonly HistoryEvent[];
  /** One place per event. */
  readonly places: readonly TextPlace[];
  readonly leftOut: readonly LeftOut[];
}

/** Throws MalformedHistory. */
export function eventsOf(calls: Calls, times: readonly TimeNs[], how: Understanding, keyed: Reading["keyed"]): Events {
  const { meanings, ...unjudged } = meaningsOf(calls, how, keyed);
  const builder = new Builder(calls, drainsIn(calls, how.initial));
  /** By process: the meaning of its open operation. */
  const open = new Map<number | null, Meaning | null>();
  let called = 0;
  const events: HistoryEvent[] = [];
  const places: TextPlace[] = [];
  const silent = new Counted("read that was answered without a :value", "reads that were answered without a :value");
  const alone = new Counted("event of type :info that ends no call", "events of type :info that end no call");
  for (const [at, part] of calls.parts.entries()) {
    guardLimits();
    const { entry, operation } = part;
    if (operation !== null && entry.type === "invoke") open.set(part.process, meanings[called++] ?? null);
    const meaning = operation === null ? null : (open.get(part.process) ?? null);
    const isNote = entry.process === null || (operation === null && entry.type === "info");
    if (isNote && (stepsOfEntry(entry) ?? []).length > 0)
      throw new MalformedHistory("this transaction needs a call, and an integer as its process", entry.place);
    if (entry.process !== null && isNote) {
      requireNote(entry);
      alone.add(entry.place.line);
    } else if (operation !== null && meaning === null) {
      if (entry.type === "invoke") silent.add(entry.place.line);
    } else
      for (const event of builder.eventsOf(part, meaning, times[at] ?? 0)) {
        events.push(event);
        places.push(entry.place);
      }
  }
  return { ...unjudged, events, places, leftOut: [...silent.leftOut(), ...alone.leftOut()] };
}

/** One meaning for each call. Null: a read without `:value`, which has no information. */
function meaningsOf({ parts }: Calls, how: Understanding, keyed: Reading["keyed"]): Understood {
  const calls: Call[] = [];
  for (const { entry, operation } of parts) if (operation !== null && entry.type === "invoke") calls.push(operation);
  const transactions = calls.map(transactionIn);
  const plain = calls.filter((_, at) => transactions[at] === null);
  if (keyed !== "unclear") requireKeys(plain, keyed === "yes");
  const fields = new Unjudged(how.fields);
  for (const { call, completion } of calls.filter((_, at) => transactions[at] !== null))
    fields.take("txn", [...extrasOf(call), ...extrasOf(completion)], null, null, `line ${call.place.line}`);
  // The user must first say what the pairs are.
  const settled = { unclear: { writeAnswer: "ignored" }, yes: { keyed: true }, no: {} } as const;
  const stated = plain.map((call) => statedBy(call, how.model));
  const { meanings, ...unjudged } = understand(stated, { ...how, ...settled[keyed] }, fields);
  let next = 0;
  const all = calls.map((call, at) => transactions[at] ?? withSteps(call, meanings[next++] ?? null));
  return { ...unjudged, meanings: all };
}

/** A transaction on logs has an output whatever its outcome. */
function withSteps({ call, completion }: Call, meaning: Meaning | null): Meaning | null {
  if (call.steps === undefined) return meaning;
  return { input: call.steps, outcome: outcomeOf(completion), output: completion?.steps ?? null };
}

function transactionIn({ call, completion }: Call): Meaning | null {
  const steps = stepsOfCall(call);
  if (call.value === null || (steps === null && !isTransaction(call.value))) return null;
  if (steps !== null && completion !== null) requireSameTransaction(steps, completion);
  const answer = completion?.type === "ok" ? completion.value : null;
  const output = completion === null || answer === null ? null : (stepsOfEntry(completion) ?? ednToJson(answer));
  return { input: steps ?? ednToJson(call.value), outcome: outcomeOf(completion), output };
}

/** `transactionsOf` compares the steps of an `ok`. Another completion may end before the last step. */
function requireSameTransaction(called: readonly MicroOperation[], completion: Entry): void {
  requirePlainFields(completion, true);
  const steps = completion.type === "ok" ? [] : (stepsOfEntry(completion) ?? []);
  if (steps.length > called.length || called.some((step, at) => at < steps.length && !repeats(step, steps[at])))
    throw new MalformedHistory("this completion has other steps than its call", completion.place);
}

class Builder {
  /** The processes of each drain's dequeues. */
  readonly #processes = new Map<Entry, readonly number[]>();
  constructor(
    readonly calls: Calls,
    readonly drains: ReadonlyMap<Entry, Answers>,
  ) {}

  eventsOf({ entry, process, operation }: Part, meaning: Meaning | null, time: TimeNs): readonly HistoryEvent[] {
    if (process === null) {
      const value = entry.value === null ? null : ednToJson(entry.value);
      return [{ type: "runner", time, what: "note", detail: { nemesis: entry.function, type: entry.type, value } }];
    }
    const answers = operation === null ? undefined : this.drains.get(operation.call);
    if (operation !== null && answers !== undefined) return this.#drain(entry, operation.call, process, answers, time);
    if (entry.type === "invoke") return [this.#call(entry, operation?.completion ?? null, meaning, process, time)];
    return [this.#completion(entry, operation?.call ?? null, meaning, process, time)];
  }

  #drain(entry: Entry, call: Entry, process: number, answers: Answers, time: TimeNs): readonly HistoryEvent[] {
    const key = keyOf(call, null);
    const processes =
      this.#processes.get(call) ?? answers.map((_, place) => (place === 0 ? process : this.calls.nextProcess(process)));
    this.#processes.set(call, processes);
    const common = { time, function: "dequeue", key };
    return processes.map((own, place) => {
      const answer = answers[place] ?? null;
      if (entry.type === "invoke")
        return { type: "invoke", process: own, thread: process, node: null, input: answer?.input ?? null, ...common };
      return answer === null
        ? { type: "info", process: own, output: null, ...common, ...errorField(entry, call) }
        : { type: "ok", process: own, output: ednToJson(answer.output), ...common };
    });
  }

  #call(entry: Entry, completion: Entry | null, meaning: Meaning | null, process: number, time: TimeNs): InvokeEvent {
    const node = entry.fields.get("node");
    const key = keyOf(entry, completion);
    return {
      type: "invoke",
      time,
      process,
      thread: entry.process ?? process,
      node: node?.kind === "string" ? node.value : null,
      function: functionOf(entry, entry),
      key,
      input: meaning?.input ?? null,
      ...(entry.function === "get" && (isFinal(entry) || isFinal(completion ?? entry)) ? { phase: "final-read" } : {}),
    };
  }

  #completion(entry: Entry, call: Entry | null, meaning: Meaning | null, process: number, time: TimeNs): CompleteEvent {
    return {
      type: meaning?.outcome ?? outcomeOf(entry),
      time,
      process,
      function: call === null ? entry.function : functionOf(entry, call),
      key: keyOf(entry, call),
      output: meaning?.output ?? null,
      ...errorField(entry, call),
    };
  }
}

/** Transactions with steps that Minos does not know are called `txn`. */
function functionOf(entry: Entry, call: Entry): string {
  if (stepsOfCall(call) !== null) return transactionFunction;
  return isTransaction(call.value) ? "txn" : entry.function;
}

/** Some tools write the key only in the call, or only in the completion. */
function keyOf(entry: Entry, other: Entry | null): JsonValue {
  const key = entry.key ?? other?.key ?? null;
  return key === null ? null : ednToJson(key);
}

function errorField(entry: Entry, call: Entry | null): { readonly error?: string } {
  const error = errorOf(entry, call);
  return error === null ? {} : { error };
}
