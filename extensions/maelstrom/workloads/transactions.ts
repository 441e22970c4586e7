// Maelstrom's workloads `txn-list-append` and `txn-rw-register`. They draw the same transactions as the general
// workloads in extensions/transactions/workloads.ts, but with whole numbers as keys. They also add a few fixed transactions that
// provoke anomalies which a short, slow load would rarely show by chance.
import type { Random } from "../../../common/index.js";
import type { TransactionModel } from "../../../history/index.js";
import { limitsOfTransactions, stepOptions, Transactions } from "../../transactions/workloads.js";
import type { LoadContext, Task } from "../../../workloads/index.js";
import { calls } from "../cluster/calls.js";
import { atOnce, inTurn, programWorkload, retireAfter, type ProgramLoad } from "./load.js";
import { isolation } from "../../transactions/isolation.js";

/** The most elements in a list. Each read returns a whole list, so the history grows with the square of its length. */
const longestList = 1_000;
/**
 * The share of "crossing" transactions among the writes to registers. Each writes one of two keys, and then reads and
 * overwrites the other. Only two transactions that each overwrite what the other wrote show a cycle of writes.
 */
const crossingShare = 0.15;
/**
 * In a load with fewer writing transactions than this, it may happen that no two of them overlap on a key. Such a load
 * ends with a few transactions that do.
 */
const fewTransactions = 100;

/** `action` is the step that writes: an append to a list, or a write to a register. */
function loadOf(action: "append" | "w", loadContext: LoadContext): ProgramLoad {
  const { options } = loadContext;
  const numberOption = (name: string): number =>
    action === "append" && name === retireAfter.name
      ? Math.min(longestList, loadContext.numberOption(name))
      : loadContext.numberOption(name);

  // Minos names keys `k0`, `k1`, and so on, while programs expect the bare numbers.
  const keyAsNumber = (key: string): number => Number(key.slice(1));
  const transactions = new Transactions(action, { ...loadContext, numberOption }, keyAsNumber);
  const allowsLength = (steps: number): boolean =>
    numberOption("min_steps") <= steps && steps <= numberOption("max_steps");
  const crossingTransaction = (keyIndex: number): Task =>
    transactions.scripted([
      ["write", keyIndex],
      ["read", 1 - keyIndex],
      ["write", 1 - keyIndex],
    ]);

  let writes = 0;
  const source = (random: Random) => {
    const base = transactions.source(random);
    const write = (): Task => {
      writes += 1;
      return action === "w" && allowsLength(3) && random.chance(crossingShare)
        ? crossingTransaction(writes % 2)
        : base.write();
    };
    return { ...base, write };
  };

  const threadCount = Math.min(options.concurrency, Math.max(2, options.nodes.length));
  /** Sends a transaction with these steps on the first key through all nodes at once. */
  const throughAllNodes = (...actions: readonly ("read" | "write")[]) => {
    const steps = actions.map((stepAction) => [stepAction, 0] as const);
    return atOnce(Array.from({ length: threadCount }, () => transactions.scripted(steps).first));
  };

  return {
    source,
    readShare: numberOption("read_only_share"),
    finalReads() {
      // `inTurn()` without generators is done at once, so these loads have no final reads.
      if (writes >= fewTransactions || !allowsLength(2)) return inTurn();
      // A short load ends with concurrent updates of one key, and then with reads of it.
      return inTurn(throughAllNodes("read", "write"), throughAllNodes("read"));
    },
  };
}

const transactionWorkload = (model: TransactionModel, action: "append" | "w", description: string) =>
  programWorkload(
    {
      name: `txn-${model}`,
      description,
      checker: isolation("planned", model),
      // Most of these loads end without final reads, so a lost write need not show.
      ...limitsOfTransactions(model, false),
      calls: calls[model],
      options: stepOptions.map((option) => (option.name === retireAfter.name ? retireAfter : option)),
      overlaps: true,
    },
    (loadContext) => loadOf(action, loadContext),
  );

export const listAppend = transactionWorkload("list-append", "append", "Transactions read lists and append to them.");
export const rwRegister = transactionWorkload("rw-register", "w", "Transactions read and write registers.");
