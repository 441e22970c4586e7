// Resolves and runs plans, judges and stores the runs, and summarises campaigns.
export { batch } from "./batch/batch.js";
export { classesOf, wordOf, type RunSummary } from "./batch/run-summary.js";
export { addRegression, type AddInput } from "./regressions/add-regression.js";
export {
  campaignOf,
  defineCampaign,
  readCampaign,
  type Campaign,
  type CampaignFile,
  type PlanFields,
} from "./many-runs/campaign-file.js";
export { campaignRunner } from "./many-runs/campaign-runs.js";
export { estimatedRunMs, placesOf, slowFirst } from "./many-runs/slow-first.js";
export { BatchFolder, headerFile, parseJobId } from "./record/folder.js";
export { cellOf, cellTitle, isJob, isLie, runsOf } from "./record/header.js";
export type { CampaignWork, Cell, HuntWork } from "./record/header.js";
export { BatchRecord } from "./record/record.js";
export { demandSameBuild, folderToResume, isShardDone, openRuns } from "./record/session.js";
export { performRuns, performSession, type Session } from "./record/session.js";
export { missingShardsSentence, parseShard } from "./record/shards.js";
export { starvedOnce, takeStarved } from "./record/starved-runs.js";
export { runsAsked, summarise, summaryOfFolders, type Summary, type SummaryRow } from "./record/summary.js";
export { summaryPage } from "./record/summary-page.js";
export { confidenceLines, figuresLine, sentenceOf } from "./record/summary-text.js";
export { waitForJob } from "./record/wait-for-job.js";
export { canaryLines } from "./record/canary-summary.js";
export { canaryOf } from "../lies/canary.js";
export { canaryOfCells } from "./many-runs/canary-campaign.js";
export { junitOf, sarifOf } from "./regressions/ci-files.js";
export { annotationsOf, jobSummaryOf } from "./regressions/ci-github.js";
export { againOf, bisectOf, ciLines, doubtOfCi, exitCodeOfCi, whyOf, type CiResult } from "./regressions/ci-report.js";
export { allowedUnknown, commitHere } from "./regressions/continuous-integration.js";
export { backendNamed, leftoverNotes, type ClusterSettings } from "../plan/names.js";
export { extensions } from "../plan/checkers.js";
export type { CommandHost } from "../run/extension.js";
export { rerunLine } from "../plan/rerun.js";
export { asTyped, isInstalledFor, minosCommand, quoted } from "../run/command-line.js";
export type { Finding } from "./description/findings.js";
export { trialOf } from "./description/trial.js";
export { tryDescription } from "./description/try-description.js";
export { describeEnvironment } from "../run/environment.js";
export { formatDuration, parseDuration } from "../run/duration.js";
export { combineExitCodes, exitCodeOf, exitCodes, UsageError, type ExitCode } from "../run/exit-code.js";
export { historyText, judgeSimulated, simulateAndJudge, type JudgedSimulation } from "../plan/simulate-and-judge.js";
export { huntPlan, type HuntBase } from "./hunt/hunt-plan.js";
export { huntBaseOf, huntRunner, wordsOfLoad } from "./hunt/hunt.js";
export { distributionOf, type Tally } from "./record/tally.js";
export { judgeDocument, type JudgedDocument } from "./recorded/judge-document.js";
export { judgeTransactionDocument } from "./recorded/judge-transaction-document.js";
export { documentReport } from "./recorded/report-document.js";
export { describeAssumed } from "./recorded/assumed.js";
export { type Asked, checkCommand } from "./recorded/check-command.js";
export { readStoredHistory, readTrace } from "../run/judge-run.js";
export { knobByName, knobs, parseKnob, type Knob, type KnobName, type KnobValues } from "../plan/run-flags.js";
export { cellFlags, cellKnobs, matrixOf, parseSeeds } from "./many-runs/matrix.js";
export { mergedLogs, operationTime, type LogEntry, type LogQuery } from "../run/stored-runs/node-logs.js";
export { catchAll, ModuleError, moduleErrorOf, onModuleError, reportModuleError } from "../run/module-errors.js";
export { packageInfo } from "../run/package-root.js";
export { AdaptiveParallel, roomOfCluster, roomOfSimulation, isStarved } from "./batch/parallel.js";
export { floorNames, type Plan } from "../run/plan.js";
export { parsePlanFile, readPlanFields, readPlanFile } from "../plan/plan-file.js";
export { prepareRun, storedTest, systemOfRequest, type PreparedRun } from "../plan/prepare.js";
export { progressLine, silentObserver, type RunObserver } from "../run/progress.js";
export { rebuildReport } from "./rebuild-report.js";
export { givenKnobs, type PlanRequest } from "../plan/request.js";
export { faultsCarriedOut, realPlan, reproductionOf } from "./hunt/real-replay.js";
export { trialsOf } from "./regressions/regression-run.js";
export { performTrials, type Part, type TrialResult } from "./regressions/trial.js";
export { renewRegression, whyRenew } from "./regressions/renew-regression.js";
export { measureNames } from "./regressions/measures.js";
export {
  chosenRegressions,
  commandOfRegression,
  usualRegressions,
  readRegressions,
  type RegressionFile,
} from "./regressions/regressions.js";
export { allowingCode, refuseCode } from "../plan/foreign-plan.js";
export { readReplayFile, replayOf, rerunOfReplay, unpackPlan, type ReplayFile } from "./hunt/replay-file.js";
export type { RunAddresses } from "../run/real/runtime.js";
export { historyHeader } from "../run/cluster-records.js";
export { run, runIdOf, type Run, type RunOptions } from "../run/run.js";
export { prepare } from "../run/prepare.js";
export type { Load, PreparedTest, Test } from "../run/test.js";
export { oldRuns, removeDeadLinks, removeRun } from "./browse/old-runs.js";
export { serveStore } from "./browse/store-server.js";
export {
  createRunDirectory,
  makeFolder,
  makeStoreFolder,
  runDirectoryAt,
  runWithHistoryAt,
  storedNodes,
  writeJson,
  writeText,
  type RunDirectory,
} from "../run/stored-runs/store.js";
export { shrink } from "./hunt/shrink.js";
export { simulate } from "../run/simulated/simulate.js";
export { readStoredPlan, readStoredVerdict, sha256Of, storeVerdict } from "../run/stored-runs/run-files.js";
export { StoreIndex } from "./browse/store-index.js";
export { triage, type TriageGroup } from "./browse/triage.js";
export { installClient, installDebian, installVersion } from "../plan/real-systems.js";
export { deterministicOf, entryNamed, systemNamed } from "../plan/systems.js";
export {
  bisect,
  type BisectOutcome,
  type BisectProgress,
  type BisectReport,
  type CommitEntry,
} from "./bisect/bisect.js";
export { lookAtCommits } from "./bisect/look-at-commit.js";
export { wilson } from "./bisect/rates.js";
export { readFailure } from "./bisect/failure.js";
export { Repository, short, type Commit } from "./bisect/repository.js";
export { engineNames, jobOf, textFor, type EngineName, type JobRequest } from "./jobs/engines.js";
export { replicasUnseen } from "../run/verdict.js";
export { knownBadOf, settingOfMutant } from "../plan/planted-bugs.js";
