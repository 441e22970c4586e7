// Learns which fields of the traffic hold keys, and which refer to them (keys.ts).
//
// A *field* is a label (possible-keys.ts) in one kind of request or answer. It *holds keys* if it has stood beside single ids, with
// another value for each. A small number means nothing by itself, since job 23 and order 23 belong to different ids. So each field
// keeps a score for every other, which says how well that one, as a source, has explained its values.
//
// Scores are in bits, and measure how unlikely an equality would be by chance. It says little that a field has the value 1 just after
// order 1 was made, but 1, 2 and 3 in turn are enough, and so is 50 by itself. An old key says less than the newest one, so a
// constant or a slow counter never scores enough.
//
// Two counters may run in step, so that a field seems to refer to both. That does no harm while they agree. When a failed
// insert has put one ahead, the fresher key wins, and the other counter loses its score.

const bits = {
  /** From here on, a key counts as followed. */
  needed: 5,
  /** A score stays within these bounds, so that a rival can catch up. */
  least: -8,
  most: 16,
  leastOfOneValue: -1,
  mostOfOneValue: 6,
  /** The same noun counts once towards `needed`, and twice against a rival. */
  ofSameNoun: 6,
  /** A node mostly names keys that it has been told, but Minos cannot read every link. */
  ofUnknownToSender: -2,
  ofOtherKey: -4,
  /** An id that has passed a field with one number seldom comes back with another. */
  ofSecondKey: -8,
  ofUnexplainedValue: -2,
  ofClearlyFresher: 2,
  ofUniqueKey: 24,
};

const maxValuesOfField = 5_000;
/** Larger numbers count as this one, because the keys of neighbouring rows are alike however large they are. */
const maxTellingNumber = 4_096;
/** A field holds keys only if it has this many for each value that has stood beside two ids. */
const minKeysPerConflict = 4;
/** A counter that begins again repeats its older keys, which is no conflict. */
const maxRankOfConflict = 20;
/** A field that repeats its values more often than this, on average, counts something, such as tries or queued jobs. */
const maxSightingsPerValue = 20;
const minSightingsPerCount = 2;
/** A key is clearly fresher than another if that one is this many times as old. */
const clearAgeRatio = 3;

/** A value that has stood beside an id. Its times count the messages of the run. */
export interface Key {
  readonly field: Field;
  readonly id: number;
  readonly learnedAt: number;
  readonly seenAt: number;
  /** The position of its last sighting among those of all keys of its field. */
  readonly ordinal: number;
  readonly noun: string | undefined;
  readonly nodes: readonly string[];
  /** Whether the id is only a guess so far. */
  readonly isGuessed: boolean;
  /** Whether only the answer has told the id of the request with this value. A worker may pass such a lock on to its next job. */
  readonly isOfPoll: boolean;
}

/** A key that may explain a value. */
export interface Match {
  readonly key: Key;
  /** What this value adds to the score of the key's field. */
  readonly gain: number;
  /** All that speaks for the match. */
  readonly weight: number;
  readonly isCertain: boolean;
  /** Whether the match holds even in a message that was expected to be about another id. */
  readonly isExplicit: boolean;
}

/** A value at one place of one message. */
export interface Sighted {
  readonly value: string;
  readonly noun?: string | undefined;
  /** Whether its field has never had it before. */
  readonly isNew: boolean;
}

interface Score {
  readonly bits: number;
  /** Each mistake lowers this, so a counter that has fallen into step again stays behind the source that was always right. */
  readonly ceiling: number;
}

export function forgetOldest<Value>(values: Map<Value, unknown> | Set<Value>, limit: number): void {
  if (values.size <= limit) return;
  const [oldest] = values.keys();
  if (oldest !== undefined) values.delete(oldest);
}

const clamp = (value: number, least: number, most: number): number => Math.max(least, Math.min(most, value));

export class Field {
  /** For each value, the time at which it first came without a key that explains it, or Infinity. */
  readonly #strayTimes = new Map<string, number>();
  readonly #ids = new Set<number>();
  readonly #scores = new Map<Field, Score>();
  readonly #counts = { sightings: 0, values: 0, keys: 0, conflicts: 0, ordinals: 0 };
  /** The score of a source that has none yet. */
  #firstScore = 0;
  #hadZero = false;

  /** Whether ids share the values, as they do a priority, an account, or the name of a worker. */
  get isShared(): boolean {
    const { sightings, values, keys, conflicts } = this.#counts;
    return conflicts * minKeysPerConflict > keys || sightings > values * maxSightingsPerValue;
  }

  /** A count of jobs may keep step with their keys. But it begins at 0, and stays the same while nothing happens. */
  get #isCount(): boolean {
    return this.#hadZero && this.#counts.sightings >= this.#counts.values * minSightingsPerCount;
  }

  get #holdsKeys(): boolean {
    return this.#counts.keys >= 2 && this.#ids.size >= 2;
  }

  /** A new field begins with what its `namesake` has learned, which is the last one in which its noun was a key. */
  constructor(namesake?: Field) {
    // The noun may be a constant's this time, so a key must still be fresh.
    for (const [source, score] of namesake === undefined ? [] : namesake.#scores)
      this.#scores.set(source, { ...score, bits: Math.min(score.bits, bits.needed - 1) });
  }

  noteZero(): void {
    this.#hadZero = true;
  }

  /** Counts a value, and returns whether it is new. */
  count(value: string): boolean {
    this.#counts.sightings += 1;
    if (this.#strayTimes.has(value)) return false;

    this.#counts.values += 1;
    this.#strayTimes.set(value, Infinity);
    forgetOldest(this.#strayTimes, maxValuesOfField);
    return true;
  }

  /** Counts a key, which replaces `earlier`, and returns its ordinal. */
  countKey({ id, isGuessed }: Pick<Key, "id" | "isGuessed">, earlier: Key | undefined): number {
    if (earlier === undefined) this.#counts.keys += 1;
    const isConflict = earlier !== undefined && earlier.id !== id && !earlier.isGuessed && !isGuessed;
    if (isConflict && this.#rankOf(earlier) <= maxRankOfConflict) this.#counts.conflicts += 1;

    this.#ids.add(id);
    forgetOldest(this.#ids, maxValuesOfField);
    if (earlier?.ordinal !== this.#counts.ordinals) this.#counts.ordinals += 1;
    return this.#counts.ordinals;
  }

  /** Which of the keys with the same small number may explain it. */
  matchNumber({ value, noun, isNew }: Sighted, keys: readonly Key[], sender: string): readonly Match[] {
    if (this.isShared || this.#isCount) return [];

    // A value that was here before its key was made is equal to that by chance.
    const strayTime = this.#strayTimes.get(value) ?? Infinity;
    const possible = keys.filter(({ field, learnedAt }) => field !== this && !field.isShared && learnedAt < strayTime);

    const hasOneKeyPerId = this.#counts.keys < 1.5 * this.#ids.size;
    return possible.map((key) => {
      // The field may have taken the newest key, or any of those that have not come here yet, as behind a backlog.
      const waitingCount = Math.max(1, key.field.#counts.keys - this.#counts.values + 1);
      const choiceCount = Math.min(key.field.#rankOf(key) ** 2, 2 * waitingCount);
      const oddsAgainstChance = (2 * Math.min(Number(value), maxTellingNumber)) / choiceCount;
      const gain = Math.log2(oddsAgainstChance) + (key.nodes.includes(sender) ? 0 : bits.ofUnknownToSender);
      const isExplicit = noun !== undefined && noun === key.noun;
      const ofNoun = isExplicit ? bits.ofSameNoun : 0;
      const trust = this.#scoreOf(key.field) + ofNoun;

      // A job may wait behind hundreds of others, so the age of its key does not undo the trust in a source.
      const isEnough = trust + (isNew ? Math.max(0, gain) : 0) >= bits.needed;
      const isCertain = isEnough && key.field.#holdsKeys && !key.isGuessed;
      const ofSecondKey = isNew && hasOneKeyPerId && this.#ids.has(key.id) ? bits.ofSecondKey : 0;
      return { key, gain, weight: trust + gain + ofNoun + ofSecondKey, isCertain, isExplicit };
    });
  }

  /**
   * The key that explains a unique value, unless ids share that. The value may still be the name of a worker that has had only one job.
   * So it gives way to a number if it is older than its id (`wasStray`), or comes to its field again, or if its source is unproven.
   */
  matchUnique({ isNew }: Sighted, keys: readonly Key[], wasStray: boolean): readonly Match[] {
    const certain = keys.filter(({ isGuessed }) => !isGuessed);
    const key = certain[0] ?? keys.at(-1);
    if (key === undefined || this.isShared || keys.some(({ field }) => field.isShared)) return [];
    if (certain.some(({ id }) => id !== key.id)) return [];

    const isProven = keys.some(({ field }) => field.#holdsKeys);
    const isCertain = !key.isGuessed && (isNew || (isProven && !key.isOfPoll));
    const isExplicit = isCertain && isNew && isProven && !wasStray;
    const weight = isExplicit ? bits.ofUniqueKey : isNew ? bits.needed : 1;
    return [{ key, gain: 0, weight, isCertain, isExplicit }];
  }

  /** Notes that no key of its own id has explained a new number. If its id is unknown, the `matches` may still add up. */
  noteStray(value: string, now: number, matches: readonly Match[]): void {
    this.#strayTimes.set(value, now);
    for (const { key, gain } of matches) this.#add(key.field, clamp(gain, bits.leastOfOneValue, bits.mostOfOneValue));
    if (matches.length === 0) this.#firstScore = Math.max(bits.ofOtherKey, this.#firstScore + bits.ofUnexplainedValue);
  }

  /** Scores the sources of a new number of the id. With `isOnlyWitness`, nothing but that number has told the id. */
  score(id: number, matches: readonly Match[], isOnlyWitness: boolean, now: number): void {
    const agreeing = matches.filter(({ key }) => key.id === id);
    const ageOf = ({ key }: Match): number => now - key.seenAt;
    const age = Math.min(...agreeing.map(ageOf));
    const rivals = matches.filter(
      (match) => isOnlyWitness && match.key.id !== id && ageOf(match) * clearAgeRatio <= age,
    );

    // A source that knows nothing of the id may serve other ids, as the second of two routes does.
    const changes = new Map<Field, number>();
    for (const source of this.#scores.keys()) if (source.#ids.has(id)) changes.set(source, bits.ofOtherKey);
    for (const { key } of matches) changes.set(key.field, bits.ofOtherKey);
    for (const { key } of rivals) changes.set(key.field, bits.ofClearlyFresher);

    // Sources that name the same id gain alike, so that an earlier one can stand in for one that a retry does not pass.
    const isTrusted = agreeing.some(({ isCertain }) => isCertain);
    const leastGain = isOnlyWitness ? (isTrusted ? 0 : bits.leastOfOneValue) : 1;
    const gain = clamp(Math.max(...agreeing.map((match) => match.gain)), leastGain, bits.mostOfOneValue);
    for (const { key } of agreeing) changes.set(key.field, rivals.length > 0 ? -bits.ofClearlyFresher : gain);

    for (const [source, change] of changes) this.#add(source, change);
  }

  #add(source: Field, change: number): void {
    const lastCeiling = this.#scores.get(source)?.ceiling ?? bits.most;
    const ceiling = change < bits.leastOfOneValue ? Math.max(bits.needed, lastCeiling - 1) : lastCeiling;
    this.#scores.set(source, { bits: clamp(this.#scoreOf(source) + change, bits.least, ceiling), ceiling });
  }

  #scoreOf(source: Field): number {
    return this.#scores.get(source)?.bits ?? this.#firstScore;
  }

  /** The newest key has the rank 1. */
  #rankOf({ ordinal }: Key): number {
    return this.#counts.ordinals - ordinal + 1;
  }
}
