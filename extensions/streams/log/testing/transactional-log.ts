// A small Kafka in memory, with transactional ids, epochs, a last stable offset and committed offsets, and a client for
// it that follows docs/models.md#transactions-on-logs. A test can plant one bug in the server.
import type { ClientRequest } from "../../../../cluster/index.js";
import type { Random } from "../../../../common/index.js";
import { transactInputOf } from "../../../../history/index.js";
import type { JsonValue, TransactInput } from "../../../../history/index.js";
import { outputValueOf, type IsolatedPoll } from "../transact.js";

export type Bug =
  /** A copy of a commit or an abort arrives late, and ends the producer's next transaction (KAFKA-17754). */
  | "late end marker"
  | "offsets outside the transaction"
  | "offsets of open transactions visible"
  | "offsets never stored"
  | "no fencing"
  | "aborted records visible"
  | "torn commit"
  /** An aborted transaction stays open in one log for good. */
  | "hanging transaction";

type State = "open" | "committed" | "aborted";

interface StoredRecord {
  readonly offset: number;
  readonly value: string;
  state: State;
}

interface StoredLog {
  readonly records: StoredRecord[];
  nextOffset: number;
}

interface Transaction {
  readonly beganMs: number;
  readonly records: Map<StoredLog, StoredRecord[]>;
  offset: number | null;
}

/** The coordinator's state of a transactional id, which is also the name of a consumer group. */
interface Coordinated {
  epoch: number;
  /** By epoch. Only a server without fencing has more than one. */
  readonly open: Map<number, Transaction>;
  readonly committedOffsets: number[];
  /** The end marker that has yet to arrive. */
  lateMarker: { readonly epoch: number; readonly commits: boolean } | null;
}

/** Who sends a request of a transaction. */
export type Producer = { readonly id: string; readonly epoch: number };

export const transactionTimeoutMs = 3_000;
const maxPolled = 20;

export class TransactionalLog {
  readonly #logs = new Map<string, StoredLog>();
  readonly #ids = new Map<string, Coordinated>();

  constructor(
    private readonly random: Random,
    private readonly nowMs: () => number,
    private readonly bug?: Bug,
  ) {}

  #errs(bug: Bug, chance = 0.2): boolean {
    return this.bug === bug && this.random.chance(chance);
  }

  #logOf(key: string): StoredLog {
    return this.#logs.getOrInsertComputed(key, () => ({ records: [], nextOffset: 0 }));
  }

  #stateOf(id: string): Coordinated {
    return this.#ids.getOrInsertComputed(id, () => ({
      epoch: 0,
      open: new Map(),
      committedOffsets: [],
      lateMarker: null,
    }));
  }

  /** Fences the earlier producers of the id, and returns the new epoch. */
  initialize(id: string): number {
    const state = this.#stateOf(id);
    if (this.bug !== "no fencing") this.#finish(state, state.epoch, false);
    state.epoch += 1;
    return state.epoch;
  }

  /** The producer's open transaction, which begins with its first request. Throws if the producer is fenced. */
  #transactionOf({ id, epoch }: Producer): Transaction {
    this.#abortExpired();
    const state = this.#stateOf(id);
    if (epoch !== state.epoch && this.bug !== "no fencing") throw new Error("fenced");

    if (state.lateMarker !== null && this.random.chance(0.5)) {
      this.#finish(state, state.lateMarker.epoch, state.lateMarker.commits);
      state.lateMarker = null;
    }
    return state.open.getOrInsertComputed(epoch, () => ({ beganMs: this.nowMs(), records: new Map(), offset: null }));
  }

  send(producer: Producer, key: string, value: string): number {
    const { records } = this.#transactionOf(producer);
    const log = this.#logOf(key);
    const record: StoredRecord = { offset: log.nextOffset, value, state: "open" };
    log.nextOffset += 1;
    log.records.push(record);
    records.getOrInsert(log, []).push(record);
    return record.offset;
  }

  sendOffset(producer: Producer, offset: number): null {
    this.#transactionOf(producer).offset = offset;
    if (this.bug === "offsets outside the transaction") this.#stateOf(producer.id).committedOffsets.push(offset);
    return null;
  }

  end(producer: Producer, commits: boolean): null {
    this.#transactionOf(producer);
    const state = this.#stateOf(producer.id);
    this.#finish(state, producer.epoch, commits);
    if (this.#errs("late end marker")) state.lateMarker = { epoch: producer.epoch, commits };
    return null;
  }

  #finish(state: Coordinated, epoch: number, commits: boolean): void {
    const transaction = state.open.get(epoch);
    if (transaction === undefined) return;
    state.open.delete(epoch);

    for (const [log, records] of transaction.records) {
      if (!commits && this.#errs("hanging transaction")) continue;
      const isKept = commits && !this.#errs("torn commit", 0.05);
      for (const record of records) record.state = isKept ? "committed" : "aborted";
      // The marker takes an offset.
      log.nextOffset += 1;
    }
    if (commits && transaction.offset !== null && this.bug !== "offsets never stored")
      state.committedOffsets.push(transaction.offset);
  }

  #abortExpired(): void {
    for (const state of this.#ids.values()) {
      for (const [epoch, { beganMs }] of state.open) {
        if (this.nowMs() - beganMs < transactionTimeoutMs) continue;
        this.#finish(state, epoch, false);
        state.epoch += 1;
      }
    }
  }

  fetch(key: string, { from, isolation }: IsolatedPoll, max = maxPolled): (readonly [number, string])[] {
    this.#abortExpired();
    const { records } = this.#logOf(key);
    const isDirty = isolation === "read-uncommitted";
    const stableOffset = isDirty ? Infinity : (records.find(({ state }) => state === "open")?.offset ?? Infinity);
    const showsAborted = isDirty || this.bug === "aborted records visible";

    const visible = records.filter(({ offset, state }) => {
      return from <= offset && offset < stableOffset && (state !== "aborted" || showsAborted);
    });
    return visible.slice(0, max).map(({ offset, value }) => [offset, value]);
  }

  /** With `mayBeStale`, the answer is at times the previous offset, as from a coordinator that was replaced. */
  committedOffset(id: string, mayBeStale: boolean): number | null {
    const { committedOffsets, open, epoch } = this.#stateOf(id);
    const pending = this.bug === "offsets of open transactions visible" ? open.get(epoch)?.offset : null;
    return pending ?? committedOffsets.at(mayBeStale && this.random.chance(0.3) ? -2 : -1) ?? null;
  }
}

export type Answer = { readonly ok: JsonValue } | { readonly fail: string } | { readonly info: string };

/** A client of the server. Its methods yield before each request, so that other clients can run in between. */
export class TransactionalClient {
  readonly #sessions = new Map<string, { readonly producer: Producer; position: number }>();

  constructor(private readonly server: TransactionalLog) {}

  *perform(request: ClientRequest): Generator<void, Answer> {
    const key = String(request.key);
    const input = transactInputOf(request);
    if (input !== null) return yield* this.#transact(key, input);

    yield;
    if (request.function === "poll") return { ok: this.server.fetch(key, request.input as IsolatedPoll) };
    return { ok: this.server.committedOffset(key, true) };
  }

  *#transact(key: string, { id, isolation, consume, sends, end }: TransactInput): Generator<void, Answer> {
    const { server } = this;
    let session = this.#sessions.get(key);
    if (session === undefined) {
      yield;
      const producer = { id: key, epoch: server.initialize(key) };
      yield;
      session = { producer, position: server.committedOffset(key, false) ?? 0 };
      this.#sessions.set(key, session);
    }

    const { producer, position } = session;
    let hasAskedForCommit = false;
    try {
      yield;
      const consumed = consume === null ? [] : server.fetch(key, { from: position, isolation }, consume.max);
      const outputs = consumed.map(([offset, value]) => [consume?.to ?? "", outputValueOf(id, offset, value)] as const);
      const offsets: number[] = [];
      for (const [log, value] of [...sends, ...outputs]) {
        yield;
        offsets.push(server.send(producer, log, value));
      }

      const nextPosition = (consumed.at(-1)?.[0] ?? position - 1) + 1;
      yield;
      if (consumed.length > 0) server.sendOffset(producer, nextPosition);
      yield;
      hasAskedForCommit = end === "commit";
      server.end(producer, hasAskedForCommit);

      session.position = hasAskedForCommit ? nextPosition : position;
      return { ok: { consumed, offsets } };
    } catch (error) {
      this.#sessions.delete(key);
      return hasAskedForCommit ? { info: String(error) } : { fail: String(error) };
    }
  }
}
