// The last stage of reading a Jepsen file: turns its paired entries (its lines; see entry.ts) into the events of a
// `History`.
//
// The `Interpreter` (meaning/understand.ts) decides what each operation means. Transactions bypass it, and so do the
// plain reads and writes of integers that make up most of a long history (plain.ts). Events of the nemesis become
// runner events, which no model judges. Entries that carry no information are counted and left out.
import {
  ednToJson,
  functionsWithFinalReads,
  guardLimits,
  History,
  IntList,
  MalformedHistory,
  Pairing,
  transactionFunction,
  Unjudged,
  withEarlierMistakes,
  type Ambiguity,
  type CompleteEvent,
  type InvokeEvent,
  type JsonValue,
  type LeftOut,
  type MicroOperation,
  type Mutable,
  type PackedValues,
  type Reading,
  type RunnerEvent,
  type TextPlace,
  type TimeNs,
} from "../../../history/index.js";
import type { Meaning, InterpreterOptions, StatedOperation } from "../meaning/stated.js";
import { Interpreter } from "../meaning/understand.js";
import { repeats } from "../../transactions/history/ambiguities.js";
import type { Call, Calls } from "./calls.js";
import { LeftOutCounter } from "./counted.js";
import { drainsIn, type DrainDequeues } from "./drain.js";
import { fieldIn, isFinal, type Entry } from "./entry.js";
import { isTransaction } from "./keyed.js";
import { plainLayoutOf, type PlainLayout } from "./plain.js";
import { errorOf, extrasOf, createKeyCheck, outcomeOf, requireNote, sessionOfCall, statedBy } from "./stated.js";
import { stepsOfCall, stepsOfEntry } from "./steps.js";
import { requirePlainFields } from "./transaction-fields.js";

/** The events of a file, and what the user must know about how they were read. */
interface InterpretedEvents {
  readonly packed: History;
  /** The line and column of an event, by its number. */
  readonly placeOf: (event: number) => TextPlace;
  readonly leftOut: readonly LeftOut[];
  readonly warnings: readonly string[];
  readonly ambiguities: readonly Ambiguity[];
}

/**
 * The options of the `Interpreter` that follow from whether the file has keys. While it is unclear whether pairs are
 * `[key value]`, the user must settle that question first. So the answers of writes are then ignored, which keeps an
 * error about such an answer from hiding the question.
 */
const optionsByKeyed = { unclear: { writeAnswer: "ignored" }, yes: { keyed: true }, no: {} } as const;

/** `times` has the time of each entry, and `values` holds what `Entry.steps` refer to. Throws MalformedHistory. */
export function eventsOf(
  calls: Calls,
  times: Float64Array,
  options: InterpreterOptions,
  keyed: Reading["keyed"],
  values: PackedValues,
): InterpretedEvents {
  const interpreterOptions = { ...options, ...optionsByKeyed[keyed] };
  const writer = new HistoryWriter(calls, drainsIn(calls, options.initial), new History(values));
  const converter = new EntryConverter(calls, times, writer, interpreterOptions, keyed);
  // `layout` recognises the plain operations, which bypass the interpreter. With `--write-answer`, even the answer of a
  // plain write needs the interpreter. So "unclear" is passed then, for which `plainLayoutOf` calls no operation plain.
  const layout = plainLayoutOf(calls.entries, options.writeAnswer === undefined ? keyed : "unclear");

  const unjudged = withEarlierMistakes(
    () => converter.convertAll(layout),
    () => throwMostBasicMistake(calls, interpreterOptions, keyed),
  );
  return { ...unjudged, ...writer.finish(), leftOut: converter.leftOut() };
}

/** What the file states about each operation that is no transaction. Each iteration begins anew. */
function statedOperationsOf(calls: Calls, model: string): Iterable<StatedOperation> {
  return {
    *[Symbol.iterator]() {
      for (const call of calls) if (transactionIn(call) === null) yield statedBy(call, model);
    },
  };
}

/**
 * `EntryConverter` makes all checks in one pass, and so stops at the mistake on the earliest line. This function then
 * repeats the checks one kind at a time, so that the most basic mistake of the file is the one that is reported.
 */
function throwMostBasicMistake(calls: Calls, options: InterpreterOptions, keyed: Reading["keyed"]): void {
  for (const call of calls) transactionIn(call);

  const requireKey = createKeyCheck(keyed);
  for (const call of calls) if (transactionIn(call) === null) requireKey(call);
  for (const call of calls) if (transactionIn(call) === null) statedBy(call, options.model);

  const stated = statedOperationsOf(calls, options.model);
  const interpreter = new Interpreter(stated, options);
  for (const operation of stated) interpreter.take(operation);
  interpreter.finish();
}

/** An operation whose meaning has been decided. */
interface Interpreted {
  readonly operation: Call;
  /** Null for a read that was answered without a `:value`, which has no information. */
  readonly meaning: Meaning | null;
  /** The name of the function if the operation is a transaction, and else null. */
  readonly name: string | null;
}

/** Passes once over the entries, decides what each operation means, and hands the events to a `HistoryWriter`. */
class EntryConverter {
  readonly #unjudged: Unjudged;
  readonly #interpreter: Interpreter;
  readonly #requireKey: (call: Call) => void;
  /** By stretch (see pairing.ts): its open operation, or null. */
  readonly #open: (Interpreted | null)[];
  readonly #readsWithoutValue = new LeftOutCounter(
    "read that was answered without a :value",
    "reads that were answered without a :value",
  );
  readonly #infosWithoutCall = new LeftOutCounter(
    "event of type :info that ends no call",
    "events of type :info that end no call",
  );

  constructor(
    private readonly calls: Calls,
    private readonly times: Float64Array,
    private readonly writer: HistoryWriter,
    private readonly options: InterpreterOptions,
    keyed: Reading["keyed"],
  ) {
    this.#unjudged = new Unjudged(options.fields);
    this.#interpreter = new Interpreter(statedOperationsOf(calls, options.model), options, this.#unjudged);
    this.#requireKey = createKeyCheck(keyed);
    this.#open = calls.processNumbers.processes.map(() => null);
  }

  /** Converts all entries. Returns the warnings about what was not judged, and any ambiguities. */
  convertAll(layout: PlainLayout): Pick<InterpretedEvents, "warnings" | "ambiguities"> {
    const { calls, times, writer } = this;
    const { entries, partners, stretches, processNumbers } = calls;
    // By entry: 1 if it belongs to a plain operation. A call decides that for its completion too.
    const isPlain = new Uint8Array(entries.length);

    for (let index = 0; index < entries.length; index++) {
      const { type, isClient } = entries.shape(index);
      // If this entry is a client's call, `end` is the index of its completion. Otherwise, or without one, it is -1.
      const end = isClient && type === "invoke" ? (partners[index] ?? -1) : -1;
      if (end >= 0 && layout.isPlain(index, end)) {
        isPlain[index] = 1;
        isPlain[end] = 1;
      }

      if (isPlain[index] === 0) this.#convert(index);
      else writer.addPlain(index, processNumbers.processes[stretches[index] ?? 0] ?? 0, layout, times[index] ?? 0);
    }
    return this.#interpreter.finish();
  }

  leftOut(): readonly LeftOut[] {
    return [...this.#readsWithoutValue.leftOut(), ...this.#infosWithoutCall.leftOut()];
  }

  /** Converts an entry that belongs to no plain operation. */
  #convert(index: number): void {
    const { entries, partners, stretches, processNumbers } = this.calls;
    const { type, isClient } = entries.shape(index);
    const stretch = stretches[index] ?? 0;
    const isCall = isClient && type === "invoke";

    // An operation is interpreted at its call, and remembered until its completion.
    let interpreted: Interpreted | null = null;
    if (isCall) interpreted = this.#interpret(this.calls.at(index));
    else if ((partners[index] ?? -1) >= 0) interpreted = this.#open[stretch] ?? null;
    if (interpreted !== null) this.#open[stretch] = isCall ? interpreted : null;
    const entry = this.#entryAt(index, interpreted?.operation);

    // A note is an entry that belongs to no operation: one of the nemesis, or an :info that ends no call.
    const isNote = !isClient || (interpreted === null && type === "info");
    if (isNote && (stepsOfEntry(entry) ?? []).length > 0)
      throw new MalformedHistory("this transaction needs a call, and an integer as its process", entry.place);

    if (isClient && isNote) {
      requireNote(entry);
      this.#infosWithoutCall.add(entry.place.line);
    } else if (interpreted === null || interpreted.meaning !== null) {
      const process = isClient ? (processNumbers.processes[stretch] ?? entry.process) : null;
      this.writer.add(entry, process, interpreted, this.times[index] ?? 0);
    } else if (isCall) this.#readsWithoutValue.add(entry.place.line);
  }

  /** The entry with this index. Making its object is costly, so the call or completion of `operation` is reused. */
  #entryAt(index: number, operation: Call | undefined): Entry {
    const { entries, partners } = this.calls;
    if (operation === undefined) return entries.at(index);
    if (operation.index === index) return operation.call;
    const completion = operation.index === partners[index] ? operation.completion : null;
    return completion ?? entries.at(index);
  }

  /** Decides what an operation means. */
  #interpret(operation: Call): Interpreted {
    const { call, completion } = operation;
    const transaction = transactionIn(operation);
    if (transaction !== null) {
      // A transaction bypasses the interpreter, so its unknown fields are noted here, for a warning.
      this.#unjudged.take("txn", [...extrasOf(call), ...extrasOf(completion)], null, null, `line ${call.place.line}`);
      // Transactions with steps that Minos does not know are called `txn`.
      return { operation, meaning: transaction, name: stepsOfCall(call) === null ? "txn" : transactionFunction };
    }

    this.#requireKey(operation);
    const meaning = this.#interpreter.take(statedBy(operation, this.options.model));
    if (call.steps === null) return { operation, meaning, name: null };
    // An operation on Kafka-style logs (see log.ts) has its input and its output in `Entry.steps`.
    return { operation, meaning: { input: null, outcome: outcomeOf(completion), output: null }, name: null };
  }
}

/** The meaning of an operation that is a transaction, or null for any other. */
function transactionIn({ call, completion }: Call): Meaning | null {
  const steps = stepsOfCall(call);
  if (call.value === null || (steps === null && !isTransaction(call.value))) return null;
  if (steps !== null && completion !== null) requireSameTransaction(steps, completion);
  const answer = completion?.type === "ok" ? completion.value : null;
  const output = completion === null || answer === null ? null : (stepsOfEntry(completion) ?? ednToJson(answer));
  return { input: steps ?? ednToJson(call.value), outcome: outcomeOf(completion), output };
}

/**
 * Checks that a `:fail` or an `:info` repeats the steps of its call, though it may end before the last one.
 * The steps of an `:ok` are compared later, by `transactionsOf`.
 */
function requireSameTransaction(called: readonly MicroOperation[], completion: Entry): void {
  requirePlainFields(completion, true);
  const steps = completion.type === "ok" ? [] : (stepsOfEntry(completion) ?? []);
  if (
    steps.length > called.length ||
    called.some((step, index) => index < steps.length && !repeats(step, steps[index]))
  )
    throw new MalformedHistory("this completion has other steps than its call", completion.place);
}

/** Appends events to a `History`, and remembers where each stands in the file. */
class HistoryWriter {
  /** By the index of a drain's call: the processes of the dequeues that replace it; see drain.ts. */
  readonly #processes = new Map<number, readonly number[]>();
  /**
   * By event: its line, and how far it is indented. `#indents` ends with the last event that is indented, and counts as
   * 0 for later events.
   */
  readonly #lines = new IntList();
  readonly #indents = new IntList();
  readonly #placeOf = createEventLocator(this.#lines, this.#indents);
  readonly #pairing = new Pairing(this.#placeOf);
  /**
   * The error for the first event that breaks the order of its process, such as a second call before a completion.
   * Only `finish` throws it, so that a mistake in the meaning of any operation is reported first.
   */
  #mistake: MalformedHistory | null = null;

  constructor(
    private readonly calls: Calls,
    private readonly drains: ReadonlyMap<number, DrainDequeues>,
    private readonly packed: History,
  ) {}

  /**
   * Adds the event of an entry. `process` is the process number in the history, or null for the nemesis. It differs
   * from the number in the file if the process went on after an indeterminate operation; see pairing.ts.
   */
  add(entry: Entry, process: number | null, interpreted: Interpreted | null, time: TimeNs): void {
    if (process === null) {
      const detail = { function: entry.function, type: entry.type, value: entry.value && ednToJson(entry.value) };
      return this.#add({ type: "runner", time, what: "nemesis", detail }, entry);
    }
    // `answers` is set only if the operation is a drain, and then lists the dequeues that replace it.
    const answers =
      interpreted === null || this.drains.size === 0 ? undefined : this.drains.get(interpreted.operation.index);
    if (interpreted !== null && answers !== undefined)
      return this.#addDrain(entry, interpreted.operation, process, answers, time);

    const name = interpreted?.name ?? entry.function;
    if (entry.type !== "invoke") {
      const call = interpreted?.operation.call ?? null;
      const type = interpreted?.meaning?.outcome ?? outcomeOf(entry);
      const output = interpreted?.meaning?.output ?? null;
      const event = { type, time, process, function: name, key: keyOf(entry, call), output };
      return this.#add(event, entry, errorOf(entry, call));
    }

    const completion = interpreted?.operation.completion ?? null;
    const nodeField = fieldIn(entry, "node");
    const event: Mutable<InvokeEvent> = {
      type: "invoke",
      time,
      process,
      thread: entry.process ?? process,
      node: nodeField?.kind === "string" ? nodeField.value : null,
      function: name,
      key: keyOf(entry, completion),
      input: interpreted?.meaning?.input ?? null,
    };
    const session = sessionOfCall(entry);
    if (session !== process) event.session = session;
    if (functionsWithFinalReads.has(entry.function) && (isFinal(entry) || isFinal(completion ?? entry)))
      event.phase = "final-read";
    this.#add(event, entry);
  }

  /** Adds the event of a plain operation (see plain.ts), without making an `Entry` object for it. */
  addPlain(index: number, process: number, layout: PlainLayout, time: TimeNs): void {
    guardLimits();
    const { entries } = this.calls;
    const { type, function: name } = entries.shape(index);
    const key = layout.key === null ? null : entries.atom(entries.cell(index, layout.key));
    // The value is the input in the call of a write, and the output in the completion of a read.
    const value = (type === "invoke") === (name === "put") ? entries.cell(index, layout.value) : null;
    const event =
      type === "invoke"
        ? {
            type,
            time,
            process,
            session: entries.process(index),
            thread: entries.process(index) ?? process,
            node: null,
            function: name,
            key,
            input: value,
          }
        : { type, time, process, function: name, key, output: value };
    this.#add(event, { place: entries.place(index), steps: null });
  }

  finish(): { readonly packed: History; readonly placeOf: (event: number) => TextPlace } {
    if (this.#mistake !== null) throw this.#mistake;
    return { packed: this.packed, placeOf: this.#placeOf };
  }

  /** Adds the calls or the completions of all dequeues of a drain; see drain.ts. */
  #addDrain(entry: Entry, { index, call }: Call, process: number, answers: DrainDequeues, time: TimeNs): void {
    const { nextProcess } = this.calls.processNumbers;
    const processes =
      this.#processes.get(index) ?? answers.map((_, position) => (position === 0 ? process : nextProcess(process)));
    this.#processes.set(index, processes);
    const common = { time, function: "dequeue", key: keyOf(call, null) };
    for (const [position, dequeueProcess] of processes.entries()) {
      const answer = answers[position] ?? null;
      if (entry.type === "invoke")
        this.#add(
          {
            type: "invoke",
            process: dequeueProcess,
            thread: process,
            node: null,
            input: answer?.input ?? null,
            ...common,
          },
          entry,
        );
      else if (answer === null)
        this.#add({ type: "info", process: dequeueProcess, output: null, ...common }, entry, errorOf(entry, call));
      else this.#add({ type: "ok", process: dequeueProcess, output: ednToJson(answer.output), ...common }, entry);
    }
  }

  #add(
    event: InvokeEvent | CompleteEvent | RunnerEvent,
    { place, steps }: Pick<Entry, "place" | "steps">,
    error: string | null = null,
  ): void {
    if (this.#mistake !== null) return;
    const { packed } = this;
    const { values } = packed;
    const position = this.#lines.length;
    this.#lines.push(place.line);
    if (place.column > 1) {
      // Fill in zeros for the events since the last indented one.
      this.#indents.reserve(position - this.#indents.length);
      this.#indents.push(place.column - 1);
    }

    let index: number;
    try {
      index = this.#pairing.take(event, position)?.index ?? -1;
    } catch (mistake) {
      if (!(mistake instanceof MalformedHistory)) throw mistake;
      this.#mistake = mistake;
      return;
    }

    if (event.type === "runner") packed.append(event);
    else if (event.type === "invoke") {
      const kind = packed.kindNumberOf(event.function, event.node, event.phase);
      const input = steps ?? values.pack(event.input);
      packed.addCall(event.time, event.process, event.thread, kind, packed.keyNumberOf(event.key), input);
      if (event.session !== undefined && event.session !== event.process) packed.setSession(index, event.session);
    } else packed.addCompletion(index, event.time, event.type, steps ?? values.pack(event.output), values.pack(error));
  }
}

/**
 * Returns a function that gives the line and column of an event by its number.
 * The function is made here and not inside a reader, because a closure there would keep all the reader's objects alive.
 */
export function createEventLocator(lines: IntList, indents: IntList): (event: number) => TextPlace {
  return (event) => ({ line: lines.get(event) || 1, column: indents.get(event) + 1 });
}

/** The key of an entry. Some tools write it only in the call or only in the completion, so `partner` is asked too. */
function keyOf(entry: Entry, partner: Entry | null): JsonValue {
  const key = entry.key ?? partner?.key ?? null;
  return key === null ? null : ednToJson(key);
}
