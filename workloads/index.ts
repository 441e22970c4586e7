// A workload is a seeded generator of operations, and a checker that judges their answers. workload.ts has its
// interface, and registry.ts lists the built-in ones. Generators are pure state machines (generator.ts), which the run
// loop in run/ drives.
export * from "./combined.js";
export { defineWorkload, type WorkloadDefinition } from "./define-workload.js";
export { nearest, precedes, returns, unlessAnswer } from "./effects.js";
export { finalRead, finalReads, getsOf, retryAfterMs } from "./final-reads.js";
export { formOf, formOption, withFormMessage } from "./form.js";
export * from "./generator.js";
export {
  generatedWorkload,
  isReadOnlyThread,
  nextStep,
  pickReader,
  withoutStaleReads,
  type LoadContext,
  type NumberOption,
} from "./generated-workload.js";
export { chainsOf, defaultKeyPrefix, keySuccessors } from "./keys.js";
export { arrivalsOf, burstOption, pickerOf, shapeOptions } from "./load-shape.js";
export { flag, oneOf, share, valueOf, wholeNumber, type OptionDeclaration } from "./options.js";
export {
  functionsOfRun,
  functionsToCall,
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

// Only extensions use the following, outside of this folder.
export { ClosedLoop, type Arrival, type ArrivalSource } from "./arrivals.js";
export { overRegisters } from "./over-registers.js";
export { answerOf, casOf, type Answer } from "./register-requests.js";
export type { SecondSteps, SecondStepsOptions } from "./second-steps.js";
export { answersValue, declareFunctions, plainWrite, rowsIn, type DeclaredFunctions } from "./signatures.js";
export type { MissedBugs } from "./workload.js";
