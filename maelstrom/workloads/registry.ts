// Maelstrom's workloads, for programs on standard input and output. Source: doc/workloads.md in
// https://github.com/jepsen-io/maelstrom. `maelstrom/cluster/calls.ts` turns their functions into messages.
import { isolation, linearizable } from "../../checker/index.js";
import { fieldOf, type JsonValue, type Random, type TransactionModel } from "../../history/index.js";
import { once, stepOptions, Transactions, type Task } from "../../workloads/index.js";
import { programCheckers } from "../checkers/checkers.js";
import { calls } from "../cluster/calls.js";
import { kafka } from "./kafka.js";
import { programWorkload, readsAfterPause, type ProgramWorkload } from "./load.js";

/** A load of one kind of request. `count` numbers them. */
const only = (task: (count: number) => Task) => () => {
  let count = 0;
  const write = (): Task => task((count += 1));
  return { source: () => ({ read: write, write }), readShare: 0 };
};

const echo = programWorkload(
  {
    name: "echo",
    description: "Clients send a text, and expect it back.",
    checker: programCheckers.echo,
    calls: calls.echo,
  },
  only((count) => once("echo", `Please echo ${count}`)),
);

const uniqueIds = programWorkload(
  {
    name: "unique-ids",
    description: "Clients ask for ids, which must all differ.",
    checker: programCheckers.uniqueIds,
    calls: calls.uniqueIds,
    overlaps: true,
  },
  only(() => once("generate")),
);

/** Each read returns the whole set. Beyond this size reads become rarer, or the history would not fit. */
const fullyReadElements = 2_000;

const setOf = (name: string, add: "add" | "broadcast", description: string) =>
  programWorkload(
    {
      name,
      description,
      checker: programCheckers.eventualSet,
      ...(add === "add" ? { calls: calls.set } : { calls: calls.broadcast, needsTopology: true }),
    },
    ({ options }) => {
      let elements = 0;
      const write = (): Task => once(add, elements++);
      const source = (random: Random) => ({
        write,
        read: () => (random.unit() < (fullyReadElements / elements) ** 2 ? once("get") : write()),
      });
      return { source, readShare: 0.5, finalReads: readsAfterPause(options) };
    },
  );

const counterFrom = (least: number, name: string, description: string) =>
  programWorkload(
    { name, description, checker: programCheckers.eventualCounter, calls: calls.counter },
    ({ options }) => ({
      source: (random) => ({ read: () => once("get"), write: () => once("add", random.integer(least, 4)) }),
      readShare: 0.5,
      finalReads: readsAfterPause(options),
    }),
  );

/** Each value is written once, so a read names its write. A cas mostly expects the latest value seen. */
function registers(random: Random, keys: number) {
  const latest = new Map<number, JsonValue>();
  let values = 0;
  const task = (name: string, key: number, input: JsonValue, written: JsonValue): Task => ({
    ...once(name, input, key),
    after: ({ outcome, output }) => {
      const value = name === "get" ? output : written;
      if (outcome === "ok" && typeof value === "number" && fieldOf(output, "status") !== "mismatch")
        latest.set(key, value);
      return null;
    },
  });
  return {
    read: (key: JsonValue) => task("get", typeof key === "number" ? key : random.integer(0, keys - 1), null, null),
    write() {
      const [key, value] = [random.integer(0, keys - 1), (values += 1)];
      if (!latest.has(key) || random.chance(0.5)) return task("put", key, value, value);
      const expected = random.chance(0.8) ? (latest.get(key) ?? 0) : random.integer(0, value - 1);
      return task("cas", key, { expected, new: value }, value);
    },
  };
}

const linKv = programWorkload(
  {
    name: "lin-kv",
    description: "Clients read, write and compare-and-set keys, which must be linearizable.",
    checker: linearizable("cas-register"),
    calls: calls.registers,
    // Clients of a consensus protocol must give up soon on a lost leader.
    timeoutMs: 1_000,
    overlaps: true,
  },
  ({ options }) => ({ source: (random) => registers(random, options.keys), readShare: 0.4 }),
);

const transactionsOver = (model: TransactionModel, action: "append" | "w", description: string) =>
  programWorkload(
    {
      name: `txn-${model}`,
      description,
      checker: isolation("planned", model),
      calls: calls[model],
      options: stepOptions,
      overlaps: true,
    },
    (beginning) => {
      const transactions = new Transactions(action, beginning, (key) => Number(key.slice(1)));
      return { source: transactions.source, readShare: beginning.own("read_only_share") };
    },
  );

/** By Maelstrom's names. `unique-ids` differs from the workload of that name for other systems. */
export const programWorkloads: ReadonlyMap<string, ProgramWorkload> = new Map(
  [
    echo,
    uniqueIds,
    setOf("broadcast", "broadcast", "Clients give messages to single nodes, and all nodes must get them."),
    setOf("g-set", "add", "Clients add elements to a set, which all nodes must hold in the end."),
    counterFrom(0, "g-counter", "Clients add to a counter, whose total all nodes must know in the end."),
    counterFrom(-5, "pn-counter", "Like `g-counter`, but clients also subtract."),
    kafka,
    linKv,
    transactionsOver("list-append", "append", "Transactions read lists and append to them."),
    transactionsOver("rw-register", "w", "Transactions read and write registers."),
  ].map((workload) => [workload.name, workload]),
);
