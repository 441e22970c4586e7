// The lines of the protocol, and the sentences for a client that breaks it.
import { brokenContract, type JsonValue } from "../../../history/index.js";

/** A request without its id. */
export type Request = { readonly f: string; readonly [field: string]: JsonValue };

export type Answer =
  | { readonly kind: "ok"; readonly output: JsonValue }
  | { readonly kind: "fail" | "unknown"; readonly error: string };

/** What came in place of an answer. The request may or may not take effect. */
export interface Trouble {
  readonly kind: "mistake" | "silence" | "exit";
  readonly error: string;
}

export type Reply = Answer | Trouble;

/** The request that a process has not answered yet. */
export interface Asked {
  readonly id: number;
  readonly line: string;
}

export const seeProtocol = "docs/clients.md has the protocol";
export const maxLineLength = 16 * 2 ** 20;
const maxShown = 120;
const maxReasonLength = 300;
const outcomes = ["ok", "fail", "unknown"] as const;

/** One short line that cannot control a terminal. */
export function shown(text: string, max = maxShown): string {
  // The cut may split a surrogate pair, which the buffer repairs.
  const short = text.length <= max ? text : `${Buffer.from(text.slice(0, max)).toString()}…`;
  return short.replaceAll(/[\p{Cc}\u2028-\u202E\u2066-\u2069]/gu, (control) =>
    /\s/.test(control) ? " " : `\\u${control.charCodeAt(0).toString(16).padStart(4, "0")}`,
  );
}

/** A line that the client should not have written. `what` follows it in the sentence. */
export function mistake(line: string, what: string): Trouble {
  return { kind: "mistake", error: `${brokenContract.answered} \`${shown(line)}\`, ${what}` };
}

const defaultAnswer = (id: number): string => `a line such as {"id":${id},"ok":…}`;

export function silence({ id, line }: Asked, withinMs: number): Trouble {
  // A process that has answered before does flush.
  const advice = id === 1 ? "Flush after each line" : "Give each call of the library the timeout_ms of open";
  const expected = `expected ${defaultAnswer(id)}. ${advice}`;
  return { kind: "silence", error: `${brokenContract.late} to \`${shown(line)}\` ${inTime(withinMs)}; ${expected}` };
}

/** The error of an operation whose answer is overdue. A correct client can be late too, so it is no mistake. */
export const timedOut = (withinMs: number): string => `timed out: no answer ${inTime(withinMs)}`;

const inTime = (ms: number): string => `within ${Math.round(ms / 100) / 10} s`;

/** `errors` are the last lines of its standard error. */
export function exit(how: number | string, asked: Asked | null, errors: readonly string[]): Trouble {
  const when = asked === null ? "before the end of its input" : `without an answer to \`${shown(asked.line)}\``;
  const expected = asked === null ? "" : `; expected ${defaultAnswer(asked.id)}`;
  const tail = errors.length === 0 ? "" : `. Its standard error ends with \`${errors.join(" | ")}\``;
  return {
    kind: "exit",
    error: `${brokenContract.exited} (${typeof how === "number" ? `code ${how}` : how}) ${when}${expected}${tail}`,
  };
}

/** Reads a line of standard output. `asked` is null if no request is open. */
export function replyIn(line: string, asked: Asked | null): Reply {
  const fields = objectIn(line);
  if (typeof fields === "string") {
    const expected = asked === null ? "no line" : defaultAnswer(asked.id);
    return mistake(line, `which is not ${fields}; expected ${expected}. Write logs to standard error`);
  }
  if (asked === null) return mistake(line, "although no request was open; expected one line for each request");
  const request = `\`${shown(asked.line)}\``;
  if (fields["id"] !== asked.id) return mistake(line, `but the request was ${request}; expected "id":${asked.id}`);
  const [kind, ...more] = outcomes.filter((name) => name in fields);
  if (kind === undefined || more.length > 0)
    return mistake(line, `but the answer to ${request} needs exactly one of the fields "ok", "fail" and "unknown"`);
  const value = fields[kind] ?? null;
  if (kind === "ok") return { kind, output: value };
  // `"fail": false` may well mean success, and a write that counts as failed would accuse the system.
  if (typeof value !== "string") return mistake(line, `but "${kind}" takes the reason as a string`);
  return { kind, error: shown(value, maxReasonLength) };
}

/** The object in a line, or what the line is not. */
function objectIn(line: string): Readonly<Record<string, JsonValue>> | string {
  try {
    const value: unknown = JSON.parse(line);
    const isObject = typeof value === "object" && value !== null && !Array.isArray(value);
    return isObject ? (value as Record<string, JsonValue>) : "a JSON object";
  } catch {
    return "JSON";
  }
}
