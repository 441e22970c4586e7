// Decides whom one row of a message is about, from the keys that match its values (keys.ts).
//
//   {"job": 23, "order": 24}     one id has both keys, and outvotes those that have order 23 or job 24
//   … WHERE id IN (5, 6)         a list is about several
import type { Field, Match } from "./fields.js";
import type { PossibleKey } from "./possible-keys.js";

/** An id that the message was expected to be about gets this much more weight. */
const bitsOfExpectedId = 4;
/** Of two matches that weigh the same, the later key wins by this much for each message between them. */
const bitsPerMessage = 1e-11;

/** A pushed message counts as a request, and the answer to an insert has new rows. */
export type Form = "request" | "answer" | "new rows";

/** Whom a message is about. */
export interface Owners {
  readonly ids: readonly number[];
  /** Set if Minos knows one of the ids only by a small number. */
  readonly isByNumber?: boolean;
  /** The likeliest id of a message that has no certain one. */
  readonly guess?: { readonly id: number; readonly weight: number } | undefined;
}

export const nobody: Owners = { ids: [] };

/** A value of a row, with the keys that may explain it. */
export interface Value extends PossibleKey {
  readonly field: Field;
  readonly isNew: boolean;
  readonly matches: readonly Match[];
}

/** The owners of a row, and the values that have told them. */
export interface Vote extends Owners {
  readonly witnesses: ReadonlyMap<Value, number>;
}

type Ballot = Match & { readonly value: Value };

export const withoutWitnesses = (owners: Owners): Vote => ({ ...owners, witnesses: new Map() });

export const onlyIdOf = ({ ids, guess }: Owners): number | undefined =>
  ids.length > 1 ? undefined : (ids[0] ?? guess?.id);

const heaviest = <Item extends { readonly weight: number }>(items: readonly Item[]): Item | undefined =>
  items.reduce<Item | undefined>(
    (best, item) => (best === undefined || item.weight > best.weight ? item : best),
    undefined,
  );

/** The owners of several messages or rows together. */
export function joined(all: readonly Owners[]): Owners {
  const ids = [...new Set(all.flatMap((owners) => owners.ids))];
  if (ids.length > 0) return { ids, isByNumber: all.some(({ isByNumber }) => isByNumber === true) };
  return { ids, guess: heaviest(all.flatMap(({ guess }) => guess ?? [])) };
}

const byId = (ballots: readonly Ballot[]): ReadonlyMap<number, readonly Ballot[]> =>
  Map.groupBy(ballots, ({ key }) => key.id);

/** The best match of a value for each id. A value that its field has had before is no ground for a guess. */
function ballotsOf(value: Value, expectedIds: readonly number[], form: Form): readonly Ballot[] {
  // A new number in an answer is mostly the key of what the request has made, even if another counter has just passed it.
  const mayNameOthers = expectedIds.length === 0 || (form === "request" && !value.isUnique);

  const ballots = value.matches.flatMap((match) => {
    const isExpected = expectedIds.includes(match.key.id);
    const weight = match.weight + (isExpected ? bitsOfExpectedId : 0) + match.key.seenAt * bitsPerMessage;
    const counts = match.isCertain || (value.isNew && weight > 0);
    return counts && (isExpected || mayNameOthers || (match.isExplicit && (form !== "new rows" || value.isUnique)))
      ? [{ ...match, weight, value }]
      : [];
  });

  return [...byId(ballots).values()].flatMap((ofId) => {
    const best = heaviest(ofId);
    return best === undefined ? [] : [{ ...best, isCertain: ofId.some(({ isCertain }) => isCertain) }];
  });
}

/** A value that a row repeats votes once, and an old key does not count against a fresh one. */
function weightOf(ballots: readonly Ballot[]): number {
  const alike = Map.groupBy(ballots, ({ value }) => value.value).values();
  const sum = alike.reduce((total, ofValue) => total + Math.max(heaviest(ofValue)?.weight ?? 0, 0), 0);
  return sum > 0 ? sum : (heaviest(ballots)?.weight ?? 0);
}

const columnsOf = (values: readonly Value[]): readonly (readonly Value[])[] => [
  ...Map.groupBy(values, ({ label }) => label).values(),
];

export function voteOf(values: readonly Value[], expectedIds: readonly number[], form: Form): Vote {
  const ballots = values.map((value) => ballotsOf(value, expectedIds, form));
  const candidates = Array.from(byId(ballots.flat()), ([id, ofId]) => ({
    id,
    weight: weightOf(ofId),
    witnesses: new Map(ofId.map(({ value }) => [value, id])),
    certain: ofId.filter(({ isCertain }) => isCertain),
  }));

  const winner = heaviest(candidates.filter(({ certain }) => certain.length > 0));
  if (winner === undefined) {
    const guess = heaviest(candidates);
    return guess === undefined ? withoutWitnesses(nobody) : { ids: [], guess, witnesses: guess.witnesses };
  }

  // The other values of a row that has turned out to be about another id must be free to agree.
  if (expectedIds.length > 0 && !expectedIds.includes(winner.id)) return voteOf(values, [], form);

  // The further items of a list stand where the winner's keys do, or have a key in the same field.
  const labels = new Set(winner.certain.map(({ value }) => value.label));
  const sources = new Set(winner.certain.map(({ key }) => key.field));
  const isItem = ({ value, key, isCertain, isExplicit }: Ballot): boolean =>
    key.id === winner.id ||
    (isCertain && (labels.has(value.label) || sources.has(key.field) || (value.isUnique && isExplicit)));

  const listed = new Set(
    columnsOf(values)
      .filter((column) => column.length > 1)
      .flat(),
  );
  const chosen = ballots.flatMap((ofValue) => {
    const best = ofValue.find(({ value, key }) => key.id === winner.id && !listed.has(value)) ?? heaviest(ofValue);
    return best !== undefined && isItem(best) ? [best] : [];
  });
  return {
    ids: [...new Set(chosen.map(({ key }) => key.id))],
    isByNumber: !winner.certain.some(({ value }) => value.isUnique),
    witnesses: new Map(chosen.map(({ value, key }) => [value, key.id])),
  };
}

/** The id beside which each value of a row stands. In a list, the nth value with a label belongs to the nth item. */
export function ownersOfValues(values: readonly Value[], vote: Vote): ReadonlyMap<Value, number | undefined> {
  const { witnesses } = vote;
  const columns = columnsOf(values);
  const isListOfKeys = (column: readonly Value[]): boolean =>
    column.length > 1 &&
    column.some((value) => witnesses.has(value)) &&
    column.every((value) => witnesses.has(value) || value.matches.length === 0);

  const items = columns.find(isListOfKeys)?.map((value) => witnesses.get(value)) ?? vote.ids;
  const ownerOfAll = new Set(items).size > 1 ? undefined : onlyIdOf(vote);

  const owners = new Map<Value, number | undefined>();
  for (const column of columns)
    for (const [index, value] of column.entries())
      owners.set(
        value,
        witnesses.get(value) ?? ownerOfAll ?? (column.length === items.length ? items[index] : undefined),
      );
  return owners;
}
