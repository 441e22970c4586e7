// The workloads `list-append` and `rw-register`. Each operation is a transaction of a few steps, such as
// [["r", "k0", null], ["append", "k1", 7]]. In a sharded system, all keys of a transaction are served by one group of
// nodes. No value is written to a key twice. After a number of writes a key "retires": a new key takes its place, so
// that lists stay short.
//
// Source of both workloads: Kingsbury and Alvaro, "Elle: Inferring Isolation Anomalies from Experimental Observations"
// (2020).
import type { ClientRequest } from "../../cluster/index.js";
import type { Random } from "../../common/index.js";
import {
  transactionFunction,
  type JsonValue,
  type MicroOperation,
  type TransactionModel,
} from "../../history/index.js";
import {
  burstOption,
  chainsOf,
  finalReads,
  generatedWorkload,
  keySuccessors,
  pickerOf,
  shapeOptions,
  share,
  TaskLoad,
  wholeNumber,
  withoutStaleReads,
  type LoadContext,
  type MissedBugs,
  type Task,
  type TaskSource,
  type Workload,
  type WorkloadOptions,
} from "../../workloads/index.js";
import { isolation, bugsMissedAt } from "./isolation.js";

const maxSteps = 64;
/** One transaction of the final reads reads at most this many keys. */
const keysInFinalRead = 16;
/**
 * The chance that a write goes to a key that its transaction has read. A lost update needs such transactions, and
 * random keys rarely give them.
 */
const updateShare = 0.4;

/** The options that decide what the transactions look like. */
export const stepOptions = [
  wholeNumber("min_steps", 1, [1, maxSteps], "smallest number of reads and writes in a transaction"),
  wholeNumber("max_steps", 4, [1, maxSteps], "largest number of reads and writes in a transaction"),
  share("read_only_share", 0.2, "share of transactions that only read"),
  share("read_share", 0.5, "share of reads among the steps of the other transactions, which each write at least once"),
  wholeNumber("retire_after", 32, [1, 1000], "number of acknowledged writes after which a new key replaces a key"),
];

const table = [
  ...stepOptions,
  ...shapeOptions,
  // A fast system ends one transaction before the next arrives, so its isolation would never be tested. By default,
  // transactions therefore start in pairs.
  { ...burstOption, default: 2 },
];

const transactionOf = (input: readonly MicroOperation[]): ClientRequest => ({
  function: transactionFunction,
  key: null,
  input,
});

/** The final reads: transactions that each read a few keys of one group. */
function readsOf(keys: readonly JsonValue[], { groupOfKey }: WorkloadOptions): readonly ClientRequest[] {
  const parts = [...Map.groupBy(keys, groupOfKey).values()].flatMap((keysOfGroup) =>
    chainsOf(keysOfGroup, keysInFinalRead),
  );
  return parts.map((part) => transactionOf(part.map((key) => ["r", key, null])));
}

interface KeyState {
  readonly key: string;
  /** The values of a key count up from 1. */
  lastValue: number;
  /** The number of acknowledged writes. */
  acknowledged: number;
}

interface GroupKeys {
  readonly inUse: KeyState[];
  readonly retired: KeyState[];
}

const newKeyState = (key: string): KeyState => ({ key, lastValue: 0, acknowledged: 0 });

/** Draws transactions, each over the keys of one group. */
export class Transactions {
  readonly #groups: readonly GroupKeys[];
  readonly #successorOf: (key: string) => string;

  constructor(
    /** The step that writes: an append to a list, or a write to a register. */
    private readonly action: "append" | "w",
    private readonly loadContext: LoadContext,
    /** Turns a key such as `k3` into what the system takes. */
    private readonly keyOf: (key: string) => string | number = (key) => key,
  ) {
    const { keys, options } = loadContext;
    this.#groups = [...Map.groupBy(keys, options.groupOfKey).values()].map((keysOfGroup) => ({
      inUse: keysOfGroup.map(newKeyState),
      retired: [],
    }));
    this.#successorOf = keySuccessors(keys, options);
  }

  get allKeys(): readonly string[] {
    return this.#groups.flatMap(({ retired, inUse }) => [...retired, ...inUse].map(({ key }) => key));
  }

  /**
   * The keys for which a valid run must show a write and a read. A new key may rightly be unwritten at the end, so only
   * keys with an acknowledged write count. But a group that never took a write must not pass unnoticed. So for such a
   * group all keys in use are listed, which makes the run miss the requirement.
   */
  get requiredKeys(): readonly string[] {
    return this.#groups.flatMap(({ retired, inUse }) => {
      const written = [...retired, ...inUse].filter(({ acknowledged }) => acknowledged > 0);
      return (written.length > 0 ? written : inUse).map(({ key }) => key);
    });
  }

  /** Creates the `TaskSource` of the load. */
  readonly source = (random: Random): TaskSource => ({
    read: (_key, _thread, context) => this.#draw(random, true, context?.slowClients === "slow"),
    write: (context) => this.#draw(random, false, context?.slowClients === "slow"),
  });

  /** Creates a transaction of fixed steps. Each step names its key by an index into the first group's keys in use. */
  scripted(steps: readonly (readonly [action: "read" | "write", keyIndex: number])[]): Task {
    const [group = { inUse: [], retired: [] }] = this.#groups;
    const written: KeyState[] = [];
    const input: MicroOperation[] = [];
    for (const [action, keyIndex] of steps) {
      const state = group.inUse[keyIndex % group.inUse.length];
      if (state === undefined) continue;

      if (action === "write") written.push(state);
      input.push(this.#step(state, action === "read"));
    }
    return this.#task(group, input, written);
  }

  #draw(random: Random, isReadOnly: boolean, mayStayOpen = false): Task {
    const { numberOption, options } = this.loadContext;
    const pick = pickerOf(options);
    const group = random.pick(this.#groups);
    const length = random.integer(numberOption("min_steps"), numberOption("max_steps"));

    const keysRead: KeyState[] = [];
    const written: KeyState[] = [];
    const steps = Array.from({ length }, (_, index): MicroOperation => {
      const mustWrite = index === length - 1 && written.length === 0;
      const isRead = isReadOnly || (!mustWrite && random.chance(numberOption("read_share")));
      const isUpdate = !isRead && keysRead.length > 0 && random.chance(updateShare);
      const state = isUpdate ? random.pick(keysRead) : pick(random, group.inUse);
      if (isRead) keysRead.push(state);
      else written.push(state);
      return this.#step(state, isRead);
    });

    // The transaction of a slow client may span a whole fault. A second read shows whether its snapshot has survived.
    const [firstRead] = keysRead;
    if (mayStayOpen && firstRead !== undefined && length < maxSteps) steps.push(this.#step(firstRead, true));
    return this.#task(group, steps, written);
  }

  #step(state: KeyState, isRead: boolean): MicroOperation {
    if (isRead) return ["r", this.keyOf(state.key), null];

    state.lastValue += 1;
    return [this.action, this.keyOf(state.key), state.lastValue];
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

  /** Counts an acknowledged write, and retires the key at its limit. */
  #acknowledge({ inUse, retired }: GroupKeys, state: KeyState): void {
    state.acknowledged += 1;
    if (state.acknowledged !== this.loadContext.numberOption("retire_after")) return;

    inUse[inUse.indexOf(state)] = newKeyState(this.#successorOf(state.key));
    retired.push(state);
  }
}

/**
 * The reason that is given for waiving the requirements on a run's strength that only make sense for registers.
 * `contended_transactions` is the requirement that takes their place.
 */
const whyWaived = "transactions must meet contended_transactions instead";

/**
 * Returns the fields of a workload that say which bugs its transactions cannot reveal. `checksDurability` means that
 * the final reads must show each acknowledged write, at any isolation level.
 */
export function limitsOfTransactions(model: TransactionModel, checksDurability = model === "list-append") {
  const notTested = (level?: string): MissedBugs => bugsMissedAt(level, checksDurability);
  return { notTested, overwrites: model === "rw-register" ? [transactionFunction] : [] };
}

function transactionWorkload(name: TransactionModel, action: "append" | "w", description: string): Workload {
  return generatedWorkload(
    {
      name,
      description,
      listing: name === "list-append" ? { place: 160, placeAsDefault: 3 } : { place: 170 },
      checker: isolation("planned", name),
      functions: [transactionFunction],
      ...limitsOfTransactions(name),
      createsKeys: true,
      readsOf,
      requirementsBeyond: { mean_concurrency: whyWaived, ...withoutStaleReads(whyWaived) },
    },
    table,
    (loadContext) => {
      const { options, numberOption } = loadContext;
      const transactions = new Transactions(action, loadContext);
      return {
        load: new TaskLoad(
          transactions.source,
          loadContext,
          name,
          numberOption("read_only_share"),
          numberOption("burst"),
        ),
        keys: () => transactions.requiredKeys,
        finalReads: (boundMs, without) =>
          finalReads(readsOf(transactions.allKeys, options), options.nodes, boundMs, without),
      };
    },
    (numberOption) =>
      numberOption("min_steps") > numberOption("max_steps") ? ["workload option min_steps is more than max_steps"] : [],
  );
}

export const listAppend = transactionWorkload(
  "list-append",
  "append",
  "This workload tests the isolation of [transactions](transactions.md). Each key is a list. A transaction " +
    "reads some lists of one group, and appends integers that are unique for their key. Each read thus shows " +
    "the order of all earlier appends. `--consistency` names the isolation level that must hold.\n\n" +
    "At every level, the final reads through each node must show each acknowledged append. If only some nodes " +
    "lack an append, and the level allows stale reads, the verdict is unknown and names these nodes.",
);

export const rwRegister = transactionWorkload(
  "rw-register",
  "w",
  "This is `list-append` for a system that cannot append: a write replaces the value of its key. A read then " +
    "shows only the last write, so the checker must search for the order of the writes. At isolation levels " +
    "that ignore real time, a lost write may go unnoticed. Prefer `list-append` if your system can append.",
);
