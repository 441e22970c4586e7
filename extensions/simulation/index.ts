// What other extensions may use of the simulation.
export { createSimulatedDriver, EventQueue, type DrivenClient } from "./cluster/index.js";
export type { FaultHost, Injection, Moment } from "./executor/fault-host.js";
export { OverlappingExecutor } from "./executor/overlapping.js";
export { huntPlan } from "./hunt/hunt-plan.js";
export { planOfHunt, type HuntNemesis } from "./hunt/plan-of-hunt.js";
export { simulateAndJudge } from "./run/simulate-and-judge.js";
