// A campaign: many runs of one request, over seeds, workloads, nemeses and settings.
import { UsageError, type OptionValues } from "../../run/index.js";
import type { Cell } from "../record/header.js";

export interface MatrixRequest {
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
