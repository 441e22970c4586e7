// The header of a campaign or a hunt, which is stored as `batch.json`. It says which runs there are to make (the work),
// so that any later process can resume them. Runs are numbered from 0 here; only the output counts from 1.
//
// A campaign lists its runs in advance, each as a cell of its matrix. A hunt has only a first seed: run `n` has the
// seed `first_seed + n`, and draws everything else. In either case, a `Cell` holds the options of one whole run, and has nothing to do
// with the experiments within a run.
import { createHash } from "node:crypto";
import * as v from "valibot";
import { placeholder } from "../../history/index.js";
import { optionNamed } from "../../run/index.js";
import { shardAt, maxShards, type Shard } from "./shards.js";

const text = v.string();
const number = v.number();
const integerBetween = (min: number, max: number) => v.pipe(number, v.integer(), v.minValue(min), v.maxValue(max));
const list = <S extends v.GenericSchema>(item: S) => v.pipe(v.array(item), v.readonly());
export const runNumber = integerBetween(0, 2 ** 32);

/** A shard is the part of the runs that one machine makes: number `index` of `of` parts (see `shards.ts`). */
export const shardSchema = v.pipe(
  v.object({ index: integerBetween(1, maxShards), of: integerBetween(1, maxShards) }),
  v.check(({ index, of }) => index <= of),
);

/**
 * The options for the size of the cluster, its speed and the load, which a hunt on real nodes may draw for each run.
 */
const sizeOptions = ["nodes", "replication", "speed", "concurrency", "keys", "rate_per_s", "time_limit_ms"] as const;

/** The name becomes part of the path of a run. */
const selfTestName = v.pipe(text, v.regex(/^[a-z][a-z0-9-]*$/));

/** The stored form of a `Cell`. A field that is null or absent is taken from the plan. */
export const cellSchema = v.object({
  workload: v.nullable(text),
  nemesis: v.nullable(text),
  /** Adds to the settings of the plan. */
  settings: v.nullable(text),
  seed: v.nullable(number),
  /** The backend, such as `local`. */
  on: v.exactOptional(text),
  /** Which matrix of the campaign file the run comes from, as an index into the campaign's `plans`. */
  entry: v.exactOptional(runNumber),
  /** Makes the run a canary: Minos falsifies some answers in this way, to show that the checkers notice. */
  canary: v.exactOptional(selfTestName),
  /** Only a hunt on real nodes varies the size, the speed and the load. */
  ...v.entriesFromList(sizeOptions, v.exactOptional(number)),
  /** In such a hunt, the run (counted from 1) whose find this one tries at normal speed (`finds-at-speed.ts`). */
  follows_up: v.exactOptional(runNumber),
  /** Set in the run with which such a hunt begins, alone on the machine (`../hunt/opening.ts`). */
  is_opening: v.exactOptional(v.literal(true)),
  /** A stored hunt may have runs that have gone on after all of their violations. */
  on_violation: v.exactOptional(v.literal("continue")),
  /** Set in a run of a hunt that avoids the thresholds of a frequent bug (`../hunt/found-before.ts`). */
  thresholds: v.exactOptional(text),
});

/** One run of a campaign: the options in which it differs from its plan. `minos run` gets them as flags. */
export type Cell = Readonly<v.InferOutput<typeof cellSchema>>;

/** Shortens a list of more than two names with commas between them, as in `5 workloads`. */
function countedList(list: string | null, noun: string): string | null {
  const count = list?.split(",").length ?? 0;
  return count > 2 ? `${count} ${noun}` : list;
}

/** Names a run, as in `register standard bug=M14 seed 3`. */
export function cellTitle(cell: Cell): string {
  const { settings, on, nodes, speed, seed, canary } = cell;
  // Only a hunt on real nodes gives each cell a length. Its lists are too long for a title, so they are counted.
  const isDrawn = cell.time_limit_ms !== undefined;
  const workload = isDrawn ? countedList(cell.workload, "workloads") : cell.workload;
  const nemesis = isDrawn ? countedList(cell.nemesis, "families") : cell.nemesis;

  const named = Object.entries({ on, nodes, speed: speed === 1 ? null : speed, seed, canary })
    .filter(([, value]) => value != null)
    .map(([name, value]) => `${name} ${value}`);
  return [workload, nemesis, settings, ...named].filter((part) => part !== null).join(" ") || "default plan";
}

/** The arguments of `minos run` for a cell, without the flags that `existingArgs` already has. */
export function cellFlags(cell: Cell, existingArgs: readonly string[] = []): readonly string[] {
  const args: string[] = [];
  for (const name of [
    "workload",
    "nemesis",
    ...sizeOptions,
    "settings",
    "seed",
    "on",
    "on_violation",
    "thresholds",
    "canary",
  ] as const) {
    const { flag, type } = optionNamed(name);
    const value = cell[name];
    if (value != null && !existingArgs.includes(`--${flag}`)) args.push(`--${flag}`, type.format(value));
  }
  return args;
}

const campaignSchema = v.object({
  kind: v.literal("campaign"),
  name: text,
  /** How many runs there are, without those of the canaries. */
  runs: runNumber,
  /** One cell for each run. The runs of the canaries come last, after the first `runs` cells. */
  cells: list(cellSchema),
  /** The canaries that no workload allows, each with the reason. Null if the campaign has no canaries. */
  canaries_not_applicable: v.nullable(list(v.object({ canary: selfTestName, why: text }))),
  /** The content of a plan file for each matrix. `Cell.entry` is an index into this list. */
  plans: list(v.record(text, v.unknown())),
  /** The command-line options that every run gets, by their names in camel case, such as `{ timeLimit: "20s" }`. */
  words: v.record(text, text),
  /** Identifies the system's code. A resume with another build is refused, because it would mix their results. */
  build: v.nullable(text),
});

/** The user's options that hold for all runs of a hunt. The code calls them the hunt's `load`. */
export const loadSchema = v.object({
  system: text,
  timeLimitMs: v.optional(number),
  ratePerS: v.optional(number),
  workload: v.optional(text),
  consistency: v.optional(text),
  settings: v.optional(text),
  /** The user's list of known bugs, as `--known-bugs` gives it. */
  knownBugs: v.optional(text),
  /** The path of a Maelstrom program, which takes the place of `system`. Only a program has the fields below. */
  program: v.optional(text),
  nodes: v.optional(number),
  concurrency: v.optional(v.union([number, text])),
  keys: v.optional(number),
  nemesis: v.optional(text),
});

const huntSchema = v.object({
  kind: v.literal("hunt"),
  name: text,
  /** The most runs to make, or null to go on until the time is up. */
  runs: v.nullable(runNumber),
  first_seed: runNumber,
  /** Whether the hunt goes on after its first violation. */
  keep_going: v.boolean(),
  /** A valid run with fewer answered operations or confirmed faults than these counts as inconclusive. */
  least: v.object({ completed: number, faults: number }),
  load: loadSchema,
  /** The load as command-line arguments, for the commands that repeat a run. */
  load_words: list(text),
  /** The command-line options that every run gets, as in a campaign. Only a hunt on real nodes has them. */
  words: v.exactOptional(v.record(text, text)),
  build: v.nullable(text),
});

/** The format version of `batch.json`, and of the logs of results beside it (the records of `record.ts`). */
export const recordVersion = 3;

export const headerSchema = v.object({
  version: v.literal(recordVersion),
  work: v.variant("kind", [campaignSchema, huntSchema]),
  /** When the first process began this work. */
  began: v.pipe(text, v.isoTimestamp()),
  /** How many shards the runs are divided into, or null if they are not divided. */
  shards: v.nullable(integerBetween(1, maxShards)),
  /** The shard that this folder holds, or null if it holds all runs. */
  shard: v.nullable(shardSchema),
  /** All run numbers, in the order in which they are dealt round-robin to the shards. Null for ascending order. */
  deal: v.nullable(list(runNumber)),
  /** The limit of the time that is spent on making runs, or null for none. */
  time_ms: v.nullable(number),
  /** How many runs are made at a time, or null for as many as the machine has room for. */
  parallel: v.nullable(integerBetween(1, 2 ** 20)),
});

export type Header = Readonly<v.InferOutput<typeof headerSchema>>;
export type CampaignWork = Readonly<v.InferOutput<typeof campaignSchema>>;
export type HuntWork = Readonly<v.InferOutput<typeof huntSchema>>;

/** A hash that is equal for equal runs, options, builds and numbers of shards. Only such results may be added up. */
export const hashOf = ({ work, shards }: Pick<Header, "work" | "shards">): string =>
  createHash("sha256")
    // Secrets are stored as random placeholders, which differ between machines. So they must not affect the hash.
    .update(JSON.stringify([work, shards]).replaceAll(placeholder, "masked"))
    .digest("hex")
    .slice(0, 16);

/** Whether the folder is that of a job: it holds all shards, and their workers share it. */
export const isJob = ({ shards, shard }: Header): boolean => shards !== null && shard === null;

/** Whether the runs are those of a hunt in virtual time: many, brief, and without folders. */
export const isSimulatedHunt = ({ work }: Header): boolean => work.kind === "hunt" && work.words === undefined;

/** Whether this is a hunt that does not look for further bugs after its first. */
export const endsAtFirstBug = ({ work }: Header): boolean => work.kind === "hunt" && !work.keep_going;

/** Whether a hunt ends once it has confirmed a find, as one on real nodes does with `--no-keep-going`. */
export const endsAtConfirmedFind = (header: Header): boolean => endsAtFirstBug(header) && isRealHunt(header);

/** Whether the runs are those of a hunt on real nodes, which draws each by the results of the earlier ones. */
export const isRealHunt = ({ work }: Header): boolean => work.kind === "hunt" && work.words !== undefined;

/** Whether the run is one of a campaign's canaries, which are numbered after its ordinary runs. */
export const isCanaryRun = ({ work }: Header, run: number): boolean => work.kind === "campaign" && run >= work.runs;

/**
 * The numbers of a shard's runs, or of all runs for null, in the order in which they start. For a hunt, they may be
 * endless.
 */
export function* runsOf({ work, deal }: Header, shard: Shard | null): Generator<number> {
  const { index, of } = shard ?? { index: 1, of: 1 };
  for (let position = index - 1; position < (work.runs ?? Infinity); position += of) yield deal?.[position] ?? position;
  // The first shard also makes the runs of the canaries.
  if (work.kind === "campaign" && index === 1) yield* [...work.cells.keys()].slice(work.runs);
}

/** Returns the function that gives the shard of a run. */
export function shardsOf(header: Header): (run: number) => number {
  const positions = new Map(header.deal?.map((run, position) => [run, position]));
  return (run) => (isCanaryRun(header, run) ? 1 : shardAt(positions.get(run) ?? run, header.shards ?? 1));
}

/** The cell of a run, as far as the header knows it. What a hunt on real nodes draws later is in `Tally.cellOf`. */
export function cellOf({ work }: Header, run: number): Cell {
  if (work.kind === "hunt") return { workload: null, nemesis: null, settings: null, seed: work.first_seed + run };
  const cell = work.cells[run];
  if (cell === undefined) throw new Error(`the campaign has no run ${run}`);
  return cell;
}

/** The name of a run's folder, such as `run-0007` or `canary-stale-read`. */
export function runNameOf(header: Header, run: number): string {
  const { canary } = cellOf(header, run);
  return canary === undefined ? `run-${String(run + 1).padStart(4, "0")}` : `canary-${canary}`;
}

/** A workload and a family of faults, by their names. */
export interface Pair {
  readonly workload: string;
  readonly family: string;
}

export const keyOfPair = ({ workload, family }: Pair): string => `${workload} ${family}`;
