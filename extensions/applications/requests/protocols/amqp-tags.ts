// Gives each message of an AMQP connection a unique word, so that ../keys.ts can follow it to its acknowledgement.
//
// An acknowledgement names a message only by its tag, which counts the messages of one channel in one direction. With the flag
// `multiple`, it stands for all earlier ones too.
import { randomBytes } from "node:crypto";

const maxUnacknowledged = 10_000;

class Channel {
  readonly unacknowledged = new Set<number>();
  lastTag = 0;
  readonly #prefix = randomBytes(8).toString("hex");

  valueOf(tags: readonly number[]): string {
    return `tag in (${tags.map((tag) => `${this.#prefix}t${tag}`).join()})`;
  }
}

/** The tags of the messages that one side has sent. */
export class Tags {
  readonly #channels = new Map<number, Channel>();

  /** Counts the messages of a channel anew. */
  restart(channel: number): void {
    this.#channels.delete(channel);
  }

  /** The value that stands for a message. A published one does not carry its tag, and has the next. */
  ofMessage(channel: number, tag?: number): string {
    const state = this.#channels.getOrInsertComputed(channel, () => new Channel());
    state.lastTag = tag ?? state.lastTag + 1;
    if (state.unacknowledged.size < maxUnacknowledged) state.unacknowledged.add(state.lastTag);
    return state.valueOf([state.lastTag]);
  }

  ofAcknowledgement(channel: number, tag: number, isMultiple: boolean): string {
    const state = this.#channels.getOrInsertComputed(channel, () => new Channel());
    const { unacknowledged } = state;
    const tags = isMultiple ? [...unacknowledged].filter((earlier) => tag === 0 || earlier <= tag) : [tag];
    for (const acknowledged of tags) unacknowledged.delete(acknowledged);
    return state.valueOf(tags);
  }
}
