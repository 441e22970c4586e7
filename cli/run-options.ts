// Makes flags from the table of options, and reads their values back.
import { basename } from "node:path";
import { Option, type Command } from "commander";
import {
  backendNames,
  givenOptions,
  readPlanFile,
  assertNoCode,
  sourceOf,
  type ClusterSettings,
  type PlanRequest,
} from "../plan/index.js";
import { UsageError, parseDuration } from "../common/index.js";
import {
  optionGroups,
  optionNamed,
  parseOption,
  runOptions,
  type OptionName,
  type OptionValues,
  type Plan,
} from "../run/index.js";
import { resultsOption } from "./options.js";
import { jsonHelp } from "./terminal.js";

/** The flag of an option of a run. */
export function flagOf(name: OptionName): Option {
  const { flag, help, type, default: byDefault } = optionNamed(name);
  const choices = name === "on" ? `: ${backendNames.join(", ")}` : "";
  const description = [
    help.replace(/(?=;)|$/, choices),
    type.placeholder === "choice" ? ` [${type.allowed}]` : "",
    byDefault === undefined ? "" : ` (default: ${type.format(byDefault)})`,
  ].join("");
  if (type.bare !== undefined) return new Option(`--${flag} [${type.placeholder}]`, description).preset(type.bare);
  const option = new Option(`--${flag} <${type.placeholder}>`, description);
  return ["settings", "compose", "profile"].includes(name) ? option.argParser(withEarlier) : option;
}

export const withEarlier = (value: string, earlier?: string): string =>
  earlier === undefined ? value : `${earlier},${value}`;

export interface RunFlags {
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
  for (const heading of optionGroups)
    for (const { name, group } of runOptions)
      if (group === heading && !except.includes(name)) command.addOption(flagOf(name).helpGroup(`${heading}:`));
  command
    .option("--require-system", "fail if no option or plan names a system, instead of testing the included store")
    .addOption(resultsOption())
    .option("--explain", "for a single run: also print how each key was judged, and the test strength");
  return addClusterOptions(command).option("--json", jsonHelp);
}

/** Adds the options that `settingsFrom` reads. */
export function addClusterOptions(command: Command): Command {
  return command
    .option(
      "--toxiproxy <path>",
      "the toxiproxy-server to use, or PATH to search for it; on local it replaces the built-in proxy, and on docker it goes into the image",
    )
    .option(
      "--base-image <image>",
      "with --on docker: the base image of the nodes (default: an image made from this machine's Node.js)",
    );
}

const camel = (flag: string): string => flag.replaceAll(/-([a-z])/g, (_, letter: string) => letter.toUpperCase());

/** Throws UsageError naming the flag. */
export function optionsFrom(options: Readonly<Record<string, unknown>>): OptionValues {
  const given = runOptions.filter(({ flag }) => options[camel(flag)] !== undefined);
  return Object.fromEntries(
    given.map(({ name, flag }) => [name, parseOption(name, options[camel(flag)], `--${flag}`)]),
  );
}

/** Throws UsageError, also if a stored plan names code that the user did not allow. */
export function requestFrom(options: RunFlags): PlanRequest {
  const flags = optionsFrom(options);
  if (options.plan === undefined) return withSystemIfRequired({ flags, file: null }, options);
  const file = readPlanFile(options.plan);
  // The name decides, because the user sees it. The content could pose as handwritten.
  if (basename(options.plan) === "plan.json" && options.allowCode !== true)
    assertNoCode(Object.fromEntries(Object.entries(file.options).filter(([name]) => !(name in flags))), options.plan);
  return withSystemIfRequired({ flags, file }, options);
}

/** Throws UsageError if `--require-system` is given, and the request would test the store by default. */
export function withSystemIfRequired(request: PlanRequest, { requireSystem }: RunFlags): PlanRequest {
  const given = givenOptions(request);
  const isNamed = given.system !== undefined || Object.keys(sourceOf(given).options).length > 0;
  if (requireSystem !== true || isNamed) return request;
  throw new UsageError(
    "nothing names a system to test",
    "give compose and client, or system: in the plan file, as options, or as inputs of the Action (docs/ci.md)",
  );
}

export function settingsFrom(options: Pick<RunFlags, "toxiproxy" | "baseImage">): ClusterSettings {
  return { toxiproxy: options.toxiproxy ?? null, baseImage: options.baseImage ?? null };
}

export interface FreezeFlags {
  readonly freezeFor?: string;
}

/** Long enough to look, short enough that a machine is not held for a night. */
const defaultFreezeMs = 300_000;

export function addFreezeOptions(command: Command): Command {
  return command.option(
    "--freeze-for <duration>",
    "with --on-violation freeze: how long the nodes stay frozen (default: 5m on a terminal, else only while their data is copied)",
  );
}

/** How long to freeze after a violation, or null. Throws UsageError if the plan cannot freeze. */
export function freezeForMs(
  { freezeFor }: FreezeFlags,
  { on, on_violation: wanted }: Pick<Plan, "on" | "on_violation">,
): number | null {
  if (wanted !== "freeze") {
    if (freezeFor !== undefined) throw new UsageError("--freeze-for goes with --on-violation freeze");
    return null;
  }
  if (on === "simulation")
    throw new UsageError(
      "--on-violation freeze: a simulated run has no processes to freeze, and its violation can be replayed",
      "run the same seed again, look inside with minos trace, or minos hunt and minos replay",
    );
  if (freezeFor !== undefined) return parseDuration(freezeFor, "--freeze-for");
  const watched = process.stderr.isTTY && process.env["CI"] === undefined;
  return watched ? defaultFreezeMs : 0;
}
