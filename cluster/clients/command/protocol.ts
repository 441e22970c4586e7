// Parses the answers of a client command (docs/clients.md), and words the errors for a client that breaks the protocol.
//
//   request   {"id":3,"f":"put","key":"k1","input":7}
//   answer    {"id":3,"ok":null}   or   {"id":3,"fail":"reason"}   or   {"id":3,"info":"reason"}
//
// An `ok` may come with a `session_token`, which the next request of the same session then has too.
import { brokenContract, type JsonValue } from "../../../history/index.js";
import { problemOfValues } from "./user-data.js";

/** A request without its id. `f` is the name of the function. */
export type Request = { readonly f: string; readonly [field: string]: JsonValue };

/** A well-formed answer. */
export type Answer =
  | { readonly kind: "ok"; readonly output: JsonValue; readonly sessionToken?: JsonValue | undefined }
  | { readonly kind: "fail" | "info"; readonly error: string };

/** What came in place of an answer. The request may or may not take effect. */
export interface Trouble {
  /** `mistake`: a line that breaks the protocol. `silence`: no line in time. `exit`: the process has ended. */
  readonly kind: "mistake" | "silence" | "exit";
  readonly error: string;
}

export type Reply = Answer | Trouble;

/** Returns what is wrong with the output of an `ok`, as a clause to follow "the client answered …, ", or null. */
export type OutputCheck = (output: JsonValue) => string | null;

/** The request that a process has not answered yet. */
export interface Asked {
  readonly id: number;
  readonly line: string;
  /** Absent if the output may have any form, and so is the user's own data. */
  readonly check?: OutputCheck | undefined;
}

/** A hint for the user, which ends messages about a client's mistakes. */
export const seeProtocol = "docs/clients.md describes what a client must read and answer";
/** The longest line that a client may write, in characters. */
export const maxLineLength = 16 * 2 ** 20;
/** How many characters of a client's line a message quotes by default. */
const maxShown = 120;
/** How many characters of the reason of a `fail` or `info` the history keeps. */
const maxReasonLength = 300;
/** The fields that carry an outcome. `unknown` is the name of `info` in version 1 of the protocol. */
const outcomes = ["ok", "fail", "info", "unknown"] as const;

/** Control characters, line separators, and the marks that change the direction of text. */
const unprintable = /[\p{Cc}\u2028-\u202E\u2066-\u2069]/gu;

/** Shortens a client's text to one line that is safe to print in a terminal. */
export function printable(text: string, max = maxShown): string {
  // The cut may split a surrogate pair. The round trip through a buffer turns such a half into a replacement character.
  const short = text.length <= max ? text : `${Buffer.from(text.slice(0, max)).toString()}…`;
  return short.replaceAll(unprintable, (control) =>
    /\s/.test(control) ? " " : `\\u${control.charCodeAt(0).toString(16).padStart(4, "0")}`,
  );
}

/**
 * The trouble for a line that the client should not have written. `problem` is a clause such as "which is not JSON".
 */
export function mistake(line: string, problem: string): Trouble {
  return { kind: "mistake", error: `${brokenContract.answered} \`${printable(line)}\`, ${problem}` };
}

const exampleAnswer = (id: number): string => `a line such as {"id":${id},"ok":…}`;

/** The trouble for a request that got no answer in time. */
export function silence({ id, line }: Asked, withinMs: number): Trouble {
  // Silence at the first request usually means that the client does not flush its output. A process that has answered
  // before does flush. If such a process is silent, it is probably stuck in a call to the system that has no time-out.
  const advice = id === 1 ? "Flush after each line" : "Give each call of the library the timeout_ms of open";
  const expected = `expected ${exampleAnswer(id)}. ${advice}`;
  return {
    kind: "silence",
    error: `${brokenContract.late} to \`${printable(line)}\` ${withinText(withinMs)}; ${expected}`,
  };
}

/** The error of an operation whose answer is overdue. A correct client can be late too, so it is no mistake. */
export const timedOut = (withinMs: number): string => `timed out: no answer ${withinText(withinMs)}`;

const withinText = (ms: number): string => `within ${Math.round(ms / 100) / 10} s`;

/** The trouble for a process that has ended. `errors` are the last lines of its standard error. */
export function exit(exitStatus: number | string, asked: Asked | null, errors: readonly string[]): Trouble {
  const cause = typeof exitStatus === "number" ? `code ${exitStatus}` : exitStatus;
  const when = asked === null ? "before the end of its input" : `without an answer to \`${printable(asked.line)}\``;
  // A verdict shortens long errors. If the process has said why it ended, that matters more than the form of an answer.
  const expected = asked === null || errors.length > 0 ? "" : `; expected ${exampleAnswer(asked.id)}`;
  const tail = errors.length === 0 ? "" : `. Its standard error ends with \`${errors.join(" | ")}\``;
  return {
    kind: "exit",
    error: `${brokenContract.exited} (${cause}) ${when}${expected}${tail}`,
  };
}

/** Reads a line of standard output. `asked` is null if no request is open. */
export function replyIn(line: string, asked: Asked | null): Reply {
  const fields = objectIn(line);
  if (typeof fields === "string") {
    const expected = asked === null ? "no line" : exampleAnswer(asked.id);
    return mistake(line, `which is not ${fields}; expected ${expected}. Write logs to standard error`);
  }

  if (asked === null) return mistake(line, "although no request was open; expected one line for each request");
  const request = `\`${printable(asked.line)}\``;
  if (fields["id"] !== asked.id) return mistake(line, `but the request was ${request}; expected "id":${asked.id}`);

  const [kind, ...furtherKinds] = outcomes.filter((name) => name in fields);
  if (kind === undefined || furtherKinds.length > 0)
    return mistake(line, `but the answer to ${request} needs exactly one of the fields "ok", "fail" and "info"`);

  const value = fields[kind] ?? null;
  if (kind === "ok") {
    const sessionToken = fields["session_token"];
    // An output with a known form repeats values that Minos has chosen. A huge number or a broken text in it is damage
    // by the system, which must reach the checker.
    const hasUserData = asked.check === undefined || sessionToken !== undefined;
    const problem = (hasUserData ? problemOfValues(line, fields) : null) ?? asked.check?.(value) ?? null;
    return problem === null ? { kind, output: value, sessionToken } : mistake(line, problem);
  }

  // Only a string is accepted as a reason. `"fail": false` may well mean success, and if Minos recorded that write as
  // failed, the checker would blame the system when its value is read.
  if (typeof value !== "string") return mistake(line, `but "${kind}" takes the reason as a string`);
  return { kind: kind === "fail" ? "fail" : "info", error: printable(value, maxReasonLength) };
}

/**
 * Parses a line as a JSON object. If that fails, returns the text "JSON" or "a JSON object", with which the caller
 * completes its message "which is not …".
 */
function objectIn(line: string): Readonly<Record<string, JsonValue>> | string {
  try {
    const value: unknown = JSON.parse(line);
    const isObject = typeof value === "object" && value !== null && !Array.isArray(value);
    return isObject ? (value as Record<string, JsonValue>) : "a JSON object";
  } catch {
    return "JSON";
  }
}
