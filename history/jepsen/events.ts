// The last stage of reading a Jepsen file: turns its paired entries into the events of a `History`.
//
// The `Interpreter` (meaning/understand.ts) decides what each operation means. Transactions bypass it, and so do the
// plain reads and writes of integers that make up most of a long history (plain.ts). Events of the nemesis become
// notes. Entries that carry no information are counted and left out.
import type { Reading, TextPlace } from "../document.js";
import { ednToJson } from "../edn/values.js";
import type { RunnerEvent } from "../runner-event.js";
import type { CompleteEvent, InvokeEvent } from "../event.js";
import { MalformedHistory, withEarlierMistakes } from "../malformed.js";
import type { Meaning, InterpreterOptions } from "../meaning/stated.js";
import { Interpreter } from "../meaning/understand.js";
import { Unjudged } from "../meaning/unjudged.js";
import type { JsonValue, TimeNs } from "../operation.js";
import { Pairing } from "../operations.js";
import { guardLimits } from "../read-file.js";
import { History, type Mutable } from "../table/history.js";
import { IntList } from "../table/int-list.js";
import type { PackedValues } from "../table/packed-values.js";
import { repeats } from "../transactions/ambiguities.js";
import { transactionFunction, type MicroOperation } from "../transactions/micro-operation.js";
import type { Call, Calls } from "./calls.js";
import { LeftOutCounter } from "./counted.js";
import { drainsIn, type DrainDequeues } from "./drain.js";
import { fieldIn, isFinal, type Entry } from "./entry.js";
import { isTransaction } from "./keyed.js";
import { plainLayoutOf, type PlainLayout } from "./plain.js";
import { errorOf, extrasOf, createKeyCheck, outcomeOf, requireNote, statedBy } from "./stated.js";
import { stepsOfCall, stepsOfEntry } from "./steps.js";
import { requirePlainFields } from "./transaction-fields.js";

/** `times` has the time of each entry, and `values` holds what `Entry.steps` refer to. Throws MalformedHistory. */
export function eventsOf(
  calls: Calls,
  times: Float64Array,
  options: InterpreterOptions,
  keyed: Reading["keyed"],
  values: PackedValues,
) {
  const { entries, partners, sessions, processNumbers } = calls;
  const fields = new Unjudged(options.fields);
  const stated = {
    *[Symbol.iterator]() {
      for (const call of calls) if (transactionIn(call) === null) yield statedBy(call, options.model);
    },
  };
  // While it is unclear whether pairs are `[key value]`, the user must settle that first, so no answer is refused.
  const overridesByKeyed = { unclear: { writeAnswer: "ignored" }, yes: { keyed: true }, no: {} } as const;
  const interpreterOptions = { ...options, ...overridesByKeyed[keyed] };
  const interpreter = new Interpreter(stated, interpreterOptions, fields);
  const requireKey = createKeyCheck(keyed);
  const builder = new HistoryWriter(calls, drainsIn(calls, options.initial), new History(values));
  const silentReads = new LeftOutCounter(
    "read that was answered without a :value",
    "reads that were answered without a :value",
  );
  const loneInfos = new LeftOutCounter(
    "event of type :info that ends no call",
    "events of type :info that end no call",
  );

  /** Decides what an operation means. The meaning is null for a read without `:value`, which has no information. */
  function interpret(operation: Call): Interpreted {
    const { call, completion } = operation;
    const transaction = transactionIn(operation);
    if (transaction !== null) {
      fields.take("txn", [...extrasOf(call), ...extrasOf(completion)], null, null, `line ${call.place.line}`);
      // Transactions with steps that Minos does not know are called `txn`.
      return { operation, meaning: transaction, name: stepsOfCall(call) === null ? "txn" : transactionFunction };
    }

    requireKey(operation);
    const meaning = interpreter.take(statedBy(operation, options.model));
    const logMeaning = call.steps === null ? null : { input: null, outcome: outcomeOf(completion), output: null };
    return { operation, meaning: logMeaning ?? meaning, name: null };
  }

  function build() {
    /** By session: its latest operation. */
    const open: (Interpreted | null)[] = processNumbers.processes.map(() => null);
    const layout = plainLayoutOf(entries, options.writeAnswer === undefined ? keyed : "unclear");
    const plain = new Uint8Array(entries.length);

    for (let index = 0; index < entries.length; index++) {
      const { type, isClient } = entries.shape(index);
      const session = sessions[index] ?? 0;
      const isCall = isClient && type === "invoke";
      const end = isCall ? (partners[index] ?? -1) : -1;
      if (end >= 0 && layout.isPlain(index, end)) {
        plain[index] = 1;
        plain[end] = 1;
      }
      if (plain[index] === 1) {
        builder.addPlain(index, processNumbers.processes[session] ?? 0, layout, times[index] ?? 0);
        continue;
      }

      let interpreted: Interpreted | null = null;
      if (isCall) interpreted = interpret(calls.at(index));
      else if ((partners[index] ?? -1) >= 0) interpreted = open[session] ?? null;
      if (interpreted !== null) open[session] = isCall ? interpreted : null;

      // The operation already has the objects of both its entries.
      let knownEntry: Entry | null = null;
      if (interpreted !== null && isCall) knownEntry = interpreted.operation.call;
      else if (interpreted !== null && interpreted.operation.index === partners[index])
        knownEntry = interpreted.operation.completion;
      const entry = knownEntry ?? entries.at(index);

      const isNote = !isClient || (interpreted === null && type === "info");
      if (isNote && (stepsOfEntry(entry) ?? []).length > 0)
        throw new MalformedHistory("this transaction needs a call, and an integer as its process", entry.place);
      if (isClient && isNote) {
        requireNote(entry);
        loneInfos.add(entry.place.line);
      } else if (interpreted === null || interpreted.meaning !== null)
        builder.add(
          entry,
          isClient ? (processNumbers.processes[session] ?? entry.process) : null,
          interpreted,
          times[index] ?? 0,
        );
      else if (isCall) silentReads.add(entry.place.line);
    }
    return interpreter.finish();
  }

  // `build` makes all checks in one pass. If it fails, they run again one kind at a time, so that the most basic
  // mistake of the file is the one that is reported.
  const unjudged = withEarlierMistakes(build, () => {
    for (const call of calls) transactionIn(call);
    const requireKeyAgain = createKeyCheck(keyed);
    const again = new Interpreter(stated, interpreterOptions);
    for (const call of calls) if (transactionIn(call) === null) requireKeyAgain(call);
    for (const call of calls) if (transactionIn(call) === null) statedBy(call, options.model);
    for (const operation of stated) again.take(operation);
    again.finish();
  });

  return { ...unjudged, ...builder.finish(), leftOut: [...silentReads.leftOut(), ...loneInfos.leftOut()] };
}

interface Interpreted {
  readonly operation: Call;
  readonly meaning: Meaning | null;
  /** The name of the function if the operation is a transaction, and else null. */
  readonly name: string | null;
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
  /** By call: the processes of a drain's dequeues. */
  readonly #processes = new Map<number, readonly number[]>();
  /** By event: its line, and how far it is indented. `#indents` ends with the last event that is indented. */
  readonly #lines = new IntList();
  readonly #indents = new IntList();
  readonly #placeOf = createEventLocator(this.#lines, this.#indents);
  readonly #pairing = new Pairing(this.#placeOf);
  /** The first event that no sequential client can have recorded. Mistakes of meaning are reported before it. */
  #mistake: MalformedHistory | null = null;

  constructor(
    private readonly calls: Calls,
    private readonly drains: ReadonlyMap<number, DrainDequeues>,
    private readonly packed: History,
  ) {}

  /**
   * Adds the event of an entry. `process` differs from the entry's if that went on after an indeterminate operation.
   */
  add(entry: Entry, process: number | null, interpreted: Interpreted | null, time: TimeNs): void {
    if (process === null) {
      const detail = { function: entry.function, type: entry.type, value: entry.value && ednToJson(entry.value) };
      return this.#add({ type: "runner", time, what: "nemesis", detail }, entry);
    }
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
    const form = fieldIn(entry, "node");
    const event: Mutable<InvokeEvent> = {
      type: "invoke",
      time,
      process,
      thread: entry.process ?? process,
      node: form?.kind === "string" ? form.value : null,
      function: name,
      key: keyOf(entry, completion),
      input: interpreted?.meaning?.input ?? null,
    };
    if (entry.function === "get" && (isFinal(entry) || isFinal(completion ?? entry))) event.phase = "final-read";
    this.#add(event, entry);
  }

  /** Adds the event of a plain operation (see plain.ts) straight from its cells. */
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
    if (place.column > 1) this.#indents.reserve(position - this.#indents.length);
    if (place.column > 1) this.#indents.push(place.column - 1);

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
    } else packed.addCompletion(index, event.time, event.type, steps ?? values.pack(event.output), values.pack(error));
  }
}

/**
 * Returns a function that gives the line and column of an event by its number.
 * A closure inside a reader would keep all of the reader's objects alive, so it is made here.
 */
export function createEventLocator(lines: IntList, indents: IntList): (event: number) => TextPlace {
  return (event) => ({ line: lines.get(event) || 1, column: indents.get(event) + 1 });
}

/** Some tools write the key only in the call, or only in the completion. */
function keyOf(entry: Entry, partner: Entry | null): JsonValue {
  const key = entry.key ?? partner?.key ?? null;
  return key === null ? null : ednToJson(key);
}
