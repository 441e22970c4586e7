// Turns the command line's flags and plan files into tests. This folder looks up systems, workloads and backends by
// their names, so that the code which runs a test gets objects and needs no names. `prepare.ts` is the place to begin.
// `sources/` loads a system from wherever it comes, and `recorded/` chooses the checker for a history that was read
// from a file.
export { checkerOfModel, checkerOfWorkload, modelChoices, modelFunctions, modelOfChoice } from "./checkers.js";
export { commandOnFile, checkedPlan, codeOf, parseContent, assertNoCode, withContext } from "./foreign-plan.js";
export { bugOf, withBug } from "./bug-setting.js";
export { exportsOf } from "./load-module.js";
export {
  backendNamed,
  backendNames,
  defaultWorkloadOf,
  isVirtualBackend,
  leftoverNotes,
  nemesisNamed,
  workloadNamed,
  workloadsOf,
  type ClusterSettings,
} from "./names.js";
export { parsePlanFile, planFileOf, readPlanFields, readPlanFile } from "./plan-file.js";
export { listsAmong, parkedFoldersIn, withParkedBugs } from "./parked-bugs.js";
export { assertRegressionFolder, possibleRegressionsIn } from "./regression-folders.js";
export { isPatchFile, patchSchema, readPatch, type Patch } from "./patch-file.js";
export { misnamedFile, nearMissesOf } from "./near-misses.js";
export { signOfProject, yamlFileIn, type SignOfProject } from "./signs-of-project.js";
export { namesSystem, projectFile, readProjectFile } from "./project-file.js";
export {
  flagsOfKnownBad,
  knownBadOf,
  patchFileOf,
  settingOfMutant,
  descriptionOf,
  subjectOf,
  withKnownBad,
  type BuildChoice,
} from "./mutants.js";
export { controlLine, prepareRun, storedTest, testOf, type PreparedRun } from "./prepare.js";
export { givenOptions, needsOf, assertKnownNames, type PlanRequest } from "./request.js";
export { nextCommandsOf, shrinkCommandOf } from "./next-commands.js";
export { rerunLine, huntCommandOf, rerunOfStored, withRelativePaths } from "./rerun.js";
export { chosenSettings, parseSettingPairs } from "./settings.js";
export { moduleAdvice } from "./sources/advice.js";
export { sourceOf } from "./sources/index.js";
export { describeRun, isVariant, namedSource, namedSystems, notSimulated } from "./sources/named.js";
export { isModule, isPath, pathFrom } from "./sources/paths.js";
export * from "./systems.js";
export {
  judgeDocument,
  withVerdictOfRun,
  type DocumentSettings,
  type JudgedDocument,
} from "./recorded/judge-document.js";
export { loadModel } from "./recorded/own-model.js";
export { documentReport } from "./recorded/report-document.js";
export { describeAssumed } from "./recorded/assumed.js";
export { checkCommand, whyConvergenceIsUnused, type Asked } from "./recorded/check-command.js";
export type { NamedSystem, PlanExtension } from "./extension.js";
export * from "./recorded/file-formats.js";
export type { ExactPlan, WrittenPlan } from "./written-plan.js";

// Only extensions use the following, outside of this folder.
export type { Advice } from "./recorded/choose-model.js";
export {
  certainly,
  needsChoice,
  noModel,
  readsOf,
  usesOnly,
  type Detector,
  type HistoryFacts,
  type ModelChoice,
  type ObjectKind,
} from "./recorded/detector.js";
export { listOf, shapeOf, shapesOf } from "./recorded/shapes.js";
export { withoutBlameForInitial } from "./recorded/unstated-initial.js";
export { clientSource } from "./sources/client.js";
