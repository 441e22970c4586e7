// The contracts between Minos and what it tests. `System` and `Client` describe a system.
// `Cluster` says where it runs and which faults are possible there.
//
// cluster/local/ and docker/ implement `Cluster` and pass the suites in `cluster/testing`.
// This folder also holds the helpers that they share.
export * from "./clients/ask-status.js";
export * from "./clients/asking/pooled-requester.js";
export * from "./clients/asking/get-json.js";
export * from "./clients/asking/open-socket.js";
export * from "./real/assertion-file.js";
export * from "./backend.js";
export * from "./real/boot/machine.js";
export * from "./capabilities.js";
export type { ClusterExtension } from "./extension.js";
export * from "./client.js";
export * from "./clients.js";
export * from "./cluster.js";
export * from "./deterministic.js";
export * from "./real/certain-crash.js";
export * from "./real/dead-traces.js";
export * from "./real/disk-holder.js";
export { offsetBetween } from "./real/flush-trace.js";
export * from "./driver.js";
export * from "./real/interceptor/contract.js";
export { interceptorInside, NodeInterceptor } from "./real/interceptor/node-interceptor.js";
export {
  interceptorFailureCode,
  placeProgram,
  unsupportedByInterceptors,
  whyNoClocks,
  whyNoInterceptors,
} from "./real/interceptor/program.js";
export * from "./clients/invoke-client.js";
export * from "./damage.js";
export {
  fatalSignalOf,
  signalOfExitCode,
  type Evidence,
  type ExitStatus,
  type NodeEnd,
  type UnknownEnd,
} from "./crashes.js";
export * from "./real/disk-room.js";
export * from "./expected-exits.js";
export * from "./clients/library-client.js";
export * from "./real/limited-file.js";
export * from "./real/log-follower.js";
export { isAboutLostConnection, showsMistake } from "./real/lost-connections.js";
export type { LogFinding } from "./real/panic-reader.js";
export { isReportOfDeath } from "./real/panics.js";
export * from "./real/log-times.js";
export * from "./real/loop-disk.js";
export * from "./real/network-leftovers.js";
export * from "./membership.js";
export { SystemMembers, type MemberCalls } from "./clients/system-members.js";
export * from "./clients/digest.js";
export * from "./names.js";
export { servingOf, type Serving } from "./serving.js";
export * from "./admin-actions.js";
export * from "./parts.js";
export type * from "./hosted-service.js";
export * from "./service-connections.js";
export * from "./complete-system.js";
export * from "./launch.js";
export * from "./status.js";
export * from "./plan.js";
export * from "./real/private-folder.js";
export * from "./real/os/index.js";
export * from "./real/programs.js";
export * from "./real/capabilities.js";
export * from "./real/unsupported.js";
export * from "./real/real-cluster.js";
export type * from "./real/real-node.js";
export * from "./real/own-files.js";
export * from "./real/ownership.js";
export * from "./relay/operation.js";
export * from "./relay/relay.js";
export * from "./runtime.js";
export * from "./real/status-sampler.js";
export * from "./secret-options.js";
export * from "./real/masked-logs.js";
export * from "./secrets/project-secrets.js";
export * from "./secrets/references.js";
export * from "./system.js";
export * from "./speed.js";
export * from "./thresholds.js";
export * from "./real/topology.js";
export * from "./trace.js";
export { transactionFunction, type JsonValue, type MicroOperation } from "../history/index.js";
export * from "./upgrades/contract.js";
export { RealVersions } from "./real/real-versions.js";
export * from "./clients/large-values.js";
export * from "./clients/rule.js";
export * from "./clients/signature.js";
export * from "./clients/stored-value.js";
export * from "./unsupported-fault.js";
export * from "./traffic.js";
export * from "./real/bundle-program.js";
export * from "./real/streamed-log.js";
export { password } from "./password.js";
