// Performs the operations of the models. Each is one transaction, which takes one round trip:
//
//   MULTI
//   the commands, a script that calls them, or the script that reads all keys
//   the read of the marker (marker.ts), to which a write then adds its entry
//   INFO replication, for the role and the replication id that the server has at this very moment
//   EXEC
import type { Redis } from "ioredis";
import { libraryClient, textOf, type Address, type Client, type JsonValue } from "../../../cluster/index.js";
import type { ModelOperation } from "../../../extensions/model-based/index.js";
import { openRedis } from "../client.js";
import { errors } from "../errors.js";
import { keysOf, prefixStart, readAllKeys, type Row } from "./all-keys.js";
import { endEntry, entryOf, maxEntries, type Marker } from "./marker.js";
import { abbreviate, deadlineOf, expand } from "./state.js";
import type { Answer, Command, Request } from "./state.js";

type Words = readonly string[];

/** No model flushes or swaps this database. */
const markerDatabase = "1";

/** The argument is a list of commands, each with its database. */
const callCommands = `#!lua
local replies = {}
for index, command in ipairs(cjson.decode(ARGV[1])) do
  redis.call("SELECT", command.database)
  replies[index] = redis.pcall(unpack(command.words))
end
return replies`;

/** The commands whose replies list their items in no fixed order. The client sorts those lists for the model. */
const unordered = new Set(["HKEYS", "HVALS", "SMEMBERS", "SPOP", "SUNION", "SINTER", "SDIFF"]);

/** All clients share this count, because a write may be repeated through another one. */
let requestCount = 0;

/** Returns the replies, among which an error is an `Error`. Rejects if the server has run none of the commands. */
async function transact(redis: Redis, commands: readonly Words[]): Promise<readonly unknown[]> {
  redis.stream.cork();
  const calls = [["MULTI"], ...commands, ["EXEC"]].map(([name = "", ...args]) => redis.call(name, args));
  redis.stream.uncork();

  // A server that refuses to queue a command also refuses the EXEC. The first error names the reason.
  const replies = await Promise.all(calls);
  return replies.at(-1) as readonly unknown[];
}

/** Translates between the words of the model and those of Redis, for one object. */
class Translator {
  readonly prefix: string;

  constructor(key: string) {
    this.prefix = `${prefixStart}${key}/`;
  }

  wordsOf({ text }: Command): Words {
    return expand(text).replaceAll("@", this.prefix).split(" ");
  }

  valueOf(reply: unknown): JsonValue {
    if (reply instanceof Error) return { error: reply.message.split(" ", 1)[0] ?? "" };
    if (Array.isArray(reply)) return reply.map((part) => this.valueOf(part));
    return typeof reply === "string" ? abbreviate(reply.replace(this.prefix, "@")) : (reply as number | null);
  }

  replyTo({ text }: Command, reply: unknown): JsonValue {
    const [name = ""] = text.split(" ", 1);
    const value = this.valueOf(reply);

    if (name === "PEXPIRETIME" && typeof value === "number") return deadlineOf(value, Date.now());
    return unordered.has(name) && Array.isArray(value) ? (value as string[]).toSorted() : value;
  }
}

/** The commands for the request itself, and how to make its result from their replies. */
interface Body {
  readonly commands: readonly Words[];
  readonly resultOf: (replies: readonly unknown[]) => JsonValue;
}

function bodyOf({ commands, inScript, pageSize }: Request, translator: Translator, databases: readonly number[]): Body {
  if (commands === undefined) {
    return {
      commands: [["EVAL", readAllKeys, "0", translator.prefix, String(pageSize), ...databases.map(String)]],
      resultOf: ([rows]) =>
        Array.isArray(rows) ? keysOf(translator.valueOf(rows) as readonly Row[]) : { error: String(rows) },
    };
  }

  const calls = commands.map((command) => ({ database: String(command.database), words: translator.wordsOf(command) }));
  if (inScript === true) {
    return {
      commands: [["EVAL", callCommands, "0", JSON.stringify(calls)]],
      resultOf: ([replies]) =>
        Array.isArray(replies)
          ? commands.map((command, index) => translator.replyTo(command, replies[index]))
          : { error: String(replies) },
    };
  }

  return {
    commands: calls.flatMap(({ database, words }) => [["SELECT", database], words]),
    resultOf: (replies) => commands.map((command, index) => translator.replyTo(command, replies[2 * index + 1])),
  };
}

/** The first of these commands reads the marker. */
function markerCommands(key: string, write: number | undefined, request: number): readonly Words[] {
  const markerKey = `${prefixStart}${key}`;
  const read = ["LRANGE", markerKey, "0", "-1"];
  if (write === undefined) return [read];

  return [read, ["LPUSH", markerKey, entryOf(write, request)], ["LTRIM", markerKey, "0", String(maxEntries - 1)]];
}

/** A damaged file may have turned the list into something else. */
const markerOf = (reply: unknown): Marker => [...(Array.isArray(reply) ? reply.map(String) : []), endEntry];

export function keyspaceClient(
  address: Address,
  databases: readonly number[],
  operations: Readonly<Record<string, Pick<ModelOperation, "kind">>>,
): Client {
  async function perform(redis: Redis, name: string, key: string, input: Request): Promise<Answer> {
    requestCount += 1;
    const request = requestCount;
    const translator = new Translator(key);
    const body = bodyOf(input, translator, databases);
    const ofMarker = markerCommands(key, input.write, request);

    const commands = [...body.commands, ["SELECT", markerDatabase], ...ofMarker, ["INFO", "replication"]];
    const replies = await transact(redis, commands);
    const info = String(replies.at(-1));
    if (operations[name]?.kind === "read" && !info.includes("role:master"))
      throw new Error("READONLY The client does not read from a replica.");

    const server = { address: textOf(address), replicationId: /master_replid:(\w{12})/.exec(info)?.[1] ?? "" };
    const marker = markerOf(replies.at(-1 - ofMarker.length));
    return { result: body.resultOf(replies), marker, server, request: input.write === undefined ? null : request };
  }

  return libraryClient({
    errors,
    reads: Object.keys(operations).filter((name) => operations[name]?.kind !== "write"),
    async open(signal) {
      const redis = await openRedis(address, signal);
      return {
        perform: ({ function: name, key, input }) => perform(redis, name, key as string, input as Request),
        isOpen: () => redis.status === "ready" && redis.stream.writable,
        close: () => redis.disconnect(),
      };
    },
  });
}
