// The backend `local`: a cluster of processes on 127.0.0.1. The links between nodes pass proxies, while clients dial
// the nodes directly. The backend needs only Node.js, and /proc or ps and lsof (see `OperatingSystem`). Each process is
// recorded before it is used, so that `cleanLocal` finds the leftovers of a Minos that was killed.
export { abandonedRuns, cleanLocal } from "./clean.js";
export { removeDeadDrafts } from "./drafts.js";
export { createLocalCluster } from "./cluster.js";
export { markedCommand, markOf, withDescendants } from "./marks.js";
export { openFilesAllowed } from "./open-files.js";
export { leasePorts } from "./ports.js";
export { RunProcesses } from "./run-processes.js";
