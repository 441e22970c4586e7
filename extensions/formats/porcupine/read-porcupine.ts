// Reads Porcupine's operations as Go writes them in JSON, in a list or one per line:
// {"ClientId":0,"Input":{"Op":1,"Key":"x","Value":"a"},"Call":10,"Output":{"Value":""},"Return":20}
// The reader also takes ordered events, which are paired by Id:
//   {"ClientId":0,"Kind":false,"Value":{"Op":1,"Key":"x","Value":"a"},"Id":0}
//
// Each program defines its own inputs and outputs. This reader knows the shapes of Porcupine's examples, ignores the
// case of names, and asks the user about everything else. An operation passes through record.ts (its times and client),
// input.ts and output.ts (its fields), stated.ts (what those say in the light of the whole file), the
// `Interpreter` (what it means), and to-history.ts (its events).
import {
  historyDocument,
  ignoredFunction,
  itemAt,
  lazyList,
  leftOutOf,
  meaningsByName,
  orMalformed,
  type Ambiguity,
  type Edn,
  type HistoryDocument,
  type LeftOut,
  type ReadOptions,
  type Source,
  type TextPlace,
} from "../../../history/index.js";
import { FormReader } from "../edn/forms.js";
import { countIgnored } from "../jepsen/counted.js";
import type { InterpreterOptions } from "../meaning/stated.js";
import { Interpreter } from "../meaning/understand.js";
import { parseInput } from "./input.js";
import { parseOutput } from "./output.js";
import { mapAsStage, isZero, FieldNames, recordOf, recordsOfEvents, type RecordedOperation } from "./record.js";
import { parsedOf, FileConventions, type ParsedOperation } from "./stated.js";
import { toHistory, type Interpreted } from "./to-history.js";
import { ambiguityOfLostEnd } from "../cut.js";

/** All operations of a file, taken apart but not yet interpreted. */
interface ParsedFile extends Pick<HistoryDocument, "torn" | "warnings"> {
  readonly operations: readonly ParsedOperation[];
  /** Whether the file has one event for each call and each return, instead of one record for each operation. */
  readonly hasEvents: boolean;
  /** Whether the file has lost its end. */
  readonly isCut: boolean;
  readonly leftOut: readonly LeftOut[];
}

/** One way to understand a file. */
interface Interpretation {
  readonly operations: readonly Interpreted[];
  /** The warnings about fields that no model judges, and any ambiguity that they cause. */
  readonly unjudged: { readonly warnings: readonly string[]; readonly ambiguities: readonly Ambiguity[] };
}

/** Throws MalformedHistory. */
export function readPorcupine(source: Source, options: ReadOptions): HistoryDocument {
  const file = parseFile(source, options);
  const conventions = new FileConventions(file.operations, options.writeAnswer === "result");
  const interpreterOptions: InterpreterOptions = {
    ...options,
    model: modelOf(file, options),
    failedCas: "unknown-reason",
    readAgain: (moreOptions) => readPorcupine(source, { ...options, ...moreOptions }),
  };

  // The strict interpretation demands the most of the system: a read without a value found none, and an operation with
  // the status "failed" did not happen.
  const strict = interpret(file, conventions, interpreterOptions, options.emptyRead ?? "absent", "fail");

  // Three things can leave the meaning open: a read without a value, the versions of puts, and the status "failed".
  const emptyRead = options.emptyRead === undefined ? conventions.firstEmptyRead : null;
  const versionOperations = versionsIn(file.operations, strict.operations);
  const failed = file.operations.find(
    ({ request, response }) => response.failedIn !== null && request.function !== "get",
  );
  const hasVersions = versionOperations.length > 0;
  const questions: Omit<Ambiguity, "other">[] = [];
  if (failed !== undefined) questions.push(ambiguityOfFailure(failed));
  if (emptyRead !== null || hasVersions) questions.push(ambiguityOf(emptyRead, hasVersions));
  if (questions.length === 0) return documentOf(file, strict, options);

  // The document gets the most lenient interpretation, and its ambiguity offers the strictest one as the second
  // reading. If the verdicts on these two agree, then so do the verdicts on all interpretations between them.
  const strictest = { ...strict, operations: [...strict.operations, ...versionOperations] };
  const ambiguity: Ambiguity = {
    problem: questions.map(({ problem }) => problem).join("; and "),
    choices: questions.flatMap(({ choices }) => choices),
    other: () => orMalformed(() => documentOf(file, strictest, options)),
  };
  const areOnlyVersionsOpen = emptyRead === null && failed === undefined;
  const lenient = areOnlyVersionsOpen
    ? strict
    : interpret(file, conventions, interpreterOptions, options.emptyRead ?? "failed", "info");
  const document = documentOf(file, lenient, options);
  return historyDocument(document, { ambiguities: [...document.ambiguities, ambiguity] });
}

/** Reads all operations, and takes their inputs and outputs apart. Those of ignored functions are left out. */
function parseFile(source: Source, options: ReadOptions): ParsedFile {
  const reader = new FormReader(source, "json");
  const names = new FieldNames(meaningsByName(options.fields));
  const functions = new Map(Object.entries(options.functions ?? {}));

  const hasForms = reader.next();
  const firstFields = names.fieldsOf(hasForms ? reader.form() : null);
  const hasEvents = firstFields.has("kind") && !firstFields.has("call");
  const forms = hasForms ? formsFrom(reader) : [];
  const records = hasEvents
    ? recordsOfEvents(forms, names)
    : mapAsStage(forms, ([form, place]) => recordOf(form, place, names));

  const ignored = countIgnored();
  const parse = (record: RecordedOperation): ParsedOperation | null => {
    const request = parseInput(record, names, functions);
    if (request.function !== ignoredFunction) return parsedOf(record, request, parseOutput(record, names));
    ignored.add(record.place.line);
    return null;
  };
  const operations = [...mapAsStage(records, parse)].filter((operation) => operation !== null);

  const { torn, isCut, warnings } = reader;
  return { operations, hasEvents, isCut, leftOut: [...ignored.leftOut(), ...leftOutOf(torn)], torn, warnings };
}

function hasAppends({ operations }: ParsedFile): boolean {
  return operations.some(({ request }) => request.function === "append");
}

function modelOf(file: ParsedFile, options: ReadOptions): string {
  return options.model ?? (hasAppends(file) ? "kv-append" : "cas-register");
}

/**
 * Decides what all operations mean. `emptyRead` is what a read without a value means, and `failed` is the outcome of an
 * operation whose status says only "failed".
 */
function interpret(
  { operations: parsed }: ParsedFile,
  conventions: FileConventions,
  options: InterpreterOptions,
  emptyRead: "absent" | "failed",
  failed: "fail" | "info",
): Interpretation {
  const stated = lazyList(parsed.length, (index) => conventions.statedOf(itemAt(parsed, index), emptyRead, failed));
  // `statedOf` throws for an output that is wrong. Such a mistake is reported before any answer that the interpreter
  // finds unclear, so this pass comes first.
  for (let index = 0; index < parsed.length; index++) stated.at(index);

  const interpreter = new Interpreter(stated, options);
  const operations: Interpreted[] = [];
  for (const [index, { record, request, response }] of parsed.entries()) {
    const meaning = interpreter.take(itemAt(stated, index));
    if (meaning === null) continue;
    operations.push({ record, function: request.function, key: request.key ?? null, error: response.error, meaning });
  }
  return { operations, unjudged: interpreter.finish() };
}

function documentOf(file: ParsedFile, { operations, unjudged }: Interpretation, options: ReadOptions): HistoryDocument {
  const defaultInitial = hasAppends(file) ? "" : null;
  const warnings = [...file.warnings, ...unjudged.warnings];
  if (isVersionDropped(file.operations)) warnings.push(versionsNotJudged);
  // Events stand in the order of time. A record holds a whole operation, and may stand after a read that has seen it.
  const hasLostRecords = file.isCut && !file.hasEvents;

  return historyDocument({
    kind: "history",
    format: "porcupine",
    header: null,
    model: modelOf(file, options),
    initial: options.initial === undefined ? defaultInitial : options.initial,
    reading: {
      keyed: operations.some(({ key }) => key !== null) ? "yes" : "no",
      clock: file.hasEvents ? "events" : "times",
      leftOut: file.leftOut,
    },
    ...toHistory(operations),
    torn: file.torn,
    ambiguities: hasLostRecords ? [ambiguityOfLostEnd, ...unjudged.ambiguities] : unjudged.ambiguities,
    warnings,
  });
}

/** Yields the reader's current form (its parsed JSON value) and all later ones, each with its line and column. */
function* formsFrom(reader: FormReader): Generator<readonly [Edn, TextPlace]> {
  do yield [reader.form(), reader.place];
  while (reader.next());
}

/** The question about an operation whose status says only "failed". */
function ambiguityOfFailure({ record, response }: ParsedOperation): Omit<Ambiguity, "other"> {
  const name = response.failedIn ?? "";
  return {
    problem: `line ${record.place.line}: "${name}" says that an operation failed, and the verdict depends on what that means: pass --field ${name}=success if it did not happen, or --field ${name}=error if it may have`,
    choices: [
      { when: "it did not happen", options: { fields: { [name]: "success" } } },
      { when: "it may have happened", options: { fields: { [name]: "error" } } },
    ],
  };
}

/** The question about reads without a value, or else about the versions of puts. */
function ambiguityOf(emptyRead: ParsedOperation | null, hasVersions: boolean): Omit<Ambiguity, "other"> {
  const versions = 'a put may need its "Version" to match, and by that rule the history is not valid';
  const ignoring = { when: "versions do not matter", options: { fields: { Version: "ignored" } } } as const;
  if (emptyRead === null)
    return { problem: `${versions}: pass --field Version=ignored to judge the values alone`, choices: [ignoring] };
  return {
    problem: `line ${emptyRead.record.place.line}: a read has no value, and the verdict depends on why: pass --empty-read absent if there was none, or --empty-read failed if the read failed`,
    choices: [
      { when: "there was no value", options: { emptyRead: "absent" } },
      { when: "the read failed", options: { emptyRead: "failed" } },
      ...(hasVersions ? [ignoring] : []),
    ],
  };
}

/** Whether the operation is a put that names the version that it replaces. */
const namesVersion = ({ request }: ParsedOperation): boolean =>
  request.function === "put" && typeof request.version === "number";
/** Whether the file has versions that cannot be judged, because no put names the one that it replaces. */
const isVersionDropped = (all: readonly ParsedOperation[]): boolean =>
  !all.some(namesVersion) && all.some(({ request, response }) => !isZero(request.version ?? response.version));
const versionsNotJudged = 'the field "Version" was not judged, because no put names the version that it replaces';

/**
 * If puts name the version that they replace, the versions of each key are a register of their own. Returns the
 * operations on those registers: a read for each get, and a cas to the next version for each put.
 */
function versionsIn(all: readonly ParsedOperation[], operations: readonly Interpreted[]): readonly Interpreted[] {
  if (!all.some(namesVersion)) return [];
  const parsed = new Map(all.map((operation) => [operation.record, operation]));
  // A key without a value has the version 0, which becomes null, the initial value of the register of versions.
  const asValue = (version: number): number | null => (version === 0 ? null : version);

  const versionOperations: Interpreted[] = [];
  for (const operation of operations) {
    const { request, response } = parsed.get(operation.record) ?? {};
    const { outcome } = operation.meaning;
    const key = ["version of", operation.key];

    if (operation.function === "get" && outcome === "ok" && typeof response?.version === "number") {
      const meaning = { input: null, outcome, output: asValue(response.version) };
      versionOperations.push({ ...operation, key, meaning });
    } else if (operation.function === "put" && outcome !== "fail" && typeof request?.version === "number") {
      const input = { expected: asValue(request.version), new: request.version + 1 };
      const meaning = { input, outcome, output: outcome === "ok" ? { status: "ok" } : null };
      versionOperations.push({ ...operation, key, function: "cas", meaning });
    }
  }
  return versionOperations;
}
