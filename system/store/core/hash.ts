// A fast 64-bit hash, with which replicas compare their logs and states. It detects accidental divergence, and is not
// cryptographic. JavaScript has no fast 64-bit integers, so the hash is computed as two 32-bit halves, called lanes.
// The multipliers are xxHash's 32-bit primes, and the last step is the avalanche of MurmurHash3.
import type { Command, Configuration, KvOperation, Value } from "./interface.js";

/** Two unsigned 32-bit lanes. */
export interface Digest {
  readonly high: number;
  readonly low: number;
}

export const zeroDigest: Digest = { high: 0, low: 0 };

/** Mixes a lane, so that each bit of the input affects all bits of the output. */
function avalanche(lane: number): number {
  let mixed = lane ^ (lane >>> 16);
  mixed = Math.imul(mixed, 0x85ebca6b);
  mixed ^= mixed >>> 13;
  mixed = Math.imul(mixed, 0xc2b2ae35);
  return (mixed ^ (mixed >>> 16)) >>> 0;
}

/**
 * Feeds values into a hash, in a chain of calls. Each kind of value, operation and command first feeds a small number
 * as its *tag*, such as `word(1)`, so that different kinds with equal contents hash differently. The tags are:
 *
 *   values       1 null, 2 string, 3 number, 4 true, 5 false
 *   operations   6 get, 7 put, 8 cas, 12 transaction
 *   commands     9 noop, 10 open-session, 11 operation, 13 stop-sign
 */
export class Hasher {
  #high: number;
  #low: number;

  /** `from` is the hash to continue, such as that of the log before the next command. */
  constructor(from: Digest = zeroDigest) {
    this.#high = from.high ^ 0x27d4eb2f;
    this.#low = from.low ^ 0x165667b1;
  }

  /** Adds a 32-bit integer. */
  word(word: number): this {
    this.#high = Math.imul(this.#high ^ word, 0x9e3779b1);
    this.#high ^= this.#high >>> 15;
    this.#low = Math.imul(this.#low + word, 0x85ebca77);
    this.#low ^= this.#low >>> 13;
    return this;
  }

  /** Adds a safe integer of at least 0, as its low and its high 32 bits. */
  integer(integer: number): this {
    return this.word(integer | 0).word(Math.floor(integer / 0x1_0000_0000));
  }

  /**
   * Adds a string, two UTF-16 units at a time. The loop repeats the mixing of `word` on local variables, because that
   * is faster, and most of the time of hashing goes into strings.
   */
  text(text: string): this {
    const { length } = text;
    let high = this.#high ^ length;
    let low = this.#low + length;

    for (let index = 0; index < length; index += 2) {
      const second = index + 1 < length ? text.charCodeAt(index + 1) : 0;
      const word = text.charCodeAt(index) | (second << 16);
      high = Math.imul(high ^ word, 0x9e3779b1);
      high ^= high >>> 15;
      low = Math.imul(low + word, 0x85ebca77);
      low ^= low >>> 13;
    }

    this.#high = high;
    this.#low = low;
    return this.word(length);
  }

  value(value: Value): this {
    if (value === null) return this.word(1);
    if (typeof value === "string") return this.word(2).text(value);
    if (typeof value === "number") return this.word(3).text(String(value));
    return this.word(value ? 4 : 5);
  }

  operation(operation: KvOperation): this {
    if (operation.function === "get") return this.word(6).text(operation.key);
    if (operation.function === "put") return this.word(7).text(operation.key).value(operation.value);
    if (operation.function === "cas")
      return this.word(8).text(operation.key).value(operation.expected).value(operation.new);
    this.word(12).integer(operation.steps.length);
    for (const [action, key, value] of operation.steps) this.text(action).text(key).value(value);
    return this;
  }

  /** Adds a command without its `waiter`, the client's address, which is not part of the replicated state. */
  command(command: Command): this {
    if (command.type === "noop") return this.word(9);
    if (command.type === "open-session") return this.word(10);
    if (command.type === "stop-sign") return this.word(13).configuration(command.next);
    return this.word(11)
      .integer(command.session)
      .integer(command.number)
      .integer(command.acknowledgedBelow)
      .operation(command.operation);
  }

  configuration({ epoch, members, disks }: Configuration): this {
    this.integer(epoch).integer(members.length);
    for (const member of members) this.integer(member);
    for (const { identity } of disks) this.text(identity);
    return this;
  }

  /** Returns the hash of all that was added so far. */
  digest(): Digest {
    const high = avalanche(this.#high ^ (this.#low << 7));
    return { high, low: avalanche(this.#low ^ high) };
  }
}

/**
 * Adds the hash of one member to the hash of a set, which is the sum of its members' hashes. A sum does not depend on
 * the order of the members, and `removeDigest` can take one out again.
 */
export function addDigest(set: Digest, member: Digest): Digest {
  return { high: (set.high + member.high) >>> 0, low: (set.low + member.low) >>> 0 };
}

export function removeDigest(set: Digest, member: Digest): Digest {
  return { high: (set.high - member.high) >>> 0, low: (set.low - member.low) >>> 0 };
}

/** The two hexadecimal digits of each byte. */
const hexadecimal = Array.from({ length: 256 }, (_, byte) => byte.toString(16).padStart(2, "0"));

function formatLane(lane: number): string {
  const byte = (shift: number): string => hexadecimal[(lane >>> shift) & 0xff] ?? "";
  return byte(24) + byte(16) + byte(8) + byte(0);
}

/** Formats a digest as 16 hexadecimal digits. */
export function formatDigest(digest: Digest): string {
  return formatLane(digest.high) + formatLane(digest.low);
}
