// Maelstrom's workloads, for programs on standard input and output. Source: doc/workloads.md in
// https://github.com/jepsen-io/maelstrom. `maelstrom/cluster/calls.ts` turns their functions into messages.
import { anyAnswer } from "../../checker/index.js";
import type { Random } from "../../common/index.js";
import { once, type Task } from "../../workloads/index.js";
import { programCheckers } from "../checkers/checkers.js";
import { calls } from "../cluster/calls.js";
import { kafka } from "./kafka.js";
import { linKv } from "./lin-kv.js";
import { programWorkload, readsAfterPause, type ProgramWorkload } from "./load.js";
import { listAppend, rwRegister } from "./transactions.js";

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
    effects: { echo: anyAnswer },
    reads: ["echo"],
    notTested: { "lost-writes": "An echo stores nothing." },
  },
  // The texts repeat, as in Maelstrom.
  only((count) => once("echo", `Please echo ${count % 128}`)),
);

const uniqueIds = programWorkload(
  {
    name: "unique-ids",
    description: "Clients ask for ids, which must all differ.",
    checker: programCheckers.uniqueIds,
    calls: calls.uniqueIds,
    reads: [],
    overlaps: true,
  },
  only(() => once("generate")),
);

const eventual = { "stale-reads": "The nodes must agree only in the end, so a stale read is no violation." };

/** Each read returns the whole set. Beyond this size reads become rarer, or the history would not fit. */
const fullyReadElements = 2_000;
/** Of the elements of a set. Most are added once, because a second addition can make up for a lost one. */
const addedTwiceEvery = 8;

const setOf = (name: string, add: "add" | "broadcast", description: string) =>
  programWorkload(
    {
      name,
      description,
      checker: programCheckers.eventualSet,
      converges: true,
      effects: { [add]: anyAnswer },
      notTested: eventual,
      ...(add === "add" ? { calls: calls.set } : { calls: calls.broadcast, needsTopology: true }),
    },
    ({ options }) => {
      let elements = 0;
      let repeats = false;
      const write = (): Task => {
        // The challenges promise that the messages of a broadcast differ.
        repeats = !repeats && add === "add" && elements % addedTwiceEvery === 2;
        return once(add, repeats ? elements - 1 : elements++);
      };
      const source = (random: Random) => ({
        write,
        read: () => (random.unit() < (fullyReadElements / elements) ** 2 ? once("get") : write()),
      });
      return { source, readShare: 0.5, finalReads: readsAfterPause(options) };
    },
  );

const counterFrom = (min: number, name: string, description: string) =>
  programWorkload(
    {
      name,
      description,
      checker: programCheckers.eventualCounter,
      calls: calls.counter,
      effects: { add: anyAnswer },
      converges: true,
      notTested: eventual,
    },
    ({ options }) => ({
      source: (random) => ({ read: () => once("get"), write: () => once("add", random.integer(min, 4)) }),
      readShare: 0.5,
      endsWith: once("add", 1).first,
      finalReads: readsAfterPause(options),
    }),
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
    listAppend,
    rwRegister,
  ].map((workload) => [workload.name, workload]),
);
