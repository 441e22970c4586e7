// Clients' sessions, which make a retry safe. A client that gets no answer sends its request again, so the log may
// hold the same operation twice. Each operation carries its session and a number, and the session remembers the answer
// for that number. A second copy then gets the stored answer, and is not applied again. A client *acknowledges* the
// answers that it has got, so that the session can forget them.
//
// Only the decided log changes sessions, so all replicas expire a session at the same index. Their hash is updated
// lazily, like that of the keys (see `key-value-state-machine.ts`).
//
// Source: Ongaro, "Consensus: Bridging Theory and Practice", 6.3. Unlike there, a session's id is the log index of the
// command that opened it, and sessions expire by count, the least recently used first.
import { Hasher, addDigest, removeDigest, zeroDigest, type Digest } from "./hash.js";
import type { KvResult, RefusalReason, StoredSession } from "./interface.js";

/** One session may leave at most this many answers unacknowledged. */
export const UNACKNOWLEDGED_MAX = 65_536;
/** The digest is brought up to date when this many sessions have changed. */
const STALE_MAX = 4096;

/** A session's stored answers, by number. A sequential client has only one at a time, and that needs no map. */
class Answers {
  #latestNumber = 0;
  #latest: KvResult | null = null;
  #older: Map<number, KvResult> | null = null;

  get(number: number): KvResult | undefined {
    if (this.#latest !== null && this.#latestNumber === number) return this.#latest;
    return this.#older?.get(number);
  }

  set(number: number, result: KvResult): void {
    if (this.#latest !== null) {
      this.#older ??= new Map();
      this.#older.set(this.#latestNumber, this.#latest);
    }
    this.#latestNumber = number;
    this.#latest = result;
  }

  /** Forgets the answers with numbers in [from, below); there are none with lower ones. */
  forget(from: number, below: number): void {
    if (this.#latestNumber < below) this.#latest = null;
    const older = this.#older;
    if (older === null || older.size === 0) return;
    // Loop over whichever is shorter: the range of numbers, or the answers held.
    if (below - from <= older.size) for (let number = from; number < below; number += 1) older.delete(number);
    else for (const number of older.keys()) if (number < below) older.delete(number);
  }

  each(visit: (number: number, result: KvResult) => void): void {
    if (this.#latest !== null) visit(this.#latestNumber, this.#latest);
    for (const [number, result] of this.#older ?? []) visit(number, result);
  }
}

interface Session {
  readonly id: number;
  /** The client has got every answer below this number. */
  acknowledgedBelow: number;
  readonly answers: Answers;
  /** The session's contribution to the digest, as it was last computed. */
  share: Digest;
  /** Whether the session has changed since `share` was computed. */
  stale: boolean;
  expired: boolean;
  /** Neighbours in the order of last use. */
  older: Session | null;
  newer: Session | null;
}

/** What to do with a decided operation. */
export type Admission =
  /** The operation is new. Apply it, and hand its result to `remember`. */
  | { readonly type: "apply" }
  /** The operation was applied before, and this was its answer. */
  | { readonly type: "answered"; readonly result: KvResult }
  /** This copy of the operation must not be applied. */
  | { readonly type: "refused"; readonly reason: RefusalReason };

const admitted: Admission = { type: "apply" };

export class Sessions {
  readonly #limit: number;
  readonly #sessions = new Map<number, Session>();
  /** The ends of the LRU list. Reordering a map would rebuild it all the time. */
  #oldest: Session | null = null;
  #newest: Session | null = null;
  #greatestExpired: number;
  #digest: Digest = zeroDigest;
  /** Sessions that changed since their share of the digest was computed. */
  #stale: Session[] = [];

  /** `limit` is the most open sessions. It must be the same on all replicas, because it decides which ones expire. */
  constructor(limit: number, greatestExpired = -1) {
    this.#limit = limit;
    this.#greatestExpired = greatestExpired;
  }

  get greatestExpired(): number {
    return this.#greatestExpired;
  }

  /** All sessions for a snapshot, the next to expire first. */
  save(): readonly StoredSession[] {
    const stored: StoredSession[] = [];
    for (let session = this.#oldest; session !== null; session = session.newer) {
      const answers: [number, KvResult][] = [];
      session.answers.each((number, result) => answers.push([number, result]));
      stored.push([session.id, session.acknowledgedBelow, answers.sort(([left], [right]) => left - right)]);
    }
    return stored;
  }

  /** Takes the sessions in the order of `save`. */
  load([id, acknowledgedBelow, answers]: StoredSession): void {
    this.open(id, acknowledgedBelow);
    for (const [number, result] of answers) this.remember(id, number, result);
  }

  /** Why this session cannot be used; null if it is open. */
  refusal(id: number): RefusalReason | null {
    if (this.#sessions.has(id)) return null;
    return id <= this.#greatestExpired ? "session-expired" : "unknown-session";
  }

  get size(): number {
    return this.#sessions.size;
  }

  /** The digest of all sessions and their answers. Only changed sessions are hashed again. */
  get digest(): Digest {
    for (const session of this.#stale) {
      session.stale = false;
      if (session.expired) continue;
      const share = sessionDigest(session);
      this.#digest = addDigest(removeDigest(this.#digest, session.share), share);
      session.share = share;
    }
    this.#stale = [];
    return this.#digest;
  }

  /**
   * Opens a session, and expires the least recently used one if there are too many. `id` is the command's log index.
   */
  open(id: number, acknowledgedBelow = 1): void {
    const session: Session = {
      id,
      acknowledgedBelow,
      answers: new Answers(),
      share: zeroDigest,
      stale: false,
      expired: false,
      older: null,
      newer: null,
    };
    this.#sessions.set(id, session);
    this.#append(session);
    this.#changed(session);
    if (this.#sessions.size > this.#limit && this.#oldest !== null) this.#expire(this.#oldest);
  }

  /** Chooses whether to apply, answer or refuse a decided request. */
  admit(id: number, number: number, acknowledgedBelow: number): Admission {
    const session = this.#sessions.get(id);
    if (session === undefined) return { type: "refused", reason: this.refusal(id) ?? "unknown-session" };

    if (session !== this.#newest) {
      this.#unlink(session);
      this.#append(session);
    }

    this.#acknowledge(session, acknowledgedBelow);
    // The answer to this operation is forgotten, and the operation must not be applied twice.
    if (number < session.acknowledgedBelow) return { type: "refused", reason: "below-acknowledged" };
    const earlier = this.#earlierAnswer(session, number);
    if (earlier !== undefined) return { type: "answered", result: earlier };
    if (number >= session.acknowledgedBelow + UNACKNOWLEDGED_MAX) return { type: "refused", reason: "overloaded" };
    return admitted;
  }

  remember(id: number, number: number, result: KvResult): void {
    const session = this.#sessions.get(id);
    if (session === undefined) throw new Error(`session ${id} was admitted and is gone`);
    session.answers.set(number, result);
    this.#changed(session);
  }

  /** The answer of a request that was applied before. */
  #earlierAnswer(session: Session, number: number): KvResult | undefined {
    return session.answers.get(number);
  }

  #acknowledge(session: Session, below: number): void {
    if (below <= session.acknowledgedBelow) return;
    session.answers.forget(session.acknowledgedBelow, below);
    session.acknowledgedBelow = below;
    this.#changed(session);
  }

  #changed(session: Session): void {
    if (session.stale) return;
    session.stale = true;
    // The limit keeps each update short, and frees expired sessions.
    if (this.#stale.push(session) >= STALE_MAX) void this.digest;
  }

  #expire(session: Session): void {
    this.#digest = removeDigest(this.#digest, session.share);
    session.expired = true;
    this.#unlink(session);
    this.#sessions.delete(session.id);
    this.#greatestExpired = Math.max(this.#greatestExpired, session.id);
  }

  #append(session: Session): void {
    session.older = this.#newest;
    if (this.#newest === null) this.#oldest = session;
    else this.#newest.newer = session;
    this.#newest = session;
  }

  #unlink(session: Session): void {
    const { older, newer } = session;
    if (older === null) this.#oldest = newer;
    else older.newer = newer;
    if (newer === null) this.#newest = older;
    else newer.older = older;
    session.older = null;
    session.newer = null;
  }
}

/** A session's contribution to the digest: the hash of its own fields, plus those of the answers that it holds. */
function sessionDigest({ id, acknowledgedBelow, answers }: Session): Digest {
  let digest = new Hasher().word(1).integer(id).integer(acknowledgedBelow).digest();
  answers.each((number, result) => {
    digest = addDigest(digest, answerDigest(id, number, result));
  });
  return digest;
}

/** Leaves out the values, which follow from the index and the separately hashed map. */
function answerDigest(id: number, number: number, result: KvResult): Digest {
  const status = result.function === "cas" ? result.status.length : 0;
  return new Hasher().word(2).integer(id).integer(number).integer(result.index).word(status).digest();
}
