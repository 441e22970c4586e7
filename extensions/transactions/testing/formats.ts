// Writes a sample in each format of transactions, as rows of fields that a test can change.
import { mkdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Random } from "../../../common/index.js";
import { readHistory } from "../../formats/read-history.js";
import type { JsonValue } from "../../../history/index.js";
import { readTransactions } from "../../formats/read-transactions.js";
import { microOperationOf, type Sample, type SampleAccess, type Transaction } from "./generate.js";
import * as meanings from "./meanings.js";
import type { Meaning, Row } from "./meanings.js";

export interface Format {
  /** Whether fields have names, and whether lists can be written. */
  readonly hasNames: boolean;
  readonly hasLists: boolean;
  rows(sample: Sample, random: Random): readonly Row[];
  /** What `checkTransactions` gets: a document, a reader's error or null, or a list. */
  read(rows: readonly Row[], folder: string): object | null;
  meanings(rows: readonly Row[]): readonly (Meaning | null)[];
}

const lines = (texts: readonly string[]): Buffer => Buffer.from(texts.map((text) => `${text}\n`).join(""));
/** As `minos check` does. */
const readFile = (file: Buffer) => readTransactions(file) ?? readHistory(file.toString());

function eventsOf({ isList, transactions }: Sample, random: Random, style: "maps" | "columns" | "own"): readonly Row[] {
  const hasCalls = style !== "maps" || random.chance(0.8);
  const hasTimes = style === "own" || (style === "maps" && random.chance(0.5));
  const hasIndex = style === "maps" && random.chance(0.3);
  const repeatsSteps = !hasCalls || (style !== "own" && random.chance(0.7));
  const events = transactions.flatMap(({ process, outcome, callNs, returnNs, steps }) => {
    const answered = steps.map((step) => microOperationOf(step, isList));
    const called = answered.map((step) => (step[0] === "r" ? ["r", step[1], null] : step));
    const end = {
      type: outcome,
      process,
      ...(outcome === "ok" ? { value: answered } : repeatsSteps && { value: called }),
    };
    return [
      ...(hasCalls ? [{ at: callNs, row: { type: "invoke", process, value: called } }] : []),
      { at: outcome === "info" ? callNs : returnNs, row: end },
    ];
  });
  return events
    .sort((one, other) => one.at - other.at)
    .map(({ row }, at) => ({
      ...row,
      ...(style !== "own" && { f: "txn" }),
      ...(hasTimes && { time: 1e9 * at }),
      ...(hasIndex && { index: at }),
    }));
}

/** A word is a keyword, and any other text stays a string. */
function edn(value: JsonValue): string {
  if (Array.isArray(value)) return `[${value.map(edn).join(" ")}]`;
  return value === null
    ? "nil"
    : typeof value === "string" && /^[a-z]+$/i.test(value)
      ? `:${value}`
      : JSON.stringify(value);
}

const jepsen = (style: "maps" | "columns", line: (row: Row) => string): Format => ({
  hasNames: style === "maps",
  hasLists: true,
  rows: (sample, random) => eventsOf(sample, random, style),
  read: (rows) => readFile(lines(rows.map(line))),
  meanings: meanings.meaningsOfEvents,
});

const columns = (row: Row): string =>
  ["process", "type", "f", "value"].flatMap((name) => (row[name] === undefined ? [] : edn(row[name]))).join("\t");

function ownEvent({ value = null, ...row }: Row): Row {
  const parts = row["type"] === "invoke" ? { thread: 0, node: null, input: value } : { output: value };
  return { function: "transaction", key: null, ...parts, ...row };
}

const header = {
  type: "header",
  format: "minos-history",
  version: 1,
  initial: null,
  keyed: false,
  clock: { unit: "ns", origin: "run-start" },
  plan: "changed",
  run: "changed",
  build: null,
  concurrency: 4,
  startedAt: "2026-01-01T00:00:00.000Z",
};

const own = (read: (events: readonly Row[]) => object): Format => ({
  hasNames: true,
  hasLists: true,
  rows: (sample, random) => eventsOf(sample, random, "own"),
  read: (rows) => read(rows.map(ownEvent)),
  meanings: meanings.meaningsOfEvents,
});

const sessionsOf = ({ transactions }: Sample) => [...Map.groupBy(transactions, ({ process }) => process).values()];
/** These formats have no indeterminate outcome, and some have no initial value to read. */
const cells = ({ isWrite, key, values: [value = 0] }: SampleAccess) => ({ action: isWrite ? "w" : "r", key, value });
const asText = (value: JsonValue): string => (typeof value === "string" ? value : JSON.stringify(value));

function plain(
  rows: Format["rows"],
  write: (rows: readonly Row[]) => Buffer,
  meaning: (file: Buffer) => Meaning | null,
): Format {
  return {
    hasNames: false,
    hasLists: false,
    rows,
    read: (all) => readTransactions(write(all)),
    meanings: (all) => [meaning(write(all))],
  };
}

/** A number has 64 bits. A flag and a letter have 8, and any other value is as long as its text. */
function bytesOf(rows: readonly Row[], isLittle: boolean): Buffer {
  const parts = rows.flatMap(Object.values).map((value: JsonValue) => {
    if (typeof value !== "number")
      return typeof value === "boolean" ? Buffer.of(Number(value)) : Buffer.from(asText(value));
    const bytes = Buffer.from(BigInt64Array.of(BigInt(value)).buffer);
    return isLittle ? bytes : bytes.swap64();
  });
  return Buffer.concat(parts);
}

function dbcopRows({ outcome, steps }: Transaction): readonly Row[] {
  const rows = steps.map((step) => ({ ...cells(step), action: step.isWrite, isDone: true }));
  return [{ steps: steps.length }, ...rows, { isCommitted: outcome !== "fail" }];
}

function cobraRows({ steps }: Transaction, id: number): readonly Row[] {
  const rows = steps.map(({ isWrite, key, values: [write = 0xbebeebee] }) =>
    isWrite ? { letter: "W", write, key, hash: write } : { letter: "R", writer: 0, write, key, hash: write },
  );
  return [{ letter: "S", id }, ...rows, { letter: "C", id }];
}

/** A row without fields ends a log. */
function cobraLogs(rows: readonly Row[]): readonly Buffer[] {
  const logs: Row[][] = [[]];
  for (const row of rows) {
    if (Object.keys(row).length === 0) logs.push([]);
    else logs.at(-1)?.push(row);
  }
  return logs.map((log) => bytesOf(log, false));
}

export const formats = {
  edn: jepsen(
    "maps",
    (row) =>
      `{${Object.entries(row)
        .map(([name, value]) => `:${name} ${edn(value)}`)
        .join(", ")}}`,
  ),
  json: jepsen("maps", (row) => JSON.stringify(row)),
  "jepsen-txt": jepsen("columns", columns),
  "jepsen-log": jepsen("columns", (row) => `INFO  jepsen.util - ${columns(row)}`),
  jsonl: own((events) => {
    const model = JSON.stringify(events).includes('"append"') ? "list-append" : "rw-register";
    return readHistory(lines([{ ...header, model }, ...events].map((event) => JSON.stringify(event))).toString());
  }),
  "checkTransactions(events)": own((events) => events),
  "checkTransactions(records)": {
    hasNames: true,
    hasLists: true,
    rows({ isList, transactions }, random) {
      const hasTimes = random.chance(0.6);
      return transactions.map(({ process, outcome, callNs, returnNs, steps }) => ({
        process,
        outcome,
        steps: steps.map((step) => microOperationOf(step, isList)),
        ...(hasTimes && { callNs, returnNs: outcome === "info" ? null : returnNs }),
      }));
    },
    read: (rows) => rows,
    meanings: (rows) => [meanings.meaningOfRecords(rows)],
  },
  plume: plain(
    ({ transactions }) =>
      transactions.flatMap(({ process, outcome, steps }, name) =>
        steps.map((step) => ({ ...cells(step), process, name: outcome === "fail" ? -1 : name })),
      ),
    (rows) =>
      lines(rows.map(({ action = "", ...rest }) => `${asText(action)}(${Object.values(rest).map(asText).join()})`)),
    meanings.meaningOfPlume,
  ),
  awdit: plain(
    (sample) =>
      sessionsOf(sample).flatMap((session) => [
        ...session.flatMap(({ steps }) => [
          ...steps.filter(({ values }) => values.length > 0).map(cells),
          { end: "---" },
        ]),
        { end: "===" },
      ]),
    (rows) => lines(rows.map((row) => Object.values(row).map(asText).join(" "))),
    meanings.meaningOfAwdit,
  ),
  dbcop: plain(
    (sample) => [
      { sessions: sessionsOf(sample).length },
      ...sessionsOf(sample).flatMap((session) => [{ transactions: session.length }, ...session.flatMap(dbcopRows)]),
    ],
    (rows) => bytesOf([...[0, 1, 1, 1, 1, 0, 0, 0].map((parameter) => ({ parameter })), ...rows], true),
    meanings.meaningOfDbcop,
  ),
  cobra: {
    hasNames: false,
    hasLists: false,
    rows: (sample) => sessionsOf(sample).flatMap((session) => [...session.flatMap(cobraRows), {}]),
    read(rows, folder) {
      rmSync(folder, { recursive: true });
      mkdirSync(folder);
      for (const [at, log] of cobraLogs(rows).entries()) writeFileSync(join(folder, `T${at}.log`), log);
      return readTransactions(folder);
    },
    meanings: (rows) => [meanings.meaningOfCobra(cobraLogs(rows))],
  },
} as const satisfies Readonly<Record<string, Format>>;
