// The errors with which Redis and Valkey answer a command that is right: OOM at `maxmemory`, and READONLY on a replica.
//
// The server need not see a plain command that is refused. Between MULTI and EXEC, it gets an unknown one in its place, so that it
// aborts the transaction itself. Only the server can tell whether a script writes, so it runs the script as one that may not.
import type { ServerError } from "../../../../history/index.js";
import { unknownName, type AskServer, type Refusal, type RefusalOutcome } from "./refusal.js";
import { ValueReader } from "./resp.js";

const setOf = (names: string): ReadonlySet<string> => new Set(names.split(/\s+/));

/** The commands that `COMMAND INFO` flags as `denyoom`, because they can take more memory. */
const growingCommands =
  setOf(`APPEND BITFIELD BITOP BLMOVE BRPOPLPUSH COPY DECR DECRBY GEOADD GEOSEARCHSTORE GETSET HINCRBY
  HINCRBYFLOAT HMSET HSET HSETNX INCR INCRBY INCRBYFLOAT LINSERT LMOVE LPUSH LPUSHX LSET MSET MSETNX PFADD PFMERGE PSETEX RESTORE
  RPOPLPUSH RPUSH RPUSHX SADD SDIFFSTORE SET SETBIT SETEX SETNX SETRANGE SINTERSTORE SUNIONSTORE XADD XSETID ZADD ZDIFFSTORE
  ZINCRBY ZINTERSTORE ZRANGESTORE ZUNIONSTORE`);
/** The other commands that it flags as `write`. */
const otherWrites =
  setOf(`BLMPOP BLPOP BRPOP BZMPOP BZPOPMAX BZPOPMIN DEL EXPIRE EXPIREAT GETDEL GETEX HDEL LMPOP LPOP LREM LTRIM
  PERSIST PEXPIRE PEXPIREAT RENAME RENAMENX RPOP SMOVE SPOP SREM UNLINK XACK XAUTOCLAIM XCLAIM XDEL XREADGROUP XTRIM ZMPOP ZPOPMAX
  ZPOPMIN ZREM ZREMRANGEBYLEX ZREMRANGEBYRANK ZREMRANGEBYSCORE`);
const scriptCommands = setOf("EVAL EVALSHA FCALL");

const messages = {
  "out-of-memory": "OOM command not allowed when used memory > 'maxmemory'.",
  "read-only": "READONLY You can't write against a read only replica.",
} satisfies Partial<Record<ServerError, string>>;
type RedisError = keyof typeof messages;

function errorsOf(command: string): readonly RedisError[] {
  if (growingCommands.has(command)) return ["out-of-memory", "read-only"];
  return otherWrites.has(command) ? ["read-only"] : [];
}

const bulkOf = (text: string): string => `$${text.length}\r\n${text}\r\n`;
const commandOf = (...words: readonly string[]): string => `*${words.length}\r\n${words.map(bulkOf).join("")}`;
const bytesOf = (text: string): Buffer => Buffer.from(text, "latin1");
const refused = (answer: string): RefusalOutcome => ({ answer: bytesOf(answer), isRefused: true });

/** Sends commands, and resolves to all that the server says up to the first reply that `isLast` accepts, one value in each text. */
async function repliesTo(
  commands: string,
  ask: AskServer,
  isLast: (reply: string) => boolean,
): Promise<readonly string[]> {
  const reader = new ValueReader();
  const replies: string[] = [];
  let length = 0;

  await ask(bytesOf(commands), (received) => {
    const next = () => reader.read(received.subarray(length));
    for (let value = next(); value !== null; value = next()) {
      const reply = received.toString("latin1", length, length + value.end);
      replies.push(reply);
      length += value.end;
      // In RESP 3, a push or the attributes of a reply may come at any time.
      if (!">|".includes(value.type) && isLast(reply)) return length;
    }
    return null;
  });
  return replies;
}

const unknownCommand = /^-ERR unknown command/;
const isOfSubstitute = (reply: string): boolean => reply.startsWith("-") && reply.includes(unknownName);

/** A command between MULTI and EXEC. */
interface Queued {
  readonly errors: readonly RedisError[];
  readonly length: number;
}

/**
 * Each command that can get the error gets it in place of QUEUED, and the server answers EXEC with "previous errors". Redis 7.0
 * would give OOM to the other commands too, and Valkey does not.
 */
function refusalOfQueued(error: RedisError, queued: readonly Queued[], lengthOfExec: number): Refusal {
  const commands = queued.slice(queued.findIndex(({ errors }) => errors.includes(error)));
  return {
    error,
    length: commands.reduce((sum, { length }) => sum + length, lengthOfExec),
    async carryOut(replaced, ask) {
      let substitutes = "";
      let start = 0;
      for (const { errors, length } of commands) {
        substitutes += errors.includes(error)
          ? commandOf(unknownName)
          : replaced.toString("latin1", start, start + length);
        start += length;
      }

      const replies = await repliesTo(substitutes + commandOf("EXEC"), ask, endsTransaction);
      return refused(replies.map((reply) => (isOfSubstitute(reply) ? `-${messages[error]}\r\n` : reply)).join(""));
    },
  };
}

/** A server that has refused MULTI, as a user's permissions may demand, has no transaction to abort. */
const endsTransaction = (reply: string): boolean => /^-(?:EXECABORT|ERR EXEC without MULTI)/.test(reply);

/** The writes were queued before the server's state changed, so only EXEC fails. */
const refusalOfExec = (error: RedisError, length: number): Refusal => ({
  error,
  length,
  async carryOut(_, ask) {
    const replies = await repliesTo(commandOf(unknownName) + commandOf("EXEC"), ask, endsTransaction);
    const earlier = replies.slice(0, -1).filter((reply) => !isOfSubstitute(reply));
    return refused(`${earlier.join("")}-EXECABORT Transaction discarded because of: ${messages[error]}\r\n`);
  },
});

/** What the server says to the first write of a script that may not write, and to a script that declares its writes. */
const forbiddenWrite =
  /^-ERR (?:Write commands are not allowed from read-only scripts|Can not execute a script with write flag using \*_ro command)\.?/;

const refusalOfScript = (command: string, args: readonly string[], length: number): Refusal => ({
  error: "read-only",
  length,
  async carryOut(_, ask) {
    const replies = await repliesTo(commandOf(`${command}_RO`, ...args), ask, () => true);
    const reply = replies.at(-1) ?? "";
    // Before version 7, the server lacks these commands.
    if (unknownCommand.test(reply)) return null;

    const answer = replies.slice(0, -1).join("") + reply.replace(forbiddenWrite, `-${messages["read-only"]}`);
    return { answer: bytesOf(answer), isRefused: forbiddenWrite.test(reply) };
  },
});

/** Follows the commands of one connection, and says which errors each request can get. */
export class RedisRefusals {
  /** The commands since MULTI, or null outside of a transaction. */
  #queued: Queued[] | null = null;

  /** Call this for each command. Returns the refusals of the request that it ends. */
  of(command: string, args: readonly string[], length: number): readonly Refusal[] {
    const queued = this.#queued;
    if (queued === null) {
      if (command === "MULTI") this.#queued = [];
      if (scriptCommands.has(command)) return [refusalOfScript(command, args, length)];
      return errorsOf(command).map((error) => ({
        error,
        length,
        carryOut: async () => refused(`-${messages[error]}\r\n`),
      }));
    }

    if (["EXEC", "DISCARD", "RESET"].includes(command)) this.#queued = null;
    else queued.push({ errors: errorsOf(command), length });
    if (command !== "EXEC") return [];

    const errors = new Set(queued.flatMap((earlier) => earlier.errors));
    return [...errors].flatMap((error) => [refusalOfQueued(error, queued, length), refusalOfExec(error, length)]);
  }
}
