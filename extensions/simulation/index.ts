// What other extensions may use of the simulation.
export { notSimulated } from "./causes.js";
export { createSimulatedDriver, EventQueue, type DrivenClient } from "./cluster/index.js";
export type { FaultHost, Injection, Moment } from "./executor/fault-host.js";
export { OverlappingExecutor } from "./executor/overlapping.js";
export { assertHasVerdict, needsWatchdog, withWatchdog } from "./hunt/guard.js";
export { planOfHunt, type HuntNemesis } from "./hunt/plan-of-hunt.js";
export { storeSimulation } from "./run/node-files.js";
export { simulateAndJudge } from "./run/simulate-and-judge.js";
export { deterministicOf } from "./systems.js";
