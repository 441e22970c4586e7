// The protocol of Redis and Valkey, RESP 2 and 3.
//
// A kind is a command with the fixed words of its first key, such as "BRPOP jobs" or "HSET job:?". A script is told from
// others by the start of its hash, and is shown by its keys. All commands from MULTI to EXEC are one request, because they take effect together.
import { createHash } from "node:crypto";
import {
  ignored,
  login,
  LostPlace,
  nameWithoutValues,
  type Decoder,
  type Frame,
  type Message,
  type Protocol,
} from "./protocol.js";
import { RedisRefusals } from "./redis-errors.js";
import { ValueReader, type Value } from "./resp.js";

/** The commands that set a connection up. They may hold a password, so their kind has none of their arguments. */
const loginCommands: ReadonlySet<string> = new Set(["AUTH", "HELLO", "CLIENT", "SELECT"]);
const maxNamedCommands = 8;
const maxShownKeys = 8;
const maxValues = 1_024;

const isScript = (command: string): boolean => /^(?:EVAL|FCALL)/.test(command);

/** Matches the values that an application may write into the text of a script: the number in a key such as 'job:17', and an id. */
const valueInScript = /(?<=["'][\w:]{0,60}[a-z]:)\d[\da-f-]*(?=["':])|\b1[1-4]\d{8}\b/g;

function kindOfScript(command: string, [script = "", keyCount = "0", firstKey = ""]: readonly string[]): string {
  // A library sends a script's text once, and from then on its hash. Both are the same kind.
  const hash = command.includes("SHA")
    ? script
    : createHash("sha1").update(script.replaceAll(valueInScript, "?"), "latin1").digest("hex");
  return `EVAL ${hash.slice(0, 7)} ${keyCount === "0" ? "" : nameWithoutValues(firstKey)}`.trim();
}

/** Shows a script by its keys, as in "EVAL bull:mails:{wait, active, ?:lock}". Returns undefined if it has none. */
function shownScript([, keyCount, ...rest]: readonly string[]): string | undefined {
  const keys = [...new Set(rest.slice(0, Math.min(Number(keyCount), maxValues)).map(nameWithoutValues))];
  const [first] = keys;
  if (first === undefined) return undefined;
  if (keys.length === 1) return `EVAL ${first}`;

  const prefixes = Array.from(first.matchAll(/:/g), ({ index }) => first.slice(0, index + 1));
  const prefix = prefixes.findLast((start) => keys.every((key) => key.startsWith(start))) ?? "";
  const names = keys.slice(0, maxShownKeys).map((key) => key.slice(prefix.length));
  return `EVAL ${prefix}{${names.join(", ")}${keys.length > maxShownKeys ? ", …" : ""}}`;
}

/** A word names the number that follows it, as the field of a hash or the key of a list does. */
const withNames = (items: readonly string[]): readonly string[] =>
  items.map((item, index) => {
    const name = /^\d+$/.test(item)
      ? /(?<![a-z\d-])[a-z_]{2,}$/i.exec(items[index - 1]?.slice(-32) ?? "")?.[0]
      : undefined;
    return name === undefined ? item : `${name}=${item}`;
  });

/** The outer items of a reply come first, so that their positions do not depend on the lengths of the lists between them. */
function valuesOfReply(reply: Value): readonly string[] {
  const values = reply.items.length === 0 && !"+-".includes(reply.type) ? [reply.text] : [];
  const lists = [reply];
  for (const { items } of lists) {
    if (values.length >= maxValues) break;

    const texts = items.slice(0, maxValues).map(({ text }) => text);
    lists.push(...items.slice(0, maxValues).filter((item) => item.items.length > 0));
    if (texts.length > 0 && texts.every((text) => /^\d+$/.test(text))) values.push(texts.join());
    else values.push(...withNames(texts));
  }
  return values;
}

function kindOf(command: string, args: readonly string[]): string {
  if (loginCommands.has(command)) return login;
  if (command === "PING" || command === "ECHO") return command;
  if (command.startsWith("EVAL")) return kindOfScript(command, args);

  const key = command.startsWith("XREAD") ? args[args.findIndex((word) => /^streams$/i.test(word)) + 1] : args[0];
  return `${command} ${nameWithoutValues(key ?? "")}`.trim();
}

function summaryOf({ type, text, isEmpty }: Value): string {
  if (type === "-") return `error ${/^[A-Z]*/.exec(text)?.[0]}`.trim();
  if (type === ":") return text.length === 1 ? text : "a number";
  if (type === "+") return "ok";
  return isEmpty ? "nothing" : "a value";
}

class RedisDecoder implements Decoder {
  readonly #commands = new ValueReader();
  readonly #replies = new ValueReader();
  readonly #refusals = new RedisRefusals();
  /** The kinds of the commands since MULTI, each with how it is shown, or null outside of a transaction. */
  #queued: Map<string, string> | null = null;
  /** For each unanswered command, whether its reply ends a request. */
  readonly #endsRequest: boolean[] = [];
  #hasSubscribed = false;
  /** In RESP 2, a message looks like any other list. It can come only while the server confirms some subscription. */
  #getsMessagesAsLists = false;

  caller(bytes: Buffer): Frame | null {
    const value = this.#commands.read(bytes);
    if (value === null) return null;

    const [command = "", ...args] = value.items.map(({ text }) => text);
    const message = this.#requestOf(command.toUpperCase(), args);
    const refusals = this.#refusals.of(command.toUpperCase(), args, value.end);
    // A connection with subscriptions may get messages that look like replies.
    const isRefusable = message?.type === "request" && !this.#hasSubscribed;
    // The hash of a script and the number of its keys are no values.
    const values = withNames(args.slice(isScript(command.toUpperCase()) ? 2 : 0, maxValues));
    return { length: value.end, message: isRefusable ? { ...message, refusals } : message, values };
  }

  server(bytes: Buffer): Frame | null {
    const value = this.#replies.read(bytes);
    return value === null ? null : { length: value.end, message: this.#answerOf(value), values: valuesOfReply(value) };
  }

  #requestOf(command: string, args: readonly string[]): Message | undefined {
    const kind = kindOf(command, args);
    const hasNoReply = command === "CLIENT" && /^reply (?:off|skip)$/i.test(args.join(" "));
    if (hasNoReply || (command.endsWith("SUBSCRIBE") && this.#queued !== null))
      throw new LostPlace("the replies will not match the commands");

    // The server confirms each channel by itself, so no single reply is the answer.
    if (command.endsWith("SUBSCRIBE")) {
      this.#hasSubscribed = true;
      return { type: "request", kind, isOneWay: true };
    }

    const shown = (command.startsWith("EVAL") ? shownScript(args) : undefined) ?? kind;
    if (command === "MULTI") this.#queued = new Map();
    const queued = this.#queued;
    const endsRequest = queued === null || ["EXEC", "DISCARD", "RESET"].includes(command);
    this.#endsRequest.push(endsRequest);
    if (!endsRequest) return void queued.set(kind, shown);

    this.#queued = null;
    const named = [...[...(queued ?? [])].slice(0, maxNamedCommands), [kind, shown]];
    const whole = { kind: named.map(([name]) => name).join("; "), shown: named.map(([, text]) => text).join("; ") };
    return { type: "request", kind: whole.kind, ...(whole.shown !== whole.kind && { shown: whole.shown }) };
  }

  #answerOf(value: Value): Message | undefined {
    const [subject = "", channel = ""] = value.items.map(({ text }) => text);
    const isPush = value.type === ">";
    if ((isPush || this.#getsMessagesAsLists) && /^[ps]?message$/.test(subject))
      return { type: "push", kind: `message on ${nameWithoutValues(channel)}` };
    // Attributes stand before the reply that they describe.
    if (isPush || value.type === "|") return ignored;

    const count = value.items[2];
    if (this.#hasSubscribed && subject.endsWith("subscribe") && count?.type === ":") {
      this.#getsMessagesAsLists = count.text !== "0";
      return ignored;
    }

    if (this.#endsRequest.shift() === false) return undefined;
    return { type: "answer", summary: summaryOf(value), hasData: !value.isEmpty && !"+-".includes(value.type) };
  }
}

const readingCommand =
  /^(?:M?GET|HM?GET|HGETALL|H?EXISTS|P?TTL|TYPE|[LHX]LEN|[SZ]CARD|[LZX]RANGE\w*|ZSCORE|S(?:IS)?MEMBERS?|WATCH)\b/;

export const redis: Protocol = {
  recognises: (bytes, side) => side === "caller" && /^\*\d+\r\n/.test(bytes.toString("latin1", 0, 12)),
  createDecoder: () => new RedisDecoder(),
  isRead: (kind) => readingCommand.test(kind),
};
