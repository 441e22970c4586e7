// Transactions over lists or registers, with whole numbers as keys.
import { isolation } from "../../checker/index.js";
import type { Random } from "../../common/index.js";
import type { TransactionModel } from "../../history/index.js";
import { limitsOfTransactions, stepOptions, Transactions, type LoadContext, type Task } from "../../workloads/index.js";
import { calls } from "../cluster/calls.js";
import { atOnce, inTurn, programWorkload, retireAfter, type ProgramLoad } from "./load.js";

/** Each read returns a whole list, so the history grows with the square of this length. */
const longestList = 1_000;
/** Only two transactions that each overwrite what the other wrote show a cycle of writes to registers. */
const crossingShare = 0.15;
/** In a shorter load, it may happen that no two transactions meet. */
const fewTransactions = 100;

function loadOf(action: "append" | "w", loadContext: LoadContext): ProgramLoad {
  const { options } = loadContext;
  const numberOption = (name: string): number =>
    action === "append" && name === retireAfter.name
      ? Math.min(longestList, loadContext.numberOption(name))
      : loadContext.numberOption(name);
  const transactions = new Transactions(action, { ...loadContext, numberOption }, (key) => Number(key.slice(1)));
  const allows = (steps: number): boolean => numberOption("min_steps") <= steps && steps <= numberOption("max_steps");
  const crossing = (place: number): Task =>
    transactions.scripted([
      ["write", place],
      ["read", 1 - place],
      ["write", 1 - place],
    ]);
  let writes = 0;
  const source = (random: Random) => {
    const base = transactions.source(random);
    const write = (): Task => {
      writes += 1;
      return action === "w" && allows(3) && random.chance(crossingShare) ? crossing(writes % 2) : base.write();
    };
    return { ...base, write };
  };
  const threads = Math.min(options.concurrency, Math.max(2, options.nodes.length));
  const each = (...actions: readonly ("read" | "write")[]) =>
    atOnce(Array.from({ length: threads }, () => transactions.scripted(actions.map((one) => [one, 0])).first));
  return {
    source,
    readShare: numberOption("read_only_share"),
    // So a short load ends with updates of one key through all nodes at once, and then with reads of it.
    finalReads: () => (writes < fewTransactions && allows(2) ? inTurn(each("read", "write"), each("read")) : inTurn()),
  };
}

const transactionsOver = (model: TransactionModel, action: "append" | "w", description: string) =>
  programWorkload(
    {
      name: `txn-${model}`,
      description,
      checker: isolation("planned", model),
      // Few loads of a program end with reads.
      ...limitsOfTransactions(model, false),
      calls: calls[model],
      options: stepOptions.map((option) => (option.name === retireAfter.name ? retireAfter : option)),
      overlaps: true,
    },
    (loadContext) => loadOf(action, loadContext),
  );

export const listAppend = transactionsOver("list-append", "append", "Transactions read lists and append to them.");
export const rwRegister = transactionsOver("rw-register", "w", "Transactions read and write registers.");
