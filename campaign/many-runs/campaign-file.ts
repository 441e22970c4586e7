// Reads a campaign file (YAML, JSON or a module), and expands it into a list of runs.
//
// The file has a base plan and one or more matrices. A matrix lists values for some options, and each combination of
// them is a run, or cell. Two workloads, three nemeses and the seeds `1..10` make 60 runs.
import { resolve } from "node:path";
import * as v from "valibot";
import { LineCounter, parseDocument } from "yaml";
import { fields } from "../../nemesis/index.js";
import { UsageError, parseDuration } from "../../common/index.js";
import { parseOption, readText, type OptionValues } from "../../run/index.js";
import {
  assertKnownNames,
  exportsOf,
  parsePlanFile,
  planFileOf,
  settingOfMutant,
  withBug,
  sourceOf,
  type ExactPlan,
  type PlanRequest,
  type WrittenPlan,
} from "../../plan/index.js";
import type { Cell } from "../record/header.js";

/** A plan's fields as a plan file has them; see docs/plans.md. */
export type PlanFields = Readonly<Record<string, unknown>>;

const oneOrMore = <S extends v.GenericSchema>(item: S) =>
  v.lazy((input) => (Array.isArray(input) ? v.array(item) : item));
/** Makes a schema of an object refuse a list. Valibot by itself accepts an empty list as an object without fields. */
const notList = <S extends v.GenericSchema>(schema: S) =>
  v.lazy((input) => (Array.isArray(input) ? v.never("expected fields, not a list") : schema));
const object = <E extends v.ObjectEntries>(entries: E) => notList(fields.object(entries));
/** An optional field with one string, or a list of strings. */
const texts = v.optional(oneOrMore(v.string("expected a string")));
/** The reader of plans checks each field later. */
const anyFields: v.GenericSchema<WrittenPlan> = v.record(v.string(), v.any(), "expected fields of a plan");
const planFields = v.optional(notList(anyFields));

/** One matrix. Every combination of its values is a run. A field that it leaves out comes from the plan. */
const matrixFile = object({
  workload: texts,
  nemesis: texts,
  /** The backends, such as `local` or `simulation`. */
  on: texts,
  /** The ids of deliberate bugs of the included store, such as `M14`. */
  mutant: texts,
  /** Each is `NAME=VALUE,…`, and adds to the settings of the plan. */
  settings: texts,
  /** `"1..20"`, a list, or one seed. */
  seed: v.optional(oneOrMore(v.union([v.string(), v.number()], "expected seeds"))),
  /** Overrides the campaign's plan for this matrix. */
  plan: planFields,
});

/** A value in an entry of `exclude`. Null matches the runs for which the matrix does not set that field. */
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
  /** Whether to add canaries: runs with falsified answers, which the checkers must notice (docs/verdict.md#test-strength). */
  canary: v.optional(v.boolean("expected true or false")),
  /** How many runs are made at a time. */
  parallel: v.optional(fields.whole(1)),
  budget: v.nullish(
    object({
      /** Only the first this many runs are made. */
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
  /** The plan of each matrix. `Cell.entry` is an index into this list. */
  readonly plans: readonly PlanFields[];
  /** One cell for each run. */
  readonly cells: readonly Cell[];
  /** Whether to add canaries: runs with falsified answers, which the checkers must notice. */
  readonly canary: boolean;
  /** How many runs are made at a time, or null for as many as the machine has room for. */
  readonly parallel: number | null;
  /** No run starts after this time. Null for no limit. */
  readonly timeMs: number | null;
}

/**
 * Returns its argument, so that an editor can check the campaign's type. Make the result the default export of a
 * module, and run that with `minos campaign`; docs/hunt.md#campaigns describes the fields.
 *
 * @example
 * ```ts
 * import { defineCampaign } from "minos-suite";
 *
 * export default defineCampaign({
 *   name: "nightly",
 *   plan: { nodes: 3, time_limit_ms: "30s" },
 *   matrix: { workload: ["register", "set"], nemesis: ["kill", "pause"], seed: "1..10" },
 * });
 * ```
 */
export const defineCampaign = <Plan = WrittenPlan>(
  file: CampaignFile & { readonly plan?: ExactPlan<Plan> },
): CampaignFile => file;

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
  const [syntaxError] = document.errors;
  if (syntaxError !== undefined) throw new UsageError(`${path} is neither YAML nor JSON: ${syntaxError.message}`);

  const lineOf = (field: string): string => {
    const range = (document.getIn(field.split("."), true) as { range?: readonly number[] } | undefined)?.range;
    return range?.[0] === undefined ? path : `${path}:${lines.linePos(range[0]).line}`;
  };
  return campaignOf(document.toJS(), lineOf);
}

/** Gives the position of a field such as `matrix.0.seed` for an error, as in `campaign.yaml:12`. */
type Locate = (field: string) => string;
type ParsedCampaign = v.InferOutput<typeof campaignFile>;
type Matrix = v.InferOutput<typeof matrixFile>;

/** Calls `parse`, and puts the position of the field before the message of its UsageError. */
function withLocation<T>(locate: Locate, field: string, parse: () => T): T {
  try {
    return parse();
  } catch (error) {
    if (!(error instanceof UsageError)) throw error;
    throw new UsageError(`${locate(field)}: ${error.message}`, error.hint);
  }
}

/** Checks the content of a campaign file, and expands its matrices. Throws UsageError. */
export function campaignOf(value: unknown, locate: Locate = () => "campaign"): Campaign {
  if ((value as Partial<CampaignFile> | null)?.matrix === undefined)
    throw new UsageError(
      `${locate("")}: the campaign lacks the field "matrix", which lists its runs`,
      "docs/hunt.md#campaigns shows a campaign file",
    );
  const parsed = v.safeParse(campaignFile, value);
  if (!parsed.success) {
    const [issue] = parsed.issues;
    const field = v.getDotPath(issue) ?? "";
    throw new UsageError(`${locate(field)}: ${field}: ${issue.message}`);
  }
  const name = parsed.output.name ?? "campaign";
  const { plan = {}, matrix: matrices, exclude = [], canary = false, parallel = null, budget } = parsed.output;
  withLocation(locate, "plan", () => planFileOf(plan, "plan"));

  const plans: PlanFields[] = [];
  // `entry` is the index of the matrix. Each cell stores it, in order to find its plan in `plans`.
  const cells = [matrices].flat().flatMap((matrix, entry): readonly Cell[] => {
    const path = Array.isArray(matrices) ? `matrix.${entry}` : "matrix";
    withLocation(locate, `${path}.plan`, () => planFileOf(matrix.plan ?? {}, `${path}.plan`));
    const planOfMatrix = { ...plan, ...matrix.plan };
    plans.push(planOfMatrix);
    return expandMatrix(matrix, planOfMatrix, path, locate).map((cell) => ({ ...cell, entry }));
  });

  const { runs, time } = budget ?? {};
  const kept = withoutExcluded(cells, exclude, locate).slice(0, runs);
  if (kept.length === 0)
    throw new UsageError(
      `the campaign ${name} has no runs`,
      'check that "matrix" lists some, and that "exclude" does not remove them all',
    );

  const timeMs =
    time === undefined ? null : withLocation(locate, "budget.time", () => parseDuration(time, "budget.time"));
  return { name, plans, cells: kept, canary, parallel, timeMs };
}

/** The cells of one matrix, whose field in the file is `path`. Throws UsageError for a name that does not exist. */
function expandMatrix(matrix: Matrix, plan: PlanFields, path: string, locate: Locate): readonly Cell[] {
  const { options, faults } = planFileOf(plan, path);
  const { system = "store", on: backendOfPlan = "auto" } = options;
  const source = sourceOf(options);
  // The options that choose the system. Which workloads, nemeses and settings exist depends on them.
  const systemOptions = { system, ...source.options };
  withLocation(locate, "plan", () => assertKnownNames({ ...systemOptions, on: backendOfPlan }, "plan: ", faults));

  /** The values of one field of the matrix, each checked as a value of the plan's field of that name. */
  const valuesOf = (field: Exclude<keyof Matrix, "seed" | "plan">): readonly string[] => {
    const values = [matrix[field] ?? []].flat();
    const fieldPath = `${path}.${field}`;
    withLocation(locate, fieldPath, () => {
      for (const value of values) {
        assertKnownNames({ ...systemOptions, [field]: parseOption(field, value, fieldPath) }, `${fieldPath}: `);
      }
    });
    return values;
  };

  // The system selects a mutant (a deliberate bug) by a setting such as `bug=M14`, so mutants become settings here.
  const mutants = valuesOf("mutant").map((mutant) => settingOfMutant(source.name, mutant));
  const settings = combineSettings(valuesOf("settings"), mutants);
  const workloads = valuesOf("workload");
  const nemeses = valuesOf("nemesis");
  const seeds = withLocation(locate, `${path}.seed`, () =>
    [matrix.seed ?? []].flat().flatMap((range) => parseSeeds(String(range), `${path}.seed`)),
  );
  const backends = valuesOf("on");

  const cells = matrixOf({ workloads, nemeses, settings, seeds });
  return backends.length === 0 ? cells : backends.flatMap((on) => cells.map((cell) => ({ ...cell, on })));
}

/** Joins each of the settings with each of the mutants' settings. If one list is empty, the result is the other. */
function combineSettings(settings: readonly string[], mutants: readonly string[]): readonly string[] {
  if (mutants.length === 0) return settings;
  if (settings.length === 0) return mutants;
  return mutants.flatMap((mutant) => settings.map((setting) => `${setting},${mutant}`));
}

/** Drops the cells that match all fields of an entry of `exclude`. Throws UsageError for an entry that matches none. */
function withoutExcluded(
  cells: readonly Cell[],
  exclude: NonNullable<ParsedCampaign["exclude"]>,
  locate: Locate,
): readonly Cell[] {
  const excludedCells = new Set<Cell>();
  for (const [index, entry] of exclude.entries()) {
    const { mutant, ...wanted } = entry;
    // A cell has no field `mutant`. It has its mutant as a setting (see `expandMatrix`), so compare that setting.
    if (mutant !== undefined) wanted.settings = mutant === null ? null : withBug("", String(mutant));
    const conditions = Object.entries(wanted);
    const matching = cells.filter((cell) => conditions.every(([field, value]) => cell[field as keyof Cell] === value));

    // An entry without a match is probably a typo.
    if (conditions.length === 0 || matching.length === 0)
      throw new UsageError(
        `${locate("exclude")}: exclude.${index}: ${JSON.stringify(entry)} matches no run of the matrix; correct this entry, or remove it`,
      );
    for (const cell of matching) excludedCells.add(cell);
  }
  return cells.filter((cell) => !excludedCells.has(cell));
}

interface MatrixRequest {
  readonly workloads: readonly string[];
  readonly nemeses: readonly string[];
  /** Each is `NAME=VALUE,…`, and adds to the settings of the plan. */
  readonly settings: readonly string[];
  readonly seeds: readonly number[];
}

/** A matrix with more runs than this is refused, because it probably has a typo. */
const maxRuns = 100_000;

/** A cell for each combination of the values. An empty list leaves its field null. The seeds vary fastest. */
export function matrixOf(request: MatrixRequest): readonly Cell[] {
  const orDefault = <T>(values: readonly T[]): readonly (T | null)[] => (values.length === 0 ? [null] : values);
  const cells = orDefault(request.workloads).flatMap((workload) =>
    orDefault(request.nemeses).flatMap((nemesis) =>
      orDefault(request.settings).flatMap((settings) =>
        orDefault(request.seeds).map((seed) => ({ workload, nemesis, settings, seed })),
      ),
    ),
  );
  if (cells.length > maxRuns)
    throw new UsageError(
      `the campaign would have ${cells.length} runs, but the limit is ${maxRuns}`,
      "use fewer seeds, or split the campaign",
    );
  return cells;
}

/** Parses a list of seeds and ranges, such as `1..100`, `7` or `1,5,9..12`. Throws a UsageError that names `option`. */
export function parseSeeds(text: string, option = "--seed"): readonly number[] {
  return text.split(",").flatMap((part) => {
    const range = /^(\d+)(?:\.\.(\d+))?$/.exec(part.trim());
    if (range?.[1] === undefined)
      throw new UsageError(`${option}: "${part}" is not a seed`, 'write "1..100" or "1,2,7"');
    const first = Number(range[1]);
    const last = Number(range[2] ?? range[1]);
    if (last < first || last >= 2 ** 32)
      throw new UsageError(
        `${option}: "${part}" is not a range of seeds`,
        'write the lower seed first, as in "1..100"; seeds must be below 2^32',
      );
    if (last - first >= maxRuns)
      throw new UsageError(
        `${option}: "${part}" has more than ${maxRuns} seeds, which is the limit of a campaign`,
        "use a smaller range",
      );
    return Array.from({ length: last - first + 1 }, (_, offset) => first + offset);
  });
}

/** The options of a cell's run, without its seed. The cell overrides `flags`, but its settings add to theirs. */
function cellOptions({ workload, nemesis, settings, on }: Cell, flags: OptionValues): OptionValues {
  const joinedSettings = settings === null ? null : [flags.settings ?? [], settings].flat().join(",");
  const varied = Object.entries({ workload, nemesis, settings: joinedSettings, on }).filter(
    ([, value]) => value != null,
  );
  return { ...flags, ...Object.fromEntries(varied) };
}

/**
 * The options and the plan for each group of runs that differ only in their seeds, so that a caller can validate each
 * group just once. `flags` are the options of the command line.
 */
export function requestsOf({ plans, cells }: Pick<Campaign, "plans" | "cells">, flags: OptionValues): PlanRequest[] {
  const kinds = new Map(cells.map((cell) => [JSON.stringify({ ...cell, seed: null }), cell]));
  return [...kinds.values()].map(({ entry = 0, ...cell }) => ({
    flags: cellOptions(cell, flags),
    file: parsePlanFile(JSON.stringify(plans[entry] ?? {}), `plan ${entry}`),
  }));
}
