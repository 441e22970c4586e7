// Measures what the load of the workload `log-transactions` has achieved. A history without commits, without aborts or
// without a change of producers keeps every rule of transactions, and has tested none. The last messages of the final
// reads are transactions too, and do not count.
import { transactFunction, type History, type Operation } from "../../../history/index.js";
import { arrayOrEmpty, canonical, fieldOf, type Requirement } from "../../../checker/index.js";

export const requirements = {
  processing_transactions: {
    description: [
      "operations",
      "transactions that processed records",
      "a transaction on logs counts if it consumed records, and committed their outputs and its offset",
    ],
    measure: ({ history }) => processingTransactions(history),
    default: 5,
    ofFunction: transactFunction,
    cause: "too-short",
    excusesOutages: true,
  },
  aborted_transactions: {
    description: [
      "operations",
      "transactions aborted on purpose",
      "a transaction on logs counts if it sent its records and then aborted; without these, no aborted read can show",
    ],
    measure: ({ history }) => abortedTransactions(history),
    default: 3,
    ofFunction: transactFunction,
    cause: "too-short",
    excusesOutages: true,
  },
  takeovers: {
    description: [
      "changes",
      "takeovers of a transactional id",
      "in a takeover, a transaction on logs succeeds for a different client than the one before; only then is a producer fenced",
    ],
    measure: ({ history }) => takeovers(history),
    default: 1,
    ofFunction: transactFunction,
    cause: "too-short",
  },
} as const satisfies Record<string, Requirement>;

declare module "../../../checker/index.js" {
  interface RequirementsOfExtensions {
    processing_transactions: true;
    aborted_transactions: true;
    takeovers: true;
  }
}

/** The transactions of the load that ended as they were asked to, in the order of their calls. */
function completedTransactions(history: History): Iterable<Operation> {
  return history.where(
    (index) =>
      history.function(index) === transactFunction &&
      history.outcome(index) === "ok" &&
      history.phase(index) !== "final-read",
  );
}

function countCompleted(history: History, counts: (transaction: Operation) => boolean): number {
  let count = 0;
  for (const transaction of completedTransactions(history)) if (counts(transaction)) count += 1;
  return count;
}

/** Counts the committed transactions that consumed at least one record. */
export function processingTransactions(history: History): number {
  const hasConsumed = ({ output }: Operation): boolean => arrayOrEmpty(fieldOf(output, "consumed") ?? null).length > 0;
  return countCompleted(history, (each) => fieldOf(each.input, "end") === "commit" && hasConsumed(each));
}

/** Counts the transactions that were aborted on purpose. */
export function abortedTransactions(history: History): number {
  return countCompleted(history, ({ input }) => fieldOf(input, "end") === "abort");
}

/** Counts the transactions that another process ran than the previous one with the same transactional id. */
export function takeovers(history: History): number {
  const processByKey = new Map<string, number>();
  return countCompleted(history, ({ key, process }) => {
    const previous = processByKey.get(canonical(key)) ?? process;
    processByKey.set(canonical(key), process);
    return previous !== process;
  });
}
