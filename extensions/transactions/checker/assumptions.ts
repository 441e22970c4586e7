// What the checker of transactions needs of a history, and what it takes for granted.
//
// The checker finds the writer of a value by the value itself, so each value may be written to a key only once. A
// history must also be able to show an anomaly: if no read could have seen any write, every level would hold whatever
// the database does. In both cases the verdict is unknown instead of valid.
//
// A step is one read or write of a transaction. common/facts.ts explains the columns of `Facts`, and common/flaws.ts
// the flaws: anomalies that show without a cycle of dependencies.
import { outcomeCodes, type TransactionHistory } from "../history/transaction-history.js";
import { canonical, noWriteReason, show, type IsolationLevel, type UnknownReason } from "../../../checker/index.js";
import { lastValueOf, roles, type Facts } from "./common/facts.js";
import { allowsDirtyReads } from "./common/levels.js";
import { Describer } from "./explain/describer.js";

/** Returns the reason why no isolation level can be judged on this history, or null if the history is usable. */
export function whyUnusable(facts: Facts): UnknownReason | null {
  const { history, transactionOf, writtenTwice } = facts;
  const describer = new Describer(facts, []);
  const transactionText = (step: number): string =>
    `transaction ${transactionOf[step] ?? 0} of ${describer.transactionOfStep(step)}`;
  const ambiguousReads = (cause: string): UnknownReason => ({
    code: "not-applicable",
    message: `a read does not tell which ${describer.writeNoun} it shows, because ${cause}`,
  });

  if (writtenTwice !== null) {
    const [firstWrite, secondWrite] = writtenTwice;
    const write = `${describer.writeVerb} ${describer.value(firstWrite)} to ${describer.key(firstWrite)}`;
    return ambiguousReads(
      `the workload ${write} twice: in ${transactionText(firstWrite)} and in ${transactionText(secondWrite)}`,
    );
  }

  const initialWrite = describer.isList ? undefined : writeOfInitial(facts);
  if (initialWrite !== undefined)
    return ambiguousReads(
      `${transactionText(initialWrite)} wrote the initial value ${describer.value(initialWrite)} to ${describer.key(initialWrite)}`,
    );

  if (!transactionOf.some((transaction) => history.outcome[transaction] === outcomeCodes.ok))
    return { code: "nothing-to-judge", message: "no transaction with a read or a write is known to have committed" };

  // An anomaly can show in a read that could have seen a write, or in the version numbers of two writes of one key.
  const hasRead = history.isWrite.includes(0);
  if ((hasRead && !noReadCouldShowWrite(facts)) || ordersTwoWriters(facts)) {
    // Without a flaw or a committed write, each read shows the initial value. All levels would then hold whatever the
    // system does, so the verdict is unknown.
    return facts.flaws.length > 0 || hasCommittedWrite(facts) ? null : noWriteReason;
  }

  const when = history.time === "none" ? "that another one writes" : "after a committed write to it has begun";
  const missingRead = hasRead ? `reads a key ${when}` : "has a read";
  return {
    code: "nothing-to-judge",
    message: `no committed transaction ${missingRead}, so no anomaly can show`,
    advice: "end the test with a read of each key that is repeated until it succeeds",
  };
}

/** Whether any transaction that writes has committed. An indeterminate one counts if a read shows one of its writes. */
const hasCommittedWrite = ({ history, committed, transactionOf }: Facts): boolean =>
  history.isWrite.some((writes, step) => writes === 1 && committed[transactionOf[step] ?? 0] === 1);

/** Whether some write has committed, but each read returns the initial value and could not have shown such a write. */
function noReadCouldShowWrite({ history, committed, transactionOf }: Facts): boolean {
  const { isWrite, key, callNs, returnNs, time } = history;
  if (isWrite.some((writes, step) => writes === 0 && lastValueOf(history, step) >= 0)) return false;

  // By key: the step of the first committed write, and the first other transaction that commits a write of the key.
  // Transactions are numbered in the order of their calls, so these two are the writers that began earliest.
  const firstWrite = new Int32Array(history.keyCount).fill(-1);
  const secondWriter = firstWrite.slice();
  for (const [step, stepKey] of key.entries()) {
    const writer = transactionOf[step] ?? 0;
    const first = firstWrite[stepKey] ?? -1;
    if (isWrite[step] === 0 || committed[writer] === 0) continue;
    if (first === -1) firstWrite[stepKey] = step;
    else if (secondWriter[stepKey] === -1 && transactionOf[first] !== writer) secondWriter[stepKey] = writer;
  }

  const couldShowWrite = (stepKey: number, step: number): boolean => {
    const reader = transactionOf[step] ?? 0;
    const first = firstWrite[stepKey] ?? -1;
    if (isWrite[step] === 1 || first === -1) return false;
    if (first < step) return true;
    // A read cannot show a later write of its own transaction, so then the second writer is the earliest candidate.
    const writer = (transactionOf[first] === reader ? secondWriter[stepKey] : transactionOf[first]) ?? -1;
    return writer >= 0 && (time === "none" || (callNs[writer] ?? 0) <= (returnNs[reader] ?? 0));
  };
  return firstWrite.some((step) => step >= 0) && !key.some(couldShowWrite);
}

/** Whether two committed transactions give version numbers to their writes of one key. */
function ordersTwoWriters({ history, role, committed, transactionOf }: Facts): boolean {
  const isNumbered = new Uint8Array(history.keyCount);
  return history.key.some((key, step) => {
    if (role[step] !== roles.finalWrite || committed[transactionOf[step] ?? 0] === 0) return false;
    if (Number.isNaN(history.version?.[lastValueOf(history, step)] ?? NaN)) return false;
    if (isNumbered[key] === 1) return true;
    isNumbered[key] = 1;
    return false;
  });
}

/**
 * Finds a step that writes the initial value to a register, if some read of that register returns the initial value.
 * Such a read may show either that write or no write at all.
 */
function writeOfInitial({ history, writeOf, role }: Facts): number | undefined {
  const { initial, key } = history;
  const isReadAsInitial = new Uint8Array(history.keyCount);
  for (let step = 0; step < role.length; step++)
    if (lastValueOf(history, step) < 0) isReadAsInitial[key[step] ?? 0] = 1;

  return writeOf.find((write, number) => {
    if (write < 0 || isReadAsInitial[key[write] ?? 0] === 0) return false;
    const value = history.valueAt(number);
    return typeof value === "object" ? canonical(value) === canonical(initial) : value === initial;
  });
}

/** The sentences that tell the user what the verdict for `level` takes for granted. */
export function assumptionsOf({ history, committed }: Facts, level: IsolationLevel): readonly string[] {
  const assumed = [
    history.model === "list-append"
      ? "Every list is empty at first."
      : `Every register holds ${show(history.initial)} at first.`,
  ];

  let infoCount = 0;
  let seenCount = 0;
  let transaction = history.outcome.indexOf(outcomeCodes.info);
  while (transaction >= 0) {
    infoCount += 1;
    seenCount += committed[transaction] ?? 0;
    transaction = history.outcome.indexOf(outcomeCodes.info, transaction + 1);
  }
  if (infoCount > 0)
    assumed.push(
      allowsDirtyReads(level)
        ? `This level allows dirty reads, so an indeterminate transaction may have failed even if a read shows it (${seenCount} of ${infoCount}).`
        : `An indeterminate transaction counts as committed if a read shows one of its writes (${seenCount} of ${infoCount}).`,
    );

  if (history.time === "order") assumed.push("The order of the events in the history is their order in real time.");
  if (history.version !== null) assumed.push("A value with a larger version number was written later.");
  return assumed;
}

/**
 * Whether the history is a minimal example: two transactions, of which neither is marked as a final read. Such a pair
 * illustrates a level, as a write and a stale read illustrate what `serializable` allows. It is no recorded test, so
 * it is judged by the definition of the level alone, without asking for final reads or for longer sessions.
 */
export const isMinimalExample = ({ count, finalReads }: TransactionHistory): boolean =>
  count <= 2 && (finalReads?.size ?? 0) === 0;
