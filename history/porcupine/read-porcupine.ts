// Reads Porcupine's operations as Go writes them in JSON, in a list or one per line:
// {"ClientId":0,"Input":{"Op":1,"Key":"x","Value":"a"},"Call":10,"Output":{"Value":""},"Return":20}
// The reader also takes ordered events, which are paired by Id:
//   {"ClientId":0,"Kind":false,"Value":{"Op":1,"Key":"x","Value":"a"},"Id":0}
//
// Each program defines its own inputs and outputs. This reader knows the shapes of Porcupine's examples, ignores the
// case of names, and asks the user about everything else. An operation passes through record.ts (its times and client),
// input.ts and output.ts (its fields), stated.ts (what those say in the light of the whole file), and the
// `Interpreter`.
import {
  historyDocument,
  type Ambiguity,
  type HistoryDocument,
  type ReadOptions,
  type TextPlace,
} from "../document.js";
import type { Edn } from "../edn/cells.js";
import { FormReader } from "../edn/forms.js";
import type { Timed } from "../event-shape.js";
import { createTimeConverter } from "../jepsen/clock.js";
import { countIgnored } from "../jepsen/counted.js";
import { createEventLocator } from "../jepsen/events.js";
import { numbersAbove } from "../jepsen/pairing.js";
import { MalformedHistory, orMalformed } from "../malformed.js";
import { meaningsByName } from "../meaning/fields.js";
import { ignoredFunction } from "../meaning/functions.js";
import type { Meaning } from "../meaning/stated.js";
import { Interpreter } from "../meaning/understand.js";
import type { JsonValue } from "../operation.js";
import { Pairing } from "../operations.js";
import { guardLimits } from "../read-file.js";
import type { Source } from "../source.js";
import { History } from "../table/history.js";
import { IntList } from "../table/int-list.js";
import { itemAt, lazySequence } from "../table/sequence.js";
import { parseInput } from "./input.js";
import { parseOutput } from "./output.js";
import { mapAsStage, isZero, FieldNames, recordOf, recordsOfEvents, type RecordedOperation } from "./record.js";
import { parsedOf, FileConventions, type ParsedOperation } from "./stated.js";

/** An operation whose meaning has been decided. */
interface Interpreted {
  readonly record: ParsedOperation["record"];
  readonly function: string;
  readonly key: JsonValue;
  readonly error: string | null;
  readonly meaning: Meaning;
}

/** Whether the beginning of a file looks like Porcupine's operations or events. */
export function isPorcupine(text: string): boolean {
  const begin = text.slice(0, 2000);
  const has = (name: string) => new RegExp(`"${name}"\\s*:`, "i").test(begin);
  return /^(?:\[\s*)?\{/.test(begin) && ((has("call") && has("return")) || (has("kind") && has("value") && has("id")));
}

/** Throws MalformedHistory. */
export function readPorcupine(source: Source, options: ReadOptions): HistoryDocument {
  const reader = new FormReader(source, "json");
  const names = new FieldNames(meaningsByName(options.fields));
  const functions = new Map(Object.entries(options.functions ?? {}));

  const hasForms = reader.next();
  const first = names.fieldsOf(hasForms ? reader.form() : null);
  const isEvents = first.has("kind") && !first.has("call");
  const forms = hasForms ? formsFrom(reader) : [];
  const records = isEvents
    ? recordsOfEvents(forms, names)
    : mapAsStage(forms, ([form, place]) => recordOf(form, place, names));

  const ignored = countIgnored();
  const parse = (record: RecordedOperation): ParsedOperation | null => {
    const request = parseInput(record, names, functions);
    if (request.function !== ignoredFunction) return parsedOf(record, request, parseOutput(record, names));
    ignored.add(record.place.line);
    return null;
  };
  const all = [...mapAsStage(records, parse)].filter((operation) => operation !== null);

  const { torn, warnings } = reader;
  const readAgain = (more: ReadOptions): HistoryDocument => readPorcupine(source, { ...options, ...more });
  const hasAppends = all.some(({ request }) => request.function === "append");
  const model = options.model ?? (hasAppends ? "kv-append" : "cas-register");
  const defaultInitial = hasAppends ? "" : null;
  const statements = new FileConventions(all, options.writeAnswer === "result");

  /** Decides what all operations mean, given what a read without a value means, and what the status "failed" does. */
  const interpret = (emptyRead: "absent" | "failed", failed: "fail" | "info") => {
    const stated = lazySequence(all.length, (index) => statements.statedOf(itemAt(all, index), emptyRead, failed));
    // A first pass finds the outputs that are wrong, which are reported before those that are only unclear.
    for (let index = 0; index < all.length; index++) stated.at(index);
    const interpreter = new Interpreter(stated, { ...options, model, failedCas: "unknown-reason", readAgain });
    const operations: Interpreted[] = [];
    for (const [index, { record, request, response }] of all.entries()) {
      const meaning = interpreter.take(itemAt(stated, index));
      if (meaning !== null)
        operations.push({
          record,
          function: request.function,
          key: request.key ?? null,
          error: response.error,
          meaning,
        });
    }
    return { operations, unjudged: interpreter.finish() };
  };

  const documentOf = ({ operations, unjudged }: ReturnType<typeof interpret>): HistoryDocument =>
    historyDocument({
      kind: "history",
      format: "porcupine",
      header: null,
      model,
      initial: options.initial === undefined ? defaultInitial : options.initial,
      reading: {
        keyed: operations.some(({ key }) => key !== null) ? "yes" : "no",
        clock: isEvents ? "events" : "times",
        leftOut: [
          ...ignored.leftOut(),
          ...(torn === null ? [] : [{ count: 1, why: "line that was cut short", line: torn.line }]),
        ],
      },
      ...toHistory(operations),
      torn,
      ...unjudged,
      warnings: [...warnings, ...unjudged.warnings, ...(isVersionDropped(all) ? [versionsNotJudged] : [])],
    });

  const strict = interpret(options.emptyRead ?? "absent", "fail");
  const emptyRead = options.emptyRead === undefined ? statements.firstEmptyRead : null;
  const versions = versionsIn(all, strict.operations);
  const failed = all.find(({ request, response }) => response.failedIn !== null && request.function !== "get");
  if (emptyRead === null && failed === undefined && versions.length === 0) return documentOf(strict);

  // The file has several readings. The document has the one that requires the least, and the ambiguity offers the one
  // that requires the most. If the verdicts on these two agree, so do those on all readings between them.
  const readStrictest = () =>
    orMalformed(() => documentOf({ ...strict, operations: [...strict.operations, ...versions] }));
  const ambiguities = [
    ...(failed === undefined ? [] : [ambiguityOfFailure(failed)]),
    ...(emptyRead === null && versions.length === 0 ? [] : [ambiguityOf(emptyRead, versions.length > 0)]),
  ];
  const problem = ambiguities.map((ambiguity) => ambiguity.problem).join("; and ");
  const ambiguity = { problem, choices: ambiguities.flatMap(({ choices }) => choices), other: readStrictest };
  const isStrict = emptyRead === null && failed === undefined;
  return historyDocument(documentOf(isStrict ? strict : interpret(options.emptyRead ?? "failed", "info")), {
    ambiguity,
  });
}

/** The current form and all later ones. */
function* formsFrom(reader: FormReader): Generator<readonly [Edn, TextPlace]> {
  do yield [reader.form(), reader.place];
  while (reader.next());
}

function ambiguityOfFailure({ record, response }: ParsedOperation): Omit<Ambiguity, "other"> {
  const name = response.failedIn ?? "";
  return {
    problem: `line ${record.place.line}: "${name}" says that an operation failed, and the verdict depends on what that means: say --field ${name}=success if it did not happen, or --field ${name}=error if it may have`,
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
    return { problem: `${versions}: say --field Version=ignored to judge the values alone`, choices: [ignoring] };
  return {
    problem: `line ${emptyRead.record.place.line}: a read has no value, and the verdict depends on why: say --empty-read absent if there was none, or --empty-read failed if the read failed`,
    choices: [
      { when: "there was no value", options: { emptyRead: "absent" } },
      { when: "the read failed", options: { emptyRead: "failed" } },
      ...(hasVersions ? [ignoring] : []),
    ],
  };
}

const namesVersion = ({ request }: ParsedOperation): boolean =>
  request.function === "put" && typeof request.version === "number";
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
  // A key without a value has the version 0.
  const asValue = (version: number): number | null => (version === 0 ? null : version);
  return operations.flatMap((operation): readonly Interpreted[] => {
    const { request, response } = parsed.get(operation.record) ?? {};
    const { outcome } = operation.meaning;
    const key = ["version of", operation.key];
    if (operation.function === "get" && outcome === "ok" && typeof response?.version === "number")
      return [{ ...operation, key, meaning: { input: null, outcome, output: asValue(response.version) } }];
    if (operation.function !== "put" || typeof request?.version !== "number" || outcome === "fail") return [];
    const input = { expected: asValue(request.version), new: request.version + 1 };
    return [
      {
        ...operation,
        key,
        function: "cas",
        meaning: { input, outcome, output: outcome === "ok" ? { status: "ok" } : null },
      },
    ];
  });
}

/** Packs the events in time order. Calls come first on ties, so touching intervals are concurrent. */
function toHistory(operations: readonly Interpreted[]) {
  const timeOf = createTimeConverter(
    operations.flatMap(({ record: { call, returned } }) => (returned === null ? [call] : [call, returned])),
  );
  if (timeOf === null)
    throw new MalformedHistory("the times lie more than 52 days of nanoseconds apart", operations[0]?.record.place);

  const nextProcess = numbersAbove(operations.map(({ record }) => record.client));
  const busyUntil = new Map<number, number>();
  const inOrder = operations
    .map((operation) => ({
      operation,
      from: timeOf(operation.record.call),
      to: operation.record.returned === null ? Infinity : timeOf(operation.record.returned),
      process: 0,
    }))
    .sort((left, right) => left.from - right.from);

  // Porcupine ignores the ids of clients, so a program may use one id for all. An id whose answered operations overlap
  // is no sequential client, and its operations get processes of their own.
  const sharedIds = new Set<number>();
  const answeredUntil = new Map<number, number>();
  for (const { operation, from, to } of inOrder) {
    const { client, returned } = operation.record;
    if (from < (answeredUntil.get(client) ?? -Infinity)) sharedIds.add(client);
    if (returned !== null && operation.meaning.outcome !== "info") answeredUntil.set(client, to);
  }

  const packed = new History();
  const lines = new IntList();
  const indents = new IntList();
  const placeOf = createEventLocator(lines, indents);
  const pairing = new Pairing(placeOf);
  const append = (event: Timed, { line, column }: TextPlace): void => {
    guardLimits();
    lines.push(line);
    indents.push(column - 1);
    pairing.take(event, packed.events.length);
    packed.append(event);
  };

  const ends = inOrder.filter(({ to }) => to < Infinity).sort((left, right) => left.to - right.to);
  let ended = 0;
  const endBefore = (time: number): void => {
    for (; ; ended++) {
      const next = ends[ended];
      if (next === undefined || next.to >= time) return;
      const { record, function: name, key, error, meaning } = next.operation;
      const { outcome: type, output } = meaning;
      const { to, process } = next;
      const end = { type, time: to, process, function: name, key, output };
      append(error === null ? end : { ...end, error }, record.place);
    }
  };

  for (const next of inOrder) {
    const { record, function: name, key, meaning } = next.operation;
    const { client, place } = record;
    const { from: time, to } = next;
    endBefore(time);
    const process = time > (busyUntil.get(client) ?? -Infinity) ? client : nextProcess(client);
    next.process = process;
    if (process === client) busyUntil.set(client, sharedIds.has(client) || meaning.outcome === "info" ? Infinity : to);
    append(
      { type: "invoke", time, process, thread: client, node: null, function: name, key, input: meaning.input },
      place,
    );
  }
  endBefore(Infinity);
  return { packed, placeOf };
}
