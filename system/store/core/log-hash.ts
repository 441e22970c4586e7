// A hash chain over the decided log: hash(length) = H(hash(length - 1), command). Two replicas with the same hash at
// the same length agree on every command before it, and the first length at which their hashes differ is where their
// logs forked. Minos reads these hashes from the admin port, to check that the replicas agree.
import { Hasher, formatDigest, zeroDigest, type Digest } from "./hash.js";
import type { Command } from "./interface.js";

/** The hashes are stored in chunks of this many, so that trimming can free whole chunks. */
const CHUNK_LENGTH = 1024;
/** One call of `after` returns at most this many hashes, which bounds the size of an answer on the admin port. */
export const DECISIONS_PER_ANSWER_MAX = 2_000;

export class LogHash {
  /**
   * The hash after each command, as two 32-bit halves. The earlier hashes are kept until the log is trimmed, so that a
   * fork can be located afterwards.
   */
  readonly #chunks: Uint32Array[] = [];
  /** The log index of the command whose hash comes first in the first chunk. */
  #base: number;
  #digest: Digest;
  #length: number;
  /** The current hash in hexadecimal, or null if nobody has asked for it since it changed. */
  #text: string | null = null;

  /** Begins an empty chain, or continues that of a snapshot, given its length and its hash. */
  constructor(length = 0, digest: Digest = zeroDigest) {
    this.#base = length;
    this.#length = length;
    this.#digest = digest;
  }

  get digest(): Digest {
    return this.#digest;
  }

  /** The number of commands that the chain covers. */
  get length(): number {
    return this.#length;
  }

  /** The hash of the whole chain, in hexadecimal. */
  get hash(): string {
    this.#text ??= formatDigest(this.#digest);
    return this.#text;
  }

  /** Extends the chain by the next decided command. */
  advance(command: Command): void {
    const digest = new Hasher(this.#digest).command(command).digest();

    const offset = ((this.#length - this.#base) % CHUNK_LENGTH) * 2;
    if (offset === 0) this.#chunks.push(new Uint32Array(CHUNK_LENGTH * 2));
    const chunk = this.#chunks[this.#chunks.length - 1];
    if (chunk === undefined) throw new Error("the list of the log's hashes has not allocated memory for its next hash");
    chunk[offset] = digest.high;
    chunk[offset + 1] = digest.low;

    this.#digest = digest;
    this.#text = null;
    this.#length += 1;
  }

  /** Frees the chunks that hold only hashes of the first `length` commands. */
  trim(length: number): void {
    const chunks = Math.max(0, Math.floor((length - this.#base) / CHUNK_LENGTH));
    this.#chunks.splice(0, chunks);
    this.#base += chunks * CHUNK_LENGTH;
  }

  /** The hashes of the log's prefixes that are longer than `from`. `index` is the length of each prefix. */
  after(from: number): { index: number; hash: string }[] {
    const hashes: { index: number; hash: string }[] = [];
    const end = Math.min(this.#length, from + DECISIONS_PER_ANSWER_MAX);
    for (let position = Math.max(this.#base, from); position < end; position += 1) {
      const chunk = this.#chunks[Math.floor((position - this.#base) / CHUNK_LENGTH)];
      const offset = ((position - this.#base) % CHUNK_LENGTH) * 2;
      const digest = { high: chunk?.[offset] ?? 0, low: chunk?.[offset + 1] ?? 0 };
      hashes.push({ index: position + 1, hash: formatDigest(digest) });
    }
    return hashes;
  }
}
