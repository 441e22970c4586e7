// The checkers: pure functions from a history to a verdict, which know nothing about clusters, files or how faults
// work. `judge` combines all checkers. `check` judges linearizability for any history and model, and
// `checkLinearizability` is its synchronous form. verifier/ checks the checkers' answers again, with independent code.
export { Budget, BudgetExhausted, withinBudget, type BudgetLimits, type WatchedLimits } from "./common/budget.js";
export { Deadline, runStoppable, timeLeftMs } from "./common/deadline.js";
export { linearizable } from "./built-in.js";
export {
  addsOrShowsElement,
  anyValue,
  emptyList,
  isEnqueue,
  listOfElements,
  noWriteReason,
  problemOfInitial,
  problemOfLevel,
  unknownUnlessWritten,
  withModel,
  type MissedBugs,
  type ModelOption,
  type ModelTraits,
} from "./common/model-traits.js";
export { ByValue } from "./common/by-value.js";
export { quantile } from "./common/quantile.js";
export { completeResult } from "./common/complete-result.js";
export { all, composeResults, assertChecker, judgesRegisters, resultsOf, type Checker } from "./common/checker.js";
export { alwaysFails, confirmedAmong, describeMeasured, type Experiment } from "./common/experiment.js";
export type { Cell, SideBySide } from "./common/side-by-side.js";
export { endOf, nodeOf, seconds, secondsOf, withMoments, type Clock } from "./explain/moments.js";
export { CertificateMismatch } from "./common/certificate.js";
export {
  copyOfRun,
  finishedRun,
  growingRun,
  listsOf,
  packedRunOf,
  withSequences,
  type PackedRun,
  type RunLists,
} from "./common/packed-run.js";
export { isCalledIn, promisedConsistencyIn, startOfPhase, unhealedFault } from "./common/events.js";
export * from "./checkers/assertions.js";
export { clientOf, describeWith, endNs, lastWriteNs, maxShown, unknownUnless } from "./checkers/helpers.js";
export { withIsValid, type WithIsValid } from "./common/is-valid.js";
export { hasSurvivedLastWords, isCrash, lastWordsOf } from "./checkers/crash.js";
export { affectedNodes, faultSpans, type FaultSpan, type LossKind } from "./common/faults.js";
export { warmUpOf, type WarmUp } from "./common/warm-up.js";
export { answers as describeAnswers, line, subject } from "./explain/describe-claims.js";
export { formatExplanation } from "./explain/format.js";
export { formatErrors, type ErrorCount } from "./common/errors.js";
export { answersOfDownNodes, downTimes, showsWhomClientsReach } from "./strength/down-nodes.js";
export { anyAnswer, type Effect } from "./common/effect.js";
export type { JudgedSignature } from "./strength/effects.js";
export { lossesOf, periodsWithoutQuorum, type Loss } from "./strength/quorum.js";
export * from "./strength/requirements.js";
export * from "./common/judge-input.js";
export * from "./strength/measure.js";
export { runnerStrain } from "./strength/test-strength.js";
export { circumstancesIn, findingsOf, resultsIn, testedInFindings } from "./findings.js";
export { judge, runToJudge, type JudgeInput } from "./judge.js";
export {
  inOrderOfCall,
  keysIn,
  refusedOperation,
  selectOperations,
  smallestFirst,
  splitByKey,
  successfulOperations,
  type KeySequence,
} from "./common/keys.js";
export { checkLinearizability, type LinearizabilityResult } from "./linearizability/linearizability.js";
export { decide, linearizationOf, type Decision } from "./decide.js";
export { Agreement } from "./checkers/agreement.js";
export { endsUnsettled } from "./checkers/not-settled.js";
export { bootsPerRestart } from "./recovery/hung-start.js";
export { violationOfLaggingReplica } from "./recovery/lagging-replicas.js";
export { replicaSubject, type ProgressSubject } from "./recovery/progress.js";
export { WriteStalls, type WriteStallsOptions, type Written as WrittenSubject } from "./recovery/write-stalls.js";
export {
  answers,
  anyShape,
  firstRefused,
  isNotNull,
  shapedModel,
  takes,
  validating,
  yesOrNo,
} from "./common/shapes.js";
export { check, checkInSlices, type CheckOptions, type CheckProgress, type RecordedOperation } from "./check.js";
export { initialOf, operationsIn, requireJson, requireKnownOptions, type GivenHistory } from "./given-history.js";
export { defineModel, replay, type ModelDefinition, type OperationOf } from "./models/define-model.js";
export { anyModel, type AnyModel, type Model, type NamedModel } from "./common/model.js";
export { isSequential, type CheckerExtension, type FileModel } from "./extension.js";
export { casRegister, kv, modelNamed, modelNames } from "./models/index.js";
export { arrayOrEmpty, canonical, fieldOf, firstOfEach, numberIn, runToCompletion, show } from "./common/values.js";
export * from "./common/verdict.js";
export { CauseWindows } from "./explain/window.js";
export { headlineOf, isAsBad } from "./common/worst-first.js";
export { part, registerSpecification, text, verifyLinearization, type Specification } from "./verifier/verifier.js";
export * from "./common/access.js";
export * from "./common/isolation.js";
export * from "./common/consistency.js";
export {
  FinalReadRule,
  isMarkedAsFinal,
  marksFinalReads,
  reasonOfDoubt,
  recoveryNs,
  unansweredFinalReads,
  writeBetweenReads,
  type Doubt,
  type EndOfKey,
  type FinalReadFacts,
  type FinalReads,
  type Read,
} from "./common/final-reads.js";
export { consistencyNamed, isolationLevelNamed, whyNoLevel } from "./common/level-names.js";
export {
  adviceOf,
  allCauses,
  causeOf,
  rowOfCause,
  defineCause,
  isDeath,
  ownerOf,
  unknownReason,
  type Cause,
  type Owner,
} from "./common/causes.js";
export { excuseFor, isNodeExcused, recordedExcuses, type Misbehaviour } from "./common/excuses.js";
export { withCommonestError } from "./common/errors.js";
export { withoutSymptoms } from "./strength/diagnosis.js";
export { unwrittenValuesIn } from "./observation/unwritten-values.js";
export { inferInitialValue } from "./observation/first-reads.js";
export {
  hasTouchingCalls,
  ordersAnyPair,
  trivialSessions,
  unknownUnlessSessionsKnown,
  unnamedSessions,
  whySessionsAreUnknown,
} from "./common/sessions.js";
export { byWorkload, severalWorkloads } from "./workloads/by-workload.js";
export { reasonOfWorkload } from "./workloads/whole-indices.js";

// Only extensions use the following, outside of this folder.
export { checkFailedButSeen } from "./checkers/failed-but-seen.js";
export type { DirectAnswer, Found, JudgeRegister } from "./common/direct-check.js";
export { Scratch, withScratch } from "./common/scratch.js";
export { sortByTime } from "./common/sort-by-time.js";
export type { WeakerInput } from "./common/weaker-models.js";
export {
  bytesPerOperation,
  ColumnFiller,
  readKind,
  writeKind,
  type Contradiction,
  type RegisterColumns,
} from "./engines/register/columns.js";
export { expectedIn, newIn, observedIn, previousIn, statusIn } from "./engines/register/fields.js";
export {
  isWrite,
  normaliseRegister,
  observedValue,
  type NormalisedRegister,
  type RegisterOperation,
} from "./engines/register/normalise.js";
export { ValueNumbers } from "./engines/register/value-numbers.js";
export type { Claim, Classification } from "./explain/claims.js";
export { legendOf, violationsOf, wrongAnswer } from "./explain/describe-violation.js";
export { unknownUnlessObserved } from "./observation/observation.js";
export { needsNormalSpeed } from "./speed.js";
export { warningsOfAttempts, type Attempts } from "./strength/few-successes.js";
export { limitationsOfHistories } from "./verdict-text.js";
