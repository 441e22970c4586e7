// Reads the bugs that a team has parked, and decides which violations they excuse.
//
// A parked bug is open, and its regression is expected to fail, as a test with `test.fail` is in Playwright.
// `real-regression.ts` performs that regression, and hunts accept its failure (../../hunt/parked-bugs.ts). Whatever is
// excused here makes no CI red, so each doubt is decided against the excuse.
import { join } from "node:path";
import * as v from "valibot";
import { isDeath } from "../../../checker/index.js";
import { orElse } from "../../../common/index.js";
import { isSecretName } from "../../../history/index.js";
import { familiesOf } from "../../../nemesis/index.js";
import { readPlanFields, readPlanFile, sourceOf, withRelativePaths } from "../../../plan/index.js";
import { foldersIn, readJson, type Plan } from "../../../run/index.js";
import type { RunSummary, SeenViolation } from "../../batch/run-summary.js";
import { hasShapeOf, matches, namesItsBug } from "../../failure/signature.js";
import { loopedTrialsOf } from "../trials/loop.js";
import {
  readRegressionFile,
  repeatsSchema,
  signatureOfRegression,
  type BugOfRegression,
  type RegressionLocation,
} from "./regressions.js";

export interface ParkedBug extends BugOfRegression, RegressionLocation {
  readonly title: string;
  /** The families of the faults that its regression repeats. */
  readonly families: readonly string[];
}

/** Whether a regression knows more of its bug than the class. A class alone would excuse many other bugs too. */
export const canBeParked = (bug: BugOfRegression): boolean =>
  bug.cause !== undefined || namesItsBug(signatureOfRegression(bug));

/** The violations of a run that a parked bug explains: those that fit its cause, and what always comes with them. */
export function violationsOfBug(bug: BugOfRegression, violations: readonly SeenViolation[]): readonly SeenViolation[] {
  if (!canBeParked(bug)) return [];

  const signature = signatureOfRegression(bug);
  const { side_effects: sideEffects = [], documented = false } = bug;
  // A weakness that the system documents must not stand for a bug that it does not.
  const isOwn = (violation: SeenViolation): boolean =>
    matches(signature, violation) && (!documented || violation.documented !== undefined);
  const isSideEffect = (violation: SeenViolation): boolean =>
    sideEffects.includes(violation.fingerprint) && !hasShapeOf(signature, violation);

  return violations.some(isOwn) ? violations.filter((violation) => isOwn(violation) || isSideEffect(violation)) : [];
}

/** A violation hides the suspicions of its run, and no parked bug explains a node that has died for an unknown reason. */
export const doubtfulDeathIn = ({ unknown = [] }: Pick<RunSummary, "unknown">) =>
  unknown.find((reason) => isDeath(reason) && reason.withheld === undefined);

/**
 * The parked bugs among the regressions in the folder `root`, which need not exist. Those in `bugs` were parked for the system
 * of `plan`, and `foreign` names the others. Throws UsageError if the files of a parked bug cannot be read.
 */
export function readParkedBugs(root: string, plan: Plan) {
  const locations = foldersIn(root).map((name) => ({ name, folder: join(root, name) }));
  const parked = locations.filter(saysParked).map((location) => readRegressionFile(repeatsSchema, location));

  const identity = identityOf(withRelativePaths(plan));
  const own = parked.filter(({ folder }) => identityOf(readPlanFields(join(folder, "plan.json"))) === identity);
  return {
    bugs: own.map((regression): ParkedBug => ({ ...regression, families: familiesIn(regression.folder) })),
    foreign: parked.filter((regression) => !own.includes(regression)).map(({ name }) => name),
  };
}

/** Any other content of the folder is no concern of a hunt, even if it is damaged. */
function saysParked({ folder }: RegressionLocation): boolean {
  const content = orElse(null, () => readJson(join(folder, "regression.json")));
  return v.is(v.object({ parked: v.literal(true) }), content);
}

/** A bug is parked only for the system, the client, the version and the settings with which it has shown. */
function identityOf(plan: Partial<Plan>): string {
  const { paths, commands } = sourceOf(plan);
  // A stored plan has a placeholder for the value of a secret.
  const settings = plan.settings?.split(",").filter((setting) => !isSecretName(setting.split("=")[0] ?? ""));
  return JSON.stringify([plan.system, paths, commands, plan.profile, plan.system_version, settings?.toSorted() ?? []]);
}

function familiesIn(folder: string): readonly string[] {
  const { earlier, loop } = loopedTrialsOf(readPlanFile(join(folder, "plan.json")).faults ?? []);
  const repeated = loop?.faults ?? earlier.slice(-1);
  return repeated.flatMap(familiesOf);
}
