// Command-line options made from the table of options, and the options' values read back from them.
import { basename } from "node:path";
import { Option, type Command } from "commander";
import {
  givenOptions,
  readPlanFile,
  refuseCode,
  sourceOf,
  type ClusterSettings,
  type PlanRequest,
} from "../plan/index.js";
import {
  parseOption,
  runOptions,
  UsageError,
  type OptionName,
  type OptionValues,
  type RunOption,
} from "../run/index.js";
import { resultsOption } from "./options.js";
import { jsonHelp } from "./terminal.js";

function describe({ help, type, usual }: RunOption): string {
  const choices = type.placeholder === "choice" ? ` [${type.allowed}]` : "";
  return `${help}${choices}${usual === null ? "" : ` (default: ${type.wordOf(usual)})`}`;
}

export const withEarlier = (value: string, earlier?: string): string =>
  earlier === undefined ? value : `${earlier},${value}`;

export interface RunWords {
  readonly plan?: string;
  readonly allowCode?: boolean;
  readonly requireSystem?: boolean;
  readonly results: string;
  readonly explain?: boolean;
  readonly toxiproxy?: string;
  readonly baseImage?: string;
  readonly [flag: string]: unknown;
}

/** Adds an option for each option not in `except`, and the options that are not part of a plan. */
export function addRunOptions(command: Command, except: readonly OptionName[] = []): Command {
  for (const option of runOptions) {
    if (except.includes(option.name)) continue;
    const { placeholder, bare } = option.type;
    const flags = `--${option.flag} ${bare === undefined ? `<${placeholder}>` : `[${placeholder}]`}`;
    if (option.name === "settings") command.option(flags, describe(option), withEarlier);
    else command.addOption(new Option(flags, describe(option)).preset(bare));
  }
  command
    .option("--require-system", "refuse to run if no option or plan names a system, instead of testing the store")
    .addOption(resultsOption())
    .option("--explain", "for a single run: also print how each key was judged, and the test strength");
  return addClusterOptions(command).option("--json", jsonHelp);
}

/** Adds the options that `settingsFrom` reads. */
export function addClusterOptions(command: Command): Command {
  return command
    .option(
      "--toxiproxy <path>",
      "use this toxiproxy-server (PATH: the one on PATH): on local instead of the built-in proxy, on docker to build the image",
    )
    .option(
      "--base-image <image>",
      "docker: base image of the nodes (default: an image made from this machine's Node.js)",
    );
}

const camel = (flag: string): string => flag.replaceAll(/-([a-z])/g, (_, letter: string) => letter.toUpperCase());

/** Throws UsageError naming the flag. */
export function optionsFrom(words: Readonly<Record<string, unknown>>): OptionValues {
  const given = runOptions.filter(({ flag }) => words[camel(flag)] !== undefined);
  return Object.fromEntries(given.map(({ name, flag }) => [name, parseOption(name, words[camel(flag)], `--${flag}`)]));
}

/** Throws UsageError, also if a stored plan names code that the user did not allow. */
export function requestFrom(words: RunWords): PlanRequest {
  const flags = optionsFrom(words);
  if (words.plan === undefined) return withSystemIfRequired({ flags, file: null }, words);
  const file = readPlanFile(words.plan);
  // The name decides, because the user sees it. The content could pose as handwritten.
  if (basename(words.plan) === "plan.json" && words.allowCode !== true)
    refuseCode(Object.fromEntries(Object.entries(file.options).filter(([name]) => !(name in flags))), words.plan);
  return withSystemIfRequired({ flags, file }, words);
}

/** Throws UsageError if `--require-system` is given, and the request would test the store by default. */
export function withSystemIfRequired(request: PlanRequest, { requireSystem }: RunWords): PlanRequest {
  const given = givenOptions(request);
  const isNamed = given.system !== undefined || Object.keys(sourceOf(given).options).length > 0;
  if (requireSystem !== true || isNamed) return request;
  throw new UsageError(
    "nothing names a system to test",
    "give compose and client, or system: in the plan file, as options, or as inputs of the Action (docs/ci.md)",
  );
}

export function settingsFrom(words: Pick<RunWords, "toxiproxy" | "baseImage">): ClusterSettings {
  return { toxiproxy: words.toxiproxy ?? null, baseImage: words.baseImage ?? null };
}
