// The model of a folder in etcd: a few keys with a common prefix, and the leases to which they may be attached
// (../README.md#the-model-of-a-folder). Other clients raise the revision too, so the model leaves the revisions of writes to the workload `watch`.
import type { JsonValue } from "../../../cluster/index.js";
import type { Random } from "../../../common/index.js";
import type { DrawContext, ModelOperation, ObjectModel } from "../../../extensions/model-based/index.js";
import { folderClient } from "./client.js";
import { compacted, keyNotFound, leaseNames, leaseNotFound, names } from "./requests.js";
import type { Condition, Entry, PastScan, Put, Range, Relation, Scan, Step, Transaction } from "./requests.js";

export type Folder = {
  /** In the order of their names. */
  readonly entries: readonly Entry[];
  readonly leases: readonly string[];
  /** The entries that the folder had at an earlier revision. */
  readonly bookmark: Bookmark | null;
};
type Bookmark = { readonly revision: number; readonly entries: readonly Entry[] };

type Result = { readonly state: Folder; readonly output: JsonValue };

const entryNamed = ({ entries }: Folder, name: string) => entries.find((entry) => entry.name === name);
const entriesIn = ({ entries }: Pick<Folder, "entries">, { from, to }: Range) =>
  entries.filter(({ name }) => name >= from && name <= to);

/** Answers the entry that was replaced. */
function put(folder: Folder, { name, value, lease, keeps }: Put): Result {
  if (lease !== null && !folder.leases.includes(lease)) return { state: folder, output: leaseNotFound };

  const previous = entryNamed(folder, name);
  if (keeps !== undefined && previous === undefined) return { state: folder, output: keyNotFound };

  const kept = keeps === undefined ? {} : { [keeps]: previous?.[keeps] };
  const written = { name, value, lease, version: (previous?.version ?? 0) + 1, ...kept };
  const entries = names.flatMap((other) => (other === name ? written : (entryNamed(folder, other) ?? [])));
  return { state: { ...folder, entries }, output: previous ?? null };
}

/** Answers the entries that were deleted. */
function deleteRange(folder: Folder, range: Range): Result {
  const deleted = entriesIn(folder, range);
  return { state: { ...folder, entries: folder.entries.filter((entry) => !deleted.includes(entry)) }, output: deleted };
}

function scan(folder: Pick<Folder, "entries">, { limit, sortBy, descends, returns, ...range }: Scan): JsonValue {
  const inRange = entriesIn(folder, range);
  if (returns === "count") return { count: inRange.length, hasMore: false, entries: [] };

  const ascending = inRange.toSorted((first, second) => (first[sortBy] < second[sortBy] ? -1 : 1));
  const found = (descends ? ascending.toReversed() : ascending).slice(0, limit);
  const entries = returns === "names" ? found.map(({ name }) => name) : found;
  return { count: inRange.length, hasMore: inRange.length > limit, entries };
}

function compare<Value extends number | string>(actual: Value, relation: Relation, operand: Value): boolean {
  const isEqual = actual === operand;
  return { equal: isEqual, unequal: !isEqual, greater: actual > operand, less: actual < operand }[relation];
}

/** An empty range counts as one key with the version 0 and without a lease, which fails each comparison of values. */
function holds(folder: Folder, condition: Condition): boolean {
  const holdsFor = (entry: Entry | undefined): boolean => {
    if ("version" in condition) return compare(entry?.version ?? 0, condition.relation, condition.version);
    if ("lease" in condition) return compare(entry?.lease ?? "", condition.relation, condition.lease ?? "");
    return entry !== undefined && compare(entry.value, condition.relation, condition.value);
  };

  const entries = entriesIn(folder, condition);
  return entries.length === 0 ? holdsFor(undefined) : entries.every(holdsFor);
}

/** etcd tests all conditions, also those of nested transactions, in the state `before` the outermost one. */
function transact(folder: Folder, { condition, success, failure }: Transaction, before = folder): Result {
  const succeeded = holds(before, condition);
  const answers: JsonValue[] = [];

  let state = folder;
  for (const step of succeeded ? success : failure) {
    const result = perform(state, step, before);
    // One put with an unknown lease makes etcd refuse the whole transaction.
    if (result.output === leaseNotFound) return { state: before, output: leaseNotFound };

    state = result.state;
    answers.push(result.output);
  }
  return { state, output: { succeeded, answers } };
}

function perform(folder: Folder, step: Step, before: Folder): Result {
  if ("put" in step) return put(folder, step.put);
  if ("delete" in step) return deleteRange(folder, step.delete);
  if ("scan" in step) return { state: folder, output: scan(folder, step.scan) };
  return transact(folder, step.transaction, before);
}

function drawRange(random: Random, among: readonly string[] = names): Range {
  const from = random.pick(among);
  return { from, to: random.chance(0.4) ? from : random.pick(among.filter((name) => name >= from)) };
}

const drawScan = (random: Random): Scan => ({
  ...drawRange(random),
  limit: random.integer(1, names.length),
  sortBy: random.chance(0.25) ? "value" : "name",
  descends: random.chance(0.3),
  returns: random.pickWeighted<Scan["returns"]>([
    ["entries", 5],
    ["names", 1],
    ["count", 1],
  ]),
});

/** The value includes the name, so that no two keys have the same one, and their order is certain. */
function drawPut({ random, unique }: DrawContext<Folder>, among: readonly string[], chanceOfLease: number): Put {
  const name = random.pick(among);
  return { name, value: `${unique}${name}`, lease: random.chance(chanceOfLease) ? random.pick(leaseNames) : null };
}

function drawSinglePut(choice: DrawContext<Folder>): Put {
  const drawn = drawPut(choice, names, 0.4);
  if (choice.random.chance(0.8)) return drawn;
  return choice.random.chance(0.5) ? { ...drawn, keeps: "value" } : { ...drawn, lease: null, keeps: "lease" };
}

/** The operand is that of a key, or close to it, so that conditions both hold and fail. */
function drawCondition({ state, random }: DrawContext<Folder>): Condition {
  const range = drawRange(random);
  const { version = 0, value = "none", lease = null } = entryNamed(state, range.from) ?? {};
  const relation = random.pick<Relation>(["equal", "greater", "less", "unequal"]);

  return random.pick<Condition>([
    { ...range, relation, version: Math.max(0, version + random.integer(-1, 1)) },
    { ...range, relation, value },
    { ...range, relation: random.pick(["equal", "unequal"] as const), lease },
  ]);
}

/** etcd refuses a transaction that changes a key twice, so each step gets its own part of the names in `among`. */
function drawSteps(choice: DrawContext<Folder>, among: readonly string[]): readonly Step[] {
  const { random } = choice;
  if (among.length === 0) return [];

  const own = among.slice(0, random.integer(1, Math.min(3, among.length)));
  const draws: readonly (readonly [() => Step, weight: number])[] = [
    [() => ({ put: drawPut(choice, own, 0.15) }), 4],
    [() => ({ delete: drawRange(random, own) }), 2],
    [() => ({ scan: drawScan(random) }), 2],
    [() => ({ transaction: drawTransaction(choice, own) }), own.length < among.length ? 1 : 0],
  ];
  return [random.pickWeighted(draws)(), ...drawSteps(choice, among.slice(own.length))];
}

function drawTransaction(choice: DrawContext<Folder>, among: readonly string[] = names): Transaction {
  const { random } = choice;
  const success = random.shuffle(drawSteps(choice, among));
  const failure = random.shuffle(drawSteps(choice, among));
  return { condition: drawCondition(choice), success, failure };
}

const allNames: Range = { from: "a", to: "z" };
const everything: Scan = { ...allNames, limit: 100, sortBy: "name", descends: false, returns: "entries" };

const operations: Readonly<Record<string, ModelOperation<Folder>>> = {
  scan: {
    kind: "read",
    weight: 4,
    draw: ({ random }) => (random.chance(0.3) ? everything : drawScan(random)),
    step: (folder, input: Scan) => ({ output: scan(folder, input) }),
    audit: () => [everything],
  },
  put: {
    kind: "write",
    weight: 6,
    draw: drawSinglePut,
    step: put,
    // The scan that follows must show this write, even if the draws have left the folder empty.
    audit: ({ unique }) => [{ name: "f", value: `${unique}f`, lease: null }],
  },
  "delete-range": { kind: "write", weight: 2, draw: ({ random }) => drawRange(random), step: deleteRange },
  transaction: {
    kind: "write",
    weight: 3,
    draw: (choice) => drawTransaction(choice),
    step: (folder, input: Transaction) => transact(folder, input),
  },
  "lease-grant": {
    kind: "write",
    weight: 1.5,
    draw: ({ random }) => random.pick(leaseNames),
    step(folder, lease: string) {
      if (folder.leases.includes(lease)) return { output: false };
      return { output: true, state: { ...folder, leases: [...folder.leases, lease].toSorted() } };
    },
  },
  "lease-revoke": {
    kind: "write",
    draw: ({ random }) => random.pick(leaseNames),
    step: ({ entries, leases, bookmark }, lease: string) => ({
      output: leases.includes(lease),
      state: {
        bookmark,
        entries: entries.filter((entry) => entry.lease !== lease),
        leases: leases.filter((other) => other !== lease),
      },
    }),
  },
  // A bookmark changes nothing in etcd. It counts as a write because the model remembers its answer.
  bookmark: {
    kind: "write",
    weight: 0.4,
    draw: () => allNames,
    step(folder, _input, seen: Bookmark | undefined) {
      if (seen === undefined) return {};

      const bookmark = { revision: seen.revision, entries: folder.entries };
      return { output: bookmark, state: { ...folder, bookmark } };
    },
  },
  // An admin action may compact the revision at any time.
  "past-scan": {
    kind: "read",
    draw: ({ state: { bookmark }, random }) =>
      bookmark === null ? undefined : { ...drawScan(random), revision: bookmark.revision },
    step: ({ bookmark }, input: PastScan) => [
      { output: scan(bookmark ?? { entries: [] }, input) },
      { output: compacted },
    ],
  },
  // No run comes near the quota of the database, and the checks for corruption are off (../self-checks.ts).
  alarms: { kind: "read", weight: 0.3, step: () => ({ output: [] }), audit: () => [] },
  "replica-scan": {
    kind: "replica-read",
    draw: () => everything,
    step: (folder, input: Scan) => ({ output: scan(folder, input) }),
  },
  "replica-leases": { kind: "replica-read", step: ({ leases }) => ({ output: leases }) },
  // The leader answers this from its own copy, without asking a majority.
  "lease-keys": {
    kind: "replica-read",
    audit: ({ state }) => state.leases,
    step: ({ entries }, lease: string) => ({
      output: entries.filter((entry) => entry.lease === lease).map(({ name }) => name),
    }),
  },
};

export const folderModel: ObjectModel<Folder> = {
  name: "folder",
  initial: { entries: [], leases: [], bookmark: null },
  operations,
  connect: folderClient,
};
