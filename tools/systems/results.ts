// The measurements behind bench/SYSTEMS.md. `npm run systems` adds to them, one run at a time.
import { readFileSync, renameSync, writeFileSync } from "node:fs";
import type { Validity } from "../../checker/index.js";
import type { PowerCutRow } from "./power-cuts.js";

const file = "tools/systems/results.jsonl";

/** One row of a table. */
export interface Subject {
  /** `runs`: the experiments. `docker`: the defaults in containers. `long`: the preset `all`. */
  readonly table: "runs" | "docker" | "upgrades" | "long" | "power";
  readonly system: string;
  readonly version: string;
  readonly settings: string;
  readonly claim: string;
  /** Further arguments of the command. */
  readonly flags: readonly string[];
}

export interface RunFigures {
  readonly valid: Validity;
  /** The whole command, from its start to its exit. */
  readonly tookS: number;
  /** The planned time of the load. A violation ends it earlier. For an upgrade, the time until its last fault. */
  readonly loadS: number;
  readonly operations: number;
  readonly confirmedFaults: number;
  /** Each class of violation, with the page that allows it, if there is one. */
  readonly found: readonly { readonly class: string; readonly source: string | null }[];
  /** The first violation, or the first reason for unknown. */
  readonly message: string | null;
}

export type Result = Subject & {
  readonly seed: number;
  readonly date: string;
  readonly machine: string;
  readonly run?: RunFigures;
  readonly cuts?: PowerCutRow;
};

/** The options that choose the subject. */
export const argsOf = ({ system, version, settings, flags }: Subject): readonly string[] =>
  [
    `--system ${system}`,
    ...(system === "store" ? [] : [`--system-version ${version}`]),
    ...(settings === "" ? [] : [`--set ${settings}`]),
    ...flags,
  ].flatMap((args) => args.split(" "));

export const nameOf = (subject: Subject): string => `${subject.table} ${argsOf(subject).join(" ")}`;
const idOf = (result: Result): string => `${nameOf(result)}  ${result.seed}`;

export function readResults(): readonly Result[] {
  const lines = readFileSync(file, "utf8").split("\n").filter(Boolean);
  return lines.map((line) => JSON.parse(line) as Result);
}

/** Adds a result. A repeat stands beside the earlier runs of its seed, or a row would show only the lucky ones. */
export const withResult = (all: readonly Result[], result: Result): readonly Result[] =>
  [...all, result].toSorted((one, other) => idOf(one).localeCompare(idOf(other), "en", { numeric: true }));

export function keepResult(result: Result): void {
  const all = withResult(readResults(), result);
  writeFileSync(`${file}.${process.pid}`, all.map((one) => `${JSON.stringify(one)}\n`).join(""));
  renameSync(`${file}.${process.pid}`, file);
}
