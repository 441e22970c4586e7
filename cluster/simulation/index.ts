// A cluster in one process, with virtual time, a seeded network, disks, clocks and invariants. It
// runs any `DeterministicSystem`. The seed decides everything, so it reproduces a bug.
export { simulation } from "./backend.js";
export * from "./cluster.js";
export * from "./driver.js";
export * from "./invariants.js";
export type { SimulatedNode } from "./node.js";
export { EventQueue } from "./queue.js";
export * from "./settings.js";
export { simulatedSystem } from "./simulated-system.js";
export { Trace } from "./trace.js";
export * from "./world-cluster.js";
export * from "./world.js";
