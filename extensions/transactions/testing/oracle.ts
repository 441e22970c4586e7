// Judges a tiny history by running its transactions in every order, with and without each
// indeterminate one. It builds no graph, and shares no code with the engines or the verifier.
import { isGuarantee, type IsolationLevel } from "../../../checker/common/isolation.js";
import {
  satisfiesSessionModel,
  type Access,
  type Execution,
} from "../../weaker-models/testing/brute-session-models.js";
import { writesOf, type Sample, type SampleAccess, type Transaction } from "./generate.js";

type Order = readonly Transaction[];

const readsOf = ({ outcome, steps }: Transaction): SampleAccess[] =>
  steps.filter(({ isWrite }) => !isWrite && outcome === "ok");
const isPrefix = (one: readonly number[], other: readonly number[]): boolean =>
  one.every((value, at) => value === other[at]);
const ownWrites = ({ steps }: Transaction, read: SampleAccess): number[] =>
  writesOf(steps.slice(0, steps.indexOf(read)), read.key);
const stateAfter = (order: Order, key: number): number[] => order.flatMap(({ steps }) => writesOf(steps, key));
export const finalWrites = ({ steps }: Transaction): SampleAccess[] =>
  steps.filter((step) => step === steps.findLast(({ isWrite, key }) => isWrite && key === step.key));
const conflicts = (one: Transaction, other: Transaction): boolean =>
  one.steps.some(({ isWrite, key }) => isWrite && writesOf(other.steps, key).length > 0);
const isNewer = (one: SampleAccess, other: SampleAccess): boolean =>
  one.key === other.key && (one.version ?? NaN) > (other.version ?? NaN);
const readsFrom = (reader: Transaction, writer: Transaction): boolean =>
  readsOf(reader).some(({ key, values }) => writesOf(writer.steps, key).some((value) => values.includes(value)));

/** Tries every sequence of different items in which each may follow those before it. */
function someSequence<Item>(
  items: readonly Item[],
  mayFollow: (before: readonly Item[], item: Item) => boolean,
  isGoal: (sequence: readonly Item[]) => boolean,
  before: readonly Item[] = [],
): boolean {
  return (
    isGoal(before) ||
    items.some(
      (item) =>
        !before.includes(item) && mayFollow(before, item) && someSequence(items, mayFollow, isGoal, [...before, item]),
    )
  );
}

export function satisfies(sample: Sample, level: IsolationLevel): boolean {
  const { transactions } = sample;
  const candidates = transactions.filter(({ outcome }) => outcome !== "fail");
  if (isGuarantee(level))
    return someSequence(
      candidates,
      (before, next) => before.every((one) => candidates.indexOf(one) < candidates.indexOf(next)),
      (committed) =>
        hasEveryOk(sample, committed) &&
        isPlausible(sample, committed) &&
        satisfiesSessionModel(executionOf(sample, committed), level),
    );
  return someSequence(
    candidates,
    (before, next) => mayCommit(sample, level, before, next),
    (order) => isComplete(sample, level, order),
  );
}

/** Whether the transactions can commit in this order. Not for the session guarantees. */
export function explains(sample: Sample, level: IsolationLevel, order: Order): boolean {
  return (
    order.every((next, at) => next.outcome !== "fail" && mayCommit(sample, level, order.slice(0, at), next)) &&
    isComplete(sample, level, order)
  );
}

function hasEveryOk({ transactions }: Sample, committed: Order): boolean {
  return transactions.every((one) => one.outcome !== "ok" || committed.includes(one));
}

function isComplete(sample: Sample, level: IsolationLevel, order: Order): boolean {
  const { transactions, isList } = sample;
  if (!hasEveryOk(sample, order)) return false;
  if (level !== "read-uncommitted") return true;
  const failed = transactions.filter((one) => !order.includes(one));
  return (
    transactions.flatMap(readsOf).every(({ key, values }) => {
      const state = stateAfter(order, key);
      const aborted = stateAfter(failed, key);
      const rest = values.filter((value) => !aborted.includes(value));
      return isList ? isPrefix(rest, state) : rest.every((value) => state.includes(value));
    }) && isPlausible(sample, order)
  );
}

function inSession({ transactions }: Sample, one: Transaction, other: Transaction): boolean {
  return (
    one.outcome === "ok" && one.process === other.process && transactions.indexOf(one) < transactions.indexOf(other)
  );
}

function mayCommit(sample: Sample, level: IsolationLevel, before: Order, next: Transaction): boolean {
  const hasRealTime = level === "strict-serializable" || level === "strong-snapshot-isolation";
  const hasSessions = hasRealTime || /session|causal|parallel/.test(level);
  const precedes = (one: Transaction, other: Transaction): boolean =>
    (hasSessions && inSession(sample, one, other)) ||
    (hasRealTime && one.outcome === "ok" && one.returnNs < other.callNs);
  if (before.some((one) => precedes(next, one))) return false;
  if (
    finalWrites(next).some(
      (own) => own.version !== undefined && before.flatMap(finalWrites).some((other) => isNewer(other, own)),
    )
  )
    return false;
  if (level === "read-uncommitted") return true;

  const answers = (seen: Order, read: SampleAccess): boolean => {
    const state = [...stateAfter(seen, read.key), ...ownWrites(next, read)].slice(sample.isList ? 0 : -1);
    return state.length === read.values.length && isPrefix(state, read.values);
  };
  const runsOn = (seen: Order): boolean => readsOf(next).every((read) => answers(seen, read));
  if (level.endsWith("serializable") || level === "repeatable-read") return runsOn(before);

  const snapshots = [before, ...before.map((_, length) => before.slice(0, length))];
  const mustSee = (one: Transaction, other: Transaction): boolean =>
    precedes(other, one) || (level.includes("snapshot") && conflicts(one, other));
  if (level.includes("snapshot") && !level.includes("parallel"))
    return snapshots.some((seen) => !before.slice(seen.length).some((missed) => mustSee(next, missed)) && runsOn(seen));

  const readsCommits = readsOf(next).every((read) =>
    (ownWrites(next, read).length > 0 ? [before] : snapshots).some((seen) => answers(seen, read)),
  );
  if (!readsCommits || level === "read-committed") return readsCommits;
  if (level === "monotonic-atomic-view")
    return readsOf(next).every((read, at, reads) => {
      const shown = before.filter((writer) => readsFrom({ ...next, steps: reads.slice(0, at) }, writer));
      const needed = shown.filter(({ steps }) => writesOf(steps, read.key).length > 0);
      return snapshots.some((seen) => needed.every((writer) => seen.includes(writer)) && answers(seen, read));
    });
  const seen: Transaction[] = [];
  for (const other of before.toReversed())
    if ([next, ...(level === "read-atomic" ? [] : seen)].some((one) => readsFrom(one, other) || mustSee(one, other)))
      seen.unshift(other);
  return runsOn(seen);
}

/** What the levels that allow dirty reads still require. */
function isPlausible({ isList, transactions }: Sample, committed: Order): boolean {
  const reads = transactions.flatMap(readsOf);
  return transactions.every((reader) =>
    readsOf(reader).every((read) => {
      const { key, values } = read;
      const own = ownWrites(reader, read).slice(isList ? 0 : -1);
      const foreign = stateAfter(
        transactions.filter((other) => other !== reader),
        key,
      );
      const rest = values.filter((value) => foreign.includes(value));
      if (String([...new Set(rest), ...own]) !== String(values)) return false;
      const appends = committed.map(({ steps }) => writesOf(steps, key));
      return (
        !isList ||
        (appends.every((all) =>
          isPrefix(
            values.filter((value) => all.includes(value)),
            all,
          ),
        ) &&
          reads.every((other) => other.key !== key || isPrefix(values, other.values) || isPrefix(other.values, values)))
      );
    }),
  );
}

/** The reads and writes of the committed transactions, for the oracle of the session guarantees. */
function executionOf({ isList, transactions }: Sample, committed: Order): Execution {
  const accessOf = new Map<SampleAccess, Access & { shows: readonly Access[] | null }>();
  for (const transaction of committed) {
    const { process: session, callNs, outcome, steps } = transaction;
    const returnNs = outcome === "ok" ? transaction.returnNs : Infinity;
    const about = { session, transaction: transactions.indexOf(transaction), callNs, returnNs };
    const counted = [
      ...readsOf(transaction),
      ...(isList ? steps.filter(({ isWrite }) => isWrite) : finalWrites(transaction)),
    ];
    for (const step of steps)
      if (counted.includes(step)) accessOf.set(step, { ...about, key: step.key, isWrite: step.isWrite, shows: [] });
  }

  const writesOfValue = (key: number, value: number): Access[] =>
    [...accessOf].flatMap(([step, access]) => (writesOf([step], key).includes(value) ? [access] : []));
  for (const [{ isWrite, key, values }, access] of accessOf) {
    const shown = isWrite ? [] : values.flatMap((value) => writesOfValue(key, value));
    access.shows = isWrite || isList || shown.length === values.length ? shown : null;
  }

  const accesses = [...accessOf.values()];
  const stepOf = new Map<Access, SampleAccess>([...accessOf].map(([step, access]) => [access, step]));
  const isShownOlder = (write: Access, otherWrite: Access): boolean => {
    if (!isList) return (stepOf.get(write)?.version ?? NaN) < (stepOf.get(otherWrite)?.version ?? NaN);
    const lists = accesses.flatMap(({ shows }) => (shows?.includes(write) === true ? [shows] : []));
    return lists.some((list) => !list.slice(0, list.indexOf(write) + 1).includes(otherWrite));
  };
  return { accesses, isList, hasClock: true, isShownOlder };
}
