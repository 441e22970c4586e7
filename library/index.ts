// The main entry, `minos-suite`: what a user needs to write a test in code. docs/library.md lists each value.
export { all, atLeastOnceQueue, defineModel, isolation, linearizable } from "../checker/index.js";
export type { Checker, Recorded, Result } from "../checker/index.js";
export { libraryClient, type System } from "../cluster/index.js";
export { prepare, run, type Load, type Run, type RunOptions, type Test } from "../campaign/index.js";
export type { Backend } from "../cluster/index.js";
export { docker } from "../docker/backend.js";
export { local } from "../local/backend.js";
export { defineFault, faults, schedule, type Active, type Nemesis } from "../nemesis/index.js";
export { simulation } from "../simulation/index.js";
export { builtInWorkloads as workloads } from "../workloads/index.js";
export { defineWorkload, type Workload, type WorkloadDefinition } from "../workloads/index.js";
export { store } from "../system/index.js";
