// A small Kafka with transactions and a consumer group, and clients that write a history in Jepsen's form.
import { createRandom, type Random } from "../../../../common/index.js";

export const defects = [
  "shows aborted messages",
  "shows open transactions",
  "drops a message",
  "drops the tail",
  "commits one key only",
  "stores a message twice",
  "gives an offset twice",
  "skips within a transaction",
  "repeats within a transaction",
] as const;
export type Defect = (typeof defects)[number];

interface Transaction {
  state: "open" | "committed" | "aborted";
  readonly keys: Set<number>;
}

interface Stored {
  readonly offset: number;
  readonly value: number;
  readonly by: Transaction;
}

interface Client {
  readonly process: number;
  /** The keys that it reads, and the next offset of each. */
  readonly positions: Map<number, number>;
}

const keys = [0, 1, 2];

class Cluster {
  readonly lines: string[] = [];
  readonly #logs = keys.map((): Stored[] => []);
  readonly #ends = keys.map(() => 0);
  readonly #committed = keys.map(() => 0);
  readonly #owners = keys.map(() => -1);
  readonly #abandoned: Transaction[] = [];
  readonly #hasGroup: boolean;
  /** Some clients move their consumer back after an abort, and some record what a failed transaction got. */
  readonly #rewinds: boolean;
  readonly #keepsAnswers: boolean;
  #nowMs = 0;
  #values = 0;
  #processes = 0;

  constructor(
    private readonly random: Random,
    private readonly defect?: Defect,
  ) {
    this.#hasGroup = random.chance(0.5);
    this.#rewinds = random.chance(0.5);
    this.#keepsAnswers = random.chance(0.7);
  }

  #errs(defect: Defect): boolean {
    return this.defect === defect && this.random.chance(0.4);
  }

  #write({ process }: Client, type: string, name: string, value: string, fields = ""): void {
    this.#nowMs += 1;
    const time = this.#nowMs * 1e6;
    this.lines.push(`{:time ${time}, :type :${type}, :process ${process}, :f :${name}, :value [${value}]${fields}}`);
  }

  #move(client: Client, name: "assign" | "subscribe", own: readonly number[], seeks = false): void {
    for (const type of ["invoke", "ok"])
      this.#write(client, type, name, own.join(" "), seeks ? ", :seek-to-beginning? true" : "");
    for (const key of keys)
      if (name === "subscribe" || !own.includes(key)) client.positions.delete(key);
      else if (seeks) client.positions.set(key, 0);
      // Without a committed offset, a consumer begins at the end of the log by default.
      else if (!client.positions.has(key)) client.positions.set(key, this.random.pick([0, this.#ends[key] ?? 0]));
  }

  #nextOffset(key: number): number {
    const offset = this.#ends[key] ?? 0;
    this.#ends[key] = offset + 1;
    return offset;
  }

  #send(key: number, value: number, by: Transaction): number {
    by.keys.add(key);
    const log = this.#logs[key] ?? [];
    const offset = this.#errs("gives an offset twice")
      ? (log.pop()?.offset ?? this.#nextOffset(key))
      : this.#nextOffset(key);
    if (!this.#errs("drops a message")) log.push({ offset, value, by });
    if (this.#errs("stores a message twice")) log.push({ offset: this.#nextOffset(key), value, by });
    return offset;
  }

  /** The marker takes an offset in each log of the transaction. */
  #end(transaction: Transaction, commits: boolean): void {
    transaction.state = commits ? "committed" : "aborted";
    for (const key of transaction.keys) this.#nextOffset(key);
    if (!commits || !this.#errs("commits one key only")) return;
    for (const key of [...transaction.keys].slice(1))
      this.#logs[key] = this.#logs[key]?.filter(({ by }) => by !== transaction) ?? [];
  }

  #poll({ positions }: Client, most: number): string {
    const batches = [...positions].flatMap(([key, from]) => {
      const rest = this.#logs[key]?.filter(({ offset }) => offset >= from) ?? [];
      const open = this.#logs[key]?.find(({ by }) => by.state === "open" && this.defect !== "shows open transactions");
      const shown = rest
        .filter(({ offset }) => offset < (open?.offset ?? Infinity))
        .filter(({ by }) => by.state !== "aborted" || this.defect === "shows aborted messages")
        .slice(0, most);
      const last = shown.at(-1);
      if (last === undefined) return [];
      positions.set(key, last.offset + 1);
      return `${key} [${shown.map(({ offset, value }) => `[${offset} ${value}]`).join(" ")}]`;
    });
    return `[:poll {${batches.join(", ")}}]`;
  }

  /** Returns the keys that the member has gained or lost. */
  #rebalance({ process, positions }: Client): readonly number[] {
    return keys.filter((key) => {
      const gains = this.random.chance(0.15);
      if (gains) this.#owners[key] = process;
      if (gains) positions.set(key, this.#committed[key] ?? 0);
      return gains || (this.#owners[key] !== process && positions.delete(key));
    });
  }

  /** Returns false if the client has crashed. Each `yield` lets the other clients run. */
  *#transact(client: Client): Generator<void, boolean> {
    const { random } = this;
    const steps = Array.from({ length: random.integer(1, 4) }, () => {
      if (!random.chance(0.5)) return null;
      this.#values += 1;
      return { key: random.pick(keys), value: this.#values };
    });
    const called = steps.map((step) => (step === null ? "[:poll]" : `[:send ${step.key} ${step.value}]`));
    const answers = [...called];
    const transaction: Transaction = { state: "open", keys: new Set() };
    const before = new Map(client.positions);
    const rebalanced = new Set<number>();
    let type = random.pick(["ok", "ok", "ok", "ok", "ok", "fail", "fail", "info"]);
    this.#write(client, "invoke", "txn", called.join(" "));
    const count = type === "ok" ? steps.length : random.integer(0, steps.length);
    for (const [at, step] of steps.slice(0, count).entries()) {
      yield;
      if (step !== null) {
        const offset = this.#send(step.key, step.value, transaction);
        answers[at] = `[:send ${step.key} [${random.chance(0.2) ? "nil" : offset} ${step.value}]]`;
        continue;
      }
      for (const key of this.#hasGroup ? this.#rebalance(client) : []) {
        rebalanced.add(key);
        before.set(key, this.#committed[key] ?? 0);
      }
      const old = new Map(client.positions);
      answers[at] = this.#poll(client, random.integer(0, 2));
      if (this.#errs("skips within a transaction")) this.#poll(client, 1);
      if (this.#errs("repeats within a transaction")) for (const [key, from] of old) client.positions.set(key, from);
    }
    yield;
    const commits = type === "ok" || (type === "info" && count === steps.length && random.chance(0.6));
    if (type === "info" && !commits) this.#abandoned.push(transaction);
    else this.#end(transaction, commits);
    for (const [key, position] of client.positions)
      if (commits && this.#owners[key] === client.process) this.#committed[key] = position;
      else if (!commits && this.#rewinds) client.positions.set(key, before.get(key) ?? position);
    if (commits && random.chance(0.05)) type = "info";
    const isBare = type !== "ok" && (!this.#keepsAnswers || (type === "info" && random.chance(0.3)));
    const log =
      rebalanced.size === 0 ? "" : `, :rebalance-log ({:type :assigned, :keys [${[...rebalanced].join(" ")}]})`;
    yield;
    this.#write(client, type, "txn", (isBare ? called : answers).join(" "), log);
    return type !== "info";
  }

  *#thread(transactions: number): Generator<void> {
    let client: Client | null = null;
    for (let count = 0; count < transactions; count++) {
      if (client === null || this.random.chance(0.1)) {
        client ??= { process: this.#processes++, positions: new Map() };
        const own = this.#hasGroup ? keys : keys.filter(() => this.random.chance(0.7));
        this.#move(client, this.#hasGroup ? "subscribe" : "assign", own);
      }
      if (!(yield* this.#transact(client))) client = null;
    }
  }

  load(transactions: number): void {
    const threads = keys.map(() => this.#thread(transactions));
    while (threads.length > 0) {
      const thread = this.random.pick(threads);
      if (thread.next().done === true) threads.splice(threads.indexOf(thread), 1);
      if (this.random.chance(0.1)) this.#timeOut();
    }
  }

  #timeOut(): void {
    for (const transaction of this.#abandoned.splice(0)) this.#end(transaction, false);
  }

  /** An abandoned transaction stays open for the first 70 s. */
  finalPolls(seconds: number): void {
    if (this.defect === "drops the tail") for (const log of this.#logs) log.splice(-6);
    const client = { process: this.#processes++, positions: new Map<number, number>() };
    this.#move(client, "assign", keys, true);
    for (let second = 0; second <= seconds; second += 20) {
      if (second > 70) this.#timeOut();
      this.#write(client, "invoke", "poll", "[:poll]");
      this.#write(client, "ok", "poll", this.#poll(client, Infinity));
      this.#nowMs += 20_000;
    }
  }
}

/** The history.edn of a test whose final polls last for `finalSeconds`. It has none if that is null. */
export function kafkaHistory(seed: number, finalSeconds: number | null, defect?: Defect, transactions = 12): string {
  const cluster = new Cluster(createRandom(seed, "kafka"), defect);
  cluster.load(transactions);
  if (finalSeconds !== null) cluster.finalPolls(finalSeconds);
  return `${cluster.lines.join("\n")}\n`;
}
