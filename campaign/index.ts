// Everything that consists of many runs: campaigns, hunts, shrinking and regressions. README.md has the terms.
export { batch } from "./batch/batch.js";
export { lagEveryMs, type AboutRun, type FromHost, type ToHost } from "./batch/host-messages.js";
export { keepHosts } from "./batch/hosts.js";
export {
  classesOf,
  isOnlySmall,
  labelOf,
  smallRunCodes,
  suspicionOf,
  withLogTail,
  type Labelled,
  type RunSummary,
  type SeenViolation,
} from "./batch/run-summary.js";
export { addRegression, addRegressions, type AddInput } from "./repro/regressions/add-regression.js";
export * from "./many-runs/campaign-file.js";
export { argsOfOptions, campaignRunner } from "./many-runs/campaign-runs.js";
export { estimatedRunMs, runsOfShard, slowFirst } from "./many-runs/slow-first.js";
export {
  assertNoWorkerRejected,
  BatchFolder,
  headerFile,
  parseJobId,
  recordWorkerError,
  refusalsName,
} from "./record/folder.js";
export * from "./record/header.js";
export { BatchRecord } from "./record/record.js";
export * from "./course/session.js";
export { conduct, type CourseObserver } from "./course/conduct.js";
export { pageFileIn, pointLatestAtFind, writeSummary } from "./course/summary-files.js";
export { hasFound, openRuns } from "./summary/resume.js";
export { interrupted } from "./record/state.js";
export type { KeptRun } from "./record/kept-run.js";
export { newFindsAmong } from "./summary/finds.js";
export { parseShard } from "./record/shards.js";
export { runsAsked, summarise, summaryOfFolders, type Summary, type SummaryRow } from "./summary/summary.js";
export { findOfLatestHunt } from "./summary/latest-find.js";
export { headingOfFind, reportLine } from "./views/find-text.js";
export { shortSummary, type SummaryContext } from "./views/short-summary.js";
export { prose, verbatim, type SummaryLine } from "./views/summary-line.js";
export { titlesOfFamilies } from "./record/system-traits.js";
export { figuresLine } from "./views/summary-text.js";
export { waitForJob } from "./record/wait-for-job.js";
export { junitOf, sarifOf } from "./results/files.js";
export { annotationsOf, jobSummaryOf } from "./results/github.js";
export { resultsOfRun, resultsOfSummary } from "./results/of-runs.js";
export { resultsOfError, type Results, type Row } from "./results/results.js";
export { experimentsIn, replayExperiments, type StoredExperiment } from "./repro/regressions/replay-experiments.js";
export { pointLatestAtFailure, withFiles } from "./repro/regressions/ci-files.js";
export { CiPageFile } from "./repro/regressions/ci-page.js";
export { ciRows, resultsOfCi } from "./repro/regressions/ci-report.js";
export { exitCodeOfOutcome, summariseCi, type CiResult } from "./repro/regressions/ci-summary.js";
export { commitHere } from "./repro/regressions/continuous-integration.js";
export { reachOf } from "./summary/reach.js";
export { reachSoFar } from "./views/reach-text.js";
export { realHuntOf, workloadsSupportedBy, type RealHunt } from "./hunt/choices.js";
export { Finisher } from "./hunt/finisher.js";
export { avoidingParkedBugs, parkedBugsOf, withParkedRegressions } from "./hunt/parked-bugs.js";
export { realHuntRunner } from "./hunt/runner.js";
export { distributionOf, type Tally } from "./record/tally.js";
export { AdaptiveParallel, resourcesOfRealRun, resourcesOfSimulation } from "./batch/parallel.js";
export { archivedPlan, archiveOf, type Archive } from "./repro/archive/archive.js";
export { readReport, readStatuses, rebuildReport, type StoredReport } from "./rebuild-report.js";
export { allRuns, oneByOne, repeat, reproductionIn, seedsFrom, violatedRuns, type Result } from "./repro/repeat.js";
export {
  assertBugOfBuild,
  assertViolation,
  noBuildsToCompare,
  readRepro,
  type Repro,
  type StoredRepro,
} from "./repro/repro.js";
export { checksOf } from "./repro/regressions/regression-run.js";
export {
  performChecks,
  reasonOf,
  seconds,
  type Check,
  type DecisiveRun,
  type FoundViolation,
  type Outcome,
  type Part,
} from "./repro/regressions/check.js";
export { measureNames, type Meter } from "./repro/regressions/measures.js";
export {
  chosenRegressions,
  commandOfRegression,
  defaultRegressions,
  formatFields,
  isOfKind,
  knownBadBuildOf,
  processorMsSince,
  readRegressionFile,
  regressionFields,
  writeRegression,
  type DraftInput,
  type Regression,
  type RegressionDraft,
  type RegressionFile,
  type RegressionKind,
  type RegressionLocation,
  type RenewOptions,
} from "./repro/regressions/regressions.js";
export { oldRuns, removeDeadLinks, removeRun } from "./browse/old-runs.js";
export { shrinkRun, type ShrunkRun } from "./repro/shrink-run.js";
export { confirmByExperiment, type ConfirmingRun } from "./repro/by-experiment.js";
export { trialsOf } from "./repro/trials/candidate.js";
export { readFind, type Find, type Symptom } from "./repro/trials/find.js";
export {
  countTrials,
  describeLacking,
  fixedConfidence,
  isExactEnough,
  lowerBoundsOf,
  type Measurement,
} from "./repro/trials/measurement.js";
export { inProcesses, type RepeatObserver } from "./repro/trials/repeater.js";
export { replayFind, type Replayed } from "./repro/trials/replay-find.js";
export type { Attempt, NextRun } from "./repro/trials/search.js";
export { describeResults, pageOfResults, readResults, type StoredRow } from "./browse/stored-results.js";
export { SetupWarnings } from "./batch/setup-warnings.js";
export { wilson } from "./batch/rates.js";
export { fixedRunsAtOnce, roomOfMachine } from "./batch/machine-room.js";
export { addUp, countKinds, kindOfRun, rulesOutGreen, type RunKind } from "./batch/account.js";
export { codeUnderTest } from "./repro/code-under-test.js";
export { kindOf, readRegressions } from "./repro/regressions/kinds.js";
export type { CampaignExtension, EndedRun, ExperimentKind, ExperimentOutcome, Mode, PlanFields } from "./extension.js";
export { modeOf } from "./modes.js";
export { Threads, type PlanRunner, type RunResult } from "./batch/threads.js";
export { describeRate, percentAtLeast } from "./repro/trials/rate-text.js";
export { campaignSelfTest, conclusionOfSelfTest, type CampaignSelfTest, type NotApplicable } from "./self-test.js";

// Only extensions use the following, outside of this folder.
export { canLoop, recordedCandidateOf, sequencesOf } from "./repro/trials/candidate.js";
export { prunedTrials } from "./repro/trials/prune.js";
export type { Confirmer, ConfirmingRuns } from "./extension.js";
export { injectedFaults } from "./repro/injected-faults.js";
export type { CiContext } from "./repro/regressions/cluster-runs.js";
export { systemsOf } from "./summary/tested-systems.js";
