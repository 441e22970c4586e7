// The contracts between Minos and what it tests. `System` and `Client` describe a system.
// `Cluster` says where it runs and which faults are possible there.
//
// simulation/, local/ and docker/ implement `Cluster` and pass the suites in `cluster/testing`.
// This folder also holds the helpers that they share.
export * from "./all-or-first-error.js";
export * from "./ask-status.js";
export * from "./asking/asker.js";
export * from "./asking/get-json.js";
export * from "./asking/open-socket.js";
export * from "./backend.js";
export * from "./capabilities.js";
export * from "./client.js";
export * from "./clients.js";
export * from "./cluster.js";
export * from "./deterministic.js";
export * from "./disk-contents.js";
export * from "./disk-keeper.js";
export * from "./driver.js";
export { leaveClocksOut } from "./clock-inside.js";
export { refuseClocks } from "./clock-trial.js";
export * from "./fake-clock.js";
export * from "./faketime.js";
export * from "./gate/contract.js";
export { gateInside, type NodeGate } from "./gate/node-gate.js";
export { whyNoGates } from "./gate/program.js";
export * from "./invoke-client.js";
export * from "./damage.js";
export * from "./library-client.js";
export * from "./limit.js";
export type * from "./link-proxies.js";
export * from "./limited-file.js";
export * from "./log-follower.js";
export * from "./log-times.js";
export * from "./loop-disk.js";
export * from "./memory-files.js";
export * from "./membership.js";
export { SystemMembers, type MemberCalls } from "./system-members.js";
export * from "./names.js";
export { servingOf, type Serving } from "./serving.js";
export * from "./operations.js";
export * from "./package-root.js";
export * from "./parts.js";
export type * from "./plan.js";
export * from "./private-folder.js";
export * from "./os/index.js";
export * from "./programs.js";
export * from "./real-refusals.js";
export * from "./real-cluster.js";
export type * from "./real-node.js";
export * from "./ownership.js";
export * from "./runtime.js";
export * from "./status-sampler.js";
export * from "./system.js";
export * from "./thresholds.js";
export * from "./topology.js";
export * from "./trace.js";
export {
  messageOf,
  startWorker,
  transactionFunction,
  draftOf,
  writerOfDraft,
  writeWhole,
  type JsonValue,
  type MicroOperation,
} from "../history/index.js";
export * from "./upgrades/contract.js";
export { RealVersions } from "./upgrades/real-versions.js";
export * from "./usage-error.js";
export * from "./stored-value.js";
export * from "./watching.js";
export { Turns, turns } from "./turns.js";
