// Command-line options made from the table of knobs, and the knobs' values read back from them.
import { basename } from "node:path";
import { Option, type Command } from "commander";
import {
  givenKnobs,
  knobs,
  parseKnob,
  readPlanFile,
  refuseCode,
  type ClusterSettings,
  type Knob,
  type KnobName,
  type KnobValues,
  type PlanRequest,
} from "../plan/index.js";
import { UsageError } from "../run/index.js";

function describe({ help, type, usual }: Knob): string {
  const choices = type.placeholder === "choice" ? ` [${type.allowed}]` : "";
  return `${help}${choices}${usual === null ? "" : ` (default: ${type.wordOf(usual)})`}`;
}

export const withEarlier = (value: string, earlier?: string): string =>
  earlier === undefined ? value : `${earlier},${value}`;

export interface RunWords {
  readonly plan?: string;
  readonly allowCode?: boolean;
  readonly demandSystem?: boolean;
  readonly store: string;
  readonly explain?: boolean;
  readonly toxiproxy?: string;
  readonly baseImage?: string;
  readonly [flag: string]: unknown;
}

/** Adds an option for each knob not in `except`, and the options that are not part of a plan. */
export function addRunOptions(command: Command, except: readonly KnobName[] = []): Command {
  for (const knob of knobs) {
    if (except.includes(knob.name)) continue;
    const { placeholder, bare } = knob.type;
    const flags = `--${knob.flag} ${bare === undefined ? `<${placeholder}>` : `[${placeholder}]`}`;
    if (knob.name === "settings") command.option(flags, describe(knob), withEarlier);
    else command.addOption(new Option(flags, describe(knob)).preset(bare));
  }
  command
    .option("--demand-system", "refuse to run if no option or plan names a system, instead of testing the store")
    .option("--store <folder>", "the folder of stored runs", "store")
    .option("--explain", "for a single run: also print how each key was judged, and the test strength");
  return addClusterOptions(command).option("--json", "print one JSON document on standard output");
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
export function knobsFrom(words: Readonly<Record<string, unknown>>): KnobValues {
  const given = knobs.filter(({ flag }) => words[camel(flag)] !== undefined);
  return Object.fromEntries(given.map(({ name, flag }) => [name, parseKnob(name, words[camel(flag)], `--${flag}`)]));
}

/** Throws UsageError, also if a stored plan names code that the user did not allow. */
export function requestFrom(words: RunWords): PlanRequest {
  const flags = knobsFrom(words);
  if (words.plan === undefined) return withSystemIfDemanded({ flags, file: null }, words);
  const file = readPlanFile(words.plan);
  // The name decides, because the user sees it. The content could pose as handwritten.
  if (basename(words.plan) === "plan.json" && words.allowCode !== true)
    refuseCode(Object.fromEntries(Object.entries(file.knobs).filter(([name]) => !(name in flags))), words.plan);
  return withSystemIfDemanded({ flags, file }, words);
}

/** Throws UsageError if `--demand-system` is given, and the request would test the store by default. */
export function withSystemIfDemanded(request: PlanRequest, { demandSystem }: RunWords): PlanRequest {
  const { system, program, compose, client } = givenKnobs(request);
  if (demandSystem !== true || (system ?? program ?? compose ?? client) !== undefined) return request;
  throw new UsageError(
    "nothing names a system to test",
    "give compose and client, or system: in the plan file, as options, or as inputs of the Action (docs/ci.md)",
  );
}

export function settingsFrom(words: Pick<RunWords, "toxiproxy" | "baseImage">): ClusterSettings {
  return { toxiproxy: words.toxiproxy ?? null, baseImage: words.baseImage ?? null };
}
