// Opens the folder of a hunt, new or resumed. This step is the same in every mode.
import {
  assertSameBuild,
  BatchFolder,
  BatchRecord,
  folderToResume,
  hasFound,
  parseShard,
  systemsOf,
  type HuntWork,
} from "../../campaign/index.js";
import { folded } from "../labelled.js";
import type { Terminal } from "../terminal.js";
import type { HuntFlags } from "./hunt.js";

/** The fields of a hunt's folder that depend on its mode. */
type AboutRuns = Pick<HuntWork, "keep_going" | "load" | "load_words" | "words" | "build">;

/** How a mode prepares a hunt. `Hunt` is whatever it then needs to make the runs. Both methods throw UsageError. */
export interface HuntPreparation<Hunt> {
  /** How long to search without --budget. */
  readonly defaultBudgetMs: number;
  begin(firstSeed: number): Promise<AboutRuns & { readonly hunt: Hunt }>;
  resume(work: HuntWork): Promise<Pick<HuntWork, "build"> & { readonly hunt: Hunt }>;
}

/** A hunt whose folder is open. */
export interface OpenHunt<Hunt> {
  /** The hunt's folder, and the results in it. */
  readonly record: BatchRecord;
  /** What the folder stores about the hunt, such as its first seed and its options. */
  readonly work: HuntWork;
  readonly hunt: Hunt;
  /** How much longer new runs may start. */
  readonly leftMs: number;
}

/** Prepares the hunt, opens its folder, and prints its first seed and its system. */
export async function openHunt<Hunt>(
  flags: HuntFlags,
  preparation: HuntPreparation<Hunt>,
  terminal: Terminal,
): Promise<OpenHunt<Hunt>> {
  const open = await (flags.resume === undefined
    ? beginHunt(flags, preparation)
    : resumeHunt(flags, flags.resume, preparation));

  const subject = `from seed ${open.work.first_seed}, in ${systemsOf(open.record.header).join()}`;
  for (const line of folded("hunting", subject)) terminal.err(line);

  const whyIdle =
    "This hunt has ended at its first bug, so it makes no further run. Start a new one with --keep-going.";
  for (const line of hasFound(open.record) ? folded("note", whyIdle) : []) terminal.err(line);
  return open;
}

async function beginHunt<Hunt>(flags: HuntFlags, preparation: HuntPreparation<Hunt>): Promise<OpenHunt<Hunt>> {
  const { seed, runs = null, job = null } = flags;
  const shard = parseShard(flags.shard, runs ?? 0);
  const firstSeed = seed ?? Math.floor(Math.random() * 2 ** 31);
  const { hunt, keep_going: keepsGoing, ...aboutRuns } = await preparation.begin(firstSeed);

  const work: HuntWork = {
    kind: "hunt",
    name: "hunt",
    runs,
    first_seed: firstSeed,
    keep_going: keepsGoing,
    // A valid run with fewer operations or faults than this counts as inconclusive.
    least: { completed: 0, faults: flags.nemesis === "none" ? 0 : 1 },
    ...aboutRuns,
  };

  // A shard that ended early would leave a gap in the seeds, so it has no time limit by default.
  const searchMs = flags.budget ?? (shard === null ? preparation.defaultBudgetMs : null);
  const folder = BatchFolder.begin(flags.results, { work, shard, deal: null, time_ms: searchMs, parallel: null }, job);
  return { record: new BatchRecord(folder, shard), work, hunt, leftMs: (searchMs ?? Infinity) - folder.ageMs };
}

async function resumeHunt<Hunt>(
  flags: HuntFlags,
  path: string,
  preparation: HuntPreparation<Hunt>,
): Promise<OpenHunt<Hunt>> {
  const { folder, work } = folderToResume(flags.results, path, "hunt");
  const record = new BatchRecord(folder);
  const { hunt, build } = await preparation.resume(work);
  assertSameBuild(folder.header, build);

  // The stored time limit of a shard applies only to its worker. A person who resumes it wants all its seeds to be run.
  const limitMs = folder.header.shards === null ? folder.header.time_ms : null;
  return { record, work, hunt, leftMs: flags.budget ?? (limitMs ?? Infinity) - record.tally.spent.elapsedMs };
}
