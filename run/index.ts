// One run: a test becomes a plan, an execution, a folder and a verdict. The code in this folder gets the system and the
// workload as objects. Finding them by their names is left to the caller.
export { historyHeader, ownChecker } from "./execute/cluster-records.js";
export {
  asTyped,
  isInstalledFor,
  minosCommand,
  quoted,
  quotedForPosix,
  quotedValue,
  throughNpx,
} from "./command-line.js";
export { violationBound, type Coverage } from "./judge/coverage.js";
export { describeEnvironment, type Environment, type Origin, type Provenance } from "./environment.js";
export * from "./exit-code.js";
export type { HuntPlanOptions, SystemWithParts } from "./prepare/parts.js";
export * from "./prepare/source.js";
export type { SetupAdvice } from "./prepare/setup-advice.js";
export { readStoredHistory, readTrace, reportInputOf } from "./judge/report-input.js";
export { bugFields, conditionsSchema, type BugOfRegression } from "./prepare/bug-of-regression.js";
export { knownBugOfRegression, knownBugsOf, type KnownBug } from "./prepare/known-bugs.js";
export { describeKnown, knownBugsIn, withKnownBugs } from "./judge/known-bugs.js";
export {
  finalReadsOption,
  listOperations,
  listOption,
  parseOperations,
  type ListedOperation,
} from "./execute/listed-load.js";
export * from "./module-errors.js";
export * from "./prepare/options/options.js";
export { optionGroups, optionTable } from "./prepare/options/table.js";
export type { Requirements } from "../checker/index.js";
export { boundOf, type Plan } from "./prepare/plan.js";
export { thresholdsUnlike } from "./prepare/thresholds.js";
export { consistencyOf } from "./prepare/consistency.js";
export { hasOwnRule, highestSpeed } from "./prepare/speed.js";
export { workloadSets, type RunningWorkload } from "./prepare/sharing.js";
export { minBackToBackRatePerS, noRequirements } from "./prepare/requirements.js";
export {
  assertFaultsSupported,
  assertFunctionsSupported,
  numbersOf,
  orRefusal,
  planOf,
  prepare,
  scheduleLimits,
  serverCountOf,
  withKindsLoaded,
  workloadOptionsOf,
} from "./prepare/prepare.js";
export { readThrottling } from "./execute/real/throttling.js";
export { batchVariable, heartbeatOf, hostCommand, isHeartbeat, judgeCommand, type Heartbeat } from "./heartbeat.js";
export { progressLine, silentObserver, type RunObserver } from "./progress.js";
export { interimNote } from "./execute/observer.js";
export { frozenNote } from "./execute/real/freeze.js";
export type { RunAddresses } from "./execute/real/runtime.js";
export { runIdOf } from "./run-folder.js";
export type { PartOfHunt, RunOptions } from "./run-options.js";
export { run, runWith, type Run } from "./run.js";
export {
  assertNotOutdated,
  codeOfDamage,
  DamagedFile,
  orDamage,
  parsedJson,
  readStored,
  readStoredText,
} from "./stored-runs/damage.js";
export { mergedLogs, operationTime, type LogEntry, type LogQuery } from "./stored-runs/node-logs.js";
export * from "./stored-runs/earlier-plans.js";
export * from "./stored-runs/run-files.js";
export * from "./stored-runs/results-folder.js";
export type { CompleteTest, Load, PreparedTest, Test } from "./prepare/test.js";
export type { TriedKind, Reached, ReachedRequest } from "./judge/reached.js";
export { forgetStates, sizeNames, sizesOf, type Sizes } from "./judge/states.js";
export { afterFirstWrite } from "./prepare/prepare.js";
export { judgeHere, judgeRun, type Judge, type JudgedFiles, type JudgedRun, type Judging } from "./judge/judge-run.js";
export { portableRecord, restoredRecord, type PortableRecord } from "./judge/portable-record.js";
export { startLagMonitor } from "./execute/real/lag-monitor.js";
export { verdictOf } from "./judge/verdict.js";
export { watchPrefix } from "./execute/watch-prefix.js";
export { failure, failureOf, ReportedFailure, suspicionOfError, type Failure } from "./failure.js";
export { maskLogs, storedLogsOf } from "./stored-runs/mask-logs.js";
export { artifactPatterns, nodeDataOf } from "./stored-runs/node-data.js";
export { brokenConnections, describeSuspect, isContinued, isOnlyLate, isRepeated } from "./judge/broken-connections.js";
export { parseYaml, readText } from "./user-files.js";
export { duplicateSignalMs } from "./interrupt.js";
export { isLookAtAnswer, isLookOfCheck, lookAtOperation, lookAtRoute, routesAmong } from "./judge/looks.js";
export {
  biteAtPoint,
  biteAtRequest,
  biteAtRoute,
  biteNames,
  errorAtPoint,
  fileOfBite,
  isBiteAtPoint,
  isBiteAtRequest,
  isHit,
  pointOfBite,
  type Bite,
} from "./judge/bites.js";
export { commonConditions, isSameConditionOrFile, lackingConditions, sizeOfCause } from "./judge/cause.js";
export { canBeParked, signatureOfRegression, violationsOfBug } from "./judge/parked-bugs.js";
export {
  certainByMs,
  classesOfSignature,
  damagedByMs,
  describeSymptoms,
  hasShapeOf,
  matches,
  nameOfCrash,
  namesItsBug,
  sideEffectNameOf,
  narrowedToCrash,
  noFailure,
  placesOfExperiment,
  showsAtOneOf,
  suspectedStepsOf,
  signatureOf,
  violationsOfFailure,
  withCause,
  type Signature,
  type Symptom,
} from "./judge/signature.js";
export type { RunExtension } from "./extension.js";
export type { FinalReads, LoadContext, Observe, Observer, RunContext, SharedStates } from "./execute/observer.js";
export { signalOfWait, type Check, type CheckContext, type CheckOutcome } from "./execute/between-trials/check.js";
export { reachedByExtensions } from "./judge/extension.js";
export type { JudgeExtension, NotTestedEntry, ReachedByExtension } from "./judge/extension.js";
export {
  installedSelfTest,
  refuseSelfTest,
  requireSelfTest,
  type FalsifiedSystem,
  type SelfTest,
  type SelfTestOutcome,
} from "./prepare/self-test.js";

// Only extensions use the following, outside of this folder.
export { awaitProgress, condition, type Debt, type Progress, type WaitClock } from "./execute/await-progress.js";
export type { BackgroundContext, BackgroundRequests, Caller, WatchedCall } from "./execute/background-requests.js";
export { Questions } from "./execute/between-trials/questions.js";
export { Execution, type ExecutionInput } from "./execute/execution.js";
export { Recording } from "./execute/recording.js";
export { nemesisIf, type RemedyOf } from "./judge/not-tested/advice.js";
export type { WitnessRule } from "./judge/not-tested/rule.js";
export { isDuring, type WitnessInput } from "./judge/not-tested/run-facts.js";
export { clusterOptionsOf } from "./prepare/cluster-options.js";
export type { RunRecord } from "./run-record.js";
export { writeText } from "./stored-runs/results-folder.js";
export type { EndedRun } from "./run-options.js";
