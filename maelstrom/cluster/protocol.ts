// Maelstrom's protocol: one JSON message on each line of the standard streams. Source:
// doc/protocol.md in https://github.com/jepsen-io/maelstrom.
import type { NodeName } from "../../cluster/index.js";
import { LosslessNumber, parse, stringify } from "lossless-json";
import type { JsonValue } from "../../history/index.js";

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

/** Whether the code promises that nothing happened. A program's own codes do not. */
export const isDefinite = (code: unknown): boolean => !["timeout", "crash", undefined].includes(errorNameOf(code));

export const isFields = (value: unknown): value is Body =>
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
    isFields(value) && typeof value["src"] === "string" && typeof value["dest"] === "string" && isFields(value["body"]);
  return isMessage ? (value as Message) : "not-a-message";
}

/** The services walk a value by recursion, and the reader of histories has a limit of 200. */
export const maxLevels = { service: 1_000, client: 100 };
export const isDeeperThan = (levels: number, value: unknown): boolean =>
  typeof value === "object" &&
  value !== null &&
  (levels === 0 || Object.values(value).some((inner) => isDeeperThan(levels - 1, inner)));

/** A double would round a 64-bit id, and would turn 1.0 into 1. */
const mayLoseDigits = /\d{16}|\d[.eE]/;
const exactNumber = (text: string): unknown =>
  String(Number(text)) === text ? Number(text) : new LosslessNumber(text);

/** Parses JSON, with numbers that `exactText` writes back digit for digit. */
export const exactValue = (text: string): unknown =>
  mayLoseDigits.test(text)
    ? parse(text, null, { parseNumber: exactNumber, onDuplicateKey: ({ newValue }) => newValue })
    : JSON.parse(text);

/** The body of a parsed line, with exact numbers. */
export const exactBody = (line: string, { body }: Message): Body =>
  mayLoseDigits.test(line) ? (exactValue(line) as Message).body : body;

/** A whole number that an exact value spells as a float, such as 5.0. For Maelstrom it is no integer, and differs from 5. */
export function floatIn(value: unknown): string | undefined {
  if (value instanceof LosslessNumber)
    return /[.eE]/.test(value.value) && Number.isInteger(Number(value.value)) ? value.value : undefined;
  if (typeof value !== "object" || value === null) return undefined;
  return Object.values(value).reduce<string | undefined>((found, inner) => found ?? floatIn(inner), undefined);
}

/** Names a field that Maelstrom refuses: one that is not `allowed`, or an optional `id` that is no integer. */
export function surplusIn(fields: object, allowed: readonly string[], id: string): string | undefined {
  const name = Object.keys(fields).find((one) =>
    one === id ? !Number.isInteger(Reflect.get(fields, id)) : !allowed.includes(one),
  );
  if (name === undefined) return undefined;
  return name === id
    ? `Its "${id}" must be an integer, or be left out.`
    : `It must not have the field ${shortened(JSON.stringify(name))}.`;
}

export const exactText = (value: unknown): string => stringify(value) ?? "null";

const sortFields = (_: string, value: unknown): unknown =>
  isFields(value) && !(value instanceof LosslessNumber)
    ? Object.fromEntries(Object.entries(value).toSorted(([one], [other]) => (one < other ? -1 : 1)))
    : value;

/** A text that is equal for equal values, whatever the order of their fields. */
export const identityOf = (value: unknown): string => stringify(value ?? null, sortFields) ?? "null";

const shownLength = 200;

/** The beginning of a text, as a copy: a slice would keep the whole text in memory. */
export const shortened = (text: string): string =>
  text.length <= shownLength ? text : `${Buffer.from(text.slice(0, shownLength)).toString()}…`;

/** What a program can do wrong, apart from giving wrong answers. */
export interface ProtocolMistake {
  readonly node: NodeName;
  /** All end the run, except `no-reply`: a correct node may be unable to answer a request. */
  readonly mistake:
    | "not-json"
    | "not-a-message"
    | "unknown-name"
    | "wrong-reply"
    | "wrong-id"
    | "no-setup"
    | "no-reply";
  /** Shows the line, and the message that was expected. */
  readonly message: string;
  /** The client's thread and the type of its request, if the mistake concerns one. */
  readonly thread: number | null;
  readonly request: string | null;
}
