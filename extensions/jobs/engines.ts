// `minos jobs` prints a text that runs a campaign or a hunt on many machines: a manifest for Kubernetes, a script for
// Docker Swarm, or a workflow for GitHub Actions. These three are the engines. This file turns the user's request into
// a `Job`, with all defaults filled in, and refuses what could not work on the chosen engine.
import { givenOptions, isVirtualBackend, needsOf, assertKnownNames, sourceOf } from "../../plan/index.js";
import { UsageError, plural } from "../../common/index.js";
import { readText, type OptionValues } from "../../run/index.js";
import { requestsOf, type Campaign } from "../../campaign/index.js";
import { githubLimits, githubWorkflow } from "./github.js";
import { defaultImage, durationArg, type Job } from "./job.js";
import { kubernetesManifest } from "./kubernetes.js";
import { swarmScript } from "./swarm.js";

export const engineNames = ["kubernetes", "swarm", "github"] as const;
export type EngineName = (typeof engineNames)[number];

const writers = { kubernetes: kubernetesManifest, swarm: swarmScript, github: githubWorkflow } as const;
/** The manifest, script or workflow that runs the job on this engine. */
export const textFor = (engine: EngineName, job: Job): string => writers[engine](job);

/** What the user has asked `minos jobs` for. */
export interface JobRequest {
  readonly engine: EngineName;
  /** A campaign and the path of its file, or a hunt and its number of seeds. */
  readonly work: { readonly path: string; readonly campaign: Campaign } | { readonly seeds: number };
  /** The arguments that every worker gets. */
  readonly args: readonly string[];
  /** The options of a run among those arguments, parsed. */
  readonly flags: OptionValues;
  /** How many workers run at a time. */
  readonly workers: number;
  /** Into how many parts the runs are divided. Each part gets one worker. Default: see `shardsOf`. */
  readonly shards?: number;
  /** No run starts later than this after the start of the job. */
  readonly budgetMs?: number | undefined;
  /** The container image of the workers. */
  readonly image?: string;
  /** The processors of each worker. */
  readonly cpus?: number;
  readonly memoryGb?: number | undefined;
  /** The shared results folder: a PersistentVolumeClaim for Kubernetes, or a volume or a host's path for Swarm. */
  readonly volume?: string;
}

const hourMs = 3_600_000;
/**
 * The time that a job allows its last run besides the run's load, for its boot, recovery and check. That run may start
 * just before the budget ends.
 */
const lastRunMs = 1_800_000;
/**
 * The fewest seeds that a shard of a hunt should get. A thousand simulated seeds take about two minutes, which makes
 * the start of a container worthwhile. On real nodes a shard leaves out what has failed in its own earlier runs, and
 * follows up its own finds at normal speed, so it needs enough seeds for that.
 */
const seedsOfShard = ({ on }: OptionValues): number => (isVirtualBackend(on) ? 1000 : 20);

/** The longest name that fits the limits of all engines, with room for their suffixes. */
const maxNameLength = 36;

/** Throws UsageError if the request cannot work on its engine. */
export function jobOf(request: JobRequest): Job {
  const { engine, work } = request;
  const kinds = kindsOfRuns(request);
  for (const kind of kinds) assertKnownNames(kind);
  assertPlainArgs(request);
  if (engine === "github") assertNoContainerOptions(request);
  else assertImageSuffices(request, kinds);

  const isHunt = "seeds" in work;
  const runs = isHunt ? work.seeds : work.campaign.cells.length;
  const shards = shardsOf(request, runs);
  const isSimulated = kinds.every(({ on }) => isVirtualBackend(on));
  const cpus = request.cpus ?? (isSimulated ? 1 : 2);

  const { budgetMs, endMs } = timesOf(request, kinds);

  // A container may see all processors of its machine, although it may use only `cpus` of them, and would start too
  // many runs at a time. So its worker gets `--parallel`, unless the user has given that option. A runner of GitHub has
  // its machine to itself, and needs no such limit.
  const parallel = isSimulated ? Math.min(isHunt ? Infinity : 8, cpus) : 1;
  const setsParallel = engine !== "github" && !request.args.some((arg) => arg.split("=")[0] === "--parallel");

  const workName = isHunt ? "hunt" : work.campaign.name;
  return {
    kind: isHunt ? "hunt" : "campaign",
    name: `minos-${workName}`.slice(0, maxNameLength).replace(/-+$/, ""),
    file: isHunt ? null : fileOf(work.path),
    folder: isHunt ? "hunts" : `campaigns/${work.campaign.name}`,
    args: [
      "--budget",
      durationArg(budgetMs),
      ...(setsParallel ? ["--parallel", String(parallel)] : []),
      ...request.args,
    ],
    runs,
    shards,
    workers: Math.min(request.workers, shards),
    endMs,
    image: request.image ?? defaultImage,
    cpus,
    memoryGb: request.memoryGb ?? 2 * cpus,
    volume: request.volume ?? null,
  };
}

/**
 * The time after which no run starts, and the time by which the last one has ended. Both count from the job's start.
 */
function timesOf({ engine, work, budgetMs: askedMs }: JobRequest, kinds: readonly OptionValues[]) {
  const defaultBudgetMs = (engine === "github" ? 4 : 8) * hourMs;
  const budgetOfCampaignMs = "seeds" in work ? null : work.campaign.timeMs;
  const budgetMs = askedMs ?? budgetOfCampaignMs ?? defaultBudgetMs;

  // A simulated load takes hardly any real time. The end is rounded up to whole minutes.
  const loadsMs = kinds.map((kind) => (isVirtualBackend(kind.on) ? 0 : (kind.time_limit_ms ?? 0)));
  const endMs = Math.ceil((budgetMs + Math.max(...loadsMs) + lastRunMs) / 60_000) * 60_000;
  if (engine === "github" && endMs > githubLimits.jobMs)
    throw new UsageError(
      "GitHub ends a job after 6 hours, so this --budget cannot be kept",
      "choose a smaller --budget, and more --shards",
    );
  return { budgetMs, endMs };
}

const isModule = (path: string): boolean => /\.m?[jt]s$/.test(path);

/** Reads the campaign's file. A path that begins with a dash gets `./` before it, or it would look like an option. */
function fileOf(path: string) {
  const text = isModule(path) ? null : readText(path, `the campaign ${path}`);
  return { path: path.startsWith("-") ? `./${path}` : path, text };
}

/** The options of each group of runs that differ only in their seeds. */
function kindsOfRuns({ work, flags }: JobRequest): readonly OptionValues[] {
  if ("seeds" in work) return [givenOptions({ flags, file: null })];
  return requestsOf(work.campaign, flags).map((request) => givenOptions(request));
}

/** Refuses values that could break out of their place in the generated YAML or shell script. */
function assertPlainArgs({ engine, work, args, image, volume }: JobRequest): void {
  const unsafe = [...args, "path" in work ? work.path : ""].find((arg) => /[\p{Cc}\u2028\u2029]/u.test(arg));
  if (unsafe !== undefined)
    throw new UsageError(`${JSON.stringify(unsafe)} holds a line break or a control character; remove it`);
  if (image !== undefined && !/^\w[\w.:/@-]*$/.test(image))
    throw new UsageError(`--image: "${image}" is not the name of an image`);
  if (volume === undefined) return;
  if (engine === "kubernetes" && !/^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$/.test(volume))
    throw new UsageError(`--volume: "${volume}" is not the name of a PersistentVolumeClaim`);
  // Docker splits a mount at commas and quotes, and Swarm also expands `{{…}}` in it. So a path may have none of these.
  if (engine === "swarm" && !/^(\w[\w.-]+|\/[^,"{\p{Cc}]*)$/u.test(volume))
    throw new UsageError(
      `--volume: "${volume}" is neither the name of a volume nor an absolute path without a comma, quote or brace`,
    );
}

function assertNoContainerOptions({ image, cpus, memoryGb, volume }: JobRequest): void {
  for (const [name, value] of Object.entries({ image, cpus, memory: memoryGb, volume }))
    if (value !== undefined)
      throw new UsageError(
        `--${name} cannot be used with github, whose workers run directly on the runner`,
        "leave the option out; to choose a larger runner, edit runs-on in the printed workflow",
      );
}

/** Refuses runs that need Docker, which a worker's container lacks, or files that the default image does not have. */
function assertImageSuffices({ engine, work, args, image }: JobRequest, kinds: readonly OptionValues[]): void {
  // What the first system that runs in containers needs Docker for, such as its compose file.
  const [inDocker] = kinds.flatMap((kind) => sourceOf(kind).needsDockerFor ?? []);
  if (inDocker !== undefined)
    throw new UsageError(
      `${inDocker} needs Docker, but the workers on ${engine} have no Docker engine`,
      "use minos jobs github, or minos campaign --shard on machines with Docker (docs/hunt.md#use-many-machines)",
    );
  if (kinds.some((kind) => needsOf(kind).docker))
    throw new UsageError(
      `these runs need Docker, but the workers on ${engine} have no Docker engine`,
      "to run the nodes as local processes, end the command with: -- --on local",
    );

  if (image !== undefined && image !== defaultImage) return;
  const [missing] = [
    ...("path" in work && isModule(work.path) ? [`the module ${work.path}`] : []),
    ...kinds.flatMap((kind) => needsOf(kind).files),
    ...(args.some((arg) => arg.startsWith("--toxiproxy")) ? ["Toxiproxy"] : []),
  ];
  if (missing !== undefined)
    throw new UsageError(
      `the image ${defaultImage} lacks ${missing}`,
      `build an image FROM ${defaultImage} that adds what is missing, and pass it with --image; relative paths in the image start at /work`,
    );
}

/**
 * The number of shards. By default there are ten for each worker that runs at a time. Small shards end at about the
 * same time, so no machine idles for long at the end. GitHub gets three, because its runners are slow to start.
 */
function shardsOf({ engine, work, flags, workers, shards }: JobRequest, runs: number): number {
  const isGithub = engine === "github";
  if (shards !== undefined && shards > runs)
    throw new UsageError(
      `--shards: ${plural(runs, "run")} cannot be divided into ${shards} shards`,
      `use at most --shards ${runs}`,
    );
  if (shards !== undefined && isGithub && shards > githubLimits.shards)
    throw new UsageError(
      `--shards: GitHub allows a workflow's matrix at most ${githubLimits.shards} jobs`,
      `use at most --shards ${githubLimits.shards}`,
    );

  const wanted = isGithub ? Math.min(githubLimits.shards, 3 * workers) : 10 * workers;
  // The most shards that still give each enough runs. A hunt gets at least one shard for each worker.
  const worthwhile = "seeds" in work ? Math.max(workers, Math.floor(runs / seedsOfShard(flags))) : runs;
  return shards ?? Math.min(runs, wanted, worthwhile);
}
