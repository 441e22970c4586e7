// The workload `bank`, as in Jepsen: clients transfer money between accounts, and the total must never change. One key
// stands for a whole bank, so a transfer stays within one group of nodes.
import { anyAnswer } from "../../../../checker/index.js";
import { objectModels } from "../../checkers/index.js";
import { once, unlessAnswer, wholeNumber } from "../../../../workloads/index.js";
import { nativeWorkload } from "./native-workload.js";

export const bank = nativeWorkload({
  name: "bank",
  listing: { place: 180, placeAsDefault: 6 },
  description:
    "Each key is a bank with several accounts. Clients [transfer money and read all " +
    "balances](clients.md#native-objects), each in one transaction. The total must never change. A lost update, " +
    "a read skew or half a transfer changes it, so the system needs at least snapshot isolation.\n\n" +
    "A stale read, or the loss of a whole transfer, keeps the total. Use `list-append` to find those bugs.",
  checker: objectModels.bank.checker,
  notTested: {
    "lost-writes": "The loss of a whole transfer keeps the total, so the workload bank cannot see it.",
    "stale-reads": "Old balances have the same total, so the workload bank cannot see a stale read.",
  },
  functions: { transfer: { effect: unlessAnswer(false, "moved money") }, balances: { reads: true, effect: anyAnswer } },
  probe: {
    function: "balances",
    input: (numberOption) => ({ accounts: numberOption("accounts"), opening: numberOption("opening") }),
  },
  readShare: 0.4,
  prefers: { keys: 2 },
  needsIsolation: "snapshot-isolation",
  options: [
    wholeNumber("accounts", 8, [2, 1000], "number of accounts in a bank"),
    wholeNumber("opening", 10, [1, 1_000_000], "the first balance of each account"),
    wholeNumber("max_amount", 5, [1, 1_000_000], "the largest amount of one transfer"),
  ],
  writer({ random, numberOption }) {
    return (key) => {
      const accounts = numberOption("accounts");
      const from = random.integer(0, accounts - 1);
      // `to` lies from 1 to `accounts - 1` places after `from`, counted in a circle, so the two accounts differ.
      const to = (from + random.integer(1, accounts - 1)) % accounts;
      const amount = random.integer(1, numberOption("max_amount"));
      return once("transfer", { from, to, amount, opening: numberOption("opening") }, key);
    };
  },
});
