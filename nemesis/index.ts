// Faults are data. This folder draws and checks schedules, injects each fault through a cluster's
// capabilities, and confirms its start and end at the target.
export * from "./check-schedule.js";
export type { ClientControl, ClientCounts, ClientTrouble } from "./faults/client-control.js";
export type { FaultAction } from "./faults/actions.js";
export { NodeControl, type NodeControlOptions } from "./faults/node-control.js";
export { compositions } from "./compositions.js";
export { faultsDocument } from "./document.js";
export * as fields from "./faults/fields.js";
export * from "./faults/index.js";
export type { BlindSpot } from "./faults/definition.js";
export * from "./executors/contract.js";
export { defineFault, type Active, type OwnFault } from "./faults/own.js";
export { hasUpgrade } from "./faults/upgrade-node.js";
export * from "./executors/confirming.js";
export * from "./generators/nemeses.js";
export { isPaced, type Pace } from "./executors/pace.js";
export * from "./parse.js";
export { unseatsLeader } from "./faults/unseats-leader.js";
export { presets } from "./generators/timetable/presets.js";
export { fitsFewElections } from "./generators/timetable/slots.js";
export { cutModes } from "./faults/partitions.js";
export { shapeNamed, type PartitionShape } from "./faults/partition-shapes.js";
export { roleName } from "./faults/roles.js";
export * from "./executors/fault-host.js";
export * from "./executors/overlapping.js";
export {
  linksCutBy,
  newFile,
  nodesStruckBy,
  parseTriggers,
  triggersMax,
  type Notice,
  type Trigger,
} from "./triggers.js";
export { agreedLeader, linksBetween, type ClusterView } from "./faults/view.js";
export type { Sight } from "./faults/watcher.js";
export * from "./faults/describe.js";
export { delayWithTimer } from "./executors/delay.js";
export { damageChecker, isDamage } from "./faults/damage/checker.js";
export * from "./scenes.js";
export * from "./generators/rough/rounds.js";
export * from "./generators/hunt/clocks.js";
export * from "./generators/hunt/late-answers.js";
export * from "./generators/hunt/links.js";
export * from "./generators/hunt/members.js";
export * from "./generators/hunt/quiet-periods.js";
export * from "./generators/hunt/random-faults.js";
export * from "./generators/hunt/scenes.js";
export * from "./generators/hunt/triggers.js";
export { WorldArena } from "./executors/simulated/world-host.js";
