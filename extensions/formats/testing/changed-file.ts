// One case of the readers' property test: a small history in one format, with one change.
import { check, type Validity } from "../../../checker/index.js";
import { createRandom, type Random } from "../../../common/index.js";
import { readHistory } from "../read-history.js";
import type { JsonValue } from "../../../history/index.js";
import { judgeDocument } from "../../../plan/recorded/judge-document.js";
import {
  eventLayout,
  inJepsenFormat,
  jepsenLayout,
  nested,
  operationLayout,
  porcupineLayout,
  type Layout,
  type Row,
} from "./layouts.js";
import { isLinearizable, kinds, smallHistory, type Kind } from "./small-history.js";

interface Reader {
  readonly layout: Layout;
  /** The text of a file, or what a caller gives to `check`. */
  readonly write: (rows: readonly Row[], kind: Kind, hasPairs: boolean) => string | readonly object[];
  /** Columns have no names. */
  readonly isColumns?: true;
}

const models: Readonly<Record<Kind, string>> = {
  register: "cas-register",
  keyed: "cas-register",
  set: "set",
  counter: "counter",
  queue: "queue",
};
const lines = (texts: readonly string[]): string => texts.map((text) => `${text}\n`).join("");

/** Jepsen's independent tests write `[key value]`. */
function inPairs({ key, ...row }: Row): Row {
  return key === undefined || row["value"] === undefined ? row : { ...row, value: [key, row["value"]] };
}

const maps = (isEdn: boolean): Reader => ({
  layout: jepsenLayout("maps"),
  write: (rows, _, hasPairs) =>
    lines(
      (hasPairs ? rows.map(inPairs) : rows).map((row) => {
        const fields = Object.entries(row).map(
          ([name, value]) => `${isEdn ? `:${name}` : `"${name}":`} ${inJepsenFormat(name, value, isEdn)}`,
        );
        return `{${fields.join(", ")}}`;
      }),
    ),
});

const columns = (before: string): Reader => ({
  layout: jepsenLayout(before === "" ? "text" : "log"),
  isColumns: true,
  write: (rows) =>
    lines(
      rows.map(inPairs).map((row) => {
        const cells = ["process", "type", "f", "value", "error"].flatMap((name) =>
          row[name] === undefined ? [] : inJepsenFormat(name, row[name], true),
        );
        return before + cells.join("\t");
      }),
    ),
});

const header = (kind: Kind) => ({
  type: "header",
  format: "minos-history",
  version: 1,
  model: models[kind],
  initial: null,
  keyed: kind === "keyed",
  clock: { unit: "ns", origin: "run-start" },
  plan: "changed",
  run: "changed",
  build: null,
  concurrency: 3,
  startedAt: "2026-01-01T00:00:00.000Z",
});

export const readers = {
  edn: maps(true),
  json: maps(false),
  "jepsen-txt": columns(""),
  "jepsen-log": columns("INFO  jepsen.util - "),
  porcupine: { layout: porcupineLayout, write: (rows) => lines(rows.map((row) => JSON.stringify(nested(row)))) },
  jsonl: {
    layout: eventLayout,
    write: (rows, kind) => lines([header(kind), ...rows].map((row) => JSON.stringify(row))),
  },
  "check(events)": { layout: eventLayout, write: (rows) => rows },
  "check(operations)": { layout: operationLayout, write: (rows) => rows },
} as const satisfies Readonly<Record<string, Reader>>;

interface Changed {
  readonly how: string;
  readonly rows: readonly Row[];
  /**
   * What the rows say if each field is put back under its name. A field under another name has not lost its meaning.
   */
  readonly restored?: readonly Row[];
}

const without = (row: Row, name: string): Row =>
  Object.fromEntries(Object.entries(row).filter(([other]) => other !== name));

function change(random: Random, rows: readonly Row[], { isColumns }: Reader, hasPairs: boolean): Changed {
  const at = random.integer(0, rows.length - 1);
  const row = rows[at] ?? {};
  const name = random.pick(Object.keys(row).filter((field) => field !== "key" || !hasPairs));
  const value = row[name] ?? null;
  const group = name.slice(0, name.indexOf(".") + 1);
  const other = (at + random.integer(1, rows.length - 1)) % rows.length;
  const how = random.pick(
    isColumns ? ["retype", "drop", "move", "swap"] : ["rename", "move", "retype", "drop", "swap", "harmless"],
  );
  const said = `${how} ${name} of line ${at + 1}`;
  if (how === "swap") return { how: said, rows: rows.with(at, rows[other] ?? {}).with(other, row) };
  if (how === "drop") return { how: said, rows: rows.with(at, without(row, name)) };
  if (how === "retype") {
    const text = typeof value === "string" ? value.toUpperCase() : JSON.stringify(value);
    return { how: said, rows: rows.with(at, { ...row, [name]: random.pick<JsonValue>([text, [value], null, false]) }) };
  }
  const isEverywhere = random.chance(0.3);
  const edited = (edit: (one: Row) => Row) => rows.map((one) => (isEverywhere || one === row ? edit(one) : one));
  if (how === "harmless") {
    const extra =
      group +
      random.pick([
        "debug",
        "trace-id",
        "latency_ms",
        "server",
        "zone",
        ...(name.includes(".") || "f" in row ? ["node"] : []),
      ]);
    const values = extra.endsWith("zone") ? ["west"] : ["n1", "n2", 7, true];
    return { how: said, rows: edited((one) => ({ ...one, [extra]: random.pick<JsonValue>(values) })) };
  }
  const plain = name.slice(group.length);
  if (how === "move" && (group === "" || random.chance(0.3))) {
    const target = rows[other] ?? {};
    // A field goes to a line that can have it.
    const moved = name in target ? rows.with(other, { ...target, [name]: value }) : rows;
    return { how: said, rows: moved.with(at, without(row, name)) };
  }
  const to =
    how === "move"
      ? random.pick(["", group === "Input." ? "Output." : "Input."]) + plain
      : group +
        random.pick([
          `${plain}x`,
          `my_${plain}`,
          ...(isEverywhere && /key|time/i.test(name) ? [] : ["data", "result", "stuff"]),
        ]);
  const renamed = edited((one) => (one[name] === undefined ? one : { ...without(one, name), [to]: one[name] }));
  return { how: `${said} to ${to}`, rows: renamed, ...(to.endsWith("put.Value") ? {} : { restored: rows }) };
}

async function verdictOf(input: string | readonly object[], kind: Kind, isWhole: boolean): Promise<Validity> {
  if (typeof input !== "string") return (await check(input as never, models[kind])).valid;
  const asked = models[kind] === "cas-register" ? {} : { model: models[kind] };
  const document = readHistory(input, asked);
  if (document instanceof Error) return "unknown";
  if (isWhole) return judgeDocument(document, { asked, budget: { timeMs: 10_000 } }).verdict.valid;
  return (await check(document, document.model)).valid;
}

/** Returns the verdict on case `number`. Throws if it is wrong for some meaning of the changed file. */
export async function judgeChangedFile(name: keyof typeof readers, number: number): Promise<Validity> {
  const random = createRandom(20261226, `${name}/${number}`);
  const reader: Reader = readers[name];
  const kind = random.pick(kinds);
  const hasPairs = reader.isColumns ?? ((name === "edn" || name === "json") && random.chance(0.5));
  const steps = smallHistory(random, kind);
  const rows = reader.layout.rows(steps, random);
  const changed = change(random, rows, reader, hasPairs);
  const input = reader.write(changed.rows, kind, hasPairs);
  // The whole verdict of `minos check` takes ten times as long.
  const isWhole = number % 20 === 0;
  const wrong = (problem: string) =>
    new Error(
      `case ${number}, ${kind}, ${changed.how}: ${problem}\n${typeof input === "string" ? input : lines(input.map((row) => JSON.stringify(row)))}`,
    );
  const verdict = await verdictOf(input, kind, isWhole).catch((error: unknown) => {
    throw wrong(String(error));
  });
  if (changed.how.startsWith("harmless")) {
    const before = await verdictOf(reader.write(rows, kind, hasPairs), kind, isWhole);
    if (verdict !== before) throw wrong(`the verdict was ${before}, and is now ${verdict}`);
  }
  if (verdict === "unknown") return verdict;
  const meanings = reader.layout.meanings(changed.restored ?? changed.rows, kind);
  if (meanings.length === 0) throw wrong(`the verdict is ${verdict}, but the file has no meaning`);
  const refuted = meanings.find((meaning) => isLinearizable(kind, meaning) !== verdict);
  if (refuted !== undefined)
    throw wrong(`the verdict is ${verdict}, but the file can mean ${JSON.stringify(refuted.map(Object.values))}`);
  return verdict;
}
