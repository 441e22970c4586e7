// A job is a campaign or a hunt that is spread over many machines. Its runs are divided into parts, called shards. An
// engine (Kubernetes, Docker Swarm or GitHub Actions) starts one `minos` process, a worker, for each shard. A last
// step, `minos merge`, joins their results into the verdict.
// This file has the type `Job`, and the pieces of shell text that all engines share.
import { quotedForPosix } from "../../run/index.js";
import { plural } from "../../common/index.js";

export interface Job {
  readonly kind: "campaign" | "hunt";
  /** The name of the job in its engine. */
  readonly name: string;
  /** The campaign's file, or null for a hunt. `text` is null for a module, which must be in the image. */
  readonly file: { readonly path: string; readonly text: string | null } | null;
  /** A path below the results folder. Each start of the job gets a subfolder in it. */
  readonly folder: string;
  /** The arguments that every worker gets besides its file, job, shard and results folder. */
  readonly args: readonly string[];
  /** How many runs and how many shards there are in all. */
  readonly runs: number;
  readonly shards: number;
  /** How many workers run at a time. */
  readonly workers: number;
  /** When even the last run must have ended, counted from the start of the job. */
  readonly endMs: number;
  /** The container image of the workers. */
  readonly image: string;
  /** The processors of each worker. */
  readonly cpus: number;
  /** The memory of each worker. */
  readonly memoryGb: number;
  /** Where the shared results folder is, or null for the engine's default. */
  readonly volume: string | null;
}

export const defaultImage = "minos";
/** The id of the user that docker/minos/Dockerfile runs as. */
export const imageUser = 65_532;
/**
 * How often the engine may restart a worker. A worker whose runs keep failing needs only three attempts, because it
 * then marks its shard as finished, and exits with code 0. The value is higher for the sake of machines that die.
 */
export const retries = 6;
/** The time that is allowed for the merge, which also repeats the runs whose machines were too busy for a verdict. */
export const mergeMs = 1_800_000;
/** Where a container finds the campaign's file. A file in JSON gets this name too, because JSON is valid YAML. */
export const mounted = { folder: "/campaign", name: "campaign.yaml" } as const;

/**
 * Quotes an argument for sh. Kubernetes would expand `$(NAME)` and `$$`, and GitHub `${{ }}`, before the shell sees
 * them. So each `$` is followed by `''`, which breaks those patterns and means nothing to the shell.
 */
export const shellArg = (arg: string): string => quotedForPosix(arg).replaceAll("$", () => "$''");

/** A duration in its largest whole unit, as options take it. */
export function durationArg(milliseconds: number): string {
  const seconds = Math.ceil(milliseconds / 1000);
  if (seconds % 3600 === 0) return `${seconds / 3600}h`;
  return seconds % 60 === 0 ? `${seconds / 60}m` : `${seconds}s`;
}

/** The id of one start of the job, and its results folder. Both are text for sh, and may name variables. */
interface JobLocation {
  readonly id: string;
  readonly resultsFolder: string;
}

/**
 * The arguments after `minos` for a worker. `shard` is text for sh, and `path` is where the worker finds the campaign.
 */
export function workerArgs(
  job: Job,
  { id, resultsFolder }: JobLocation,
  shard: string,
  path = pathInContainer(job),
): string {
  const jobArgs = `--job "${id}" --shard "${shard}/${job.shards}" --results ${resultsFolder}`;
  return [job.kind, ...(path === null ? [] : [shellArg(path)]), jobArgs, ...job.args.map(shellArg)].join(" ");
}

function pathInContainer({ file }: Job): string | null {
  if (file === null) return null;
  return file.text === null ? file.path : `${mounted.folder}/${mounted.name}`;
}

/** The folder of one start of the job, as text for sh within double quotes. */
export const folderAt = (job: Job, { id, resultsFolder }: JobLocation): string =>
  `${resultsFolder}/${job.folder}/${id}`;

/**
 * The arguments after `minos` for the last step, which waits for the workers if `waits` is set.
 * `--keep-open` keeps the merge from marking the job as ended. An engine may start a worker or the merge once more
 * afterwards, and an ended job would refuse it.
 */
export function mergeArgs(job: Job, location: JobLocation, waits: boolean): string {
  const wait = waits ? ` --wait ${durationArg(job.endMs)}` : "";
  const repeat = job.kind === "campaign" ? " --repeat-starved" : "";
  return `merge "${folderAt(job, location)}" --keep-open${wait}${repeat}`;
}

/** The comment at the top of the manifest, script or workflow. */
export const titleOf = ({ name, runs, shards, workers }: Job): string =>
  `${name}: ${plural(runs, "run")} in ${plural(shards, "shard")}, ${workers} at a time. Made by \`minos jobs\`.`;
