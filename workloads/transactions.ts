// Transactions over lists or registers. Source of both workloads: Kingsbury and Alvaro, "Elle:
// Inferring Isolation Anomalies from Experimental Observations" (2020).
import { grouped, isolation } from "../checker/index.js";
import type { ClientRequest } from "../cluster/index.js";
import type { Random } from "../common/index.js";
import { transactionFunction, type JsonValue, type MicroOperation, type TransactionModel } from "../history/index.js";
import { finalReads } from "./final-reads.js";
import { generatedWorkload, withoutStaleReads, type Beginning } from "./generated-workload.js";
import { chainsOf, keySuccessors } from "./keys.js";
import { burstOption, pickerOf, shapeOptions } from "./load-shape.js";
import { share, wholeNumber } from "./options.js";
import { TaskLoad, type Task } from "./task-load.js";
import type { MissedBugs, Workload, WorkloadOptions } from "./workload.js";

const maxSteps = 64;
const keysInFinalRead = 16;
/** A lost update needs transactions that write what they have read. Random keys rarely do that. */
const updateShare = 0.4;

export const stepOptions = [
  wholeNumber("min_steps", 1, [1, maxSteps], "fewest reads and writes in a transaction"),
  wholeNumber("max_steps", 4, [1, maxSteps], "most reads and writes in a transaction"),
  share("read_only_share", 0.2, "share of transactions that only read"),
  share("read_share", 0.5, "share of reads among the steps of the others; each of these has at least one write"),
  wholeNumber("retire_after", 32, [1, 1000], "number of acknowledged writes after which a new key replaces a key"),
];

const table = [
  ...stepOptions,
  ...shapeOptions,
  // A fast system ends one transaction before the next arrives, and needs no isolation then.
  { ...burstOption, default: 2 },
];

const transactionOf = (input: readonly MicroOperation[]): ClientRequest => ({
  function: transactionFunction,
  key: null,
  input,
});

function readsOf(keys: readonly JsonValue[], { groupOfKey }: WorkloadOptions): readonly ClientRequest[] {
  const parts = [...grouped(keys, groupOfKey).values()].flatMap((own) => chainsOf(own, keysInFinalRead));
  return parts.map((part) => transactionOf(part.map((key) => ["r", key, null])));
}

interface KeyState {
  readonly key: string;
  lastValue: number;
  acknowledged: number;
}

interface GroupKeys {
  readonly inUse: KeyState[];
  readonly retired: KeyState[];
}

const unwritten = (key: string): KeyState => ({ key, lastValue: 0, acknowledged: 0 });

/** Draws transactions, each over the keys of one group. */
export class Transactions {
  readonly #groups: readonly GroupKeys[];
  readonly #successorOf: (key: string) => string;

  constructor(
    private readonly action: "append" | "w",
    private readonly beginning: Beginning,
    /** Turns a key such as `k3` into what the system takes. */
    private readonly keyOf: (key: string) => string | number = (key) => key,
  ) {
    const { keys, options } = beginning;
    this.#groups = [...grouped(keys, options.groupOfKey).values()].map((own) => ({
      inUse: own.map(unwritten),
      retired: [],
    }));
    this.#successorOf = keySuccessors(keys, options.groupOfKey);
  }

  get allKeys(): readonly string[] {
    return this.#groups.flatMap(({ retired, inUse }) => [...retired, ...inUse].map(({ key }) => key));
  }

  /** The keys that require a write and a read. A new key may be unwritten, but a whole group may not. */
  get requiredKeys(): readonly string[] {
    return this.#groups.flatMap(({ retired, inUse }) => {
      const written = [...retired, ...inUse].filter(({ acknowledged }) => acknowledged > 0);
      return (written.length > 0 ? written : inUse).map(({ key }) => key);
    });
  }

  readonly source = (random: Random) => ({
    read: () => this.#draw(random, true),
    write: () => this.#draw(random, false),
  });

  /** A transaction of these steps. Each names its key by its place among the first group's keys in use. */
  scripted(steps: readonly (readonly [action: "read" | "write", place: number])[]): Task {
    const [group = { inUse: [], retired: [] }] = this.#groups;
    const written: KeyState[] = [];
    const input = steps.flatMap(([action, place]): readonly MicroOperation[] => {
      const state = group.inUse[place % group.inUse.length];
      if (state === undefined) return [];
      if (action === "write") written.push(state);
      return [this.#step(state, action === "read")];
    });
    return this.#task(group, input, written);
  }

  #draw(random: Random, isReadOnly: boolean): Task {
    const { own, options } = this.beginning;
    const pick = pickerOf(options);
    const group = random.pick(this.#groups);
    const length = random.integer(own("min_steps"), own("max_steps"));
    const read: KeyState[] = [];
    const written: KeyState[] = [];
    const steps = Array.from({ length }, (_, place): MicroOperation => {
      const mustWrite = place === length - 1 && written.length === 0;
      const isRead = isReadOnly || (!mustWrite && random.chance(own("read_share")));
      const isUpdate = !isRead && read.length > 0 && random.chance(updateShare);
      const state = isUpdate ? random.pick(read) : pick(random, group.inUse);
      (isRead ? read : written).push(state);
      return this.#step(state, isRead);
    });
    return this.#task(group, steps, written);
  }

  #step(state: KeyState, isRead: boolean): MicroOperation {
    return isRead ? ["r", this.keyOf(state.key), null] : [this.action, this.keyOf(state.key), (state.lastValue += 1)];
  }

  #task(group: GroupKeys, steps: readonly MicroOperation[], written: readonly KeyState[]): Task {
    return {
      first: transactionOf(steps),
      after: ({ outcome }) => {
        if (outcome === "ok") for (const state of written) this.#acknowledge(group, state);
        return null;
      },
    };
  }

  #acknowledge({ inUse, retired }: GroupKeys, state: KeyState): void {
    state.acknowledged += 1;
    if (state.acknowledged !== this.beginning.own("retire_after")) return;
    inUse[inUse.indexOf(state)] = unwritten(this.#successorOf(state.key));
    retired.push(state);
  }
}

const replaced = "transactions must meet contended_transactions instead";

const levelsWithRealTime = ["strict-serializable", "strong-snapshot-isolation"];

/** What transactions cannot see. `checksDurability`: the final reads must show each acknowledged write, at any level. */
export function limitsOfTransactions(model: TransactionModel, checksDurability = model === "list-append") {
  const notTested = (level = "strict-serializable"): MissedBugs => {
    if (levelsWithRealTime.includes(level)) return {};
    const lost = { "lost-writes": `${level} may order a lost write after all reads, so its loss is no violation.` };
    return {
      ...(checksDurability ? {} : lost),
      "stale-reads": `${level} ignores real time, so a stale read is no violation.`,
    };
  };
  return { notTested, overwrites: model === "rw-register" ? [transactionFunction] : [] };
}

function transactionWorkload(name: TransactionModel, action: "append" | "w", description: string): Workload {
  return generatedWorkload(
    {
      name,
      description,
      checker: isolation("planned", name),
      functions: [transactionFunction],
      ...limitsOfTransactions(name),
      createsKeys: true,
      readsOf,
      requirementsBeyond: { mean_concurrency: replaced, ...withoutStaleReads(replaced) },
    },
    table,
    (beginning) => {
      const { options, own } = beginning;
      const transactions = new Transactions(action, beginning);
      return {
        load: new TaskLoad(transactions.source, beginning, name, own("read_only_share"), own("burst")),
        keys: () => transactions.requiredKeys,
        finalReads: (boundMs, without) =>
          finalReads(readsOf(transactions.allKeys, options), options.nodes, boundMs, without),
      };
    },
    (own) => (own("min_steps") > own("max_steps") ? ["workload option min_steps is more than max_steps"] : []),
  );
}

export const listAppend = transactionWorkload(
  "list-append",
  "append",
  "Each key is a list. A transaction reads lists of one group, and appends integers that are unique for the key. A read shows the order of all appends before it. `--consistency` names the level that must hold. At every level, the final reads of each node must show each acknowledged append. If only some nodes lack one and the level allows stale reads, the verdict is unknown and names them.",
);

export const rwRegister = transactionWorkload(
  "rw-register",
  "w",
  "Like `list-append`, but a write replaces the value of its key. A read shows only the last write, so it reveals less, and the checker must search for an order. A lost write may pass at levels that ignore real time. Prefer `list-append` if your system can append.",
);
