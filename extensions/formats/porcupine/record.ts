// Reads the outer part of an operation in Porcupine's format: its client, its times, and its input and output as forms,
// which are parsed JSON values (see edn/cells.ts).
//
// The reader removes each field that it uses from a map of `Fields`. Whatever is left in the end must be harmless,
// which stated.ts checks.
import {
  ednToJson,
  fieldAdvice,
  guardLimits,
  MalformedHistory,
  orMalformed,
  plainName,
  printEdn,
  wordsOf,
  type Edn,
  type FieldMeaning,
  type JsonValue,
  type TextPlace,
} from "../../../history/index.js";
import { excerptOf } from "../jepsen/entry.js";

export interface Field {
  /** The name as the file spells it. */
  readonly name: string;
  readonly form: Edn;
}

/** The fields of an object, by their plain names (see `plainName`), or by the meanings that the user gave them. */
export type Fields = Map<string, Field>;

/** One operation as the file records it. */
export interface RecordedOperation {
  readonly place: TextPlace;
  /** Null if the operation has no "ClientId" that is an integer. */
  readonly client: number | null;
  /** The time of the call. */
  readonly call: bigint;
  /** The time of the return, or null if the operation never returned. */
  readonly returned: bigint | null;
  readonly input: Edn;
  /** Null if the record has no output, which differs from an output that is JSON's null. */
  readonly output: Edn | null;
  /** All other fields of the record. */
  readonly others: Fields;
}

/** Indexes the fields of objects by their plain names, and applies the user's `--field` options. */
export class FieldNames {
  /** A cache of plain names. */
  readonly #plain = new Map<string, string>();

  constructor(private readonly meanings: ReadonlyMap<string, FieldMeaning>) {}

  /** An object's fields. Other forms have none. */
  fieldsOf(form: Edn | null): Fields {
    const fields: Fields = new Map();
    if (form?.kind !== "map") return fields;
    for (const [key, value] of form.entries) {
      const name = key.kind === "string" ? key.value : "";
      const plain = this.#plainOf(name);
      const meaning = this.meanings.get(plain);
      if (meaning === undefined ? !fields.has(plain) : meaning !== "ignored")
        fields.set(meaning ?? plain, { name, form: value });
      // Go reads "Value" and "value" as the same field, so a file with both is unclear. The second one is kept under
      // another name, for which stated.ts refuses the file unless the field's value is zero.
      else if (meaning === undefined && !this.meanings.has(plainName(fields.get(plain)?.name ?? "")))
        fields.set(`${plain} again`, { name, form: value });
    }
    return fields;
  }

  #plainOf(name: string): string {
    const plain = this.#plain.get(name) ?? plainName(name);
    if (this.#plain.size < 1000) this.#plain.set(name, plain);
    return plain;
  }
}

/** Removes the first of these fields, and returns its form. */
export function take(fields: Fields, ...names: readonly string[]): Edn | null {
  for (const name of names) {
    const found = fields.get(name);
    if (found !== undefined && fields.delete(name)) return found.form;
  }
  return null;
}

/**
 * Whether a value is one of Go's zero values. Go writes every field of a struct, even one that a program has not set.
 */
export function isZero(value: JsonValue | undefined): boolean {
  return value === undefined || value === null || value === "" || value === 0 || value === false;
}

export const jsonOf = (form: Edn | null): JsonValue | undefined => (form === null ? undefined : ednToJson(form));

/** Reads one operation. Throws MalformedHistory. */
export function recordOf(form: Edn, place: TextPlace, names: FieldNames): RecordedOperation {
  const others = names.fieldsOf(form);
  const input = take(others, "input");
  const output = take(others, "output");
  const start = take(others, "call");
  const call = integerIn(start);
  const end = take(others, "return");
  const returned = integerIn(end);
  const client = clientIn(others);
  if (input !== null && (start === null || end === null)) refuseTimesUnderOtherNames(others, start, end, place);

  // An operation never returned if its "Return" is null, or if it has neither a "Return" nor an output.
  const isOpen = end === null ? output === null || output.kind === "nil" : end.kind === "nil";
  if (input === null || call === null || (returned === null && !isOpen))
    throw new MalformedHistory(
      `expected {"ClientId":…,"Input":…,"Call":…,"Output":…,"Return":…} with integers as times, found ${excerptOf(form)}`,
      place,
    );
  if (returned !== null && returned < call)
    throw new MalformedHistory(`it returns at ${returned}, before its call at ${call}`, place);

  // For an operation that got no answer, programs write a huge time such as math.MaxInt64. It counts as no return.
  const returnTime = returned !== null && returned < 2n ** 62n ? returned : null;
  return { place, client, call, returned: returnTime, input, output, others };
}

/**
 * Refuses an operation that lacks "Call" or "Return" and has another number, which may be that time. Minos does not
 * guess, because a wrong time can hide a violation or make one up. But the message suggests the likeliest option.
 */
function refuseTimesUnderOtherNames(others: Fields, start: Edn | null, end: Edn | null, place: TextPlace): void {
  const numbers = [...others.values()].filter((field) => field.form.kind === "number");
  const missing = (["call", "return"] as const).filter((meaning) => (meaning === "call" ? start : end) === null);
  if (numbers.length === 0) return;

  const fieldFor = (meaning: "call" | "return"): string => {
    const named = numbers.find(({ name }) => wordsOf(name).some((word) => wordsOfTimes[meaning].test(word)));
    const only = numbers.length === 1 && missing.length === 1 ? numbers[0] : undefined;
    return (named ?? only)?.name ?? "NAME";
  };
  const lacked = missing.map((meaning) => (meaning === "call" ? '"Call"' : '"Return"')).join(" and no ");
  const present = numbers.map(({ name }) => `"${name}"`).join(", ");
  const options = missing.map((meaning) => `--field ${fieldFor(meaning)}=${meaning}`).join(" ");
  const otherwise = start === null ? "" : ', or write "Return": null if it never returned';
  const times = missing.length === 1 ? "that time" : "those times";
  throw new MalformedHistory(
    `this operation has no ${lacked}, but ${present}: pass ${options} to name ${times}${otherwise}`,
    place,
  );
}

/** The words by which programs name the two times of an operation, as in "start_ns" and "ReturnTime". */
const wordsOfTimes = {
  call: /^(?:call|start|beg[ia]n|invo[kc]|sent|req)/,
  return: /^(?:ret|end|finish|complet|resp|done|stop)/,
};

/**
 * Reads Porcupine's other format, which has one event for each call and each return, and pairs the events by their
 * "Id". The time of an event is its position in the file, from 1. Throws MalformedHistory.
 */
export function recordsOfEvents(
  forms: Iterable<readonly [Edn, TextPlace]>,
  names: FieldNames,
): Iterable<RecordedOperation> {
  const records = new Map<string, RecordedOperation>();
  // The latest timestamp that an event has had. Timestamps are not used as times, but they must agree with the order.
  let latestStamp = -Infinity;
  let time = 0n;
  /** Takes the next event: a call begins a record, and a return completes the record with the same "Id". */
  const pair = ([form, place]: readonly [Edn, TextPlace]): void => {
    const others = names.fieldsOf(form);
    const id = take(others, "id");
    const kind = excerptOf(take(others, "kind"));
    const value = take(others, "value");
    const client = clientIn(others);
    const isReturn = /^(?:true|1|"return.*)$/i.test(kind);
    if (id === null || (!isReturn && (value === null || !/^(?:false|0|"(?:call|invoke).*)$/i.test(kind))))
      throw new MalformedHistory(`expected {"ClientId":…,"Kind":…,"Value":…,"Id":…}, found ${excerptOf(form)}`, place);

    const stamp = others.get("time") ?? others.get("timestamp") ?? others.get("ts");
    if (stamp?.form.kind === "number") {
      if (Number(printEdn(stamp.form)) < latestStamp)
        throw new MalformedHistory(
          `"${stamp.name}" runs backwards: sort the events by it, or ${fieldAdvice(stamp.name)}`,
          place,
        );
      latestStamp = Number(printEdn(stamp.form));
    }

    const known = records.get(excerptOf(id));
    time += 1n;
    if (isReturn && known?.returned === null)
      records.set(excerptOf(id), {
        ...known,
        returned: time,
        output: value,
        others: new Map([...known.others, ...others]),
      });
    else if (!isReturn && known === undefined && value !== null)
      records.set(excerptOf(id), { place, client, call: time, returned: null, input: value, output: null, others });
    else
      throw new MalformedHistory(
        `the "Id" ${excerptOf(id)} must belong to one call, and to at most one later return`,
        place,
      );
  };

  // `mapAsStage` is lazy, so `Array.from` is what runs `pair` on each event.
  Array.from(mapAsStage(forms, pair));
  return records.values();
}

/**
 * Maps items one by one, as one stage of a pipeline of generators. If `map` throws MalformedHistory, the remaining
 * items are still read from the earlier stage before that error is thrown. So if the earlier stage finds a mistake
 * further down in the file, such as one of syntax, that more basic mistake is the one that is reported.
 */
export function* mapAsStage<Item, Result>(items: Iterable<Item>, map: (item: Item) => Result): Generator<Result> {
  let result: Result | MalformedHistory | undefined;
  for (const item of items) {
    guardLimits();
    if (result instanceof MalformedHistory) continue;
    result = orMalformed(() => map(item));
    if (!(result instanceof MalformedHistory)) yield result;
  }
  if (result instanceof MalformedHistory) throw result;
}

function clientIn(fields: Fields): number | null {
  const client = take(fields, "clientid");
  return client?.kind === "number" && Number.isSafeInteger(client.value) ? client.value : null;
}

function integerIn(form: Edn | null): bigint | null {
  return form?.kind === "number" && /^-?\d+$/.test(printEdn(form)) ? BigInt(printEdn(form)) : null;
}
