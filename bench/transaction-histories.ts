// Generates histories from a database of a given level, and writes them as other tools do.
import { appendFileSync, writeFileSync } from "node:fs";
import { createRandom } from "../common/index.js";
import { TransactionHistoryBuilder } from "../extensions/transactions/history/builder.js";
import { jsonToEdn, type MicroOperation, type Outcome, type TransactionModel } from "../history/index.js";
import type { TransactionHistory } from "../extensions/transactions/history/transaction-history.js";

export interface TransactionEvent {
  readonly index: number;
  readonly time: number;
  readonly type: "invoke" | Outcome;
  readonly process: number;
  readonly f: "txn";
  readonly value: readonly MicroOperation[];
}

export interface DatabaseShape {
  /** `strong-session-serializable` answers transactions without writes from an old state. */
  readonly level: "strict-serializable" | "strong-session-serializable" | "strong-snapshot-isolation";
  readonly seed: number;
  readonly clients: number;
  readonly keys: number;
  /** After so many writes, a new key replaces the old one. */
  readonly writesPerKey: number;
  readonly maxSteps: number;
  /** The share of transactions that abort without a conflict. */
  readonly failShare: number;
  readonly infoShare: number;
}

export const defaultShape: DatabaseShape = {
  level: "strict-serializable",
  seed: 1,
  clients: 20,
  keys: 10,
  writesPerKey: 32,
  maxSteps: 4,
  failShare: 0.01,
  infoShare: 0,
};

/** Keeps every write, so that a transaction can read the state after any number of commits. */
class Database {
  commits = 0;
  readonly #writes = new Map<unknown, { readonly commit: number; readonly value: MicroOperation[2] }[]>();

  constructor(readonly model: TransactionModel) {}

  answer(plan: readonly MicroOperation[], snapshot: number): MicroOperation[] {
    return plan.map((step, at) => {
      const [action, key] = step;
      if (action !== "r") return step;
      const own = plan.slice(0, at).flatMap((other) => (other[0] !== "r" && other[1] === key ? [other[2]] : []));
      const writes = this.#writes.get(key) ?? [];
      const last = writes.findLastIndex(({ commit }) => commit <= snapshot);
      if (this.model === "rw-register") return ["r", key, own.at(-1) ?? writes[last]?.value ?? null];
      return ["r", key, [...writes.slice(0, last + 1).map(({ value }) => value), ...own]];
    });
  }

  /** Returns false if another transaction wrote one of the keys after the snapshot. */
  commit(writes: readonly MicroOperation[], snapshot: number): boolean {
    if (writes.some(([, key]) => (this.#writes.get(key)?.at(-1)?.commit ?? 0) > snapshot)) return false;
    const commit = ++this.commits;
    for (const [, key, value] of writes) {
      if (!this.#writes.has(key)) this.#writes.set(key, []);
      this.#writes.get(key)?.push({ commit, value });
    }
    return true;
  }
}

/** The calls and completions of `count` transactions. Half of their steps are reads. */
export function* transactionEvents(
  model: TransactionModel,
  count: number,
  shape: Partial<DatabaseShape> = {},
): Generator<TransactionEvent> {
  const { level, seed, clients, keys, writesPerKey, maxSteps, failShare, infoShare } = { ...defaultShape, ...shape };
  const random = createRandom(seed);
  const delays = createRandom(seed + 1);
  const happens = (share: number): boolean => share > 0 && random.chance(share);
  const database = new Database(model);
  const active = Array.from({ length: keys }, (_, key) => ({ key, writes: 0 }));
  const draw = (): MicroOperation => {
    const slot = random.pick(active);
    if (slot.writes === writesPerKey) Object.assign(slot, { key: slot.key + keys, writes: 0 });
    return random.chance(0.5)
      ? [model === "list-append" ? "append" : "w", slot.key, ++slot.writes]
      : ["r", slot.key, null];
  };
  let index = 0;
  let time = 0;
  let called = 0;

  /** Other clients run at each `yield`. */
  function* client(process: number): Generator<TransactionEvent | null, void> {
    for (let snapshot = database.commits; called++ < count;) {
      const plan = Array.from({ length: random.integer(1, maxSteps) }, draw);
      const writes = plan.filter(([action]) => action !== "r");
      yield { index: index++, time, type: "invoke", process, f: "txn", value: plan };
      if (level !== "strong-session-serializable" || writes.length > 0) snapshot = database.commits;
      const steps = database.answer(plan, snapshot);
      if (level === "strong-snapshot-isolation") yield null;
      const isCommitted = !happens(failShare) && database.commit(writes, snapshot);
      if (isCommitted && writes.length > 0) snapshot = database.commits;
      yield null;
      const type = happens(infoShare) ? "info" : isCommitted ? "ok" : "fail";
      yield { index: index++, time, type, process, f: "txn", value: isCommitted ? steps : plan };
      if (type === "info") process += clients;
    }
  }

  const running = Array.from({ length: clients }, (_, process) => client(process));
  for (; running.length > 0; time += delays.integer(1, 100_000)) {
    const chosen = random.pick(running);
    const { done, value } = chosen.next();
    if (done === true) running.splice(running.indexOf(chosen), 1);
    else if (value !== null) yield value;
  }
}

/** Its keys never retire, so each has many blind writes. That makes an order hard to find. */
export function registerHistory(level: DatabaseShape["level"], count: number, hasClock = true): TransactionHistory {
  const builder = new TransactionHistoryBuilder({ model: "rw-register" });
  const shape = { level, writesPerKey: Infinity, failShare: 0, infoShare: hasClock ? 0.002 : 0 };
  const open = new Map<number, number>();
  for (const { index, type, process, value } of transactionEvents("rw-register", count, shape)) {
    if (type === "invoke") open.set(process, builder.call(process, index));
    else {
      builder.complete(open.get(process) ?? -1, type, index);
      for (const step of value) builder.step(step);
    }
  }
  return builder.finish(hasClock ? "nanoseconds" : "none");
}

export function ednLine({ index, time, type, process, value }: TransactionEvent): string {
  const steps = value.map(([action, ...rest]) => `[:${action} ${rest.map(jsonToEdn).join(" ")}]`).join(" ");
  return `{:index ${index}, :time ${time}, :type :${type}, :process ${process}, :f :txn, :value [${steps}]}\n`;
}

/** Plume's format has neither calls nor indeterminate outcomes. */
export function plumeLines({ index, type, process, value: steps }: TransactionEvent): string {
  if (type === "invoke") return "";
  const name = type === "ok" ? index : -1;
  return steps
    .map(([action, key, value]) => `${action}(${Number(key)},${Number(value)},${process},${name})\n`)
    .join("");
}

/** Writes lists as Jepsen's EDN, and registers as Plume's text. */
export function writeTransactions(model: TransactionModel, count: number, path: string): void {
  const isList = model === "list-append";
  const lines: string[] = [];
  writeFileSync(path, "");
  for (const event of transactionEvents(model, count, { infoShare: isList ? 0.001 : 0 }))
    if (lines.push((isList ? ednLine : plumeLines)(event)) === 1000) appendFileSync(path, lines.splice(0).join(""));
  appendFileSync(path, lines.join(""));
}
