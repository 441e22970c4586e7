// What clients saw: operations, the events of a run, the recorder, and all history formats. This
// folder knows nothing about systems, faults or checkers.
export { canonical } from "./canonical.js";
export { countWhile } from "./count-while.js";
export * from "./document.js";
export { jsonToEdn } from "./edn/values.js";
export { formatEdn } from "./edn/write-edn.js";
export * from "./event.js";
export { fieldOf } from "./field-of.js";
export { formatEvent } from "./jsonl.js";
export * from "./malformed.js";
export { messageOf } from "./message-of.js";
export * from "./operation.js";
export { operationsOf, Pairing } from "./operations.js";
export * from "./random.js";
export { InputTooLarge, InputTooSlow, maxBytesOf, readBounded, readWithin } from "./read-file.js";
export { readHistory } from "./read-history.js";
export { holdsCobraLogs, readTransactions } from "./read-transactions.js";
export * from "./recorder.js";
export * from "./sink.js";
export { ReasonTally, type CountedReason } from "./tally.js";
export { TransactionHistoryBuilder } from "./transactions/builder.js";
export { grown } from "./transactions/column.js";
export * from "./transactions/micro-operation.js";
export * from "./transactions/operations.js";
export { stepWords } from "./transactions/step-words.js";
export * from "./transactions/transaction-history.js";
export { startWorker } from "./worker-file.js";
export { syncToDisk, writeWhole } from "./write-whole.js";
