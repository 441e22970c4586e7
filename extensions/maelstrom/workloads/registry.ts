// Lists Maelstrom's workloads, and defines the simple ones: echo, unique ids, sets and counters.
// `extensions/maelstrom/cluster/calls.ts` turns their functions into messages.
//
// Source: doc/workloads.md in https://github.com/jepsen-io/maelstrom.
import { anyAnswer } from "../../../checker/index.js";
import type { Random } from "../../../common/index.js";
import { once, type Task } from "../../../workloads/index.js";
import { programCheckers } from "../checkers/checkers.js";
import { calls } from "../cluster/calls.js";
import { kafka } from "./kafka.js";
import { linKv } from "./lin-kv.js";
import { programWorkload, readsAfterPause, type ProgramLoad, type ProgramWorkload } from "./load.js";
import { listAppend, rwRegister } from "./transactions.js";

/** A load with only one kind of request. `createTask` gets the number of each, from 1. */
function uniformLoad(createTask: (count: number) => Task): ProgramLoad {
  let count = 0;
  const write = (): Task => {
    count += 1;
    return createTask(count);
  };
  return { source: () => ({ read: write, write }), readShare: 0 };
}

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
  () => uniformLoad((count) => once("echo", `Please echo ${count % 128}`)),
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
  () => uniformLoad(() => once("generate")),
);

const missesStaleReads = { "stale-reads": "The nodes must agree only in the end, so a stale read is no violation." };

/** Each read returns the whole set. Beyond this size reads become rarer, or the history would not fit in memory. */
const fullyReadElements = 2_000;
/**
 * One in this many elements is added twice, to test that a second addition changes nothing. The others are added only
 * once, because a second addition could hide the loss of the first.
 */
const addedTwiceEvery = 8;

const setWorkload = (name: string, add: "add" | "broadcast", description: string) =>
  programWorkload(
    {
      name,
      description,
      checker: programCheckers.eventualSet,
      converges: true,
      effects: { [add]: anyAnswer },
      notTested: missesStaleReads,
      ...(add === "add" ? { calls: calls.set } : { calls: calls.broadcast, needsTopology: true }),
    },
    ({ options }) => {
      let elementCount = 0;
      let isRepeat = false;
      const write = (): Task => {
        // Only `g-set` repeats elements. The exercises promise that the messages of a broadcast differ. A repeat adds
        // the last element again, and is never followed by another repeat.
        isRepeat = !isRepeat && add === "add" && elementCount % addedTwiceEvery === 2;
        if (!isRepeat) elementCount += 1;
        return once(add, elementCount - 1);
      };

      const source = (random: Random) => ({
        write,
        read(): Task {
          const readChance = (fullyReadElements / elementCount) ** 2;
          return random.unit() < readChance ? once("get") : write();
        },
      });
      return { source, readShare: 0.5, finalReads: readsAfterPause(options) };
    },
  );

const counterWorkload = (minAmount: number, name: string, description: string) =>
  programWorkload(
    {
      name,
      description,
      checker: programCheckers.eventualCounter,
      calls: calls.counter,
      effects: { add: anyAnswer },
      converges: true,
      notTested: missesStaleReads,
    },
    ({ options }) => ({
      source: (random) => ({ read: () => once("get"), write: () => once("add", random.integer(minAmount, 4)) }),
      readShare: 0.5,
      endsWith: once("add", 1).first,
      finalReads: readsAfterPause(options),
    }),
  );

/** The workloads by Maelstrom's names. `unique-ids` is not the same as the workload of that name for other systems. */
export const programWorkloads: ReadonlyMap<string, ProgramWorkload> = new Map(
  [
    echo,
    uniqueIds,
    setWorkload("broadcast", "broadcast", "Clients give messages to single nodes, and all nodes must get them."),
    setWorkload("g-set", "add", "Clients add elements to a set, which all nodes must hold in the end."),
    counterWorkload(0, "g-counter", "Clients add to a counter, whose total all nodes must know in the end."),
    counterWorkload(-5, "pn-counter", "Like `g-counter`, but clients also subtract."),
    kafka,
    linKv,
    listAppend,
    rwRegister,
  ].map((workload) => [workload.name, workload]),
);
