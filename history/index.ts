// What clients saw: operations, the events of a run, the recorder, and all history formats. This
// folder knows nothing about systems, faults or checkers.
export { asWritten, canonical, isSameJson } from "./canonical.js";
export * from "./document.js";
export { drainPlaceOf, type DrainPlace } from "./drain-place.js";
export { withCurrentCauses } from "./earlier-events.js";
export * from "./event.js";
export { problemOfEvent, type Timed } from "./event-shape.js";
export * from "./evidence.js";
export { cutResultShape, powerCutsShape } from "./evidence-shape.js";
export * from "./node-event.js";
export * from "./runner-event.js";
export * from "./shape.js";
export { fieldOf } from "./field-of.js";
export { inexactJson } from "./json-exact.js";
export { formatEvent, readJsonLines } from "./jsonl.js";
export * from "./malformed.js";
export { classifyAnswer, fieldsIn, idIn, isBlank, isErrorCode, type AnswerKind } from "./meaning/answers.js";
export {
  deniesSuccess,
  fieldAdvice,
  fieldHoldingValue,
  fieldMeanings,
  KeySuspects,
  meaningsByName,
  plainName,
  roleOf,
  wordsOf,
  type ExtraField,
  type FieldMeaning,
} from "./meaning/fields.js";
export {
  emptyValueOf,
  functionsWithFinalReads,
  functionsWithInput,
  ignoredFunction,
  isCounter,
  isSet,
  knownFunction,
  otherWritingFunctions,
  writingFunctions,
} from "./meaning/functions.js";
export { isComposite, notJsonIn, notJsonMessage } from "./meaning/json.js";
export * from "./meaning/records.js";
export * from "./operation.js";
export { operationsOf, Pairing } from "./operations.js";
export {
  guardLimits,
  guardTime,
  heapInUse,
  InputTooLarge,
  InputTooSlow,
  maxBytesOf,
  maxOldBytes,
  OutOfMemory,
  readBounded,
  readWithin,
} from "./read-file.js";
export { gunzipIfPacked, openSource } from "./open-source.js";
export * from "./recorder.js";
export * from "./harmless-values.js";
export { maskedEvent } from "./masked-event.js";
export * from "./known-secrets.js";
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
export { assertOptionsUsed, flagOfOption } from "./unused-options.js";
export { brokenContract, brokenContractIn, lackedProcess, noProcess, noReply, notSent } from "./broken-contract.js";
export { digestOf } from "./digest.js";
export * from "./transact.js";
export * from "./speed.js";
export * from "./workload-history.js";
export * from "./workload-keys.js";
export type { Excuse } from "./excuse.js";
export type { Bound, Stall } from "./progress.js";
export { timeOfStop } from "./stops.js";
export * from "./requests.js";
export * from "./extension.js";
export * from "./log-transaction.js";
export { readOwnHistory, textSourceOf } from "./read-own-history.js";
export { bytesOf, completeLinesOf, memorySource, partsOf, placeIn, type Source } from "./source.js";
export {
  absentKeyword,
  answeringFunctions,
  ednToJson,
  integerOf,
  jsonToEdn,
  objectOf,
  printEdn,
} from "./edn/values.js";
export { ednWriter, type WrittenFormats } from "./written-formats.js";
export * from "./submitted-ids.js";
export { longOutageMs } from "./progress.js";

// Only extensions use the following, outside of this folder.
export { assertUtf8 } from "./decode.js";
export { endOf, isList, kindOf, Leaves, nil, nilCell, pairCell, untagged, type Edn } from "./edn/cells.js";
export { padding, Scanner } from "./edn/scanner.js";
export { closerOf, SyntaxMistake } from "./edn/tokens.js";
export { exactNumber } from "./exact-number.js";
export { describeJsonMistake, findJsonMistake } from "./json-mistake.js";
export { flagOf, reasonIn, reasonOf, saysFailed, stringOf, type Reason } from "./meaning/reasons.js";
export { Unjudged } from "./meaning/unjudged.js";
export { stepFormatter } from "./step-formatter.js";
export { PackedValues, type Packed } from "./table/packed-values.js";
