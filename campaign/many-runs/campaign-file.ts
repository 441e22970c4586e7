// Reads campaign files (YAML, JSON or a module): a base plan and matrices of runs.
import { resolve } from "node:path";
import * as v from "valibot";
import { LineCounter, parseDocument } from "yaml";
import { fields } from "../../nemesis/index.js";
import { UsageError, parseDuration } from "../../common/index.js";
import { parseOption, readText, type OptionName, type OptionValues } from "../../run/index.js";
import {
  assertKnownNames,
  exportsOf,
  parsePlanFile,
  planFileOf,
  settingOfMutant,
  sourceOf,
  type PlanRequest,
} from "../../plan/index.js";
import type { Cell } from "../record/header.js";

/** A plan's fields as a plan file has them; see docs/plans.md. */
export type PlanFields = Readonly<Record<string, unknown>>;

const oneOrMore = <S extends v.GenericSchema>(one: S) => v.lazy((input) => (Array.isArray(input) ? v.array(one) : one));
/** Valibot takes an empty list for an object without fields. */
const notList = <S extends v.GenericSchema>(schema: S) =>
  v.lazy((input) => (Array.isArray(input) ? v.never("expected fields, not a list") : schema));
const object = <E extends v.ObjectEntries>(entries: E) => notList(fields.object(entries));
const texts = v.optional(oneOrMore(v.string("expected a string")));
const planFields = v.optional(notList(v.record(v.string(), v.unknown(), "expected fields of a plan")));

/** Every combination is a run. Omitted fields come from the plan. */
const matrixFile = object({
  workloads: texts,
  nemeses: texts,
  clusters: texts,
  mutants: texts,
  /** Each is `NAME=VALUE,…`, and adds to the settings of the plan. */
  settings: texts,
  /** `"1..20"`, a list, or one seed. */
  seeds: v.optional(oneOrMore(v.union([v.string(), v.number()], "expected seeds"))),
  /** Overrides the campaign's plan for this matrix. */
  plan: planFields,
});

const excluded = v.nullish(v.union([v.string(), v.number()], "expected a string or a seed"));
const campaignFile = object({
  /** Names the campaign's folder. */
  name: v.nullish(
    v.pipe(v.string("expected a name"), v.regex(/^[a-z0-9][a-z0-9-]*$/, "expected lower-case letters, digits and -")),
  ),
  plan: planFields,
  matrix: oneOrMore(matrixFile),
  /** Skips the runs that match all fields of an entry. */
  exclude: v.optional(
    v.array(
      object({
        workload: excluded,
        nemesis: excluded,
        on: excluded,
        mutant: excluded,
        settings: excluded,
        seed: excluded,
      }),
      "expected a list of combinations",
    ),
  ),
  /** Add canary runs, which falsify some answers; see docs/test-strength.md. */
  canary: v.optional(v.boolean("expected true or false")),
  parallel: v.optional(fields.whole(1)),
  budget: v.nullish(
    object({
      /** Keeps only this many runs, from the start. */
      runs: v.optional(fields.whole(1)),
      /** No run starts after this time. */
      time: v.optional(v.string('expected a duration such as "2h"')),
    }),
  ),
});

/** What a campaign file holds. */
export type CampaignFile = fields.Frozen<v.InferOutput<typeof campaignFile>>;

/** A campaign with its matrices expanded to runs. */
export interface Campaign {
  readonly name: string;
  /** Indexed by `Cell.entry`. */
  readonly plans: readonly PlanFields[];
  readonly cells: readonly Cell[];
  readonly canary: boolean;
  readonly parallel: number | null;
  readonly timeMs: number | null;
}

/** Returns its argument, so that an editor can check the campaign's type. */
export const defineCampaign = (file: CampaignFile): CampaignFile => file;

const moduleEndings = /\.m?[jt]s$/;

/** Reads YAML, JSON or a module's default export. Throws UsageError with the location. */
export async function readCampaign(path: string): Promise<Campaign> {
  if (!moduleEndings.test(path)) return readCampaignFile(path);
  const { default: loaded } = await exportsOf(resolve(path), path);
  return campaignOf(loaded, () => path);
}

/** Reads YAML or JSON. Throws UsageError with the file and line. */
export function readCampaignFile(path: string): Campaign {
  const text = readText(path, `the campaign ${path}`);
  const lines = new LineCounter();
  const document = parseDocument(text, { lineCounter: lines });
  const [wrong] = document.errors;
  if (wrong !== undefined) throw new UsageError(`${path} is neither YAML nor JSON: ${wrong.message}`);
  const lineOf = (field: string): string => {
    const range = (document.getIn(field.split("."), true) as { range?: readonly number[] } | undefined)?.range;
    return range?.[0] === undefined ? path : `${path}:${lines.linePos(range[0]).line}`;
  };
  return campaignOf(document.toJS(), lineOf);
}

/** Validates and expands a campaign. `place` locates a field (`matrix.0.seeds`) for errors. */
export function campaignOf(value: unknown, place: (field: string) => string = () => "campaign"): Campaign {
  if ((value as Partial<CampaignFile> | null)?.matrix === undefined)
    throw new UsageError(`${place("")}: no matrix: it says which runs there are`, "see docs/campaigns.md");
  const read = v.safeParse(campaignFile, value);
  if (!read.success) {
    const [issue] = read.issues;
    const field = v.getDotPath(issue) ?? "";
    throw new UsageError(`${place(field)}: ${field}: ${issue.message}`);
  }
  const name = read.output.name ?? "campaign";
  const { plan = {}, matrix, exclude = [], canary = false, parallel = null, budget } = read.output;
  /** Adds the field's location to a UsageError. */
  const placed = <T>(field: string, parse: () => T): T => {
    try {
      return parse();
    } catch (error) {
      if (!(error instanceof UsageError)) throw error;
      throw new UsageError(`${place(field)}: ${error.message}`, error.hint);
    }
  };
  placed("plan", () => planFileOf(plan, "plan"));
  const plans: PlanFields[] = [];
  const cells = [matrix].flat().flatMap((one, entry): readonly Cell[] => {
    const where = Array.isArray(matrix) ? `matrix.${entry}` : "matrix";
    placed(`${where}.plan`, () => planFileOf(one.plan ?? {}, `${where}.plan`));
    plans.push({ ...plan, ...one.plan });
    const { options, faults } = planFileOf(plans.at(-1), where);
    const { system = "store", on: ofPlan = "auto" } = options;
    const source = sourceOf(options);
    const tested = { system, ...source.options };
    placed("plan", () => assertKnownNames({ ...tested, on: ofPlan }, "plan: ", faults));
    const valuesOf = (field: Exclude<keyof typeof one, "seeds" | "plan">, name: OptionName): readonly string[] => {
      const list = [one[field] ?? []].flat();
      const what = `${where}.${field}`;
      placed(what, () => {
        for (const item of list) assertKnownNames({ ...tested, [name]: parseOption(name, item, what) }, `${what}: `);
      });
      return list;
    };
    const bugs = valuesOf("mutants", "mutant").map((bug) => settingOfMutant(source.name, bug));
    const settings = valuesOf("settings", "settings");
    const request = {
      workloads: valuesOf("workloads", "workload"),
      nemeses: valuesOf("nemeses", "nemesis"),
      settings:
        bugs.length === 0
          ? settings
          : bugs.flatMap((bug) => (settings.length === 0 ? bug : settings.map((one) => `${one},${bug}`))),
      seeds: placed(`${where}.seeds`, () =>
        [one.seeds ?? []].flat().flatMap((seeds) => parseSeeds(String(seeds), `${where}.seeds`)),
      ),
    };
    const clusters = valuesOf("clusters", "on");
    return (clusters.length === 0 ? [null] : clusters).flatMap((on) =>
      matrixOf(request).map((cell) => ({ ...cell, ...(on === null ? {} : { on }), entry })),
    );
  });
  const isExcluded = new Set<Cell>();
  for (const [at, one] of exclude.entries()) {
    const { mutant: bug, ...rest } = one;
    const given = Object.entries(
      bug === undefined ? rest : { ...rest, settings: bug === null ? null : settingOfMutant("store", String(bug)) },
    );
    const agreeing = cells.filter((cell) => given.every(([field, value]) => cell[field as keyof Cell] === value));
    // An entry without a match is probably a typo.
    if (given.length === 0 || agreeing.length === 0)
      throw new UsageError(`${place("exclude")}: exclude.${at}: no run of the matrix is ${JSON.stringify(one)}`);
    for (const cell of agreeing) isExcluded.add(cell);
  }
  const { runs, time } = budget ?? {};
  const kept = cells.filter((cell) => !isExcluded.has(cell)).slice(0, runs);
  if (kept.length === 0) throw new UsageError(`the campaign ${name} has no runs`);
  return {
    name,
    plans,
    cells: kept,
    canary,
    parallel,
    timeMs: time === undefined ? null : placed("budget.time", () => parseDuration(time, "budget.time")),
  };
}

interface MatrixRequest {
  readonly workloads: readonly string[];
  readonly nemeses: readonly string[];
  /** Each is `NAME=VALUE,…`, and adds to the settings of the plan. */
  readonly settings: readonly string[];
  readonly seeds: readonly number[];
}

/** More runs than this are probably a typo. */
const maxRuns = 100_000;

/** Every combination; an empty list stands for the one default. Seeds vary fastest. */
export function matrixOf(request: MatrixRequest): readonly Cell[] {
  const orDefault = <T>(values: readonly T[]): readonly (T | null)[] => (values.length === 0 ? [null] : values);
  const cells = orDefault(request.workloads).flatMap((workload) =>
    orDefault(request.nemeses).flatMap((nemesis) =>
      orDefault(request.settings).flatMap((settings) =>
        orDefault(request.seeds).map((seed) => ({ workload, nemesis, settings, seed })),
      ),
    ),
  );
  if (cells.length > maxRuns) throw new UsageError(`${cells.length} runs are more than ${maxRuns}`);
  return cells;
}

/** `1..100`, `7`, `1,5,9..12`. */
export function parseSeeds(text: string, what = "--seeds"): readonly number[] {
  return text.split(",").flatMap((part) => {
    const range = /^(\d+)(?:\.\.(\d+))?$/.exec(part.trim());
    if (range?.[1] === undefined) throw new UsageError(`${what}: "${part}" is not a seed`, 'write "1..100" or "1,2,7"');
    const first = Number(range[1]);
    const last = Number(range[2] ?? range[1]);
    if (last < first || last >= 2 ** 32) throw new UsageError(`${what}: "${part}" is not a range of seeds`);
    if (last - first >= maxRuns) throw new UsageError(`${what}: "${part}" are more than ${maxRuns} runs`);
    return Array.from({ length: last - first + 1 }, (_, offset) => first + offset);
  });
}

/** The flags of a cell's run, without its seed. */
export function cellOptions({ workload, nemesis, settings, on }: Cell, flags: OptionValues): OptionValues {
  const all = settings === null ? null : [flags.settings ?? [], settings].flat().join(",");
  const varied = Object.entries({ workload, nemesis, settings: all, on }).filter(([, value]) => value != null);
  return { ...flags, ...Object.fromEntries(varied) };
}

/** One request for all runs that differ only in their seeds. */
export function requestsOf({ plans, cells }: Pick<Campaign, "plans" | "cells">, flags: OptionValues): PlanRequest[] {
  const kinds = new Map(cells.map((cell) => [JSON.stringify({ ...cell, seed: null }), cell]));
  return [...kinds.values()].map(({ entry = 0, ...cell }) => ({
    flags: cellOptions(cell, flags),
    file: parsePlanFile(JSON.stringify(plans[entry] ?? {}), `plan ${entry}`),
  }));
}
