// The main entry, `minos-suite`: what a user needs to write a test in code. docs/api.md lists each value.
import "../extensions/install.js";
export { defineCampaign } from "../campaign/index.js";
export { prepare, run, type Load, type Run, type RunOptions, type Test } from "../run/index.js";
export { all, defineModel, linearizable } from "../checker/index.js";
export type { Checker, Recorded, Result, Verdict } from "../checker/index.js";
export { UsageError } from "../common/index.js";
export type { WrittenPlan } from "../plan/index.js";
export type { Plan } from "../run/index.js";
export { ClusterError, libraryClient } from "../cluster/index.js";
export type { Address, Backend, Cluster, JsonValue, NodeContext, NodeStatus } from "../cluster/index.js";
export type {
  CapabilityName,
  ClientReply,
  DeterministicSystem,
  ShortStatus,
  SystemDescription,
} from "../cluster/index.js";
export type { DescriptionWithFaults as System } from "../nemesis/index.js";
export type { ChangeSite, Joined, MemberChange, Membership, MemberSite } from "../cluster/index.js";
export type { AdminActionSite, AdminAction, MissingEffect, UpgradeStep } from "../cluster/index.js";
export type { Client, ClientAnswer, ClientHooks, ClientInvocation } from "../cluster/index.js";
export { describeClient, runningSystem, withClient, type DescribedClient } from "../cluster/clients/command/index.js";
export { docker } from "../docker/backend.js";
export { local } from "../cluster/local/backend.js";
export {
  defineFault,
  faults,
  schedule,
  type Active,
  type Nemesis,
  type Schedule,
  type Trial,
} from "../nemesis/index.js";
export { combineWorkloads, defineWorkload } from "../workloads/index.js";
export type { Workload, WorkloadDefinition } from "../workloads/index.js";
export * from "../extensions/exports.js";
export { workloads } from "./workloads.js";
