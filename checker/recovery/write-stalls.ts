// Finds a system that never accepts a write again, although it may well serve reads.
//
// A *write stall* is a streak of failed writes (streaks.ts), either of a whole replication group or of one key. Both
// are needed: a store may have only one stuck shard, and a workload may move on to new keys before any key has had many
// tries. Writes that fail through one node while other nodes accept them are no stall, because replicas may refuse
// writes by design.
//
// One function may also be stuck while the others keep each key alive, as when each `cas` fails and `put` works. So each
// function that writes has a streak too, which any `ok` ends. Its chance follows only from that function's own failures,
// because one function may conflict far more often than another.
//
// A write that answers `ok` without its effect, such as a transfer that finds too little money, ends no stall, because
// a read-only store can give that answer too. But the answer may be all that a correct system can say, as for a lock
// that is taken. So only the tries after the last such answer can prove a stall.
//
// The run and its judge share this class. The run asks it whether a stall is still undecided, and then prolongs the
// load, so that the judge finds either a successful write or enough tries for a verdict.
import { transactionFunction, type History, type JsonValue, type TimeNs } from "../../history/index.js";
import { isRefusedCas, keysWritten } from "../common/access.js";
import { canonical } from "../common/values.js";
import { anyAnswer, type Effect } from "../common/effect.js";
import { outlastsBound, Streaks, type RecoveryWindow, type Streak } from "./streaks.js";

/** Whose writes fail: those of one key, or without `key` all those of the group. */
export interface Written {
  readonly group: number;
  readonly key?: JsonValue;
}

export interface WriteStallsOptions extends RecoveryWindow {
  /** The history, which may still grow. */
  readonly history: History;
  readonly groupOfKey: (key: JsonValue) => number;
  /** The functions that change nothing, if the workload declares them. */
  readonly reads?: readonly string[] | undefined;
  /** What counts as an effect of a function. Default: each success does. */
  readonly effectOf?: ((name: string) => Effect | undefined) | undefined;
  /** The position of the first event to look at. Default: 0. */
  readonly fromPosition?: number;
}

/** A stall that is at most this likely by chance is worth further tries. */
const suspiciousChance = 1e-3;
/** The stall of a key is a violation only if it is at most this likely by chance, because a run may have many keys. */
const certainChance = 1e-9;
/** No stall is a violation with fewer tries than this. */
const minTries = 5;

/** A key with the ids of its two streaks. */
interface WrittenKey {
  readonly ofKey: readonly [id: string, subject: Written];
  readonly ofGroup: readonly [id: string, subject: Written];
}

const idOf = ({ group, key }: Written): string => (key === undefined ? `group ${group}` : `key ${canonical(key)}`);

export class WriteStalls {
  readonly #ofGroups: Streaks<Written>;
  readonly #ofKeys: Streaks<Written>;
  readonly #ofFunctions = new Map<string, Streaks<string>>();
  /** A cache by the key's number in the history, because `groupOfKey` may be slow. */
  readonly #keysByNumber: WrittenKey[] = [];
  /** For each subject, when the latest of its writes answered `ok` without an effect. */
  readonly #ineffectiveNs = new Map<string, TimeNs>();
  #position: number;

  constructor(private readonly options: WriteStallsOptions) {
    this.#ofGroups = new Streaks(options.history, options);
    this.#ofKeys = new Streaks(options.history, options);
    this.#position = options.fromPosition ?? 0;
  }

  /** The stalls that bad luck hardly explains. A group whose stall is proved stands for all its keys. */
  suspects(): readonly Streak<Written>[] {
    this.#readNewEvents();
    const isSuspect = (stall: Streak<Written>): boolean =>
      this.isProved(stall) || this.#ofKeys.chanceOf(stall.failures) <= suspiciousChance;

    const groups = this.#ofGroups.open.filter(isSuspect);
    const stalledGroups = new Set(groups.filter((stall) => this.isProved(stall)).map(({ subject }) => subject.group));
    const keys = this.#ofKeys.open.filter((stall) => !stalledGroups.has(stall.subject.group) && isSuspect(stall));
    return [...groups, ...keys];
  }

  /** Whether the stall has had enough tries, for long enough, to be a violation. */
  isProved(stall: Streak<Written>): boolean {
    const tries = stall.tries.length;
    if (tries < minTries || !outlastsBound(stall, this.options.history, this.options)) return false;
    return stall.subject.key === undefined || this.#ofKeys.chanceOf(tries) <= certainChance;
  }

  /** The functions that had worked, and have then failed too often and for too long to be bad luck. */
  stuckFunctions(): readonly Streak<string>[] {
    const { history } = this.options;
    return this.#failingFunctions(certainChance).filter((streak) => outlastsBound(streak, history, this.options));
  }

  /** The streaks of the functions that had worked, and whose failures in the quiet phase are at most this likely. */
  #failingFunctions(maxChance: number): readonly Streak<string>[] {
    this.#readNewEvents();
    return [...this.#ofFunctions.values()].flatMap((streaks) =>
      streaks.open.filter(
        ({ hadWorked, tries }) => hadWorked && tries.length >= minTries && streaks.chanceOf(tries.length) <= maxChance,
      ),
    );
  }

  /** The stall with only those tries that failed after its subject's last write without an effect. */
  sinceLastAnswer(stall: Streak<Written>): Streak<Written> {
    const answeredNs = this.#ineffectiveNs.get(idOf(stall.subject)) ?? -Infinity;
    return { ...stall, tries: stall.tries.filter((index) => this.options.history.completedNs(index) > answeredNs) };
  }

  /**
   * Whether more load would decide a stall. That is not so if the workload has left the key, which is assumed once it
   * has not been tried for `patienceMs`, and for longer than the stall had lasted.
   */
  isUndecided(nowNs: TimeNs, patienceMs: number): boolean {
    const isStillTried = ({ beganNs, lastNs }: Streak<unknown>): boolean =>
      nowNs - lastNs <= Math.max(patienceMs * 1e6, lastNs - beganNs);
    const suspects = this.suspects();
    if (suspects.length > 0) return suspects.some((stall) => isStillTried(stall) && !this.isProved(stall));
    return this.stuckFunctions().length === 0 && this.#failingFunctions(suspiciousChance).some(isStillTried);
  }

  #readNewEvents(): void {
    const { history } = this.options;
    for (const end = history.events.length; this.#position < end; this.#position++) {
      const index = history.completedBy(this.#position);
      if (index < 0) continue;

      const keys = this.#keysWrittenBy(index);
      const name = history.function(index);
      if (keys.length > 0 || name === "cas")
        this.#ofFunctions
          .getOrInsertComputed(name, () => new Streaks<string>(history, this.options))
          .add(name, name, index);

      if (keys.length > 0 && this.#lacksEffect(index)) {
        for (const [, subject] of keys.flatMap(({ ofKey, ofGroup }) => [ofKey, ofGroup]))
          this.#ineffectiveNs.set(idOf(subject), history.completedNs(index));
        continue;
      }

      for (const [id, subject] of keys.map(({ ofKey }) => ofKey)) this.#ofKeys.add(id, subject, index);
      // A transaction is one try of each of its groups, however many of the group's keys it writes.
      const groups = keys.map(({ ofGroup }) => ofGroup);
      for (const [id, subject] of keys.length > 1 ? new Map(groups) : groups) this.#ofGroups.add(id, subject, index);
    }
  }

  /** Whether a write has answered `ok` without the effect that its workload declares. */
  #lacksEffect(index: number): boolean {
    const { history, effectOf } = this.options;
    const name = history.function(index);
    // `#keysWrittenBy` has already looked at what a transaction or a cas has written.
    if (history.outcome(index) !== "ok" || name === transactionFunction || name === "cas") return false;

    const effect = effectOf?.(name) ?? anyAnswer;
    const operation = effect === anyAnswer ? undefined : history.at(index);
    return operation !== undefined && !effect.isIn(operation, history);
  }

  /** The keys that an operation has written or tried to write. A cas whose comparison failed has done neither. */
  #keysWrittenBy(index: number): readonly WrittenKey[] {
    const { history, reads } = this.options;
    const name = history.function(index);
    if (name === transactionFunction) {
      const keys = keysWritten({ function: name, key: null, input: history.input(index) });
      return [...new Map(keys.map((key) => [canonical(key), key])).values()].map((key) => this.#describe(key));
    }

    const keyNumber = history.keyNumber(index);
    const key = history.keys[keyNumber] ?? null;
    if (keysWritten({ function: name, key, input: null }, reads).length === 0) return [];
    if (name === "cas" && isRefusedCas({ function: name, output: history.output(index) })) return [];

    this.#keysByNumber[keyNumber] ??= this.#describe(key);
    return [this.#keysByNumber[keyNumber]];
  }

  #describe(key: JsonValue): WrittenKey {
    const group = this.options.groupOfKey(key);
    return { ofKey: [canonical(key), { group, key }], ofGroup: [String(group), { group }] };
  }
}
