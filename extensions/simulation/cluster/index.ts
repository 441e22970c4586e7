// A whole cluster in one process and in virtual time (deterministic simulation testing). It runs any
// `DeterministicSystem`: a system whose nodes and clients turn inputs into outputs, and do no I/O themselves. Every
// delay, crash outcome and clock drift is drawn from one seed, so the seed reproduces a bug exactly.
//
// Start reading at `world.ts`. A world joins the event queue (`queue.ts`), the nodes (`node.ts`) with their disks
// (`disk.ts`) and clocks (`machine.ts`), the network (`network.ts`) and the clients (`clients.ts`). `cluster.ts` and
// `world-cluster.ts` present a world to the rest of Minos as a `Cluster`.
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
