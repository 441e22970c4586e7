// The functions of the workload `bank`, for any database whose transactions can read and then write.
import type { ClientRequest, JsonValue, MicroOperation } from "../../cluster/index.js";

export const bankFunctions = ["transfer", "balances"];

type Input = {
  /** For `transfer`: the numbers of the two accounts, and the amount to move. */
  readonly from: number;
  readonly to: number;
  readonly amount: number;
  /** For `balances`: how many accounts there are. */
  readonly accounts: number;
  /** The balance of an account that has no row yet. */
  readonly opening: number;
};

/**
 * Performs `transfer` or `balances` in an open transaction, whose single steps `perform` runs. Each account is read and
 * written by a statement of its own, so only the database's isolation keeps the total constant.
 * A transfer returns false if the source account lacks the amount.
 */
export async function performBank(
  { function: name, key, input }: ClientRequest,
  perform: (step: MicroOperation) => Promise<MicroOperation>,
): Promise<JsonValue> {
  const { from, to, amount, accounts, opening } = input as Input;
  // Each account is a row with the key `[key, account]`. `perform` returns the step as `[action, key, value]`, so the
  // balance that it has read is at index 2.
  const balanceOf = async (account: number) => (await perform(["r", [key, account], null]))[2] ?? opening;

  if (name === "balances") {
    const balances: JsonValue[] = [];
    for (let account = 0; account < accounts; account++) balances.push(await balanceOf(account));
    return balances;
  }

  const remaining = Number(await balanceOf(from)) - amount;
  if (remaining < 0) return false;
  const writes: MicroOperation[] = [
    ["w", [key, from], remaining],
    ["w", [key, to], Number(await balanceOf(to)) + amount],
  ];
  // All transfers write the rows in the same order, which avoids deadlocks.
  for (const write of from < to ? writes : writes.toReversed()) await perform(write);
  return true;
}
