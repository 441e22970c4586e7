// Tests logs, watches and the transactions of Kafka.
import type { Extension } from "../../library/extension.js";
import { log } from "./log/workload.js";
import { logTransactions } from "./log/transaction-workload.js";
import { watch } from "./watch/index.js";
import { offsetLog } from "./log/checker.js";
import { validateLogOperation } from "./log/operations.js";
import { orderedWatches } from "./watch/checker.js";
import { validateWatchOperation } from "./watch/calls.js";
import { detectors } from "./detectors.js";
import { requirements } from "./log/strength.js";

export const extension = {
  name: "streams",
  workloads: { log, logTransactions, watch },
  models: [
    { checker: offsetLog, validate: validateLogOperation },
    { checker: orderedWatches, validate: validateWatchOperation },
  ],
  detectors,
  requirements,
} satisfies Extension;
