// Follows an id through the keys that the application gives it, such as the numbers of its row and of its job.
//
//   INSERT INTO orders (mail) VALUES (1100000042) RETURNING id   ──► 17      the order's key
//   SELECT defer_job('{"order": 17}')                            ──► 23      the job's key
//   SELECT * FROM fetch_job()                                    ──► 23 …    known at its answer
//   SELECT finish_job(23)
//
// Each value that stands beside an id becomes a key of that id, and the values of a message without an id vote on which id it is
// about (votes.ts). fields.ts says how much each vote weighs. A vote that is too weak gives only a guess. Minos reports no guess, but it
// learns from one, so that all steps of a chain become certain together, usually with the third id.
import { Field, forgetOldest, type Key } from "./fields.js";
import type { PossibleKey } from "./possible-keys.js";
import {
  joined,
  nobody,
  onlyIdOf,
  ownersOfValues,
  voteOf,
  withoutWitnesses,
  type Form,
  type Owners,
  type Value,
  type Vote,
} from "./votes.js";

const limits = { fields: 4_000, values: 50_000 };

/** A part of a message that is read by itself, such as a row of an answer. */
export interface Row {
  /** The submitted ids that it names. */
  readonly ids: readonly number[];
  readonly keys: readonly PossibleKey[];
}

export interface KeyedMessage {
  /** The same for all messages whose values have the same meaning. */
  readonly subject: string;
  readonly sender: string;
  readonly receiver: string;
  readonly rows: readonly Row[];
  /** The owners of the open transaction, or for an answer those of its request. */
  readonly expected: Owners;
  readonly form: Form;
  /** Whether the rows are those of the expected ids in their order, as in the answer to a batch insert. */
  readonly isInOrder: boolean;
}

export interface Reading extends Owners {
  /** Learns that a request without an id was about the one that its answer has named. */
  explain(owners: Owners): void;
}

/** The keys of one run's traffic. */
export class GivenKeys {
  /** The fields by their names, with the least recently used one first. */
  readonly #fields = new Map<string, Field>();
  readonly #fieldsByNoun = new Map<string, Field>();
  /** The keys by their values. A value has at most one in each field. */
  readonly #keys = new Map<string, readonly Key[]>();
  /** The unique values that first came without an id. */
  readonly #strays = new Set<string>();
  #now = 0;

  /** Finds the owners of a message, apart from those that it is only expected to have, and learns its keys. */
  follow(message: KeyedMessage): Reading {
    this.#now += 1;
    const rows = message.rows.map(({ ids, keys }) => {
      const values = keys.flatMap((key) => this.#sight(key, message) ?? []);
      return {
        values,
        vote: ids.length > 0 ? withoutWitnesses({ ids }) : voteOf(values, message.expected.ids, message.form),
      };
    });
    const found = joined(rows.map(({ vote }) => vote));

    const withValues = rows.filter(({ values }) => values.length > 0);
    for (const [index, { values, vote }] of withValues.entries()) {
      const around = ownersAround(message, found, index, withValues.length);
      // A row that even seems to be about another id gives no key to the expected one.
      const namesOther = vote.guess !== undefined && !around.ids.includes(vote.guess.id) && message.form !== "request";
      const isOutweighed = around.ids.length > 0 ? !namesOther : joined([vote, around]).guess !== vote.guess;
      this.#learn(message, values, vote.ids.length === 0 && isOutweighed ? withoutWitnesses(around) : vote);
    }

    const explain = (owners: Owners): void => {
      const id = onlyIdOf(owners);
      const isNews = owners.ids.length > 0 || found.guess === undefined;
      if (id === undefined || found.ids.length > 0 || !isNews) return;
      for (const { values } of withValues) this.#learn(message, values, withoutWitnesses(owners), true);
    };
    return { ...found, explain };
  }

  #sight(key: PossibleKey, { subject, sender }: KeyedMessage): Value | undefined {
    const field = this.#fieldAt(`${subject} ${key.label}`, key.noun);
    if (key.value === "0") {
      field.noteZero();
      return undefined;
    }

    const sighted = { ...key, isNew: field.count(key.value) };
    const keys = this.#keys.get(key.value) ?? [];
    const matches = key.isUnique
      ? field.matchUnique(sighted, keys, this.#strays.has(key.value))
      : field.matchNumber(sighted, keys, sender);
    return { ...sighted, field, matches };
  }

  #learn({ sender, receiver }: KeyedMessage, values: readonly Value[], vote: Vote, isOfPoll = false): void {
    const nodes = [sender, receiver];
    const isByOneNumber = (id: number): boolean =>
      new Set(vote.witnesses.entries().flatMap(([{ value }, owner]) => (owner === id ? [value] : []))).size === 1;

    for (const [sighted, id] of ownersOfValues(values, vote)) {
      const { field, value, noun, matches, isNew, isUnique } = sighted;
      const isWitness = vote.witnesses.has(sighted);
      if (isWitness && noun !== undefined && vote.ids.length > 0)
        forgetOldest(this.#fieldsByNoun.set(noun, field), limits.fields);
      if (isNew && !isUnique) {
        const agreeing = matches.filter(({ key }) => key.id === id);
        // A guess may be wrong, so it counts against no source.
        const isGuess = vote.ids.length === 0 && id !== undefined;
        if (id !== undefined && (agreeing.length > 0 || !isGuess))
          field.score(id, isGuess ? agreeing : matches, isWitness && isByOneNumber(id), this.#now);
        if (agreeing.length === 0) field.noteStray(value, this.#now, id === undefined || isGuess ? matches : []);
      }

      if (id !== undefined) this.#addKey(sighted, { id, nodes, isOfPoll, isGuessed: vote.ids.length === 0 });
      else if (isUnique && !this.#keys.has(value)) forgetOldest(this.#strays.add(value), limits.values);
    }
  }

  #addKey({ field, value, noun }: Value, owner: Pick<Key, "id" | "nodes" | "isGuessed" | "isOfPoll">): void {
    const keys = this.#keys.get(value) ?? [];
    const earlier = keys.find((key) => key.field === field);
    const isSame = earlier?.id === owner.id;
    if (owner.isGuessed && earlier?.isGuessed === false) return;

    const key: Key = {
      ...owner,
      field,
      noun,
      ordinal: field.countKey(owner, earlier),
      learnedAt: isSame ? earlier.learnedAt : this.#now,
      seenAt: this.#now,
    };
    this.#keys.set(value, [...keys.filter((other) => other !== earlier), key]);
    forgetOldest(this.#keys, limits.values);
  }

  /** A label may have a word of the data, so new fields keep coming, and the unused ones must make room. */
  #fieldAt(name: string, noun: string | undefined): Field {
    const field = this.#fields.getOrInsertComputed(
      name,
      () => new Field(noun === undefined ? undefined : this.#fieldsByNoun.get(noun)),
    );
    this.#fields.delete(name);
    forgetOldest(this.#fields.set(name, field), limits.fields);
    return field;
  }
}

/** Whose a row is if it does not tell that itself. The parts of a request belong together, but the rows of an answer need not. */
function ownersAround(
  { expected, form, isInOrder }: KeyedMessage,
  found: Owners,
  index: number,
  rowCount: number,
): Owners {
  if (isInOrder) return rowCount === expected.ids.length ? { ids: expected.ids.slice(index, index + 1) } : nobody;

  if (form === "request" && found.ids.length === 1) return found;

  const owners = joined([expected, found]);
  const isOfWholeMessage = form === "request" || onlyIdOf(owners) === onlyIdOf(expected);
  return isOfWholeMessage && owners.ids.length <= 1 ? owners : nobody;
}
