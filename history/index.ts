// What clients saw: operations, the events of a run, the recorder, and all history formats. This
// folder knows nothing about systems, faults or checkers.
export { asWritten, canonical, isSameJson } from "./canonical.js";
export * from "./document.js";
export { drainPlaceOf } from "./drain-place.js";
export * from "./event.js";
export { problemOfEvent } from "./event-shape.js";
export * from "./evidence.js";
export { cutResultShape, powerCutsShape } from "./evidence-shape.js";
export * from "./node-event.js";
export * from "./runner-event.js";
export * from "./shape.js";
export { fieldOf } from "./field-of.js";
export { inexactJson } from "./json-exact.js";
export { formatEvent } from "./jsonl.js";
export * from "./malformed.js";
export { fieldsIn } from "./meaning/answers.js";
export { fieldMeanings, KeySuspects, type ExtraField } from "./meaning/fields.js";
export { ignoredFunction, knownFunction, emptyValueOf, functionsWithInput } from "./meaning/functions.js";
export { notJsonIn, notJsonMessage } from "./meaning/json.js";
export * from "./meaning/records.js";
export * from "./operation.js";
export { operationsOf } from "./operations.js";
export {
  guardLimits,
  heapInUse,
  InputTooLarge,
  InputTooSlow,
  maxBytesOf,
  maxOldBytes,
  OutOfMemory,
  readBounded,
  readWithin,
} from "./read-file.js";
export { openSource } from "./open-source.js";
export * from "./recorder.js";
export * from "./harmless-values.js";
export { maskedEvent } from "./masked-event.js";
export * from "./secrets.js";
export * from "./secrets-in-files.js";
export * from "./stand-ins.js";
export * from "./withheld-values.js";
export * from "./session.js";
export * from "./sink.js";
export { History, type Mutable } from "./table/history.js";
export { IntList } from "./table/int-list.js";
export * from "./table/readonly-list.js";
export { kindOfReason, ReasonTally, type CountedReason } from "./tally.js";
export { withMoreCapacity } from "./table/column.js";
export * from "./micro-operation.js";
export * from "./trials.js";
export { flagOfOption } from "./unused-options.js";
export { brokenContract, brokenContractIn, lackedProcess, noProcess, noReply, notSent } from "./broken-contract.js";
export { digestOf } from "./digest.js";
export * from "./transact.js";
export * from "./speed.js";
export * from "./workload-history.js";
export * from "./workload-keys.js";
export type { Bound, Stall } from "./progress.js";
export { timeOfStop } from "./stops.js";
export * from "./requests.js";
export * from "./extension.js";
export * from "./log-transaction.js";
export { readOwnHistory } from "./read-own-history.js";
export type { Source } from "./source.js";
export { jsonToEdn } from "./edn/values.js";
export { ednWriter, type WrittenFormats } from "./written-formats.js";
export * from "./submitted-ids.js";
export { longOutageMs } from "./progress.js";
