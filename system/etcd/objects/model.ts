// The model of a folder in etcd: a few keys with a common prefix, and the leases to which they may be attached
// (../README.md#the-model-of-a-folder). Other clients raise the revision too, so the model leaves revisions to the workload `watch`.
import type { JsonValue, Thresholds } from "../../../cluster/index.js";
import type { Random } from "../../../common/index.js";
import type { DrawContext, ModelOperation, ObjectModel } from "../../../extensions/model-based/index.js";
import { damagesDisks } from "../../../nemesis/index.js";
import { objectsThreshold } from "../../common/objects.js";
import type { EtcdSettings } from "../index.js";
import { folderClient } from "./client.js";
import { leaseNames, leaseNotFound, names, type Condition, type Entry, type Put } from "./requests.js";
import type { Range, Scan, Step, Transaction } from "./requests.js";

export type Folder = {
  /** In the order of their names. */
  readonly entries: readonly Entry[];
  readonly leases: readonly string[];
};

type Result = { readonly state: Folder; readonly output: JsonValue };

const entryNamed = ({ entries }: Folder, name: string) => entries.find((entry) => entry.name === name);
const entriesIn = ({ entries }: Folder, { from, to }: Range) =>
  entries.filter(({ name }) => name >= from && name <= to);

/** Answers the entry that was replaced. */
function put(folder: Folder, { name, value, lease }: Put): Result {
  if (lease !== null && !folder.leases.includes(lease)) return { state: folder, output: leaseNotFound };

  const previous = entryNamed(folder, name);
  const written = { name, value, lease, version: (previous?.version ?? 0) + 1 };
  const entries = names.flatMap((other) => (other === name ? written : (entryNamed(folder, other) ?? [])));
  return { state: { ...folder, entries }, output: previous ?? null };
}

/** Answers the entries that were deleted. */
function deleteRange(folder: Folder, range: Range): Result {
  const deleted = entriesIn(folder, range);
  return { state: { ...folder, entries: folder.entries.filter((entry) => !deleted.includes(entry)) }, output: deleted };
}

function scan(folder: Folder, { limit, descends, onlyCounts, ...range }: Scan): JsonValue {
  const inRange = entriesIn(folder, range);
  const ordered = descends ? inRange.toReversed() : inRange;
  return { count: inRange.length, entries: onlyCounts ? [] : ordered.slice(0, limit) };
}

function holds(folder: Folder, { name, relation, version }: Condition): boolean {
  const actual = entryNamed(folder, name)?.version ?? 0;
  return { equal: actual === version, greater: actual > version, less: actual < version }[relation];
}

/** etcd tests all conditions, also those of nested transactions, in the state `before` the outermost one. */
function transact(folder: Folder, { condition, success, failure }: Transaction, before = folder): Result {
  const succeeded = holds(before, condition);
  const answers: JsonValue[] = [];

  let state = folder;
  for (const step of succeeded ? success : failure) {
    const result = perform(state, step, before);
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
  descends: random.chance(0.3),
  onlyCounts: random.chance(0.15),
});

/** etcd refuses a transaction that changes a key twice, so each step gets its own part of the names in `among`. */
function drawSteps(choice: DrawContext<Folder>, among: readonly string[]): readonly Step[] {
  const { random, unique } = choice;
  if (among.length === 0) return [];

  const own = among.slice(0, random.integer(1, Math.min(3, among.length)));
  const draws: readonly (readonly [() => Step, weight: number])[] = [
    [() => ({ put: { name: random.pick(own), value: String(unique), lease: null } }), 4],
    [() => ({ delete: drawRange(random, own) }), 2],
    [() => ({ scan: drawScan(random) }), 2],
    [() => ({ transaction: drawTransaction(choice, own) }), own.length < among.length ? 1 : 0],
  ];
  return [random.pickWeighted(draws)(), ...drawSteps(choice, among.slice(own.length))];
}

function drawTransaction(choice: DrawContext<Folder>, among: readonly string[] = names): Transaction {
  const { state, random } = choice;
  const name = random.pick(names);
  const version = Math.max(0, (entryNamed(state, name)?.version ?? 0) + random.integer(-1, 1));
  const relation = random.pick<Condition["relation"]>(["equal", "greater", "less"]);

  const success = random.shuffle(drawSteps(choice, among));
  const failure = random.shuffle(drawSteps(choice, among));
  return { condition: { name, relation, version }, success, failure };
}

const everything: Scan = { from: "a", to: "z", limit: 100, descends: false, onlyCounts: false };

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
    draw: ({ random, unique }): Put => ({
      name: random.pick(names),
      value: String(unique),
      lease: random.chance(0.4) ? random.pick(leaseNames) : null,
    }),
    step: put,
    // The scan that follows must show this write, even if the draws have left the folder empty.
    audit: ({ unique }) => [{ name: "f", value: String(unique), lease: null }],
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
    step: ({ entries, leases }, lease: string) => ({
      output: leases.includes(lease),
      state: {
        entries: entries.filter((entry) => entry.lease !== lease),
        leases: leases.filter((other) => other !== lease),
      },
    }),
  },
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

export function etcdModels(thresholds: Thresholds, { fsync }: Pick<EtcdSettings, "fsync">): readonly ObjectModel[] {
  const objects = thresholds[objectsThreshold] ?? 0;
  if (objects === 0) return [];

  const folder: ObjectModel<Folder> = {
    name: "folder",
    objects,
    initial: { entries: [], leases: [] },
    operations,
    connect: folderClient,
    excuse(_problem, { faultsOfRun }) {
      if (fsync === "off" && faultsOfRun.has("power-cut")) return "with --unsafe-no-fsync, a power cut may lose data";
      return [...faultsOfRun].some(damagesDisks) ? "etcd does not promise to notice a damaged file" : null;
    },
  };
  return [folder];
}
