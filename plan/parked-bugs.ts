// Reads the bugs that a team has parked in a folder of regressions (docs/ci.md#park-an-open-bug).
//
// `--known-bugs` takes such a folder as it takes a list, and run/judge/parked-bugs.ts decides what its bugs excuse.
import { statSync } from "node:fs";
import { join } from "node:path";
import * as v from "valibot";
import { orElse } from "../common/index.js";
import { isSecretName } from "../history/index.js";
import {
  bugFields,
  knownBugOfRegression,
  readJson,
  type KnownBug,
  type Plan,
  type PreparedTest,
} from "../run/index.js";
import { unmasked } from "../cluster/index.js";
import { parseContent } from "./foreign-plan.js";
import { readPlanFields } from "./plan-file.js";
import { possibleRegressionsIn, regressionFileIn } from "./regression-folders.js";
import { withRelativePaths } from "./rerun.js";
import { sourceOf } from "./sources/index.js";

const parkedSchema = v.object({ title: v.string(), ...bugFields });

/** Whether a name in `--known-bugs` is that of a folder of regressions. Any other is that of a list. */
const isFolderOfRegressions = (name: string): boolean =>
  name !== "shipped" && orElse(false, () => statSync(name).isDirectory());

/** The value of `--known-bugs` without its folders. Undefined if nothing is left. */
export function listsAmong(knownBugs: string | undefined): string | undefined {
  const lists = knownBugs?.split(",").filter((name) => !isFolderOfRegressions(name)) ?? [];
  return lists.length === 0 ? undefined : lists.join();
}

/**
 * Adds to a test the parked bugs of the folders in `--known-bugs`. Whether one applies depends on the test's complete plan.
 * Throws UsageError if the files of a parked bug cannot be read.
 */
export function withParkedBugs(test: PreparedTest, knownBugs: string | undefined): PreparedTest {
  const folders = knownBugs?.split(",").filter(isFolderOfRegressions) ?? [];
  const parked = folders.flatMap((folder) => readParkedBugs(folder, test.plan));
  return { ...test, bugs: [...(test.bugs ?? []), ...parked] };
}

/** The folders of the regressions in `root` whose bugs are parked. `root` need not exist. */
export function parkedFoldersIn(root: string): readonly string[] {
  // Any other content of the folder is no concern of a run, even if it is damaged.
  const saysParked = (folder: string): boolean => {
    const content = orElse(null, () => readJson(regressionFileIn(folder)));
    return v.is(v.object({ parked: v.literal(true) }), content);
  };

  return possibleRegressionsIn(root).filter(saysParked);
}

/** The bugs in `root` that were parked for the system of `plan`. */
function readParkedBugs(root: string, plan: Plan): readonly KnownBug[] {
  return parkedFoldersIn(root).flatMap((folder) => {
    const parkedFor = identityOf(readPlanFields(join(folder, "plan.json")));
    if (parkedFor !== identityOf(withRelativePaths(plan))) return [];

    const file = regressionFileIn(folder);
    const { title, ...bug } = parseContent(parkedSchema, readJson(file), file);
    return knownBugOfRegression(title, folder, bug);
  });
}

/** A bug is parked only for the system, the client, the version and the settings with which it has shown. */
function identityOf(plan: Partial<Plan>): string {
  const { paths, commands } = sourceOf(plan);
  // A password may differ from machine to machine, and has no bearing on the bug.
  const settings = plan.settings?.split(",").filter((setting) => !isSecretName(setting.split("=")[0] ?? ""));
  const texts = [...commands, ...(settings?.toSorted() ?? [])].map(withValuesOfPlaceholders);
  return JSON.stringify([plan.system, paths, plan.profile, plan.system_version, texts]);
}

/**
 * A stored plan has a placeholder for each value that may be secret. If this machine does not know the value, the placeholder
 * stays, and the parked bug then applies to no run.
 */
const withValuesOfPlaceholders = (text: string): string => orElse(text, () => unmasked(text, "the option"));
