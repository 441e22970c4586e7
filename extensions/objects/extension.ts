// Tests sets, counters, queues, locks, banks and buckets.
import type { Extension } from "../../library/extension.js";
import { objectModels } from "./checkers/index.js";
import { set } from "./workloads/set.js";
import { counter } from "./workloads/counter.js";
import { mutex } from "./workloads/mutex.js";
import { uniqueIds } from "./workloads/unique-ids.js";
import { monotonic } from "./workloads/monotonic.js";
import { queue } from "./workloads/queue.js";
import { bank } from "./workloads/native/bank.js";
import { lifecycle } from "./workloads/lifecycle/workload.js";
import { detectors } from "./detectors.js";
import { sequentialModels } from "./models/index.js";

export const extension = {
  name: "objects",
  workloads: { set, counter, mutex, uniqueIds, monotonic, queue, bank, lifecycle },
  models: [...sequentialModels, ...Object.values(objectModels)],
  detectors,
} satisfies Extension;
