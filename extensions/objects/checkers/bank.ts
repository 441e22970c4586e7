// The bank test. Transfers move money between accounts and keep the total, so each read of all accounts must show that
// total. Each key is a bank of its own. There are two kinds of read. The input of `balances` is `{accounts, opening}`,
// the number of accounts and the balance with which each began. The `get` of Jepsen's files has no such input, so its
// total must come from the initial value, or else from the reads themselves.
//
// The definition is that of jepsen.tests.bank: https://jepsen-io.github.io/jepsen/jepsen.tests.bank.html
import { plural } from "../../../common/index.js";
import { fieldsIn, find, some, type JsonValue, type Operation, type ReadonlyList } from "../../../history/index.js";
import {
  answers,
  canonical,
  clientOf,
  describeWith,
  endNs,
  fieldOf,
  keysIn,
  listsOf,
  numberIn,
  resultOf,
  shapedModel,
  show,
  successfulOperations,
  takes,
  unknownUnless,
  violationAt,
  yesOrNo,
  type CheckerResult,
  type ModelTraits,
  type Recorded,
  type Violation,
} from "../../../checker/index.js";
import { warningsOfBalances } from "./separate-nodes.js";

/** What a bank began with. */
interface Opening {
  readonly total: number;
  /** The names of the accounts, or null if they are not known. */
  readonly accounts: ReadonlySet<string> | null;
  /** The read from which the total is taken, if neither the input nor the initial value states it. */
  readonly shownBy?: Operation;
}

/** Balances are a map from account to amount, or a list, in which the index is the account's name. */
const balancesIn = (value: JsonValue) => Object.entries(value ?? {}) as readonly [string, number | null][];
const amountsIn = (value: JsonValue) => Object.values(value ?? {}) as readonly (number | null)[];
const totalOf = (value: JsonValue): number => amountsIn(value).reduce<number>((sum, amount) => sum + (amount ?? 0), 0);
const isBalances = (value: JsonValue): boolean =>
  typeof value === "object" && amountsIn(value).every((amount) => Number.isSafeInteger(amount ?? 0));

/**
 * The first read with the most frequent total. If some reads ended before the first transfer (at `transferNs`), only
 * they count, because after a lost transfer the wrong total may be the most frequent.
 */
function typicalRead(reads: ReadonlyList<Operation>, transferNs: number): Operation | undefined {
  const early: Operation[] = [];
  for (const read of reads) {
    if (read.callNs >= transferNs) break;
    if (endNs(read) < transferNs && amountsIn(read.output).length > 0) early.push(read);
  }

  const totals = new Map<number, { readonly first: Operation; count: number }>();
  for (const read of early.length > 0 ? early : reads)
    totals.getOrInsertComputed(totalOf(read.output), () => ({ first: read, count: 0 })).count += 1;
  return [...totals.values()].sort((one, other) => other.count - one.count)[0]?.first;
}

/**
 * Finds out how a bank began: from the input of `first` if that is a `balances`, else from the initial value, else from
 * the balances that `first` returned. `first` is the first read with the most frequent total (`typicalRead`).
 */
function openingOf(first: Operation, initial: JsonValue): Opening {
  const { function: name, input, output } = first;
  const openings = () => Array.from({ length: numberIn(input, "accounts") ?? 0 }, () => numberIn(input, "opening"));
  const stated = name === "balances" ? openings() : initial;

  if (stated === null) return { total: totalOf(output), accounts: null, shownBy: first };
  if (typeof stated === "number") return { total: stated, accounts: null };
  return { total: totalOf(stated), accounts: new Set(balancesIn(stated).map(([account]) => account)) };
}

/** The class of a read's first mistake, and its description. */
function mistakeIn(output: JsonValue, { total, accounts }: Opening, mayOverdraw: boolean) {
  const unknownAccount =
    accounts === null ? undefined : Object.keys(output ?? {}).find((account) => !accounts.has(account));
  if (unknownAccount !== undefined)
    return { name: "unexpected account", description: `the bank has no account ${unknownAccount}` };

  const amounts = amountsIn(output);
  const withoutBalance = amounts.includes(null) ? balancesIn(output)[amounts.indexOf(null)] : undefined;
  if (withoutBalance !== undefined)
    return { name: "missing balance", description: `account ${withoutBalance[0]} has no balance` };

  if (totalOf(amounts) !== total)
    return { name: "wrong total", description: `they add up to ${totalOf(amounts)}, not ${total}` };

  const debtIndex = mayOverdraw ? -1 : amounts.findIndex((balance) => Number(balance) < 0);
  const debt = debtIndex < 0 ? undefined : balancesIn(output)[debtIndex];
  return debt === undefined ? null : { name: "negative balance", description: `account ${debt[0]} holds ${debt[1]}` };
}

/** Whether a transfer with the outcome `ok` changed any balance. A refused transfer answers false. */
function movesMoney({ input, output }: Operation): boolean {
  const { from, to, amount } = Object.fromEntries(fieldsIn(input) ?? []);
  return output !== false && amount !== 0 && (from === undefined || canonical(from) !== canonical(to ?? null));
}

/**
 * Judges one bank, and reports the first read with each class of mistake. Returns null if the bank has no read.
 * `mayOverdraw` allows negative balances.
 */
function judgeBank(operations: ReadonlyList<Operation>, { initial, clock }: Recorded, mayOverdraw: boolean) {
  const reads = successfulOperations(operations, "balances", "get");
  const transfer = find(operations, (operation) => operation.function === "transfer" && operation.outcome !== "fail");
  const transferNs = transfer?.callNs ?? Infinity;
  const first = typicalRead(reads, transferNs);
  if (first === undefined) return null;
  const opening = openingOf(first, initial);

  let wrong = 0;
  const violations = new Map<string, Violation>();
  for (const read of reads) {
    const mistake = mistakeIn(read.output, opening, mayOverdraw);
    wrong += Number(mistake !== null);
    if (mistake === null || violations.has(mistake.name)) continue;

    const { name, description } = mistake;
    const reference = name === "wrong total" ? opening.shownBy : undefined;
    const message = describeWith(clock, (at) => {
      const asInReference = reference === undefined ? "" : ` as in the read by ${clientOf(reference)} ${at(reference)}`;
      return `A read by ${clientOf(read)} returned the balances ${show(read.output)} ${at(read)}: ${description}${asInReference}.`;
    });
    violations.set(
      name,
      violationAt(name, ["bank", "read"], reference === undefined ? [read] : [reference, read], message),
    );
  }

  // Without a stated total or a read before the first transfer, all reads may agree on a total that is already wrong.
  const isGuessed = opening.shownBy !== undefined && !some(reads, (read) => endNs(read) < transferNs);
  const isObserved = showsTransfer(operations, reads, first, transferNs);
  return { violations, reads: reads.length, wrong, total: opening.total, isGuessed, isObserved };
}

/**
 * Whether some read could have revealed a broken transfer. Without such a read the result must not be "valid". `first`
 * is the result of `typicalRead`, and `transferNs` is the call of the first transfer that did not fail.
 */
function showsTransfer(
  operations: ReadonlyList<Operation>,
  reads: ReadonlyList<Operation>,
  first: Operation,
  transferNs: number,
): boolean {
  const hasMovedMoney = some(successfulOperations(operations, "transfer"), movesMoney);
  const mayShowTransfer = ({ function: name, input, output }: Operation): boolean => {
    const balances = balancesIn(output);
    if (name === "balances") return balances.some(([, balance]) => balance !== fieldOf(input, "opening"));
    return balances.length > 0 && (hasMovedMoney || canonical(output) !== canonical(first.output));
  };
  return some(reads, (read) => endNs(read) >= transferNs && mayShowTransfer(read));
}

function checkBanks(run: Recorded, mayOverdraw: boolean): CheckerResult {
  const keys = keysIn(listsOf(run).operations);
  const banks = keys.map((key) => judgeBank(key.operations, run, mayOverdraw)).filter((bank) => bank !== null);
  const count = (field: "reads" | "wrong"): number => banks.reduce((sum, bank) => sum + bank[field], 0);
  const reads = count("reads");
  const wrong = count("wrong");

  const guessedTotal = banks.find(({ isGuessed }) => isGuessed)?.total;
  const unobserved = keys.length - banks.filter((bank) => bank.isObserved).length;
  const isObserved = unobserved < keys.length;
  const warning = `in ${unobserved} of ${plural(keys.length, "bank")}, no read shows a transfer, so a wrong transfer there would go unnoticed`;
  const unknown = unknownUnless(isObserved, "no read shows balances after a successful transfer that moves money");
  const guessText = `each read adds up to ${guessedTotal}; if the bank began with that, pass --initial ${guessedTotal}`;
  if (guessedTotal !== undefined) unknown.push({ code: "not-applicable", message: guessText });

  const violations = banks.flatMap((bank) => [...bank.violations.values()]);
  const andNoDebt = mayOverdraw ? "" : " and no negative balance";
  const message = `${reads - wrong} of ${reads} reads show the total of their bank${andNoDebt}.`;
  const warnings = [
    ...(isObserved && unobserved > 0 ? [warning] : []),
    ...keys.flatMap(({ operations }) => warningsOfBalances(operations)).slice(0, 1),
  ];
  return { ...resultOf("bank", violations, { reads, wrong }, wrong > 0 ? [] : unknown), message, warnings };
}

const maxAccounts = 10_000;
const isBank = (input: JsonValue): boolean =>
  Number.isSafeInteger(fieldOf(input, "opening")) && (numberIn(input, "accounts") ?? Infinity) <= maxAccounts;

/** The inputs and answers that each function may have. */
const rules = {
  // A transfer answers false if the account holds too little.
  transfer: yesOrNo,
  get: answers(isBalances, "a map or a list of integers"),
  balances: takes(
    isBank,
    `{accounts, opening}, with at most ${maxAccounts} accounts`,
    answers(
      (output, input) => Array.isArray(output) && output.length === numberIn(input, "accounts") && isBalances(output),
      "a list with an integer for each account, also for one that was never written",
    ),
  ),
};

const traits: ModelTraits = {
  options: ["writeAnswer"],
  initial: {
    fits: (value) => Number.isSafeInteger(value) || isBalances(value),
    what: "the bank's total or its first balances",
  },
};

const question = "whether each read shows the bank's total, and no negative balance";

export const bank = shapedModel({ name: "bank", question, traits, check: (run) => checkBanks(run, false) }, rules);
/** The same bank, but its balances may be negative. */
export const bankWithOverdraft = shapedModel(
  { name: "bank-with-overdraft", traits, check: (run) => checkBanks(run, true) },
  rules,
);
