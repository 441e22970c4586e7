// A workload is a seeded generator of operations, and a checker that judges their answers. workload.ts has its
// interface, and registry.ts lists the built-in ones. Generators are pure state machines (generator.ts), which the run
// loop in run/ drives.
export * from "./combined.js";
export { defineWorkload, type WorkloadDefinition } from "./define-workload.js";
export { nearest, precedes } from "./effects.js";
export { finalReads, getsOf } from "./final-reads.js";
export { formOf } from "./form.js";
export * from "./generator.js";
export { generatedWorkload, type LoadContext } from "./generated-workload.js";
export { defaultKeyPrefix } from "./keys.js";
export { burstOption, shapeOptions } from "./load-shape.js";
export { wholeNumber, type OptionDeclaration } from "./options.js";
export {
  functionsOfRun,
  hasWrites,
  keysChanged,
  mayWrite,
  onlyReads,
  readsOfLoad,
  type Functions,
} from "./reads-and-writes.js";
export { once, TaskLoad, type Task, type TaskSource } from "./task-load.js";
export * from "./workload.js";
export * from "./registry.js";
export type { WorkloadsExtension } from "./extension.js";
