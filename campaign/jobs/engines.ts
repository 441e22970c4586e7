// Turns what `minos jobs` was asked into a job, and refuses what could not work on the engine.
import { givenOptions, isVirtualBackend, needsOf, assertKnownNames, sourceOf } from "../../plan/index.js";
import { UsageError } from "../../common/index.js";
import { readText, type OptionValues } from "../../run/index.js";
import { requestsOf, type Campaign } from "../many-runs/campaign-file.js";
import { githubLimits, githubWorkflow } from "./github.js";
import { defaultImage, durationArg, type Job } from "./job.js";
import { kubernetesManifest } from "./kubernetes.js";
import { swarmScript } from "./swarm.js";

export const engineNames = ["kubernetes", "swarm", "github"] as const;
export type EngineName = (typeof engineNames)[number];

const texts = { kubernetes: kubernetesManifest, swarm: swarmScript, github: githubWorkflow } as const;
export const textFor = (engine: EngineName, job: Job): string => texts[engine](job);

export interface JobRequest {
  readonly engine: EngineName;
  readonly work: { readonly path: string; readonly campaign: Campaign } | { readonly seeds: number };
  /** What every worker gets, and the options among it. */
  readonly args: readonly string[];
  readonly flags: OptionValues;
  readonly workers: number;
  readonly shards?: number;
  readonly deadlineMs?: number | undefined;
  readonly image?: string;
  readonly cpus?: number;
  readonly memoryGb?: number | undefined;
  readonly volume?: string;
}

const hourMs = 3_600_000;
/** A run that starts just before the deadline needs its time limit, and this for boot and verdict. */
const lastRunMs = 1_800_000;
/** Two minutes of simulation outweigh the start of a container. On real nodes, a shard learns from its own runs. */
const seedsOfShard = ({ on }: OptionValues): number => (isVirtualBackend(on) ? 1000 : 20);

/** Throws UsageError. */
export function jobOf(request: JobRequest) {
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
  const deadlineMs =
    request.deadlineMs ?? (isHunt ? null : work.campaign.timeMs) ?? (engine === "github" ? 4 : 8) * hourMs;
  const loadsMs = kinds.map((kind) => (isVirtualBackend(kind.on) ? 0 : (kind.time_limit_ms ?? 0)));
  const endMs = Math.ceil((deadlineMs + Math.max(...loadsMs) + lastRunMs) / 60_000) * 60_000;
  if (engine === "github" && endMs > githubLimits.jobMs)
    throw new UsageError("GitHub ends a job after 6 hours", "choose an earlier --deadline, and more --shards");
  // A container may see all processors of its machine. A runner of GitHub has its machine alone.
  const parallel = isSimulated ? Math.min(isHunt ? Infinity : 8, cpus) : 1;
  const setsWidth = engine !== "github" && !request.args.some((arg) => arg.split("=")[0] === "--parallel");
  return {
    kind: isHunt ? ("hunt" as const) : ("campaign" as const),
    /** Fits the names of all engines, with room for their suffixes. */
    name: `minos-${isHunt ? "hunt" : work.campaign.name}`.slice(0, 36).replace(/-+$/, ""),
    file: isHunt ? null : fileOf(work.path),
    /** Below the results folder. The folder of a submission is in it. */
    folder: isHunt ? "hunts" : `campaigns/${work.campaign.name}`,
    /** What every worker gets besides its file, job, shard and results folder. */
    args: [
      isHunt ? "--search-time" : "--budget",
      durationArg(deadlineMs),
      ...(setsWidth ? ["--parallel", String(parallel)] : []),
      ...request.args,
    ],
    runs,
    shards,
    workers: Math.min(request.workers, shards),
    /** When even the last run must have ended, counted from the start of the job. */
    endMs,
    image: request.image ?? defaultImage,
    cpus,
    memoryGb: request.memoryGb ?? 2 * cpus,
    /** Null: the engine's default. */
    volume: request.volume ?? null,
  };
}

const isCode = (path: string): boolean => /\.m?[jt]s$/.test(path);

/** The campaign's file. Its text is null for a module, which must be in the image. */
function fileOf(path: string) {
  const text = isCode(path) ? null : readText(path, `the campaign ${path}`);
  return { path: path.startsWith("-") ? `./${path}` : path, text };
}

/** The options of each run, without its seed. */
function kindsOfRuns({ work, flags }: JobRequest): readonly OptionValues[] {
  if ("seeds" in work) return [givenOptions({ flags, file: null })];
  return requestsOf(work.campaign, flags).map((request) => givenOptions(request));
}

function assertPlainArgs({ engine, work, args, image, volume }: JobRequest): void {
  const odd = [...args, "path" in work ? work.path : ""].find((arg) => /[\p{Cc}\u2028\u2029]/u.test(arg));
  if (odd !== undefined) throw new UsageError(`${JSON.stringify(odd)} holds a line break or a control character`);
  if (image !== undefined && !/^\w[\w.:/@-]*$/.test(image))
    throw new UsageError(`--image: "${image}" is not the name of an image`);
  if (volume === undefined) return;
  if (engine === "kubernetes" && !/^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$/.test(volume))
    throw new UsageError(`--volume: "${volume}" is not the name of a PersistentVolumeClaim`);
  // Docker reads a mount as comma-separated values, and Swarm also as a template.
  if (engine === "swarm" && !/^(\w[\w.-]+|\/[^,"{\p{Cc}]*)$/u.test(volume))
    throw new UsageError(
      `--volume: "${volume}" is neither the name of a volume nor an absolute path without a comma, quote or brace`,
    );
}

function assertNoContainerOptions({ image, cpus, memoryGb, volume }: JobRequest): void {
  for (const [name, value] of Object.entries({ image, cpus, memory: memoryGb, volume }))
    if (value !== undefined)
      throw new UsageError(`--${name} does not go with github`, "workers run on the runner itself; edit runs-on");
}

function assertImageSuffices({ engine, work, args, image }: JobRequest, kinds: readonly OptionValues[]): void {
  const [inDocker] = kinds.flatMap((kind) => sourceOf(kind).needsDockerFor ?? []);
  if (inDocker !== undefined)
    throw new UsageError(
      `a worker of ${engine} has no Docker engine for ${inDocker}`,
      "use minos jobs github, or minos campaign --shard on machines with Docker (docs/campaigns.md#use-many-machines)",
    );
  if (kinds.some((kind) => needsOf(kind).docker))
    throw new UsageError(`a worker of ${engine} has no Docker engine for runs on docker`, "add: -- --on local");
  if (image !== undefined && image !== defaultImage) return;
  const [lacking] = [
    ...("path" in work && isCode(work.path) ? [`the module ${work.path}`] : []),
    ...kinds.flatMap((kind) => needsOf(kind).files),
    ...(args.some((arg) => arg.startsWith("--toxiproxy")) ? ["Toxiproxy"] : []),
  ];
  if (lacking !== undefined)
    throw new UsageError(
      `the image ${defaultImage} lacks ${lacking}`,
      `build an image FROM ${defaultImage} that has it (paths start at /work), and name it with --image`,
    );
}

/** Many more than workers, so that none idles long at the end. A runner is slow to start. */
function shardsOf({ engine, work, flags, workers, shards }: JobRequest, runs: number): number {
  const isGithub = engine === "github";
  if (shards !== undefined && shards > runs)
    throw new UsageError(`--shards: ${runs} runs cannot be shared by ${shards}`);
  if (shards !== undefined && isGithub && shards > githubLimits.shards)
    throw new UsageError(`--shards: a matrix of GitHub has at most ${githubLimits.shards} jobs`);
  const many = isGithub ? Math.min(githubLimits.shards, 3 * workers) : 10 * workers;
  const worthwhile = "seeds" in work ? Math.max(workers, Math.floor(runs / seedsOfShard(flags))) : runs;
  return shards ?? Math.min(runs, many, worthwhile);
}
