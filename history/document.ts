// The options for reading a history file, and the *document* that reading gives: the operations, together with what the
// reader assumed, guessed or left out, so that a verdict can say so.
import type { HeaderEvent, HistoryEvent } from "./event.js";
import type { FieldMeaning } from "./meaning/fields.js";
import type { MalformedHistory } from "./malformed.js";
import type { JsonValue, Operation } from "./operation.js";
import type { History } from "./table/history.js";

/**
 * The formats that Minos reads.
 * - `jsonl`: its own.
 * - `edn`: maps as in Jepsen's history.edn.
 * - `json`: the same maps as JSON, in a list or one per line.
 * - `jepsen-txt`: Jepsen's history.txt.
 * - `jepsen-log`: jepsen.log or Jepsen's console output.
 * - `porcupine`: Porcupine's operations as JSON.
 */
export const historyFormats = ["jsonl", "edn", "json", "jepsen-txt", "jepsen-log", "porcupine"] as const;
export type HistoryFormat = (typeof historyFormats)[number];

/**
 * The formats of transactions without a clock, which only `readTransactions` reads.
 * - `plume`: the lines `r(key,value,session,transaction)` of Plume, PolySI and AWDIT.
 * - `awdit`: the lines `r key value` of AWDIT's tests.
 * - `dbcop`: dbcop's history.bincode.
 * - `cobra`: a folder of Cobra's logs.
 */
export const sessionFormats = ["plume", "awdit", "dbcop", "cobra"] as const;
export type SessionFormat = (typeof sessionFormats)[number];

/** The values of the options `writeAnswer`, `order` and `emptyRead`, which `ReadOptions` explains. */
export const writeAnswers = ["written", "result", "token", "ignored"] as const;
export const eventOrders = ["lines", "times"] as const;
export const emptyReads = ["absent", "failed"] as const;

export interface ReadOptions {
  /** Default `auto`: detected from the text. */
  readonly format?: HistoryFormat | SessionFormat | "auto";
  /**
   * Whether each value of a Jepsen history is a pair `[key value]`, as with `jepsen.independent`. Default: detected
   * from the calls. If both meanings fit, the document's `reading.keyed` is `unclear`.
   */
  readonly keyed?: boolean;
  /**
   * The meaning of a cas that ends in `:fail` without an observed value.
   * - `mismatch`: its comparison failed, unless another reason is recorded.
   * - `unknown-reason`: it just did not happen.
   *
   * Default: `mismatch` in logs whose other failures have reasons, otherwise `unknown-reason`.
   */
  readonly failedCas?: "unknown-reason" | "mismatch";
  /**
   * What a write's completion means if its value differs from that of the call. Default: such a file is refused.
   * - `written`: the value that the write wrote.
   * - `result`: the old value of a register, the new value of a counter, or whether a set changed.
   *   For a lock or a queue: whether the operation succeeded, where nil, "" and numbers up to 0 say no.
   * - `token`: the fencing token of an acquire, which must rise.
   * - `ignored`: nothing that is judged, such as a revision.
   */
  readonly writeAnswer?: (typeof writeAnswers)[number];
  /** Whether the lines or the times give the order of Jepsen's events, if the two disagree. */
  readonly order?: (typeof eventOrders)[number];
  /** The meaning of a read of Porcupine that has no value, or `Ok: false`: the key was absent, or the read failed. */
  readonly emptyRead?: (typeof emptyReads)[number];
  /** The meanings of fields that Minos does not know, by name: `{Data: "value"}`. */
  readonly fields?: Readonly<Record<string, FieldMeaning>>;
  /** Minos' names for the functions of a file, by name or number: `{2: "delete"}`. "ignored" leaves one out. */
  readonly functions?: Readonly<Record<string, string>>;
  /** Overrides the model from the header or the format's default. */
  readonly model?: string;
  /** The value of every key before the first operation. Overrides the header's. */
  readonly initial?: JsonValue;
  /**
   * For `readTransactions` on Jepsen's registers: a file with Elle's `:transaction-order`, a map
   * from the :index of a completion to the version of the transaction's writes.
   */
  readonly transactionOrder?: string;
}

/** A last line that a crash cut short. Such a line is reported, but is not part of the history. */
export interface TornLine {
  readonly line: number;
  readonly text: string;
}

/** A line and a column, both counted from 1. */
export interface TextPlace {
  readonly line: number;
  readonly column: number;
}

/** Content of a file that is not part of its history. */
export interface LeftOut {
  /** The number of lines or operations. */
  readonly count: number;
  /** What was left out, as it follows the count in a message, such as `lines of other loggers`. */
  readonly why: string;
  /** The line of the first one, from 1, if it has a line. */
  readonly line: number | null;
}

/** What a verdict says of a torn line. */
export function leftOutOf(torn: Pick<TornLine, "line"> | null): readonly LeftOut[] {
  return torn === null ? [] : [{ count: 1, why: "line that was cut short", line: torn.line }];
}

/** How a file was interpreted, so that a verdict can state its assumptions. */
export interface Reading {
  /** Whether keys are judged separately. If `unclear`, the user must decide before judging. */
  readonly keyed: "yes" | "no" | "unclear";
  /**
   * The unit of event times, which messages use too.
   * - `times`: nanoseconds.
   * - `lines`: line numbers, from 1.
   * - `events`: positions in the file, from 1, if a line has several events.
   */
  readonly clock: "times" | "lines" | "events";
  readonly leftOut: readonly LeftOut[];
}

/** Says that a file can be read in two ways. A verdict on it holds only if both readings give that verdict. */
export interface Ambiguity<Document = HistoryDocument> {
  /** What is unclear, and the options that settle it. A sentence without a full stop. */
  readonly problem: string;
  /** The ways to settle the question. Each becomes the advice "give `options` if `when`", so `when` is a clause. */
  readonly choices: readonly { readonly when: string; readonly options: ReadOptions }[];
  /**
   * Reads the file in the second way. Absent if no model can judge the second meaning. A valid verdict on the first
   * reading then stands, and a violation becomes unknown.
   */
  readonly other?: () => Document | MalformedHistory;
}

/** A history that was read from a file. */
export interface HistoryDocument {
  readonly kind: "history";
  readonly format: HistoryFormat;
  /** The first line of a file in Minos' own format. Null for other formats. */
  readonly header: HeaderEvent | null;
  /** The name of the model by which to judge the history. */
  readonly model: string;
  readonly initial: JsonValue;
  readonly reading: Reading;
  /** The events and operations in their compact form, which stores columns of numbers and no object for each. */
  readonly packed: History;
  /**
   * `events` and `operations` are unpacked at their first use, and take much memory. Spreading a document unpacks both.
   */
  readonly events: readonly HistoryEvent[];
  readonly operations: readonly Operation[];
  /** The file's last line if a crash has cut it short, and otherwise null. */
  readonly torn: TornLine | null;
  /** Locates an event of `events` in the text. */
  readonly placeOf: (event: number) => TextPlace;
  /** The questions that the file leaves open. A verdict holds only if none of them changes it. */
  readonly ambiguities: readonly Ambiguity[];
  /** Whether the file is the history.edn of a run of Minos whose verdict was unknown or a violation. */
  readonly isRunNotValid?: boolean;
  /** What a reader guessed or left out, for people. */
  readonly warnings: readonly string[];
}

export type DocumentFields = Omit<HistoryDocument, "events" | "operations">;

/**
 * Makes a document from its fields, or a copy of a document in which `changes` replace some of them.
 * Properties are copied with their getters, so that `events` and `operations` are not unpacked.
 */
export function historyDocument(fields: DocumentFields, changes: Partial<DocumentFields> = {}): HistoryDocument {
  const packed = changes.packed ?? fields.packed;
  const lists = {
    get events() {
      return packed.eventList();
    },
    get operations() {
      return packed.operationList();
    },
  };

  const descriptors = [fields, changes, lists].map((part) => Object.getOwnPropertyDescriptors(part));
  return Object.defineProperties({}, Object.assign({}, ...descriptors)) as HistoryDocument;
}
