// Faults are data. This folder draws and checks schedules, injects each fault through a cluster's
// capabilities, and confirms its start and end at the target.
export * from "./check-schedule.js";
export type { ClientControl, ClientCounts, ClientTrouble } from "./client-control.js";
export type { FaultAction } from "./actions.js";
export { Planner } from "./compile.js";
export { confirm } from "./confirm.js";
export { NodeControl } from "./node-control.js";
export { createObserver } from "./observe.js";
export { whyNotHarmed } from "./planning.js";
export { choices } from "./composition.js";
export { compositions } from "./compositions.js";
export { faultsDocument } from "./document.js";
export * as fields from "./faults/fields.js";
export * from "./faults/index.js";
export type { BlindSpot } from "./faults/definition.js";
export * from "./contract.js";
export { defineFault, type Active, type OwnFault } from "./faults/own.js";
export * from "./executor.js";
export * from "./nemeses.js";
export { isPaced, type Pace } from "./pace.js";
export * from "./parse.js";
export { presetFloors, unseatsLeader, type FloorsBeyond, type PresetFloor } from "./preset-floors.js";
export { presetNames, presets, type PresetName } from "./presets.js";
export { fitsFewElections } from "./schedule.js";
export { agreedLeader, linksBetween, type ClusterView } from "./view.js";
export type { Sight } from "./watcher.js";
export * from "./words.js";
export { delayWithTimer } from "./delay.js";
