// A cluster of processes on 127.0.0.1. Links go through proxies; client and admin ports do not. It
// needs only Node.js and an `OperatingSystem`. It records each process before using it, so that
// `cleanLocal` finds the leftovers of a killed Minos.
export { abandonedRuns, cleanLocal } from "./clean.js";
export { removeDeadDrafts } from "./drafts.js";
export { createLocalCluster } from "./cluster.js";
export { markedCommand, markOf, withDescendants } from "./marks.js";
export { leasePorts } from "./ports.js";
export { RunProcesses } from "./run-processes.js";
