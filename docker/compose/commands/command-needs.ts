// Finds the compose tests that a command would start, and the paths that it names, before the command has done anything.
import { existsSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import type { Command } from "commander";
import { findOfLatestHunt, folderToResume, readCampaign, readRepro } from "../../../campaign/index.js";
import { namesIn } from "../../../cluster/index.js";
import { orElse } from "../../../common/index.js";
import type { ComposeTest, SharedPath } from "../beside/index.js";
import { hasCompose } from "../index.js";
import { fileToCheck } from "./file-to-check.js";
import { placeholder } from "../../../history/index.js";
import { isPath, parseSettingPairs, planFileOf, readPlanFile, sourceOf } from "../../../plan/index.js";
import type { SystemChoice } from "../../../run/index.js";

type Flags = Readonly<Record<string, string | undefined>>;

/** Reads the systems that a command takes from files. The flags of the command override each of them. */
type StoredChoices = (argument: string | undefined, flags: Flags) => SystemChoice[] | Promise<SystemChoice[]>;

const ofPlanFile: StoredChoices = (_, { plan }) => [plan === undefined ? {} : readPlanFile(plan).options];
const ofStoredRun = (path = ""): SystemChoice[] => [readRepro(path).plan];

const ofRegressions: StoredChoices = (_, { regressions = "", only }) => {
  const names = only === undefined ? namesIn(regressions) : [only];
  return names.flatMap((name) => orElse([], () => ofStoredRun(join(regressions, name))));
};

const ofCampaign: StoredChoices = async (file, flags) => {
  const { resume, results = "" } = flags;
  if (resume !== undefined) {
    const { plans, words } = folderToResume(results, resume, "campaign").work;
    return plans.map((plan) => ({ ...planFileOf(plan, resume).options, ...choiceOf(words) }));
  }
  if (file === undefined) return ofPlanFile(file, flags);
  return (await readCampaign(file)).plans.map((plan) => planFileOf(plan, file).options);
};

const ofHunt: StoredChoices = (_, { resume, results = "" }) => [
  resume === undefined ? {} : choiceOf(folderToResume(results, resume, "hunt").work.words ?? {}),
];

const ofMerge: StoredChoices = (job = "", flags) =>
  "repeatStarved" in flags ? ofCampaign(undefined, { resume: resolve(job) }) : [];

/**
 * A bug report starts nothing, and its picture may need this machine's browser. So it moves only for what the image alone
 * has: Docker Compose, or the secrets behind the masked options of a run that was made there.
 */
const ofReport: StoredChoices = async (run = "results/latest", flags) => {
  if (!("issue" in flags)) return [];

  const { plan } = readRepro(run);
  if (testsOf(plan).length === 0) return [];

  const hasMaskedOption = JSON.stringify(plan).search(placeholder) >= 0;
  return hasMaskedOption || !(await hasCompose()) ? [plan] : [];
};

const ofDoctor: StoredChoices = (_, flags) => [{ compose: fileToCheck(flags) }];

/** The commands that may start or read a compose file, by their last word. `init` and `clean` hand over only one step. */
const storedChoices: Readonly<Record<string, StoredChoices>> = {
  run: ofPlanFile,
  "check-system": ofPlanFile,
  hunt: ofHunt,
  campaign: ofCampaign,
  replay: ofStoredRun,
  shrink: ofStoredRun,
  ci: ofRegressions,
  add: (path, { results = "" }) => ofStoredRun(path ?? findOfLatestHunt(results).run),
  merge: ofMerge,
  report: ofReport,
  doctor: ofDoctor,
};

const choiceOf = ({ set, ...flags }: Flags): SystemChoice => (set === undefined ? flags : { ...flags, settings: set });

/** A plan file and the flags spell the option for known bugs differently. */
type KnownBugOptions = { readonly [Name in "known_bugs" | "knownBugs" | "knownBad"]?: string | undefined };

function testsOf(choice: SystemChoice & KnownBugOptions): readonly ComposeTest[] {
  // The source of a program has no such path, even if the choice names a compose file too.
  const files = sourceOf(choice).paths.compose?.split(",");
  if (files === undefined) return [];

  const settings = Object.fromEntries(parseSettingPairs(choice.settings));
  const test = { files, client: choice.client, settings };

  const { system = "", workload = "", knownBad = "", knownBugs = choice.known_bugs } = choice;
  const workloads = (typeof workload === "object" ? workload.name : workload).split(",");
  const modules = [system, knownBad, ...workloads].filter(isPath);
  return [{ ...test, loadedFiles: [...modules, ...(knownBugs?.split(",") ?? [])] }];
}

/** Returns no tests if the command is wrong, because the command itself explains that best. */
export async function composeTestsOf(command: Command): Promise<readonly ComposeTest[]> {
  const flags = command.optsWithGlobals<Flags>();
  try {
    const stored = (await storedChoices[command.name()]?.(command.args[0], flags)) ?? [];
    const tests = stored.flatMap((choice) => testsOf({ ...choice, ...choiceOf(flags) }));
    return tests.filter(({ files }) => files.every((file) => existsSync(file)));
  } catch {
    return [];
  }
}

/** The folders in which the command creates files. Some may not exist yet. */
export function outputFoldersOf(command: Command): readonly string[] {
  const { results, regressions, out, junit, sarif, events, crashPointFile, svg, edn } =
    command.optsWithGlobals<Flags>();
  const files = [junit, sarif, events, crashPointFile, svg, edn].filter((file) => file !== undefined);
  return [results, regressions, out, ...files.map((file) => dirname(file))].filter((folder) => folder !== undefined);
}

/** The paths that the command reads or writes, besides those of its compose tests. */
export function pathsOf(command: Command): readonly SharedPath[] {
  const { plan, resume } = command.optsWithGlobals<Flags>();
  const { include = [] } = command.opts<{ readonly include?: readonly string[] }>();
  const defaults = command.registeredArguments.map(({ defaultValue }) => defaultValue as string | undefined);

  const read = [plan, ...include];
  const written = [
    ".",
    ...(command.args.length > 0 ? command.args : defaults),
    ...outputFoldersOf(command),
    resume,
    process.env["GITHUB_STEP_SUMMARY"],
  ];
  return [...read, ...written]
    .filter((path) => typeof path === "string")
    .map((path) => ({ path, isWritable: written.includes(path) }));
}
