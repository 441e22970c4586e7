// The sequential models of this extension, which the base judges for linearizability.
import { counter } from "./counter.js";
import { mutex } from "./mutex.js";
import { queue, unorderedQueue } from "./queue.js";
import { set } from "./set.js";

export const sequentialModels = [set, counter, mutex, queue, unorderedQueue];
