// How `minos check`, `minos report` and the end of a run reach the readers and the writer of this folder.
import { plural } from "../../common/index.js";
import { historyFormats, MalformedHistory, sessionFormats } from "../../history/index.js";
import type { FileFormats } from "../../plan/index.js";
import { ednPieces } from "./edn/write-edn.js";
import { judgeTransactionDocument } from "./judge-transaction-document.js";
import { readHistory } from "./read-history.js";
import { holdsCobraLogs, readTransactions } from "./read-transactions.js";

export const formats: FileFormats = {
  names: [...historyFormats.filter((name) => name !== "jsonl"), ...sessionFormats],
  fileNamesOfRun: ["history.edn", "history.txt", "jepsen.log"],
  endings: [".edn", ".log", ".txt", ".bincode"],
  isHistoryFolder: holdsCobraLogs,
  ednPieces,

  read(from, options) {
    const transactions = readTransactions(from, options);
    if (transactions === null) return typeof from === "string" ? null : readHistory(from, options);
    if (transactions instanceof MalformedHistory) return transactions;

    return {
      size: plural(transactions.history.count, "transaction"),
      judge: (settings) => judgeTransactionDocument(transactions, settings),
    };
  },
};
