// The entry for other tools' histories of transactions. Such files can hold millions of transactions, so they are read
// into typed columns, without an object for each. Jepsen's files have events. The *session formats* of Plume, AWDIT,
// dbcop and Cobra only list the transactions of each client, without times.
import { readdirSync, statSync } from "node:fs";
import { join } from "node:path";
import { beginsAsJson, detectFormat, holdsSteps } from "./detect-format.js";
import {
  assertOptionsUsed,
  bytesOf,
  completeLinesOf,
  ednToJson,
  gunzipIfPacked,
  InputTooLarge,
  isVersion,
  leftOutOf,
  MalformedHistory,
  maxBytesOf,
  meaningsByName,
  memorySource,
  openSource,
  orMalformed,
  transactionModels,
  type ReadOptions,
  type Source,
  type Version,
} from "../../history/index.js";
import { FormReader } from "./edn/forms.js";
import { isCobraLog, isDbcop, readCobra, readDbcop } from "./transaction-files/binary.js";
import { JepsenReader } from "./transaction-files/jepsen.js";
import { Sessions } from "./transaction-files/sessions.js";
import { lineOfOpenNumber, readAwdit, readPlume } from "./transaction-files/text.js";
import { requireWriters } from "../transactions/history/ambiguities.js";
import { ambiguityOfLastLine } from "./cut.js";
import type { TransactionDocument, TransactionsRead } from "../transactions/history/document.js";

/** The format is detected from this many bytes at the start of a file. */
const headBytes = 1 << 16;
/** A file of Plume begins like `r(1,`, and one of AWDIT like `r 1 2`. */
const plumeStart = /^\s*[rw]\(\s*-?\d/;
const awditStart = /^[\s=-]*[rw][ \t]+\d+[ \t]+\d/;

/** The reader of each session format with a single file, and the value with which its registers begin. */
const sessionReaders = {
  plume: { read: readPlume, initial: 0 },
  awdit: { read: readAwdit, initial: null },
  dbcop: { read: readDbcop, initial: 0 },
} as const;

/**
 * Reads a recorded history of transactions. `from` is its bytes, the path of a file or of a folder with Cobra's logs,
 * or a source that is already open. While a large file is read, `onRead` gets the share that is done, from 0 to 1.
 *
 * Returns null if the history is of another kind, or is in Minos' own format: use `readHistory` for those. Returns a
 * MalformedHistory if the content is wrong. Throws InputTooLarge if the history does not fit in memory, and passes on
 * the errors of the file system.
 *
 * @example
 * ```ts
 * import { checkTransactions, MalformedHistory, readTransactions } from "minos-checker";
 *
 * const history = readTransactions("history.edn");
 * if (history === null) throw new Error("the file holds no transactions");
 * if (history instanceof MalformedHistory) throw history;
 * const result = await checkTransactions(history, { level: "snapshot-isolation" });
 * ```
 */
export function readTransactions(
  from: string | Uint8Array | Source,
  options: ReadOptions = {},
  onRead?: (share: number) => void,
): TransactionDocument | MalformedHistory | null {
  return orMalformed(() => {
    if (typeof from !== "string")
      return readSource("read" in from ? from : gunzipIfPacked(memorySource(from)), options);

    const onBytes = (bytes: number, size: number | null): void => onRead?.(bytes / (size ?? Infinity));
    if (!statSync(from).isDirectory()) return readSource(openSource(from, onBytes), options);

    if (!holdsCobraLogs(from)) return null;
    const logs = logsIn(from).map((name) => [name, openSource(join(from, name))] as const);
    return { format: "cobra", ...readSessions(options, null, (sessions) => readCobra(logs, sessions)) };
  });
}

/** Whether the folder is one history, with a log for each session. */
export function holdsCobraLogs(folder: string): boolean {
  return logsIn(folder).some((name) => {
    try {
      const path = join(folder, name);
      return statSync(path).isFile() && isCobraLog(bytesOf(openSource(path), 0, 64));
    } catch {
      // The reader of that file reports why it cannot be read.
      return false;
    }
  });
}

/** The names of a folder's logs. Shorter names come first, so that T2.log precedes T10.log. */
function logsIn(folder: string): readonly string[] {
  const names = readdirSync(folder).filter((name) => /\.log(?:\.gz)?$/.test(name));
  return names.sort().sort((left, right) => left.length - right.length);
}

function readSource(source: Source, options: ReadOptions): TransactionDocument | null {
  const format = options.format === undefined || options.format === "auto" ? formatOf(source) : options.format;

  if (format === "cobra")
    throw new MalformedHistory("a log of Cobra holds only one session: give the folder of all logs");
  if (format === "plume" || format === "awdit" || format === "dbcop") {
    const { read, initial } = sessionReaders[format];
    const readFrom = (part: Source) => readSessions(options, initial, (sessions) => read(part, sessions));
    const whole = readFrom(source);
    const line = format === "awdit" ? lineOfOpenNumber(source) : null;
    if (line === null) return { format, ...whole };

    const withoutLastLine = (): TransactionsRead => {
      const rest = readFrom(completeLinesOf(source));
      // The sessions stand one after another, so a cut may have taken the write that an earlier line has read.
      requireWriters(rest.history, `the transaction on line ${line}`);
      return { ...rest, leftOut: [...rest.leftOut, ...leftOutOf({ line })] };
    };
    return { format, ...whole, ambiguities: [ambiguityOfLastLine(line, () => orMalformed(withoutLastLine))] };
  }

  if (format !== "edn" && format !== "json") return null;
  // Only `readHistory` can sort events by time or rename functions, so such a file is left to it.
  if (options.order === "times" || Object.keys(options.functions ?? {}).length > 0) return null;
  const meanings = meaningsByName(options.fields);
  const model = transactionModels.find((name) => name === options.model);
  // If the user names a model, that model decides whether the file holds transactions. Otherwise the content decides.
  const holdsTransactions = options.model === undefined ? holdsSteps(source, format, meanings) : model !== undefined;
  if (!holdsTransactions) return null;

  assertOptionsUsed("transactions", options);
  const ranks = options.transactionOrder === undefined ? null : ranksIn(options.transactionOrder);
  const reader = new JepsenReader(source, format, { model, initial: options.initial }, ranks, options.order, meanings);
  return { format, ...reader.read() };
}

function formatOf(source: Source): ReadOptions["format"] | null {
  const head = bytesOf(source, 0, headBytes);
  const text = new TextDecoder().decode(head);
  if (isCobraLog(head)) return "cobra";
  if (isDbcop(head)) return "dbcop";
  if (plumeStart.test(text)) return "plume";
  if (awditStart.test(text)) return "awdit";
  const format = orMalformed(() => detectFormat(source));
  return format instanceof MalformedHistory ? null : format;
}

/**
 * Reads a history in a session format. `read` parses the file into the `Sessions` that it gets. `defaultInitial` is the
 * value with which registers begin in that format.
 */
function readSessions(
  options: ReadOptions,
  defaultInitial: 0 | null,
  read: (sessions: Sessions) => void,
): TransactionsRead {
  const { model = "rw-register", initial = defaultInitial } = options;
  if (model !== "rw-register")
    throw new MalformedHistory(`this format holds transactions of rw-register, not ${model}: leave out --model`);

  assertOptionsUsed("sessions", options);
  const sessions = new Sessions(initial);
  read(sessions);
  return sessions.finish();
}

/**
 * Reads the file of the option `transactionOrder`, such as `{3 100, 5 101}` or `{"3": 100, "5": 101}`. It maps the
 * :index of a transaction's completion to the version of its writes, which gives their order.
 */
function ranksIn(path: string): ReadonlyMap<number, Version> {
  try {
    const source = openSource(path);
    if (source.size > maxBytesOf.document) throw new InputTooLarge(maxBytesOf.document);

    const forms = new FormReader(source, beginsAsJson(bytesOf(source, 0, headBytes).toString()) ? "json" : "edn");
    const map = forms.next() ? forms.form() : null;
    const malformed = new MalformedHistory("expected one map from the :index of a completion to a number");
    if (map?.kind !== "map" || forms.next() || forms.isCut) throw malformed;

    return new Map(
      map.entries.map(([index, rank]) => {
        const digits = index.kind === "number" || index.kind === "string" ? String(index.value) : "";
        const version = ednToJson(rank);
        if (!/^\d+$/.test(digits) || !isVersion(version)) throw malformed;
        return [Number(digits), version];
      }),
    );
  } catch (error) {
    if (error instanceof InputTooLarge) error.message = `${path}: ${error.message}`;
    throw error instanceof MalformedHistory ? new MalformedHistory(`${path}: ${error.message}`) : error;
  }
}
