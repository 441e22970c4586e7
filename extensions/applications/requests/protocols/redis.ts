// The protocol of Redis and Valkey, RESP 2 and 3.
//
// A kind is a command with the fixed words of its first key, such as "BRPOP jobs" or "HSET job:?". A script is told from
// others by the start of its hash. All commands from MULTI to EXEC are one request, because they take effect together.
import { createHash } from "node:crypto";
import {
  ignored,
  lineAt,
  login,
  LostPlace,
  nameWithoutValues,
  type Decoder,
  type Frame,
  type Message,
  type Protocol,
} from "./protocol.js";

interface Value {
  /** The sign with which the value begins, such as `*` for a list. */
  readonly type: string;
  readonly text: string;
  readonly items: readonly Value[];
  readonly isEmpty: boolean;
  readonly end: number;
}

/** Reads the values of one side. It keeps its place in an incomplete one, because a long list arrives in many pieces. */
class ValueReader {
  #position = 0;
  /** The lists whose items are being read, with the outermost first. */
  readonly #lists: { readonly type: string; readonly size: number; readonly items: Value[] }[] = [];

  /** The value with which the bytes begin, or null if it is not complete. */
  read(bytes: Buffer): Value | null {
    for (;;) {
      const value = this.#closeList() ?? this.#next(bytes);
      if (value === null) return null;
      if (value === "list") continue;

      const list = this.#lists.at(-1);
      list?.items.push(value);
      this.#position = list === undefined ? 0 : value.end;
      if (list === undefined) return value;
    }
  }

  #closeList(): Value | null {
    const list = this.#lists.at(-1);
    if (list === undefined || list.items.length < list.size) return null;

    this.#lists.pop();
    return { ...list, text: "", isEmpty: list.items.every(({ isEmpty }) => isEmpty), end: this.#position };
  }

  /** Reads a plain value, or only the head of a list. */
  #next(bytes: Buffer): Value | "list" | null {
    const line = lineAt(bytes, this.#position);
    if (line === null) return null;

    const type = line.text.charAt(0);
    const text = line.text.slice(1);
    if ("+-:_,#(".includes(type))
      return { type, text, items: [], isEmpty: type === "_" || text === "0", end: line.end };

    const size = Number(text);
    if (!Number.isInteger(size)) throw new Error("this is no value of RESP");
    if ("$=!".includes(type) && size >= 0) {
      const end = line.end + size + 2;
      if (end > bytes.length) return null;
      return { type, text: bytes.toString("latin1", line.end, end - 2), items: [], isEmpty: false, end };
    }

    if (!"$*%~>|".includes(type)) throw new LostPlace("this is no type of RESP");
    if (type === "|" && this.#lists.length > 0) throw new LostPlace("an item of a list has attributes");

    // A negative size stands for null, which is as good as an empty list here.
    this.#lists.push({ type, size: "%|".includes(type) ? 2 * size : size, items: [] });
    this.#position = line.end;
    return "list";
  }
}

/** The commands that set a connection up. They may hold a password, so their kind has none of their arguments. */
const loginCommands: ReadonlySet<string> = new Set(["AUTH", "HELLO", "CLIENT", "SELECT"]);
const maxNamedCommands = 8;

function kindOf(command: string, args: readonly string[]): string {
  const [first = "", keyCount = "0", firstKey = ""] = args;
  if (loginCommands.has(command)) return login;
  if (command === "PING" || command === "ECHO") return command;

  if (command.startsWith("EVAL")) {
    // A library sends a script's text once, and from then on its hash. Both are the same kind.
    const hash = command.includes("SHA") ? first : createHash("sha1").update(first, "latin1").digest("hex");
    return `EVAL ${hash.slice(0, 7)} ${keyCount === "0" ? "" : nameWithoutValues(firstKey)}`.trim();
  }

  const key = command.startsWith("XREAD") ? args[args.findIndex((word) => /^streams$/i.test(word)) + 1] : first;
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
  /** The kinds of the commands since MULTI, or null outside of a transaction. */
  #queued: Set<string> | null = null;
  /** For each unanswered command, whether its reply ends a request. */
  readonly #endsRequest: boolean[] = [];
  #hasSubscribed = false;
  /** In RESP 2, a message looks like any other list. It can come only while the server confirms some subscription. */
  #getsMessagesAsLists = false;

  caller(bytes: Buffer): Frame | null {
    const value = this.#commands.read(bytes);
    if (value === null) return null;

    const [command = "", ...args] = value.items.map(({ text }) => text);
    return { length: value.end, message: this.#requestOf(command.toUpperCase(), args) };
  }

  server(bytes: Buffer): Frame | null {
    const value = this.#replies.read(bytes);
    return value === null ? null : { length: value.end, message: this.#answerOf(value) };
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

    if (command === "MULTI") this.#queued = new Set();
    const queued = this.#queued;
    const endsRequest = queued === null || ["EXEC", "DISCARD", "RESET"].includes(command);
    this.#endsRequest.push(endsRequest);
    if (!endsRequest) return void queued.add(kind);

    this.#queued = null;
    const earlier = [...(queued ?? [])].slice(0, maxNamedCommands);
    return { type: "request", kind: [...earlier, kind].join("; ") };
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

export const redis: Protocol = {
  recognises: (bytes, side) => side === "caller" && /^\*\d+\r\n/.test(bytes.toString("latin1", 0, 12)),
  createDecoder: () => new RedisDecoder(),
};
