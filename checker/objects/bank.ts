// Transfers keep the total of a bank, so each read of all accounts must show it. Each key is a bank.
// The definition is that of jepsen.tests.bank: https://jepsen-io.github.io/jepsen/jepsen.tests.bank.html
import { fieldsIn, find, some, type JsonValue, type Operation, type Sequence } from "../../history/index.js";
import type { Recorded } from "../common/judge-input.js";
import { answered, keysIn } from "../common/keys.js";
import { sequencesOf } from "../common/packed-run.js";
import type { ModelTraits } from "../common/model-traits.js";
import { answers, shapedModel, takes, yesOrNo } from "../common/shapes.js";
import { canonical, fieldOf, getOrCreate, numberIn, show } from "../common/values.js";
import { resultOf, violationAt, type CheckerResult, type Violation } from "../common/verdict.js";
import { endNs, unless, who, describeWith } from "./common.js";

/** What a bank began with. */
interface Opening {
  readonly total: number;
  /** Null: not known. */
  readonly accounts: ReadonlySet<string> | null;
  /** The read that gives the total, if nothing else does. */
  readonly shownBy?: Operation;
}

/** In a list, an account's name is its place. */
const balancesIn = (value: JsonValue) => Object.entries(value ?? {}) as readonly [string, number | null][];
const amountsIn = (value: JsonValue) => Object.values(value ?? {}) as readonly (number | null)[];
const totalOf = (value: JsonValue): number => amountsIn(value).reduce<number>((sum, one) => sum + (one ?? 0), 0);
const isBalances = (value: JsonValue): boolean =>
  typeof value === "object" && amountsIn(value).every((one) => Number.isSafeInteger(one ?? 0));

/** The first read with the most frequent total. Reads before the first transfer count alone, because a loss may last. */
function typicalRead(reads: Sequence<Operation>, transferNs: number): Operation | undefined {
  const early: Operation[] = [];
  for (let at = 0, read; (read = reads.at(at)) !== undefined && read.callNs < transferNs; at++)
    if (endNs(read) < transferNs && amountsIn(read.output).length > 0) early.push(read);
  const totals = new Map<number, { readonly first: Operation; count: number }>();
  for (const read of early.length > 0 ? early : reads)
    getOrCreate(totals, totalOf(read.output), () => ({ first: read, count: 0 })).count += 1;
  return [...totals.values()].sort((one, other) => other.count - one.count)[0]?.first;
}

/** A `balances` states the opening in its input. Jepsen's files do not state it. */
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
  const stranger = accounts === null ? undefined : Object.keys(output ?? {}).find((account) => !accounts.has(account));
  if (stranger !== undefined) return { name: "unexpected account", description: `the bank has no account ${stranger}` };
  const amounts = amountsIn(output);
  const empty = amounts.includes(null) ? balancesIn(output)[amounts.indexOf(null)] : undefined;
  if (empty !== undefined) return { name: "missing balance", description: `account ${empty[0]} has no balance` };
  if (totalOf(amounts) !== total)
    return { name: "wrong total", description: `they add up to ${totalOf(amounts)}, not ${total}` };
  const at = mayOverdraw ? -1 : amounts.findIndex((balance) => Number(balance) < 0);
  const debt = at < 0 ? undefined : balancesIn(output)[at];
  return debt === undefined ? null : { name: "negative balance", description: `account ${debt[0]} holds ${debt[1]}` };
}

function movesMoney({ input, output }: Operation): boolean {
  const { from, to, amount } = Object.fromEntries(fieldsIn(input) ?? []);
  return output !== false && amount !== 0 && (from === undefined || canonical(from) !== canonical(to ?? null));
}

/** Reports the first read with each class of mistake. */
function judgeBank(operations: Sequence<Operation>, { initial, clock }: Recorded, mayOverdraw: boolean) {
  const reads = answered(operations, "balances", "get");
  const transfer = find(operations, (one) => one.function === "transfer" && one.outcome !== "fail");
  const transferNs = transfer?.callNs ?? Infinity;
  const first = typicalRead(reads, transferNs);
  if (first === undefined) return [];
  const opening = openingOf(first, initial);
  let wrong = 0;
  const violations = new Map<string, Violation>();
  for (const read of reads) {
    const mistake = mistakeIn(read.output, opening, mayOverdraw);
    wrong += Number(mistake !== null);
    if (mistake === null || violations.has(mistake.name)) continue;
    const { name, description } = mistake;
    const other = name === "wrong total" ? opening.shownBy : undefined;
    const message = describeWith(clock, (at) => {
      const as = other === undefined ? "" : ` as in the read by ${who(other)} ${at(other)}`;
      return `A read by ${who(read)} returned the balances ${show(read.output)} ${at(read)}: ${description}${as}.`;
    });
    violations.set(name, violationAt(name, ["bank", "read"], other === undefined ? [read] : [other, read], message));
  }
  const isGuessed = opening.shownBy !== undefined && !some(reads, (read) => endNs(read) < transferNs);
  const isAcknowledged = some(answered(operations, "transfer"), movesMoney);
  const mayShowTransfer = ({ function: name, input, output }: Operation): boolean =>
    name === "balances"
      ? balancesIn(output).some(([, balance]) => balance !== fieldOf(input, "opening"))
      : balancesIn(output).length > 0 && (isAcknowledged || canonical(output) !== canonical(first.output));
  const isObserved = some(reads, (read) => endNs(read) >= transferNs && mayShowTransfer(read));
  return [{ violations, reads: reads.length, wrong, total: opening.total, isGuessed, isObserved }];
}

function checkBanks(run: Recorded, mayOverdraw: boolean): CheckerResult {
  const keys = keysIn(sequencesOf(run).operations);
  const banks = keys.flatMap((one) => judgeBank(one.operations, run, mayOverdraw));
  const count = (field: "reads" | "wrong"): number => banks.reduce((sum, one) => sum + one[field], 0);
  const reads = count("reads");
  const wrong = count("wrong");
  const guess = banks.find(({ isGuessed }) => isGuessed)?.total;
  const unobserved = keys.length - banks.filter((one) => one.isObserved).length;
  const isObserved = unobserved < keys.length;
  const warning = `in ${unobserved} of ${keys.length} banks no read shows a transfer, so a mistake there cannot show`;
  const unknown = unless(isObserved, "no read shows balances after a successful transfer that moves money");
  const guessed = `each read adds up to ${guess}; if the bank began with that, say --initial ${guess}`;
  if (guess !== undefined) unknown.push({ code: "not-applicable", message: guessed });
  const violations = banks.flatMap((one) => [...one.violations.values()]);
  const message = `${reads - wrong} of ${reads} reads show the total of their bank${mayOverdraw ? "" : " and no negative balance"}.`;
  const warnings = isObserved && unobserved > 0 ? [warning] : [];
  return { ...resultOf("bank", violations, { reads, wrong }, wrong > 0 ? [] : unknown), message, warnings };
}

const maxAccounts = 10_000;
const isBank = (input: JsonValue): boolean =>
  Number.isSafeInteger(fieldOf(input, "opening")) && (numberIn(input, "accounts") ?? Infinity) <= maxAccounts;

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
export const bankWithOverdraft = shapedModel(
  { name: "bank-with-overdraft", traits, check: (run) => checkBanks(run, true) },
  rules,
);
