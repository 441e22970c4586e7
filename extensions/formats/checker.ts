// What the package `minos-checker` has of this extension.
export { readHistory } from "./read-history.js";
export { readTransactions } from "./read-transactions.js";
