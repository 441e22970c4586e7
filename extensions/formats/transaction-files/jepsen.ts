// Reads a Jepsen history of transactions from EDN or JSON into a `TransactionHistory`.
//
// Unlike the general reader in extensions/formats/jepsen, this one takes a single pass and keeps no events, so it can read files
// with millions of transactions. It works on the integers into which the scanner parses the file, called cells (see
// edn/cells.ts), and makes an `Entry` object only for an event whose further fields need a closer look.
import {
  endOf,
  isList,
  kindOf,
  leftOutOf,
  MalformedHistory,
  nilCell,
  roleOf,
  sessionField,
  Unjudged,
  untagged,
  type FieldMeaning,
  type HistoryEvent,
  type Source,
  type Version,
} from "../../../history/index.js";
import * as kinds from "../../../history/edn/kinds.js";
import { FormReader } from "../edn/forms.js";
import { entryOf, fieldIn, isFinal, noUnit, excerptOf } from "../jepsen/entry.js";
import { ScannedMap } from "../jepsen/maps.js";
import { noProcess } from "../jepsen/pairing.js";
import { extrasOf, sessionOfCall } from "../jepsen/stated.js";
import { stepsOfEntry } from "../jepsen/steps.js";
import { requirePlainFields } from "../jepsen/transaction-fields.js";
import { TransactionHistoryBuilder, type BuildOptions } from "../../transactions/history/builder.js";
import { CellAtoms, JepsenEvent } from "./jepsen-event.js";
import { JepsenPairing } from "./jepsen-pairing.js";
import type { TransactionsRead } from "../../transactions/history/document.js";

/** The reader remembers at most this many checked values for each field. */
const maxRemembered = 1000;
/** A larger event is refused. The limit is low, because a missing bracket makes the rest of the file one event. */
const maxEventMebibytes = 32;

/** The fields that `isFinal` looks at. */
const isMarkField = (name: string): boolean => name === "final?" || name === "final" || name === "f";

export class JepsenReader {
  /** The latest `:index`, or -1. */
  #index = -1;
  /** Has `isRunNotValid` if Minos wrote the file, and has noted in it that the run was not valid. */
  #runVerdict: Pick<TransactionsRead, "isRunNotValid"> = {};
  readonly #forms: FormReader;
  readonly #map: ScannedMap;
  readonly #event = new JepsenEvent();
  readonly #atoms: CellAtoms;
  readonly #pairing: JepsenPairing;
  /** By message: the first line that caused the warning, and how many did. */
  readonly #warnings = new Map<string, { readonly line: number; count: number }>();
  readonly #nemesis: HistoryEvent[] = [];
  /** By process: the session that its latest call has named. The pairing takes that session for the process. */
  readonly #namedSessions = new Map<number, number>();
  #hasUnknownSessions = false;
  readonly #unjudged = new Unjudged();
  /** By the number of a `Shape`, and then by field: the values that have been checked; see `#areFieldsKnown`. */
  readonly #checkedValues: Set<number | string>[][] = [];

  /**
   * `ranks` and `order` are passed on to `JepsenPairing`, which explains them. `meanings` are what the user has said
   * about fields with `--field`. Throws MalformedHistory.
   */
  constructor(
    source: Source,
    syntax: "edn" | "json",
    options: BuildOptions,
    ranks: ReadonlyMap<number, Version> | null,
    order: "lines" | undefined,
    meanings: ReadonlyMap<string, FieldMeaning>,
  ) {
    const builder = new TransactionHistoryBuilder(options);
    this.#forms = new FormReader(source, syntax, maxEventMebibytes);
    this.#map = new ScannedMap(this.#forms, meanings, true);
    this.#atoms = new CellAtoms(this.#forms.scanner.leaves, builder.atoms);
    this.#pairing = new JepsenPairing(builder, (message) => this.#warn(message), ranks, order);
  }

  read(): TransactionsRead {
    const forms = this.#forms;
    try {
      while (forms.next()) this.#addEvent();
    } catch (error) {
      const isUnplaced = error instanceof MalformedHistory && error.line === null;
      throw isUnplaced ? new MalformedHistory(error.problem, forms.place) : error;
    }

    if (forms.isCut) this.#pairing.noteCutEvent(forms.count + 1);
    const { history: paired, warnings } = this.#pairing.finish();
    const history = this.#hasUnknownSessions ? { ...paired, hasUnknownSessions: true } : paired;
    const lineWarnings = [...this.#warnings].map(
      ([message, { line, count }]) => `line ${line}${count > 1 ? ` and ${count - 1} more` : ""}: ${message}`,
    );
    const unjudged = this.#unjudged.result();
    const allWarnings = [...lineWarnings, ...warnings, ...forms.warnings, ...unjudged.warnings];
    const leftOut = leftOutOf(forms.torn);
    return { ...unjudged, ...this.#runVerdict, history, nemesis: this.#nemesis, leftOut, warnings: allWarnings };
  }

  #addEvent(): void {
    const map = this.#map;
    const event = this.#event;
    const forms = this.#forms;
    map.read();
    const { shape, index, seconds, nanoseconds } = map;
    if (shape.isClient && shape.type === "invoke") this.#readSession();
    const process = this.#namedSessions.get(map.process) ?? map.process;
    if (index >= 0) this.#checkIndex(index);

    const { cells } = forms.scanner;
    // The index of the cell at which the event's `:value` begins, or -1 if it has none.
    const position = shape.hasValue ? (map.starts[shape.slots[0] ?? 0] ?? 0) : -1;
    const hasSteps = event.steps.read(cells, position, this.#atoms);
    if (!shape.isClient || shape.hasKey || !this.#areFieldsKnown(cells)) this.#checkFields();
    if (!shape.isClient) return;

    // A :fail or an :info may have its reason in place of the steps. That is accepted if an open call has the steps.
    const isFailure = shape.type === "fail" || shape.type === "info";
    if (!hasSteps && position >= 0 && cells[position] !== nilCell && !(isFailure && this.#pairing.isWaiting(process)))
      throw new MalformedHistory(
        `expected steps like [:r key value], [:w key value] or [:append key element], found ${excerptOf(map.formOf(shape.slots[0] ?? 0))}`,
      );

    event.type = shape.type;
    event.process = process;
    event.index = index;
    event.line = forms.line;
    event.finalRead = shape.names.some(isMarkField) ? this.#finalRead() : null;
    event.hasTime = !Number.isNaN(seconds);
    event.seconds = nanoseconds === noUnit ? Math.trunc(seconds / 1e9) : seconds;
    event.nanoseconds = nanoseconds === noUnit ? seconds % 1e9 : nanoseconds;
    if (nanoseconds === noUnit) this.#pairing.clock.hasUnit = false;
    this.#pairing.add(event, forms.count);
  }

  /** Notes the session that the current call names, if it names one. */
  #readSession(): void {
    const { shape, process, formOf } = this.#map;
    const namesSession = shape.names.includes(sessionField);
    const session = namesSession ? sessionOfCall(entryOf(shape, process, this.#forms.place, formOf)) : process;
    if (session === null) this.#hasUnknownSessions = true;
    else if (session !== process || this.#namedSessions.has(process)) this.#namedSessions.set(process, session);
  }

  /**
   * Whether the slow `#checkFields` can be skipped for the current event. It can if each field beside Jepsen's standard
   * ones has a value like one that an earlier event of the same shape had, which passed the checks. Remembers the new
   * values.
   */
  #areFieldsKnown(cells: Int32Array): boolean {
    const { shape, starts, process } = this.#map;
    const { names, slots, type } = shape;
    if (names.length === 0) return true;
    if (shape.number < 0) shape.number = this.#checkedValues.push(names.map(() => new Set())) - 1;

    // Without a :process, any field may be the process under another name, so each event is checked.
    let areKnown = process !== noProcess;
    for (let field = 0; field < names.length; field++) {
      const index = starts[slots[slots.length - names.length + field] ?? 0] ?? 0;
      const cell = cells[index] ?? 0;
      const end = endOf(cells, index);
      const role = roleOf(names[field] ?? "");
      const isNumber = cell > 1 || kindOf(cell) === kinds.long;
      const isValueIrrelevant =
        role === "harmless" || (role === "error" && type !== "ok") || (role === null && isNumber);

      // A list of lists may be steps. Whether they add to those in :value differs from event to event, so check it.
      const list = untagged(cells, index);
      if (isList(cells[list]) && list + 1 < end && isList(cells[untagged(cells, list + 1)])) areKnown = false;

      // Choose the form in which the value is remembered. It is the value's only cell, or the text "any" if the checks
      // treat all values of this field alike, or else all its cells as one text. Nil, 0 and 1 are always told apart,
      // because they may be flags.
      const isSingleCell = cell === nilCell || cell === 0 || cell === 1 || (!isValueIrrelevant && end === index + 1);
      let value: number | string = cell;
      if (!isSingleCell) value = isValueIrrelevant ? "any" : cells.subarray(index, end).join();
      const checked = this.#checkedValues[shape.number]?.[field];
      if (checked?.has(value) === true) continue;
      areKnown = false;
      if (checked !== undefined && checked.size < maxRemembered) checked.add(value);
    }
    return areKnown;
  }

  /** The `JepsenEvent.finalRead` of the current event. */
  #finalRead(): JepsenEvent["finalRead"] {
    const { shape, process, formOf } = this.#map;
    const entry = entryOf(shape, process, this.#forms.place, formOf);
    const node = fieldIn(entry, "node");
    return isFinal(entry) ? { node: node?.kind === "string" ? node.value : null } : null;
  }

  #checkFields(): void {
    const { shape, formOf } = this.#map;
    const entry = entryOf(shape, shape.isClient ? this.#map.process : null, this.#forms.place, formOf);
    const { type, process, key } = entry;
    if (fieldIn(entry, "minos/verdict") !== null) this.#runVerdict = { isRunNotValid: true };
    if (process === null) {
      const detail = { function: entry.function, type, value: excerptOf(entry.value) };
      this.#nemesis.push({ type: "runner", time: this.#pairing.callCount, what: "nemesis", detail });
      if ((stepsOfEntry(entry) ?? []).length === 0) return;
      throw new MalformedHistory("the :process of a transaction must be an integer");
    }
    if (key !== null && key.kind !== "nil")
      throw new MalformedHistory(
        "a transaction names its keys in its steps, and has no :key: remove it, or pass --field key=ignored",
      );
    requirePlainFields(
      entry,
      type !== "invoke" && this.#pairing.isWaiting(this.#namedSessions.get(process) ?? process),
    );
    this.#unjudged.take("txn", extrasOf(entry), null, null, `line ${entry.place.line}`);
  }

  #checkIndex(index: number): void {
    if (index <= this.#index)
      throw new MalformedHistory(`:index ${index} follows :index ${this.#index}; it must ascend`);
    if (this.#index >= 0 && index > this.#index + 1)
      this.#warn(":index skips numbers; if lines are missing from the file, the verdict does not cover them");
    this.#index = index;
  }

  #warn(message: string): void {
    const known = this.#warnings.get(message);
    if (known === undefined) this.#warnings.set(message, { line: this.#forms.line, count: 1 });
    else known.count++;
  }
}
