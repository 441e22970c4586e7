// Maelstrom's protocol. Each line on a node's standard input and output is one message in JSON:
//
//   {"src":"c1","dest":"n0","body":{"type":"read","msg_id":1,"key":3}}
//
// This file has the types and error codes of messages, and helpers to parse and check them. Programs in other languages
// use integers of 64 bits, and Maelstrom tells 5 from 5.0. `JSON.parse` loses both, so the "exact" helpers keep each
// number as it was written.
//
// Source: doc/protocol.md in https://github.com/jepsen-io/maelstrom.
import type { NodeName } from "../../../cluster/index.js";
import type { JsonValue } from "../../../history/index.js";

export interface Message {
  readonly src: string;
  readonly dest: string;
  readonly body: Body;
}

/** Nodes may send each other any fields, so a reader checks those that it needs. */
export type Body = Readonly<Record<string, JsonValue | undefined>>;

export const errorCodes = {
  timeout: 0,
  "node-not-found": 1,
  "not-supported": 10,
  "temporarily-unavailable": 11,
  "malformed-request": 12,
  crash: 13,
  abort: 14,
  "key-does-not-exist": 20,
  "key-already-exists": 21,
  "precondition-failed": 22,
  "txn-conflict": 30,
} as const;
export type ErrorName = keyof typeof errorCodes;

const errorNames = new Map<unknown, string>(Object.entries(errorCodes).map(([name, code]) => [code, name]));
export const errorNameOf = (code: unknown): string | undefined => errorNames.get(code);

/** Whether an error code promises that nothing happened. A time-out, a crash and a program's own codes do not. */
export function isDefinite(code: unknown): boolean {
  const name = errorNameOf(code);
  return name !== undefined && name !== "timeout" && name !== "crash";
}

/** Whether a value is a JSON object, as opposed to a list or a scalar. */
export const isJsonObject = (value: unknown): value is Body =>
  typeof value === "object" && value !== null && !Array.isArray(value);

/** Parses a line, or says what it lacks. */
export function parseMessage(line: string): Message | "not-json" | "not-a-message" {
  let value: unknown;
  try {
    value = JSON.parse(line);
  } catch {
    return "not-json";
  }

  const isMessage =
    isJsonObject(value) &&
    typeof value["src"] === "string" &&
    typeof value["dest"] === "string" &&
    isJsonObject(value["body"]);
  return isMessage ? (value as Message) : "not-a-message";
}

/**
 * How deeply a message to a service or a client may be nested. The services walk a value by recursion, so a deeper one
 * could overflow the stack. A client's answer goes into the history, whose reader refuses more than 200 levels.
 */
export const maxLevels = { service: 1_000, client: 100 };

export function isDeeperThan(levels: number, value: unknown): boolean {
  if (typeof value !== "object" || value === null) return false;
  return levels === 0 || Object.values(value).some((inner) => isDeeperThan(levels - 1, inner));
}

/** Matches a text in which `JSON.parse` might change a number: it would round a 64-bit id, and turn 1.0 into 1. */
const mayLoseDigits = /\d{16}|\d[.eE]/;

/** A reviver that keeps the text of each number that JavaScript would write otherwise. */
const keepDigits = (_: string, value: unknown, { source }: { source?: string }): unknown =>
  typeof value === "number" && source !== undefined && source !== String(value) ? JSON.rawJSON(source) : value;

/** Parses JSON, with numbers that `exactText` writes back digit for digit. */
export const exactValue = (text: string): unknown =>
  mayLoseDigits.test(text) ? JSON.parse(text, keepDigits) : JSON.parse(text);

/** The body of a parsed line, with exact numbers. */
export const exactBody = (line: string, { body }: Message): Body =>
  mayLoseDigits.test(line) ? (exactValue(line) as Message).body : body;

/**
 * Finds in an exact value a whole number that is written as a float, such as 5.0. For Maelstrom that is not an integer,
 * and differs from 5.
 */
export function floatIn(value: unknown): string | undefined {
  if (JSON.isRawJSON(value)) {
    const isWrittenAsFloat = /[.eE]/.test(value.rawJSON);
    return isWrittenAsFloat && Number.isInteger(Number(value.rawJSON)) ? value.rawJSON : undefined;
  }
  if (typeof value !== "object" || value === null) return undefined;
  return Object.values(value).reduce<string | undefined>((found, inner) => found ?? floatIn(inner), undefined);
}

/**
 * Looks for a field of an object that Maelstrom would refuse, and returns a sentence about it. The field `idField` may
 * be left out, and must otherwise be an integer. Each other field must be in `allowed`.
 */
export function describeRefusedField(fields: object, allowed: readonly string[], idField: string): string | undefined {
  const name = Object.keys(fields).find((field) =>
    field === idField ? !Number.isInteger(Reflect.get(fields, idField)) : !allowed.includes(field),
  );

  if (name === undefined) return undefined;
  return name === idField
    ? `Its "${idField}" must be an integer, or be left out.`
    : `It must not have the field ${shortened(JSON.stringify(name))}.`;
}

/** Writes JSON, with the numbers of `exactValue` digit for digit. */
export const exactText = (value: unknown): string => JSON.stringify(value ?? null);

const sortFields = (_: string, value: unknown): unknown =>
  isJsonObject(value) && !JSON.isRawJSON(value)
    ? Object.fromEntries(Object.entries(value).toSorted(([one], [other]) => (one < other ? -1 : 1)))
    : value;

/** A text that is equal for equal values, whatever the order of their fields. */
export const identityOf = (value: unknown): string => JSON.stringify(value ?? null, sortFields);

const shownLength = 200;

/** Cuts a long text for a message. The result is a copy, because a slice would keep the whole text in memory. */
export const shortened = (text: string): string =>
  text.length <= shownLength ? text : `${Buffer.from(text.slice(0, shownLength)).toString()}…`;

/** What a program can do wrong, apart from giving wrong answers. */
export interface ProtocolMistake {
  readonly node: NodeName;
  /**
   * The kind of the mistake. `unknown-name` is a `src` or `dest` that does not exist, `wrong-id` a wrong `in_reply_to`,
   * and `no-setup` a missing reply to `init` or `topology`. Each kind ends the run, except `no-reply`: a correct node
   * may be unable to answer a request of the load.
   */
  readonly mistake:
    | "not-json"
    | "not-a-message"
    | "unknown-name"
    | "wrong-reply"
    | "wrong-id"
    | "no-setup"
    | "no-reply";
  /** The message for the user, which shows the wrong line and what was expected. */
  readonly message: string;
  /** The thread of the client whose request the mistake concerns, if any. */
  readonly thread: number | null;
  /** The type of that request. */
  readonly request: string | null;
}
