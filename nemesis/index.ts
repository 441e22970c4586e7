// Faults are data. `faults/` defines each kind, and how its start and end are confirmed at the target.
// `draw/` draws trials of them from a seed, and `executors/` carries it out on a cluster.
export type { DescriptionWithFaults, SystemWithFaults } from "./system-faults.js";
export * from "./check-schedule.js";
export * from "./faults/client-control.js";
export { compositions } from "./compositions.js";
export * as fields from "./faults/fields.js";
export * from "./faults/index.js";
export { alternatives, type PhraseParts } from "./faults/phrase.js";
export { defineKind, listTargets, singleNodeRoles, subjects, type TestedByFault } from "./faults/definition.js";
export * from "./executors/contract.js";
export { defineFault, type Active } from "./faults/user-defined.js";
export { renamed, roleName } from "./faults/roles.js";
export { isFaultAtPoint, PointMemory } from "./faults/points/memory.js";
export { hasUpgrade } from "./faults/upgrade-node.js";
export * from "./executors/confirming.js";
export * from "./generators/index.js";
export { toleratedKinds } from "./faults/clocks.js";
export { ampleTimeLimitMs, drawSchedule, scheduleOfList, whyNoFaults, type Nemesis } from "./generators/nemesis.js";
export { isApplication, weightIn } from "./families/common/favourites.js";
export { allFamilies, familyNames } from "./families/index.js";
export {
  inTurn,
  newSequence,
  single,
  type Family,
  type FaultFamily,
  type TrialContext,
} from "./families/common/family.js";
export { nodesRestartedBy, survivesRestart } from "./families/restarts.js";
export { linksBetween, tiersOf } from "./faults/view.js";
export { exploredFamilies } from "./draw/mix.js";
export { canInject, isAllowed, whyUnable } from "./families/common/fit.js";
export * from "./schedule.js";
export { warmUpMs, type BurstOf, type TimeForChecks, type TrialHooks } from "./executors/trials.js";
export * from "./parse.js";
export { regexSourceOfGlob } from "./faults/points/coverage.js";
export { fitsFewElections } from "./families/common/spacing.js";
export {
  linksCutBy,
  maxTriggers,
  newFile,
  parseTriggers,
  targetsOfTrigger,
  watchTriggers,
  type Notice,
  type Trigger,
} from "./triggers.js";
export { agreedLeader, type ClusterView } from "./faults/view.js";
export {
  confirmAll,
  confirmGathered,
  confirmNodes,
  notYet,
  type Confirmation,
  type Observation,
  type ObservedNode,
} from "./faults/confirmation.js";
export { delayWithTimer } from "./executors/delay.js";
export { damageChecker, isDamage } from "./faults/damage/checker.js";
export * from "./scenes.js";
export { TransitionWatch } from "./transitions/watch.js";
export { countTransitions, type TransitionCount, type TransitionCounts } from "./transitions/counts.js";
export {
  observationOfLinks,
  observationOfNodes,
  seenAtNode,
  seenOnLink,
  type ObservedLink,
} from "./faults/confirmation.js";
export * from "./trial.js";
export * from "./written-list.js";
export * from "./executors/numbering.js";
export { presetNames } from "./presets.js";
export {
  actsLikeScheduler,
  actsOnClients,
  asksOneNodeForAction,
  damagesDisks,
  detailsOf,
  isChangeOfMembers,
  lossByKindOf,
  movesClocks,
  needsLoad,
} from "./faults/traits.js";
export { isCallError } from "./faults/points/wait-at-point.js";
export {
  maxNamedRequests,
  requestsField,
  breakServiceConnections,
  describeBrokenRequests,
} from "./faults/service-connections.js";
export { uncalledTargets } from "./faults/connections.js";
export type { NemesisExtension } from "./extension.js";

// Only extensions use the following, outside of this folder.
export { Planner } from "./executors/planner.js";
export { logUniform } from "./families/common/distributions.js";
export { calledAmong, serviceConnectionFault } from "./families/connections.js";
export type { Action, FaultAction } from "./faults/actions.js";
export { candidateField, counterIncrease, describeCandidate } from "./faults/clients.js";
export { confirm, type Polling } from "./faults/confirm.js";
export { flag, oneOf, optional } from "./faults/fields.js";
export { NodeControl, type NodeControlOptions } from "./faults/node-control.js";
export { createObserver, statusesOf, type Sample } from "./faults/observe.js";
export { shapeNamed } from "./faults/partition-shapes.js";
export { cutInGroup, cutModes } from "./faults/partitions.js";
export { planOnNodes, planProcessFault, whyDisksMustBeSpared, type PlannedFault } from "./faults/planning.js";
export { confirmRecovered, confirmStopped, endsWithRestart, isNewProcess } from "./faults/processes.js";
export { setDiskFault } from "./faults/simulated-disks.js";
