// Tests logs, watches and the transactions of Kafka.
import type { Extension } from "../../library/extension.js";
import { log } from "./log/workload.js";
import { logTransactions } from "./log/transaction-workload.js";
import { watch } from "./watch/index.js";

export const extension = {
  name: "streams",
  workloads: { log, logTransactions, watch },
} satisfies Extension;
