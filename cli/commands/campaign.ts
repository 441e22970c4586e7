// minos campaign: runs the default plan once, or a matrix of workloads × nemeses × mutants × seeds.
import { cpus } from "node:os";
import { Option, type Command } from "commander";
import {
  AdaptiveParallel,
  assertSameBuild,
  BatchFolder,
  BatchRecord,
  campaignRunner,
  canaryOfCells,
  cellOptions,
  cellTitle,
  folderToResume,
  isJob,
  matrixOf,
  parseSeeds,
  parseShard,
  placesOf,
  readCampaign,
  recordWorkerError,
  requestsOf,
  roomAtMaxRate,
  roomOfCluster,
  roomOfSimulation,
  slowFirst,
  type Campaign,
  type CampaignWork,
  type Cell,
} from "../../campaign/index.js";
import { UsageError, parseDuration } from "../../common/index.js";
import { exitCodes, ModuleError, onModuleError, parseOption, type ExitCode } from "../../run/index.js";
import {
  givenOptions,
  leftoverNotes,
  prepareRun,
  readPlanFields,
  settingOfMutant,
  sourceOf,
  type PreparedRun,
} from "../../plan/index.js";
import { besideEvents } from "../batch-live.js";
import type { Session } from "../cli.js";
import {
  addRunOptions,
  optionsFrom,
  requestFrom,
  settingsFrom,
  withSystemIfRequired,
  addFreezeOptions,
  freezeForMs,
  type RunFlags,
  type FreezeFlags,
} from "../run-options.js";
import { allowCodeOption, jobOption } from "../options.js";
import { performBatch, type BatchSession } from "../perform-batch.js";
import { runAndPrint } from "../perform-run.js";
import { addResultOptions } from "../result-files.js";
import { addShortHelp } from "../short-help.js";
import type { Terminal } from "../terminal.js";

interface CampaignOptions extends RunFlags, FreezeFlags {
  readonly seeds?: string;
  readonly workloads?: string;
  readonly nemeses?: string;
  readonly mutants?: string;
  readonly parallel?: string;
  readonly budget?: string;
  readonly canary?: boolean;
  readonly resume?: string;
  readonly shard?: string;
  readonly job?: string;
  readonly events?: string;
  readonly dryRun?: boolean;
}

export function registerCampaign(command: Command, session: Session): void {
  command
    .description(
      "run a campaign file, or every combination of the options, with one summary; without either, run the default plan once",
    )
    .argument("[file]", "a campaign file; YAML, JSON, or a module with defineCampaign (docs/campaigns.md)")
    .option("--plan <file>", "a plan file that every run starts from")
    .addOption(allowCodeOption())
    .option("--seeds <list>", 'the seeds, such as "1..100" or "3,7"')
    .option("--workloads <list>", "the workloads, separated by commas")
    .option("--nemeses <list>", "presets or kinds of faults, separated by commas")
    .option("--mutants <list>", "mutants of the included store, separated by commas")
    .option(
      "--parallel <n>",
      "the number of runs at a time; auto starts as many as the machine can take (default: auto)",
    )
    .option(
      "--budget <duration>",
      "start no new run after this time, such as 2h; the time before a --resume counts too",
    )
    .option("--shard <i/n>", "run only part i of n; `minos merge` joins the parts")
    .addOption(jobOption())
    .option("--resume <folder>", "resume an interrupted campaign; give its folder, or latest")
    .option("--events <file>", "append each event to this file, one JSON object per line; - is standard output")
    .addOption(new Option("--dry-run", "only check and list the runs").conflicts(["junit", "sarif"]));
  addResultOptions(command, session.terminal);
  command.option("--canary", "add seven runs in which Minos falsifies some answers; the checker must detect each kind");
  addFreezeOptions(addRunOptions(command, ["canary"])).action(
    async (file: string | undefined, options: CampaignOptions) => {
      let read: Campaign | null = null;
      try {
        if (file !== undefined && options.resume === undefined) read = await readCampaign(file);
        session.exitCode = await performCampaign(read, options, besideEvents(session.terminal, options.events));
      } catch (error) {
        throw options.dryRun === true
          ? error
          : recordWorkerError(options, { kind: "campaign", name: read?.name ?? null }, error);
      }
    },
  );
  addShortHelp(
    command,
    "system compose client plan seeds workloads nemeses time-limit parallel budget resume dry-run",
    ["minos campaign --system etcd --seeds 1..20 --nemeses kill,partition", "minos campaign nightly.yaml --budget 2h"],
  );
}

async function performCampaign(read: Campaign | null, options: CampaignOptions, terminal: Terminal): Promise<ExitCode> {
  if (options.budget !== undefined) parseDuration(options.budget, "--budget");
  const { resume: folder } = options;
  if (options.job !== undefined && (options.shard === undefined || folder !== undefined))
    throw new UsageError(
      "--job goes with --shard, and resumes that shard by itself",
      "see docs/campaigns.md#use-many-machines",
    );
  if (folder !== undefined) return performMany(() => resume(options, folder, terminal), terminal);
  // For a single run, this option would name one canary.
  const { canary, ...rest } = options;
  if (read !== null) {
    const asked = overridden(canary === true ? { ...read, canary } : read, options);
    if (options.dryRun === true) return printRuns(asked, options, terminal);
    return performMany(() => begin(rest, asked, terminal), terminal);
  }
  const cells = matrixOf({
    workloads: list(options.workloads),
    nemeses: list(options.nemeses),
    settings: list(options.mutants).map((bug) =>
      settingOfMutant(testedBy(options), parseOption("mutant", bug, "--mutants")),
    ),
    seeds: options.seeds === undefined ? [] : parseSeeds(options.seeds),
  });
  if (options.parallel !== undefined) parallelFrom(options.parallel);
  if (options.dryRun === true) return printRuns({ plans: [planOf(options)], cells }, options, terminal);
  if (cells.length === 1 && options.canary !== true && campaignOnlyOptions.every((name) => options[name] === undefined))
    return oneRun(options, cells[0], terminal);
  // This only finds the campaign's name. Each cell may choose its own faults.
  const prepared = await prepareRun(requestFrom({ ...rest, nemesis: "none" }), settingsFrom(rest));
  return performMany(() => begin(rest, campaignOfOptions(options, cells, prepared), terminal), terminal);
}

/** Opens a session and performs it. Until it ends, uncaught errors of modules are ignored. */
export async function performMany(open: () => Promise<BatchSession>, terminal: Terminal): Promise<ExitCode> {
  // Each run loads its module and reports its errors itself. The other runs still take place.
  const release = onModuleError(() => undefined);
  try {
    return await performBatch(await open(), terminal);
  } finally {
    release();
  }
}

/** Any of these options makes even a single run a campaign, with its record and summary. */
const campaignOnlyOptions = ["seeds", "parallel", "budget", "shard", "events", "name"] as const;

/** Applies `--on` to a campaign file, and refuses options that conflict with the file. */
export function overridden(asked: Campaign, options: CampaignOptions): Campaign {
  for (const name of ["seeds", "workloads", "nemeses", "mutants", "plan"] as const)
    if (options[name] !== undefined)
      throw new UsageError(
        `--${name} does not go with a campaign file`,
        "write it into the file, or leave the file out",
      );
  const { on } = options;
  if (typeof on !== "string") return asked;
  // Runs that differed only in their cluster become one.
  const cells = new Map(asked.cells.map((cell) => [JSON.stringify({ ...cell, on }), { ...cell, on }]));
  return { ...asked, cells: [...cells.values()] };
}

async function printRuns(
  { plans, cells }: Pick<Campaign, "plans" | "cells">,
  options: CampaignOptions,
  terminal: Terminal,
) {
  const { canary: _, ...rest } = options;
  await prepareAll(rest, { plans, cells });
  const places = placesOf({ plans, cells, words: runOptionsOf(options) }, parseShard(options.shard, cells.length));
  const runs = places.flatMap((at) => (cells[at] === undefined ? [] : [[at, cells[at]] as const]));
  for (const [at, cell] of runs) terminal.out(`${String(at + 1).padStart(4)} ${cellTitle(cell)}`);
  terminal.out(`${runs.length} runs`);
  terminal.document({ runs: runs.map(([, cell]) => cell) });
  return exitCodes.valid;
}

const list = (text: string | undefined): readonly string[] =>
  text === undefined ? [] : text.split(",").filter(Boolean);

const testedBy = (options: CampaignOptions): string => sourceOf(givenOptions(requestFrom(options))).name;

async function oneRun(options: CampaignOptions, cell: Cell | undefined, terminal: Terminal): Promise<ExitCode> {
  const { flags, file } = requestFrom(options);
  const prepared = await prepareRun(
    { flags: cell === undefined ? flags : cellOptions(cell, flags), file },
    settingsFrom(options),
  );
  const { plan } = prepared;
  terminal.err(
    `campaign "${plan.name}" on ${plan.on}: ${plan.nodes} nodes in groups of ${plan.replication}, ` +
      `${plan.time_limit_ms / 1000} s of ${plan.workload.name} under ${plan.nemesis.faults.length} faults, seed ${plan.seed}`,
  );
  return runAndPrint({ ...prepared, freezeForMs: freezeForMs(options, plan) }, options, terminal);
}

const planOf = ({ plan }: CampaignOptions) => (plan === undefined ? {} : readPlanFields(plan));

/** Builds a campaign from the options, with `--plan` as its only plan. */
function campaignOfOptions(options: CampaignOptions, cells: readonly Cell[], prepared: PreparedRun): Campaign {
  return {
    name: prepared.plan.name,
    plans: [planOf(options)],
    cells: cells.map((cell) => ({ ...cell, entry: 0 })),
    canary: options.canary === true,
    parallel: null,
    timeMs: null,
  };
}

/** One request for all runs that differ only in their seeds. */
export const requestsFrom = (options: CampaignOptions, campaign: Pick<Campaign, "plans" | "cells">) =>
  requestsOf(campaign, optionsFrom(options)).map((request) => withSystemIfRequired(request, options));

/** The first kind of run, and the builds of all kinds. */
type PreparedRuns = PreparedRun & { readonly build: string | null };

/** Validates every combination, ignoring seeds, before the first run starts. */
async function prepareAll(
  options: CampaignOptions,
  campaign: Pick<Campaign, "plans" | "cells">,
): Promise<PreparedRuns> {
  const builds = new Set<string | undefined>();
  let first: PreparedRun | null = null;
  let failed: ModuleError | null = null;
  for (const request of requestsFrom(options, campaign)) {
    try {
      const prepared = await prepareRun(request, settingsFrom(options));
      freezeForMs(options, prepared.plan);
      first ??= prepared;
      builds.add(prepared.plan.build ?? prepared.plan.system_version);
    } catch (error) {
      if (!(error instanceof ModuleError)) throw error;
      failed ??= error;
    }
  }
  if (first === null) throw failed ?? new UsageError("the campaign has no runs");
  return { ...first, build: [...builds].filter(Boolean).join(",") || null };
}

async function begin(options: CampaignOptions, asked: Campaign, terminal: Terminal): Promise<BatchSession> {
  const prepared = await prepareAll(options, asked);
  const { name, plans, cells } = asked;
  const shard = parseShard(options.shard, cells.length);
  const canaries = asked.canary ? canaryOfCells(cells, prepared) : null;
  const work: CampaignWork = {
    kind: "campaign",
    name,
    runs: cells.length,
    cells: [...cells, ...(canaries?.cells ?? [])],
    canaries_not_applicable: canaries?.notApplicable ?? null,
    plans,
    words: runOptionsOf(options),
    build: prepared.build,
  };
  const timeMs = budgetOf(options) ?? asked.timeMs;
  const folder = BatchFolder.begin(
    options.results,
    {
      work,
      shard,
      deal: shard === null ? null : slowFirst({ ...work, cells }),
      // Only a job keeps the option. So a resume without it finishes the campaign.
      time_ms: options.job === undefined ? asked.timeMs : timeMs,
      parallel: options.parallel === undefined ? asked.parallel : parallelFrom(options.parallel),
    },
    options.job ?? null,
  );
  const leftMs = (timeMs ?? Infinity) - (options.job === undefined ? 0 : folder.ageMs);
  return sessionOf(options, new BatchRecord(folder, shard), { work, prepared, leftMs }, terminal);
}

const budgetOf = ({ budget }: CampaignOptions): number | null =>
  budget === undefined ? null : parseDuration(budget, "--budget");

/** Opens a stored campaign for more runs. Throws UsageError, also if its system has changed. */
export async function resume(options: CampaignOptions, path: string, terminal: Terminal): Promise<BatchSession> {
  const { folder, work } = folderToResume(options.results, path, "campaign");
  const record = new BatchRecord(folder);
  const { header } = folder;
  const prepared = await prepareAll(
    { ...work.words, results: options.results },
    { ...work, cells: work.cells.slice(0, work.runs) },
  );
  assertSameBuild(header, prepared.build);
  // The time limit of a job is for its workers. A person who resumes it later starts a new clock.
  const leftMs = isJob(header)
    ? (budgetOf(options) ?? Infinity)
    : (budgetOf(options) ?? header.time_ms ?? Infinity) - record.tally.spent.elapsedMs;
  return sessionOf(options, record, { work, prepared, leftMs }, terminal);
}

/** What a session needs to know of its runs. */
interface Runs {
  readonly work: Pick<CampaignWork, "plans" | "words" | "cells">;
  readonly prepared: Pick<PreparedRun, "on" | "plan">;
  readonly leftMs: number;
}

export async function sessionOf(
  options: CampaignOptions,
  record: BatchRecord,
  { work, prepared, leftMs }: Runs,
  { err: note }: Terminal,
): Promise<BatchSession> {
  for (const text of [...(prepared.on.notes ?? []), ...(await leftoverNotes(prepared.on))]) note(text);
  const fixed = options.parallel === undefined ? record.header.parallel : parallelFrom(options.parallel);
  const simulated = work.cells.every(({ on }) => (on ?? prepared.plan.on) === "simulation");
  const realRoom = prepared.plan.rate_per_s === "max" ? roomAtMaxRate : roomOfCluster;
  const executable = process.argv[1] ?? "";
  return {
    record,
    executable,
    runner: campaignRunner(work, { record, executable, note }),
    workers: fixed ?? new AdaptiveParallel(simulated ? roomOfSimulation : realRoom),
    eventsTo: options.events,
    file: sourceOf(prepared.plan).file ?? null,
    untilMs: performance.now() + leftMs,
  };
}

/** Parses --parallel; null means auto. */
function parallelFrom(text: string): number | null {
  if (text === "auto") return null;
  const max = Math.max(8, cpus().length * 2);
  if (!/^\d+$/.test(text) || Number(text) < 1 || Number(text) > max)
    throw new UsageError(`--parallel: "${text}" is neither auto nor between 1 and ${max}`);
  return Number(text);
}

const ownOptions =
  "seeds workloads nemeses mutants parallel budget shard job resume events name json junit sarif plan results".split(
    " ",
  );

/** The options that are passed on to each run. */
export function runOptionsOf(options: object): Readonly<Record<string, string>> {
  return Object.fromEntries(
    Object.entries(options).flatMap(([name, value]) =>
      ownOptions.includes(name) || typeof value !== "string" ? [] : [[name, value] as const],
    ),
  );
}
