// Clients' sessions, which make a retry safe. A client that gets no answer sends its request again, so the log may
// hold the same operation twice. Each operation carries its session and a number, and the session remembers the answer
// for that number. A second copy then gets the stored answer, and is not applied again. A client acknowledges the
// answers that it has got, so that the session can forget them.
//
// Only the decided log changes sessions, so all replicas expire a session at the same index. Replicas compare their
// sessions by a digest, in which each session has a share, as each key has in `key-value-state-machine.ts`. A change
// only marks its session as stale, and the share is computed anew when the digest is asked for.
//
// Source: Ongaro, "Consensus: Bridging Theory and Practice", 6.3. Here, a session's id is the log index of the command
// that opened it. The number of sessions is limited, and the least recently used one expires first.
import { Hasher, addDigest, removeDigest, zeroDigest, type Digest } from "./hash.js";
import type { KvResult, RefusalReason, StoredSession } from "./interface.js";

/** One session may leave at most this many answers unacknowledged. */
export const UNACKNOWLEDGED_MAX = 65_536;
/** The digest is brought up to date when this many sessions have changed. */
const STALE_MAX = 4096;

/**
 * A session's stored answers, by the number of their operation. Most clients leave only one answer unacknowledged at a
 * time. So the latest answer has fields of its own, and a map is made only if there are older ones.
 */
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

  /** Forgets the answers with numbers below `below`. The caller guarantees that none has a number below `from`. */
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
  /** Set when the session expires, so that `digest` skips it if it is still in the list of stale sessions. */
  expired: boolean;
  /** The session's neighbours in a linked list, which orders all sessions by their last use. */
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
  /**
   * The two ends of the list that orders the sessions by their last use. A Map could keep that order too, but deleting
   * and inserting a key at each use would make it rebuild its table all the time.
   */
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

  /** The greatest id of an expired session, or -1. It tells an expired session from one that was never opened. */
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

  /** Restores one session of a snapshot. The calls must come in the order of `save`, which is that of the last use. */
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

  /**
   * Chooses whether to apply, answer or refuse the decided operation `number` of session `id`. It also marks the
   * session as just used, and forgets its answers below `acknowledgedBelow`.
   */
  admit(id: number, number: number, acknowledgedBelow: number): Admission {
    const session = this.#sessions.get(id);
    if (session === undefined) return { type: "refused", reason: this.refusal(id) ?? "unknown-session" };

    if (session !== this.#newest) {
      this.#unlink(session);
      this.#append(session);
    }

    this.#acknowledge(session, acknowledgedBelow);
    // The client has acknowledged this operation, so this is a late copy. It must not be applied again, and its answer
    // is forgotten, so it can only be refused.
    if (number < session.acknowledgedBelow) return { type: "refused", reason: "below-acknowledged" };
    const earlier = this.#earlierAnswer(session, number);
    if (earlier !== undefined) return { type: "answered", result: earlier };
    if (number >= session.acknowledgedBelow + UNACKNOWLEDGED_MAX) return { type: "refused", reason: "overloaded" };
    return admitted;
  }

  /** Stores the answer to operation `number` of session `id`, for later copies of that operation. */
  remember(id: number, number: number, result: KvResult): void {
    const session = this.#sessions.get(id);
    if (session === undefined)
      throw new Error(`expected session ${id} in the table of sessions, because it was admitted, but it is missing`);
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

  /** Marks a session's share of the digest as stale. */
  #changed(session: Session): void {
    if (session.stale) return;
    session.stale = true;
    // Reading `digest` empties the list of stale sessions. Doing that now and then keeps each update short, and lets
    // go of the expired sessions in the list.
    // oxlint-disable-next-line typescript/no-meaningless-void-operator -- the getter does the work
    if (this.#stale.push(session) >= STALE_MAX) void this.digest;
  }

  #expire(session: Session): void {
    this.#digest = removeDigest(this.#digest, session.share);
    session.expired = true;
    this.#unlink(session);
    this.#sessions.delete(session.id);
    this.#greatestExpired = Math.max(this.#greatestExpired, session.id);
  }

  /** Puts a session at the newest end of the list. */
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
  // `word(1)` is a tag that marks the hash as a session's. An answer's hash has the tag 2.
  let digest = new Hasher().word(1).integer(id).integer(acknowledgedBelow).digest();
  answers.each((number, result) => {
    digest = addDigest(digest, answerDigest(id, number, result));
  });
  return digest;
}

/**
 * The hash of one stored answer. It leaves out the answer's values, because they follow from the log up to the answer's
 * index, which replicas compare separately.
 */
function answerDigest(id: number, number: number, result: KvResult): Digest {
  // The three statuses of a cas ("ok", "mismatch", "not-found") differ in length, so the length serves as their code.
  const status = result.function === "cas" ? result.status.length : 0;
  return new Hasher().word(2).integer(id).integer(number).integer(result.index).word(status).digest();
}
