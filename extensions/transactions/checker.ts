// What the package `minos-checker` has of this extension.
export { checkTransactions, type CheckTransactionsOptions, type RecordedTransaction } from "./check-transactions.js";
export type { TransactionResult } from "./checker/result.js";
