// Follows an id through the keys that the application gives it, such as the numbers of its row and of its job.
//
//   INSERT INTO orders (mail) VALUES (1100000042) RETURNING id   ──► 17     the order's key
//   SELECT defer_job('{"order": 17}')                            ──► 23     the job's key
//   SELECT finish_job(23)
//
// A small number means nothing by itself, since there is also an order 23. So Minos learns from the traffic which *field*
// refers to which. A field is a label (possible-keys.ts) in one kind of request or answer. It *holds keys* if it has stood beside
// single ids, with another value for each. Another field *refers* to it if each new value there has just been its newest
// key, or one of the newest. That takes five jobs or more for each step of the chain.
//
// Two counters may run in step, so that a field seems to refer to both. That does no harm while they agree. When a failed
// insert has put one ahead, the wrong one lacks the next number or has only an old key for it, and so loses its lead.
import { getOrCreate, groupBy } from "../../../checker/index.js";
import { isUuid, type PossibleKey } from "./possible-keys.js";

const limits = { fields: 2_000, valuesOfField: 5_000 };
/** A field refers to another from the score `needed` on. The best score stops at `max`, so that a rival can catch up. */
const scores = { needed: 4, max: 8, ofUnknownValue: -1 };
/** A field with fewer keys may have a label that never comes again, so no other field is compared with it yet. */
const minKeysOfSource = 2;
/** A field holds keys only if it has this many values for each one that has stood beside two ids. */
const minKeysPerConflict = 4;
/** A field that repeats its values more often than this, on average, counts something, such as tries or queued jobs. */
const maxSightingsPerValue = 20;

interface Key {
  readonly id: number;
  /** The key's position among all that its field has learned, counted from 0. */
  readonly ordinal: number;
}

class Field {
  readonly #keys = new Map<string, Key>();
  #keyCount = 0;
  #conflictCount = 0;

  /** The values that have come here without an id. */
  readonly #unexplained = new Set<string>();
  #unexplainedCount = 0;
  #sightingCount = 0;
  /** How well each other field has explained those values. */
  readonly #scores = new Map<Field, number>();

  get holdsKeys(): boolean {
    return this.#keyCount >= minKeysOfSource && this.#conflictCount * minKeysPerConflict <= this.#keyCount;
  }

  learn(value: string, id: number): void {
    const known = this.#keys.get(value);
    if (known !== undefined) {
      if (known.id !== id) this.#conflictCount += 1;
      return;
    }

    this.#keys.set(value, { id, ordinal: this.#keyCount });
    this.#keyCount += 1;
    forgetOldest(this.#keys);
  }

  /**
   * The id for which a value in this field stands, if the field is known to refer to one of `fields`. `passedIds` are those
   * that earlier messages of this kind were about.
   */
  idOf(value: string, fields: Iterable<Field>, passedIds: ReadonlySet<number>): number | undefined {
    this.#sightingCount += 1;
    if (!this.#unexplained.has(value)) {
      this.#unexplained.add(value);
      this.#unexplainedCount += 1;
      forgetOldest(this.#unexplained);
      this.#updateScores(value, fields, passedIds);
    }
    if (this.#sightingCount > this.#unexplainedCount * maxSightingsPerValue) return undefined;

    const referred = [...this.#scores].filter(([, score]) => score >= scores.needed);
    const bestFirst = referred.toSorted(([, first], [, second]) => second - first);
    return bestFirst.map(([field]) => field.#keyOf(value)).find((key) => key !== undefined)?.id;
  }

  #keyOf(value: string): Key | undefined {
    return this.holdsKeys ? this.#keys.get(value) : undefined;
  }

  /** Scores the other fields by how well they explain a new value. Those that were scored before and lack it lose a point. */
  #updateScores(value: string, fields: Iterable<Field>, passedIds: ReadonlySet<number>): void {
    const guesses = [...fields].flatMap((field) => field.#guessAt(value) ?? []);
    // A relay reads its requests before the captures have delivered theirs, so a value that no field has proves nothing.
    if (guesses.length === 0) return;

    for (const [field, score] of this.#scores)
      if (field.#keyOf(value) === undefined) this.#setScore(field, score + scores.ofUnknownValue);

    // Fields that name the same id gain alike, so that an earlier one can stand in if Minos has not read the latest yet.
    for (const [id, alike] of groupBy(guesses, (guess) => guess.id)) {
      // A counter that is one ahead always names the id of the message before, and must not gain by that.
      const gain = passedIds.has(id) ? 0 : Math.max(...alike.map(({ freshness }) => freshness));
      for (const { field } of alike) this.#setScore(field, (this.#scores.get(field) ?? 0) + gain);
    }

    const excess = Math.max(scores.max, ...this.#scores.values()) - scores.max;
    for (const [field, score] of this.#scores) this.#setScore(field, score - excess);
  }

  /**
   * The id for which this field has a value as its key. The freshness is 1 for the newest key, 1/2 for the one before, and so
   * on. So a slow counter, which equals only old keys, never scores enough. A UUID is never equal by chance, and always has 1.
   */
  #guessAt(value: string): { readonly field: Field; readonly id: number; readonly freshness: number } | undefined {
    const key = this.#keyOf(value);
    return key && { field: this, id: key.id, freshness: isUuid(value) ? 1 : 1 / (this.#keyCount - key.ordinal) };
  }

  #setScore(field: Field, score: number): void {
    if (score > 0) this.#scores.set(field, score);
    else this.#scores.delete(field);
  }
}

function forgetOldest<Value>(values: Map<Value, Key> | Set<Value>): void {
  const [oldest] = values.keys();
  if (oldest !== undefined && values.size > limits.valuesOfField) values.delete(oldest);
}

/**
 * The fields of one run's traffic, with the keys that they hold. In both methods, `subject` tells the kind of the request,
 * and whether the values are from the request or from its answer.
 */
export class GivenKeys {
  /** The fields by their names, with the least recently used one first. */
  readonly #fields = new Map<string, Field>();
  /** The fields that hold keys. Most fields hold none, and a new value is compared only with these. */
  readonly #sources = new Set<Field>();
  /** For each subject, the ids that its keys have stood for. */
  readonly #passedIds = new Map<string, Set<number>>();

  /** Notes values that have stood beside a single id. */
  learn(subject: string, values: readonly PossibleKey[], id: number): void {
    for (const { label, value } of values) {
      const field = this.#fieldAt(subject, label);
      field.learn(value, id);

      if (field.holdsKeys) this.#sources.add(field);
      else this.#sources.delete(field);
    }
  }

  /** The ids whose keys are among values that have come without an id. */
  idsOf(subject: string, values: readonly PossibleKey[]): readonly number[] {
    const passedIds = getOrCreate(this.#passedIds, subject, () => new Set<number>());
    const ids = values.flatMap(
      ({ label, value }) => this.#fieldAt(subject, label).idOf(value, this.#sources, passedIds) ?? [],
    );

    for (const id of ids) {
      passedIds.add(id);
      forgetOldest(passedIds);
    }
    return [...new Set(ids)];
  }

  /** A label may have a word of the data, so new fields keep coming, and the unused ones must make room. */
  #fieldAt(subject: string, label: string): Field {
    const name = `${subject} ${label}`;
    const field = this.#fields.get(name) ?? new Field();
    this.#fields.delete(name);
    this.#fields.set(name, field);

    const [unused] = this.#fields.size > limits.fields ? this.#fields : [];
    if (unused !== undefined) {
      this.#fields.delete(unused[0]);
      this.#sources.delete(unused[1]);
    }
    return field;
  }
}
