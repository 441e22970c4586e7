// `batch.json`: which runs a campaign or a hunt has to make. Runs are numbered from 0.
import { createHash } from "node:crypto";
import * as v from "valibot";
import { placeholder } from "../../history/index.js";
import { canaryNames } from "../../run/canary/index.js";
import { optionNamed } from "../../run/index.js";
import { shardAt, maxShards, type Shard } from "./shards.js";

const text = v.string();
const number = v.number();
const whole = (min: number, max: number) => v.pipe(number, v.integer(), v.minValue(min), v.maxValue(max));
const list = <S extends v.GenericSchema>(item: S) => v.pipe(v.array(item), v.readonly());
export const runNumber = whole(0, 2 ** 32);

export const shardSchema = v.pipe(
  v.object({ index: whole(1, maxShards), of: whole(1, maxShards) }),
  v.check(({ index, of }) => index <= of),
);

const sizes = ["nodes", "replication", "concurrency", "rate_per_s", "time_limit_ms"] as const;

export const cellSchema = v.object({
  workload: v.nullable(text),
  nemesis: v.nullable(text),
  /** Adds to the settings of the plan. */
  settings: v.nullable(text),
  seed: v.nullable(number),
  /** Overrides the plan's cluster. */
  on: v.exactOptional(text),
  /** Index of the base plan among the campaign's plans. */
  entry: v.exactOptional(runNumber),
  /** Which canary this run has. */
  canary: v.exactOptional(v.picklist(canaryNames)),
  /** Only a hunt on real nodes varies the size and the load. */
  ...v.entriesFromList(sizes, v.exactOptional(number)),
});

/** What varies from run to run; each is given to `minos run` as flags. */
export type Cell = Readonly<v.InferOutput<typeof cellSchema>>;

/** `register standard bug=M14 seed 3`. */
export function cellTitle({ workload, nemesis, settings, on, nodes, seed, canary }: Cell): string {
  const named = Object.entries({ on, nodes, seed, canary }).flatMap(([name, value]) =>
    value == null ? [] : `${name} ${value}`,
  );
  return [workload, nemesis, settings, ...named].filter((part) => part !== null).join(" ") || "default plan";
}

export function cellFlags(cell: Cell, given: readonly string[] = []): readonly string[] {
  return (["workload", "nemesis", ...sizes, "settings", "seed", "on", "canary"] as const).flatMap((name) => {
    const { flag, type } = optionNamed(name);
    const value = cell[name];
    return value == null || given.includes(`--${flag}`) ? [] : [`--${flag}`, type.format(value)];
  });
}

const campaignSchema = v.object({
  kind: v.literal("campaign"),
  name: text,
  runs: runNumber,
  /** The runs of the canary come last. `runs` does not count them. */
  cells: list(cellSchema),
  /** Null: the campaign has no canary. */
  canaries_not_applicable: v.nullable(list(v.object({ canary: v.picklist(canaryNames), why: text }))),
  plans: list(v.record(text, v.unknown())),
  /** The options that every run gets, by their names in camel case. */
  words: v.record(text, text),
  /** The system's build. Resuming with another build would mix results. */
  build: v.nullable(text),
});

/** What the options of a hunt say about each of its runs. */
export const loadSchema = v.object({
  system: text,
  timeLimitMs: v.optional(number),
  ratePerS: v.optional(number),
  workload: v.optional(text),
  consistency: v.optional(text),
  settings: v.optional(text),
  knownBugs: v.optional(text),
  /** Takes the place of `system`. Only a program has the fields below. */
  program: v.optional(text),
  nodes: v.optional(number),
  concurrency: v.optional(v.union([number, text])),
  keys: v.optional(number),
  nemesis: v.optional(text),
});

const huntSchema = v.object({
  kind: v.literal("hunt"),
  name: text,
  /** Null: until the time is up. */
  runs: v.nullable(runNumber),
  first_seed: runNumber,
  keep_going: v.boolean(),
  /** A valid run with fewer answered operations or confirmed faults is inconclusive. */
  least: v.object({ completed: number, faults: number }),
  load: loadSchema,
  /** The options that give a hunt this load. */
  load_words: list(text),
  /** Only a hunt on real nodes has them: the options that every run gets, as in a campaign. */
  words: v.exactOptional(v.record(text, text)),
  build: v.nullable(text),
});

/** The format version of `batch.json`, and of the records beside it. */
export const recordVersion = 3;

export const headerSchema = v.object({
  version: v.literal(recordVersion),
  work: v.variant("kind", [campaignSchema, huntSchema]),
  began: v.pipe(text, v.isoTimestamp()),
  /** How many parts the runs are divided into; null: they are not. */
  shards: v.nullable(whole(1, maxShards)),
  /** The part that this folder holds; null: all. */
  shard: v.nullable(shardSchema),
  /** The runs in the order in which shards get them; null: by their numbers. */
  deal: v.nullable(list(runNumber)),
  /** The limit of the working time. */
  time_ms: v.nullable(number),
  /** Null: as many runs at a time as the machine has room for. */
  parallel: v.nullable(whole(1, 2 ** 20)),
});

export type Header = Readonly<v.InferOutput<typeof headerSchema>>;
export type CampaignWork = Readonly<v.InferOutput<typeof campaignSchema>>;
export type HuntWork = Readonly<v.InferOutput<typeof huntSchema>>;

/** Equal for equal runs, options, builds and numbers of shards. Only such results add up. */
export const hashOf = ({ work, shards }: Pick<Header, "work" | "shards">): string =>
  createHash("sha256")
    // Each machine draws its own placeholders for secrets.
    .update(JSON.stringify([work, shards]).replaceAll(placeholder, "masked"))
    .digest("hex")
    .slice(0, 16);

/** Whether several workers share the folder. */
export const isJob = ({ shards, shard }: Header): boolean => shards !== null && shard === null;

/** Whether the runs are those of a hunt in virtual time: many, brief, and without folders. */
export const isSimulatedHunt = ({ work }: Header): boolean => work.kind === "hunt" && work.words === undefined;

/** Whether the run belongs to the canary. */
export const isCanaryRun = ({ work }: Header, run: number): boolean => work.kind === "campaign" && run >= work.runs;

/** The runs of a shard, or all, in the order in which they start. It may be endless. */
export function* runsOf({ work, deal }: Header, shard: Shard | null): Generator<number> {
  const { index, of } = shard ?? { index: 1, of: 1 };
  for (let turn = index - 1; turn < (work.runs ?? Infinity); turn += of) yield deal?.[turn] ?? turn;
  // The first shard runs the canary.
  if (work.kind === "campaign" && index === 1) yield* [...work.cells.keys()].slice(work.runs);
}

/** Returns the function that gives the shard of a run. */
export function shardsOf(header: Header): (run: number) => number {
  const turns = new Map(header.deal?.map((run, turn) => [run, turn]));
  return (run) => (isCanaryRun(header, run) ? 1 : shardAt(turns.get(run) ?? run, header.shards ?? 1));
}

/** What tells a run from the others, as far as that is known before the first one starts. */
export function cellOf({ work }: Header, run: number): Cell {
  if (work.kind === "hunt") return { workload: null, nemesis: null, settings: null, seed: work.first_seed + run };
  const cell = work.cells[run];
  if (cell === undefined) throw new Error(`the campaign has no run ${run}`);
  return cell;
}
