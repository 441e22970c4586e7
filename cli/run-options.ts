// The command-line options of a run, for `minos run` and the other commands that make runs.
//
// Each option of a plan is declared once, in run/prepare/options/table.ts. This file turns those rows into flags of
// commander, and the parsed flags back into a request for a plan. It also adds the few flags that are not part of a
// plan, such as where the results go.
import { basename } from "node:path";
import { Option, type Command } from "commander";
import {
  backendNames,
  givenOptions,
  isVirtualBackend,
  readPlanFile,
  assertNoCode,
  sourceOf,
  type ClusterSettings,
  type PlanRequest,
} from "../plan/index.js";
import { UsageError, parseDuration } from "../common/index.js";
import {
  batchVariable,
  optionGroups,
  optionNamed,
  parseOption,
  runOptions,
  type OptionName,
  type OptionValues,
  type Plan,
} from "../run/index.js";
import { contextOption, resultsOption } from "./options.js";
import { jsonHelp } from "./terminal.js";
import { refuseOptions } from "./unused-options.js";

/** The options whose flag may be repeated. */
const repeatableOptions: readonly OptionName[] = ["settings", "compose", "kubernetes", "profile"];

/** Builds the flag for an option of the table. */
export function flagOf(name: OptionName): Option {
  const { flag, help, type, default: byDefault } = optionNamed(name);

  // The table is in run/, which may not import the backends. So the names of the backends are added to the help of --on
  // here: at the end of its first sentence.
  const choices = name === "on" ? `: ${backendNames().join(", ")}` : "";
  const description = [
    help.replace(".", `${choices}.`),
    type.placeholder === "choice" ? ` (choices: ${type.allowed})` : "",
    byDefault === undefined ? "" : ` (default: ${type.format(byDefault)})`,
  ].join("");

  const option = new Option(`--${flag} <${type.placeholder}>`, description);
  return repeatableOptions.includes(name) ? option.argParser(joinRepeated) : option;
}

/** A parser for a flag that may be repeated. It joins the values with commas. */
export const joinRepeated = (value: string, earlier?: string): string =>
  earlier === undefined ? value : `${earlier},${value}`;

/** The flags as commander parses them. Those of the table are still text, under their names in camelCase. */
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

/** Adds the flags for all options of the table but those in `except`, and the flags that are not part of a plan. */
export function addRunOptions(command: Command, except: readonly OptionName[] = []): Command {
  for (const heading of optionGroups)
    for (const { name, group } of runOptions)
      if (group === heading && !except.includes(name)) command.addOption(flagOf(name).helpGroup(`${heading}:`));

  command
    .option(
      "--require-system",
      "Fail if neither the options nor the plan name a system. Without this option, Minos tests the included store, unless it is started in a project.",
    )
    .addOption(resultsOption())
    .option(
      "--explain",
      "After a single run, also print how each key was judged, and whether the test was strong enough to find a bug.",
    );
  return addClusterOptions(command).option("--json", jsonHelp);
}

/** Adds --context, and the options that `clusterSettingsFrom` reads. */
export function addClusterOptions(command: Command): Command {
  return command
    .addOption(contextOption())
    .option(
      "--toxiproxy <path>",
      "The path of a toxiproxy-server, or the word PATH to search for one. With --on local, it replaces the proxy that is built into Minos. With --on docker, Minos copies it into the image.",
    )
    .option(
      "--base-image <image>",
      "With --on docker, the base image of the nodes. (default: an image made from this machine's Node.js)",
    );
}

/** Throws UsageError for an option of `addClusterOptions` that none of these backends reads. */
export function refuseUnusedClusterOptions(command: Command, backends: readonly string[]): void {
  // A campaign passes its options on to all its runs, and has made this check for them together.
  if (batchVariable in process.env) return;

  if (backends.every((on) => isVirtualBackend(on)))
    refuseOptions(
      command,
      ["context", "toxiproxy", "base-image", "crash-point-file", "part-of-hunt"],
      "in a simulation",
    );
  if (backends.every((on) => on === "local")) refuseOptions(command, ["context", "base-image"], "on local processes");
}

const camelCase = (flag: string): string => flag.replaceAll(/-([a-z])/g, (_, letter: string) => letter.toUpperCase());

/** Parses the flags that are options of the table. Throws a UsageError that names the flag. */
export function optionsFrom(options: Readonly<Record<string, unknown>>): OptionValues {
  const present = runOptions.filter(({ flag }) => options[camelCase(flag)] !== undefined);
  return Object.fromEntries(
    present.map(({ name, flag }) => [name, parseOption(name, options[camelCase(flag)], `--${flag}`)]),
  );
}

/** Whether the file of --plan has the name that Minos gives to the plan of a run. */
export const isStoredPlan = (path: string): boolean => basename(path) === "plan.json";

/**
 * Combines the flags with the file of --plan. Throws UsageError, also if a stored plan names code that is not allowed.
 */
export function requestFrom(options: RunFlags): PlanRequest {
  const flags = optionsFrom(options);
  if (options.plan === undefined) return withSystemIfRequired({ flags, file: null }, options);

  // A stored plan.json may come from a stranger. So code that it names runs only with --allow-code, unless a flag
  // overrides the option that names the code. A plan with any other file name counts as one that the user wrote. The
  // file's name decides this and not its content, because the user sees the name, while an attacker could make the
  // content look handwritten.
  const file = readPlanFile(options.plan);
  if (isStoredPlan(options.plan) && options.allowCode !== true) {
    // --set only adds to the file's settings, so it overrides none of them.
    const notOverridden = Object.entries(file.options).filter(([name]) => name === "settings" || !(name in flags));
    assertNoCode(Object.fromEntries(notOverridden), options.plan);
  }
  return withSystemIfRequired({ flags, file }, options);
}

/** Throws UsageError if `--require-system` is given and no system is named, so the included store would be tested. */
export function withSystemIfRequired(request: PlanRequest, { requireSystem }: RunFlags): PlanRequest {
  const options = givenOptions(request);
  const isNamed = options.system !== undefined || Object.keys(sourceOf(options).options).length > 0;
  if (requireSystem !== true || isNamed) return request;
  throw new UsageError(
    "no system to test was given",
    "name one with --compose and --client, or with --system; a plan file and the GitHub Action have fields of the same names (docs/ci.md)",
  );
}

/** Reads the flags of `addClusterOptions`. */
export function clusterSettingsFrom(options: Pick<RunFlags, "toxiproxy" | "baseImage">): ClusterSettings {
  return { toxiproxy: options.toxiproxy ?? null, baseImage: options.baseImage ?? null };
}

export interface FreezeFlags {
  readonly freezeFor?: string;
}

/**
 * The default of --freeze-for: long enough to look at the nodes, but not so long that a machine is blocked overnight.
 */
const defaultFreezeMs = 300_000;

export function addFreezeOptions(command: Command): Command {
  return command.option(
    "--freeze-for <duration>",
    "With --on-violation freeze, how long the nodes stay frozen. (default: 5m on a terminal, otherwise only while Minos copies their data)",
  );
}

/**
 * With --on-violation freeze, the nodes are stopped at the first violation, so that the user can inspect them. Returns
 * for how long, or null without that option. Throws UsageError if the plan cannot freeze.
 */
export function freezeForMs(
  { freezeFor }: FreezeFlags,
  { on, on_violation: onViolation }: Pick<Plan, "on" | "on_violation">,
): number | null {
  if (onViolation !== "freeze") {
    if (freezeFor !== undefined) throw new UsageError("--freeze-for works only together with --on-violation freeze");
    return null;
  }

  if (on === "simulation")
    throw new UsageError(
      "--on-violation freeze needs real nodes, and this run is simulated",
      "leave the option out, and inspect the failed run with minos trace; the same --seed repeats it exactly",
    );

  if (freezeFor !== undefined) return parseDuration(freezeFor, "--freeze-for");
  const isUserWatching = process.stderr.isTTY && process.env["CI"] === undefined;
  return isUserWatching ? defaultFreezeMs : 0;
}
