// Builds command-line options that parse and validate their values: numbers, durations, JSON and paths. A wrong value
// throws a UsageError that names the option. The options that several commands share are here too.
import { existsSync, lstatSync, statSync } from "node:fs";
import { Option } from "commander";
import { parseJobId } from "../campaign/index.js";
import { UsageError, parseDuration } from "../common/index.js";
import type { JsonValue } from "../history/index.js";
import { defaultResultsFolder } from "../run/index.js";

/** An option for a whole number in a range. Underscores may group its digits. */
export function numberOption(
  flags: string,
  description: string,
  [min, max = Infinity]: readonly [min: number, max?: number],
  defaultValue?: number,
): Option {
  const option: Option = new Option(flags, description).argParser((text) => {
    const value = Number(text.replaceAll("_", ""));
    if (/^[\d_]+$/.test(text) && value >= min && value <= max) return value;

    const range = max === Infinity ? `of at least ${min}` : `from ${min} to ${max}`;
    throw new UsageError(`${nameOf(option)}: "${text}" is not a whole number ${range}`);
  });
  return defaultValue === undefined ? option : option.default(defaultValue);
}

/** An option for a duration, parsed into milliseconds. */
export function durationOption(flags: string, description: string, defaultValue?: string): Option {
  const option: Option = new Option(flags, description).argParser((text) => parseDuration(text, nameOf(option)));
  return defaultValue === undefined ? option : option.default(parseDuration(defaultValue, flags), defaultValue);
}

/** An option for JSON. The parsed value is wrapped as `{ value }`, because commander would turn a bare null into "". */
export function jsonOption(flags: string, description: string): Option {
  const option: Option = new Option(flags, description);
  return option.argParser((text) => {
    try {
      return { value: JSON.parse(text) as JsonValue };
    } catch {
      const hint = `write ${nameOf(option)} null, ${nameOf(option)} 0, or ${nameOf(option)} '"text"'`;
      throw new UsageError(`${nameOf(option)}: ${text} is not JSON`, hint);
    }
  });
}

/**
 * An option for an output file. Minos writes such a file under a temporary name, and renames it to the path. The rename
 * would also replace a device, a pipe or a link such as /dev/stdout, so the option refuses these.
 */
export function outputOption(flags: string, description: string): Option {
  const option: Option = new Option(flags, description);
  return option.argParser((path) => {
    if (!existsSync(path) || lstatSync(path).isFile()) return path;
    throw new UsageError(`${nameOf(option)}: ${path} is not a regular file`, "name a file that Minos may replace");
  });
}

/** Throws UsageError if the path of the results folder exists, and is not a folder. */
export function assertResultsFolder(path: string): void {
  if (existsSync(path) && !statSync(path).isDirectory())
    throw new UsageError(`the results folder ${path} is not a folder`, "name another folder with --results");
}

export const resultsOption = (): Option =>
  new Option("--results <folder>", "The folder in which Minos keeps its runs.").default(
    defaultResultsFolder,
    defaultResultsFolder,
  );

export const jobOption = (): Option =>
  new Option(
    "--job <name>",
    "With --shard, the name of the job that this shard belongs to. All shards of a job share one folder, and an interrupted shard continues there when you start it again. A finished shard always exits with 0, because `minos merge` gives the verdict.",
  ).argParser(parseJobId);

const nameOf = ({ long, flags }: Option): string => long ?? flags;

export const largestSeed = 2 ** 32 - 1;

/** For commands that repeat a replay file or a stored plan. */
export const allowCodeOption = (): Option =>
  new Option(
    "--allow-code",
    "Allow a replay file or a stored plan.json to run the module, command or patch that it names. That code runs with your rights, so use this option only for files that you trust. The code of your own minos.yaml does not need it. See docs/security.md.",
  );

/** For commands that may reach a cluster of Kubernetes. That extension reads the value, and no plan holds it. */
export const contextOption = (): Option =>
  new Option(
    "--context <name>",
    "The context of your kubeconfig in which manifests run. Minos never takes the current context by itself, and stores none in a plan. (default: the variable MINOS_CONTEXT)",
  );

/** The option that the guides and the commands suggest for a first hunt. Without it, a hunt takes ten minutes whatever it finds. */
export const firstHuntOption = "--no-keep-going";

export const findOption = (): Option =>
  numberOption(
    "--find <n>",
    "Take only this one of the finds that the run has confirmed by itself. (default: all)",
    [1],
  );
