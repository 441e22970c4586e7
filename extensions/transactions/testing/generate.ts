// Generates histories of a database at a chosen isolation level, and small damaged ones.
import type { Random } from "../../../common/index.js";
import { TransactionHistoryBuilder } from "../history/builder.js";
import type { MicroOperation, Outcome } from "../../../history/index.js";
import type { TransactionHistory } from "../history/transaction-history.js";

export interface SampleAccess {
  readonly isWrite: boolean;
  readonly key: number;
  /** As in a TransactionHistory. No two writes have the same value. */
  values: number[];
  version?: number;
}

export interface Transaction {
  process: number;
  outcome: Outcome;
  callNs: number;
  returnNs: number;
  readonly steps: readonly SampleAccess[];
}

export interface Sample {
  readonly isList: boolean;
  /** In the order of their calls. */
  readonly transactions: readonly Transaction[];
}

export const databaseLevels = [
  "strict-serializable",
  "strong-session-snapshot-isolation",
  "snapshot-isolation",
  "parallel-snapshot-isolation",
  "causal",
  "read-atomic",
  "monotonic-atomic-view",
  "read-committed",
] as const;
type DatabaseLevel = (typeof databaseLevels)[number];

/** A transaction may miss this many of the latest commits. */
const maxLag = 4;
const transactionsPerKey = 10;

/** A history that satisfies the level. The time grows with the square of `count`. */
export function databaseSample(random: Random, level: DatabaseLevel, count: number, isList: boolean): Sample {
  const transactions = plan(random, count, isList ? 0 : random.pick([0, 0, 0, 0.5, 1, 1]));
  const called = withClients(random, transactions);
  const commits = transactions.filter(({ outcome }) => outcome === "ok" || (outcome === "info" && random.chance(0.7)));
  /** By commit: a bit for each commit that becomes visible with it. */
  const brings: bigint[] = [];
  for (const [now, { steps, process }] of commits.entries()) {
    const earlier = commits.slice(0, now);
    const union = (wanted: (other: Transaction, at: number) => boolean): bigint =>
      earlier.reduce((bits, other, at) => (wanted(other, at) ? bits | (brings[at] ?? 0n) : bits), 0n);
    const rivals = union((other) => steps.some(({ isWrite, key }) => isWrite && writesOf(other.steps, key).length > 0));
    const share = level === "strict-serializable" ? 1 : random.pick([0, 0.3, 0.6]);
    const recent = (): bigint => union((_, at) => at < now - maxLag || random.chance(share));
    const rereads = steps.some(({ isWrite, key }, at) => !isWrite && writesOf(steps.slice(0, at), key).length > 0);
    let required = level.includes("snapshot") || (isList && rereads) ? rivals : 0n;
    if (/session|parallel|causal/.test(level))
      required |= union((other) => other.process === process && other.outcome === "ok");
    let view = required | recent();
    for (const [at, step] of steps.entries()) {
      if (step.isWrite) continue;
      if (level === "read-committed") view = required | recent();
      if (level === "monotonic-atomic-view") view |= recent();
      const seen = earlier.flatMap((other, position) => (((view >> BigInt(position)) & 1n) === 1n ? other.steps : []));
      step.values = writesOf([...seen, ...steps.slice(0, at)], step.key).slice(isList ? 0 : -1);
    }
    const own = 1n << BigInt(now);
    if (/^(strong-session-)?snapshot/.test(level)) brings.push(2n * own - 1n);
    else brings.push(own | (isList ? rivals : 0n) | (/^(read|monotonic)/.test(level) ? 0n : view));
  }
  return { isList, transactions: called };
}

export function writesOf(steps: readonly SampleAccess[], key: number): number[] {
  return steps.filter((step) => step.isWrite && step.key === key).map(({ values }) => values[0] ?? 0);
}

/** Each transaction takes effect at the time of its position. */
function plan(random: Random, count: number, numberedShare: number): Transaction[] {
  const keys = random.pick([1, 2, 2, 2, 3, 4]);
  const maxNs = random.pick([0, 1, 3, 6]);
  const shapes = random.pick([null, null, ["w", "rr"], ["rw", "rrw"], ["w", "ww", "rw", "rr"]]);
  let written = 0;
  return Array.from({ length: count }, (_, now) => {
    const actions =
      shapes === null
        ? Array.from({ length: random.integer(1, 4) }, () => random.pick(["r", "w"]))
        : random.pick(shapes).split("");
    const first = random.integer(0, keys - 1);
    const steps = actions.map((action, at): SampleAccess => {
      const key =
        Math.floor(now / transactionsPerKey) + (shapes === null ? random.integer(0, keys - 1) : (first + at) % keys);
      if (action === "r") return { isWrite: false, key, values: [] };
      return { isWrite: true, key, values: [++written], ...(random.chance(numberedShare) && { version: written }) };
    });
    const outcome = random.chance(0.85) ? "ok" : random.pick(["info", "info", "fail"] as const);
    return {
      process: 0,
      outcome,
      callNs: now - random.integer(0, maxNs),
      returnNs: now + random.integer(0, maxNs),
      steps,
    };
  });
}

/** Sorts transactions by their calls, and gives each a client that is free. */
function withClients(random: Random, transactions: readonly Transaction[]): Transaction[] {
  const called = transactions.toSorted((one, other) => one.callNs - other.callNs);
  const freeAtNs: number[] = [];
  for (const transaction of called) {
    const free = freeAtNs.findIndex((timeNs) => timeNs <= transaction.callNs && random.chance(0.6));
    transaction.process = free < 0 ? freeAtNs.length : free;
    // A client may go on before its indeterminate transaction takes effect.
    freeAtNs[transaction.process] = transaction.outcome === "info" ? transaction.callNs : transaction.returnNs;
  }
  return called;
}

/** A history of any database, with up to two changes that may break any level. */
export function smallSample(random: Random, count: number, isList: boolean): Sample {
  const sample = databaseSample(random, random.pick(databaseLevels), count, isList);
  for (let left = random.pick([0, 0, 1, 1, 2]); left > 0; left--) damage(random, sample);
  return { isList, transactions: withClients(random, sample.transactions) };
}

function damage(random: Random, { isList, transactions }: Sample): void {
  const steps = transactions.flatMap((one) => one.steps);
  const transaction = random.pick(transactions);
  const step = random.pick(steps);
  const reads = steps.filter(({ isWrite, key }) => !isWrite && key === step.key);
  const kind = random.pick(["outcome", "time", "time", "order", "order", "order", "step"]);
  if (kind === "outcome") transaction.outcome = random.pick(["info", "fail"] as const);
  else if (kind === "time") {
    transaction.callNs = random.integer(-2, transactions.length + 2);
    transaction.returnNs = transaction.callNs;
  } else if (kind === "order") {
    // One key gets another order of writes, and its reads happen at any moment.
    const order = random.chance(0.8) ? random.shuffle(transactions).flatMap((one) => one.steps) : random.shuffle(steps);
    for (const read of reads) {
      const moment = random.chance(0.7) ? order.indexOf(read) : random.integer(0, order.length);
      read.values = writesOf(order.slice(0, moment), read.key).slice(isList ? 0 : -1);
    }
    for (const [at, write] of order.entries())
      if (write.key === step.key && write.version !== undefined) write.version = at;
  } else if (step.version !== undefined) step.version = random.integer(1, 4);
  else if (reads.length > 0) {
    const { values } = random.pick(reads);
    const added = random.chance(0.3) ? [] : [random.pick([0, ...writesOf(steps, step.key)])];
    values.splice(isList ? random.integer(0, values.length) : 0, isList ? random.integer(0, 1) : 1, ...added);
  }
}

export function microOperationOf({ isWrite, key, values, version }: SampleAccess, isList: boolean): MicroOperation {
  const [value = null] = values;
  if (isList) return isWrite ? ["append", key, value] : ["r", key, values];
  return version === undefined ? [isWrite ? "w" : "r", key, value] : ["w", key, value, version];
}

export function historyOf({ isList, transactions }: Sample): TransactionHistory {
  const builder = new TransactionHistoryBuilder({ model: isList ? "list-append" : "rw-register" });
  for (const { process, outcome, callNs, returnNs, steps } of transactions) {
    builder.complete(builder.call(process, callNs), outcome, returnNs);
    for (const step of steps) builder.step(microOperationOf(step, isList));
  }
  return builder.finish("nanoseconds");
}
