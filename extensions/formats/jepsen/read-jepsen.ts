// Reads Jepsen's histories and similar files: history.edn, history.txt, jepsen.log and JSON. The stages are:
//
// 1. maps.ts or columns.ts scans the events into a table of entries (entries.ts).
// 2. keyed.ts separates keys from values.
// 3. clock.ts gives each entry a time.
// 4. calls.ts pairs calls with their completions.
// 5. events.ts decides what each operation means, and writes the history.
//
// If a file can be understood in two ways, the stages from 2 on may run again with other options.
import {
  completeLinesOf,
  ednToJson,
  historyDocument,
  ignoredFunction,
  isCounter,
  leftOutOf,
  MalformedHistory,
  meaningsByName,
  orMalformed,
  PackedValues,
  Scanner,
  transactionFunction,
  transactionModelOf,
  withEarlierMistakes,
  type Ambiguity,
  type HistoryDocument,
  type Reading,
  type ReadOptions,
  type Source,
  type TextPlace,
  type TornLine,
} from "../../../history/index.js";
import { FormReader } from "../edn/forms.js";
import type { InterpreterOptions } from "../meaning/stated.js";
import { Calls } from "./calls.js";
import { clockOf, linesOrTimesAdvice, orderOfTime } from "./clock.js";
import { readColumns } from "./columns.js";
import { countIgnored } from "./counted.js";
import { Entries, EntryTable } from "./entries.js";
import { fieldIn, functionNamed, type ScannedEvent, type Shape } from "./entry.js";
import { eventsOf } from "./events.js";
import { separateKeys, type Keyed } from "./keyed.js";
import { asLog } from "./log.js";
import { ScannedMap } from "./maps.js";
import { rewriteIncrement, normalizeDrain } from "./stated.js";
import { ambiguityOfLastLine, ambiguityOfLostEnd } from "../cut.js";

export type JepsenFormat = "edn" | "json" | "jepsen-txt" | "jepsen-log";

/** The result of scanning a file. */
interface ScanResult extends Pick<HistoryDocument, "torn" | "warnings">, Pick<Reading, "leftOut"> {
  readonly entries: Entries;
  /** Whether the file has certainly lost its end. */
  readonly isCut: boolean;
  /** The last line, if its event is among the entries, but may have been cut short. */
  readonly doubtful: TornLine | null;
}

/** A scanned file. If it is read in several ways, all of those histories store their values in the table `values`. */
interface ScannedFile extends ScanResult {
  readonly format: JepsenFormat;
  readonly values: PackedValues;
  /** The questions that the text leaves open, whatever its events mean. `options` are those of the reading that asks. */
  readonly ambiguitiesOfText: (options: ReadOptions) => readonly Ambiguity[];
}

const failedCasWarning =
  "Minos did not assume that a failed cas means a mismatch, because reads or writes of this log also fail without a reason; if it does mean that, pass --failed-cas mismatch";

/** Throws MalformedHistory. */
export function readJepsen(source: Source, format: JepsenFormat, options: ReadOptions): HistoryDocument {
  const scan = (text: Source): ScanResult =>
    format === "edn" || format === "json"
      ? readMaps(text, format, options)
      : readLines(text, format === "jepsen-log", options);
  const scanned = scan(source);
  const { doubtful } = scanned;
  if (doubtful === null) return documentOfScan(scanned, format, options, () => []);

  // The last line may be complete or not, so the file has two readings: with that line, and without it.
  const withoutLastLine = (readOptions: ReadOptions): HistoryDocument => {
    const rest = { ...scan(completeLinesOf(source)), torn: doubtful, isCut: true };
    return documentOfScan(rest, format, readOptions, () => []);
  };
  const ambiguitiesOfText = (readOptions: ReadOptions) => [
    ambiguityOfLastLine(doubtful.line, () => orMalformed(() => withoutLastLine(readOptions))),
  ];

  // No answer follows the call on a last line, so that call shows nothing, and one reading is enough.
  const { entries } = scanned;
  const endsWithCall = entries.length > 1 && entries.shape(entries.length - 1).type === "invoke";
  if (endsWithCall) return withoutLastLine(options);

  // If the file makes sense only without its last line, that line is torn.
  const whole = orMalformed(() => documentOfScan(scanned, format, options, ambiguitiesOfText));
  if (!(whole instanceof MalformedHistory)) return whole;
  if (whole.line !== doubtful.line || entries.length === 1) throw whole;
  return withoutLastLine(options);
}

function documentOfScan(
  scanned: ScanResult,
  format: JepsenFormat,
  options: ReadOptions,
  ambiguitiesOfText: ScannedFile["ambiguitiesOfText"],
): HistoryDocument {
  const values = new PackedValues();
  const hasMaps = format === "edn" || format === "json";
  const entries = options.model === "offset-log" ? asLog(scanned.entries, hasMaps, values) : scanned.entries;
  return documentOf({ ...scanned, entries, format, values, ambiguitiesOfText }, options);
}

const indicesOf = ({ length }: Entries): number[] => Array.from({ length }, (_, index) => index);

/** Runs the stages from 2 on. */
function documentOf(file: ScannedFile, options: ReadOptions): HistoryDocument {
  const { entries: all } = file;
  // A history.edn from Minos starts with writes of the initial value, which are no operations: see edn/write-edn.ts.
  const isInitial = ({ names }: Shape): boolean => names.includes("minos/initial");
  const recorded = all.hasShape(isInitial)
    ? all.pick(indicesOf(all).filter((index) => !isInitial(all.shape(index))))
    : all;

  const ordered = options.order === "times" ? sortedByTime(recorded) : recorded;
  const keys = separateKeys(ordered, options.keyed, options.model === "offset-log");
  const entries = keys.entries.withEdit(isCounter(options.model ?? "") ? rewriteIncrement : normalizeDrain);
  return withEarlierMistakes(
    () => documentOfKeyed(file, { ...keys, entries }, options),
    () => entries.requireEdits(),
  );
}

/** Runs the stages from 3 on, and assembles the document. */
function documentOfKeyed(file: ScannedFile, { keyed, entries, ...keys }: Keyed, options: ReadOptions): HistoryDocument {
  const { format, torn } = file;
  const { clock, times, warnings, contradiction } = clockOf(entries);
  const ambiguitiesOfOrder =
    contradiction === null || options.order !== undefined ? [] : [ambiguityOf(file, options, contradiction)];
  if (file.isCut && options.order === "times") ambiguitiesOfOrder.push(ambiguityOfLostEnd);

  const calls = new Calls(entries);
  const hasAppends = entries.some((shape) => shape.function === "append");
  const model = options.model ?? (hasAppends ? "kv-append" : "cas-register");
  const failedCas = options.failedCas ?? defaultOfFailedCas(format, entries);
  const guessesFailedCas =
    format === "jepsen-log" &&
    options.failedCas === undefined &&
    entries.some((shape) => shape.type === "fail" && shape.function === "cas");
  const guessesMismatch = guessesFailedCas && failedCas === "mismatch";
  const needsCasWarning = guessesFailedCas && !guessesMismatch;

  const interpreterOptions = { ...options, model, failedCas, readAgain: readingAgain(file, options) };
  const { leftOut, ...events } = eventsOf(calls, times, interpreterOptions, keyed, file.values);
  const { packed } = events;
  const transactionModel = () =>
    transactionModelOf(packed.hasFunction(transactionFunction) ? packed.operationList() : []);

  // In a history.edn from Minos, the first entry may name the initial value and the run's verdict.
  const first = file.entries.length === 0 ? { fields: [] } : file.entries.at(0);
  const recordedInitial = fieldIn(first, "minos/initial");
  const defaultInitial = hasAppends ? "" : null;
  const initialOfFile = recordedInitial === null ? defaultInitial : ednToJson(recordedInitial);
  return historyDocument({
    kind: "history",
    format,
    header: null,
    model: options.model ?? transactionModel() ?? model,
    initial: options.initial === undefined ? initialOfFile : options.initial,
    reading: { keyed, clock, leftOut: [...file.leftOut, ...leftOut, ...leftOutOf(torn)] },
    ...events,
    ambiguities: [
      ...file.ambiguitiesOfText(options),
      ...ambiguitiesOfOrder,
      ...events.ambiguities,
      ...(guessesMismatch ? [ambiguityOfFailedCas(file, options)] : []),
    ],
    ...(fieldIn(first, "minos/verdict") === null ? {} : { isRunNotValid: true }),
    torn,
    warnings: [
      ...file.warnings,
      ...keys.warnings,
      ...warnings,
      ...calls.warnings,
      ...events.warnings,
      ...(needsCasWarning ? [failedCasWarning] : []),
    ],
  });
}

/**
 * Returns a function that reads the file again with further options. It is made here and not in `documentOfKeyed`,
 * because a closure in there would keep all of that function's tables in memory.
 */
const readingAgain = (file: ScannedFile, options: ReadOptions) => (moreOptions: ReadOptions) =>
  documentOf(file, { ...options, ...moreOptions });

/** Throws MalformedHistory if the times give no order. */
function sortedByTime(entries: Entries): Entries {
  const order = orderOfTime(entries);
  if (order !== null) return entries.pick(indicesOf(entries).sort(order));
  throw new MalformedHistory(`${noOrder}: pass --order lines`, entries.at(0).place);
}

const noOrder = "the times give no order of events, because some are missing, or those of one process run backwards";

/**
 * The question for the user if lines and times disagree on the order of events.
 * Throws MalformedHistory if the times give no order at all.
 */
function ambiguityOf(file: ScannedFile, options: ReadOptions, place: TextPlace): Ambiguity {
  if (orderOfTime(file.entries) === null)
    throw new MalformedHistory(
      `:time runs backwards, and ${noOrder}: pass --order lines if the lines are in the order of events`,
      place,
    );
  return {
    problem: `line ${place.line}: :time runs backwards, and the verdict depends on the order: ${linesOrTimesAdvice}`,
    choices: [
      { when: "the lines are in the order of events", options: { order: "lines" } },
      { when: "the times are right", options: { order: "times" } },
    ],
    other: () => orMalformed(() => documentOf(file, { ...options, order: "times" })),
  };
}

/** The question for the user if a failed cas was taken for a mismatch, although the log does not say so. */
function ambiguityOfFailedCas(file: ScannedFile, options: ReadOptions): Ambiguity {
  return {
    problem:
      "Minos assumed that a failed cas means a mismatch, and the verdict depends on that: pass --failed-cas mismatch if such a cas found another value, or --failed-cas unknown-reason if it may have failed for any reason",
    choices: [
      { when: "a failed cas found another value", options: { failedCas: "mismatch" } },
      { when: "a cas may fail for any reason", options: { failedCas: "unknown-reason" } },
    ],
    other: () => orMalformed(() => documentOf(file, { ...options, failedCas: "unknown-reason" })),
  };
}

/**
 * Collects events in a table. Functions get the names that the user has asked for, and ignored ones are left out.
 * `growth` estimates the size of the whole file as a multiple of the part that has been read.
 */
function createCollector(scanner: Scanner, growth: () => number, { functions = {} }: ReadOptions) {
  const table = new EntryTable(scanner, growth);
  const names = new Map(Object.entries(functions).map(([from, to]) => [functionNamed(from), functionNamed(to)]));
  const ignored = countIgnored();
  return {
    add(event: ScannedEvent, line: number, column = 1): void {
      const { shape } = event;
      // Many events share one `Shape` object, which holds the function's name. A shape whose `number` is not negative
      // is in the table already, and so has been renamed. It must not be renamed twice.
      const name = shape.number < 0 ? names.get(shape.function) : undefined;
      if (name !== undefined && name !== ignoredFunction) shape.function = name;
      if (name !== ignoredFunction) table.add(event, line, column);
      else if (shape.type === "invoke" || !shape.isClient) ignored.add(line);
    },
    finish: () => ({ entries: new Entries(table), leftOut: ignored.leftOut() }),
  };
}

/** Scans history.txt, or jepsen.log if `isLog` is true. */
function readLines(source: Source, isLog: boolean, options: ReadOptions): ScanResult {
  const scanner = new Scanner(false);
  // The size of the whole file is not estimated here, so the table just doubles when it is full.
  const { add, finish } = createCollector(scanner, () => 2, options);
  const read = readColumns(source, isLog, scanner, add);
  const { entries, leftOut } = finish();
  return { ...read, entries, leftOut: [...read.leftOut, ...leftOut], isCut: read.torn !== null, warnings: [] };
}

/**
 * Scans a file of maps. Of several mistakes, one of syntax is reported first, then one in the fields of a map, and then
 * an `:index` that does not ascend. So mistakes of the last two kinds are thrown only after the whole file is scanned.
 */
function readMaps(source: Source, syntax: "edn" | "json", options: ReadOptions): ScanResult {
  const forms = new FormReader(source, syntax);
  const event = new ScannedMap(forms, meaningsByName(options.fields));
  const { add, finish } = createCollector(forms.scanner, () => source.size / forms.offset, options);
  const read = () => event.read();
  let mistake: MalformedHistory | void = undefined;
  let indexMistake: MalformedHistory | undefined;
  let lastIndex = -1;
  const gapWarnings: string[] = [];

  while (forms.next()) {
    mistake ??= orMalformed(read);
    if (mistake !== undefined) continue;
    add(event, forms.line, forms.column);

    const { index } = event;
    if (index < 0 || options.order === "times") continue;
    if (index <= lastIndex)
      indexMistake ??= new MalformedHistory(`:index ${index} follows :index ${lastIndex}; it must ascend`, forms.place);
    if (lastIndex >= 0 && index > lastIndex + 1)
      gapWarnings[0] ??= `line ${forms.line}: :index ${index} follows :index ${lastIndex}; if lines are missing from the file, the verdict does not cover them`;
    lastIndex = index;
  }

  if ((mistake ?? indexMistake) !== undefined) throw mistake ?? indexMistake;
  const { torn, isCut } = forms;
  return { ...finish(), torn, isCut, doubtful: null, warnings: [...forms.warnings, ...gapWarnings] };
}

/**
 * What a `:fail` of a cas means if it gives no reason, unless the user says. In jepsen.log it means a mismatch, except
 * if other operations fail without a reason too. In all other formats, it only means that the cas did not happen.
 */
function defaultOfFailedCas(format: JepsenFormat, entries: Entries): InterpreterOptions["failedCas"] {
  const lacksReason = (index: number): boolean => {
    const { type, error, value } = entries.at(index);
    return type === "fail" && error === null && value?.kind !== "keyword" && value?.kind !== "string";
  };
  const isOtherFailure = (shape: Shape): boolean => shape.type === "fail" && shape.function !== "cas";
  return format === "jepsen-log" && !entries.some(isOtherFailure, lacksReason) ? "mismatch" : "unknown-reason";
}
