// minos campaign: makes many runs, and gives one summary.
//
// The runs come from a campaign file, or from the options as a matrix of workloads × nemeses × mutants × seeds. Each
// combination is a cell, and stands for one run. A campaign stores its cells in a folder before it starts, and adds
// each result to that folder (`BatchRecord`). So it can be resumed, or split into parts (shards) for several machines.
// A campaign whose shards share one folder is a job, and a process that runs one of these shards is a worker.
//
// The work of one process on a campaign is a session, which campaign/course/ steers.
// Without a file and without options for many runs, this command makes a single run, like `minos run`.
import { cpus } from "node:os";
import { Option, type Command } from "commander";
import {
  campaignSelfTest,
  AdaptiveParallel,
  assertSameBuild,
  codeUnderTest,
  BatchFolder,
  BatchRecord,
  campaignRunner,
  cellTitle,
  folderToResume,
  isJob,
  matrixOf,
  openRuns,
  parseSeeds,
  parseShard,
  runsOfShard,
  readCampaign,
  recordWorkerError,
  requestsOf,
  fixedRunsAtOnce,
  roomOfMachine,
  resourcesOfRealRun,
  resourcesOfSimulation,
  slowFirst,
  type Campaign,
  type CampaignWork,
  type Cell,
} from "../../campaign/index.js";
import { UsageError, parseDuration, plural } from "../../common/index.js";
import { exitCodes, ModuleError, onModuleError, parseOption, type ExitCode, type Plan } from "../../run/index.js";
import {
  givenOptions,
  leftoverNotes,
  prepareRun,
  readPlanFields,
  settingOfMutant,
  sourceOf,
  type PreparedRun,
} from "../../plan/index.js";
import { terminalBesideEvents } from "../batch-live.js";
import type { Session } from "../cli.js";
import {
  addRunOptions,
  optionsFrom,
  requestFrom,
  clusterSettingsFrom,
  withSystemIfRequired,
  addFreezeOptions,
  freezeForMs,
  refuseUnusedClusterOptions,
  type RunFlags,
  type FreezeFlags,
} from "../run-options.js";
import { addMatrixOptions, axisNames, splitAxes } from "../matrix-options.js";
import { allowCodeOption, jobOption } from "../options.js";
import { performBatch, type BatchSession } from "../perform-batch.js";
import { runAndPrint } from "../perform-run.js";
import { addResultOptions } from "../result-files.js";
import type { Terminal } from "../terminal.js";
import { faultsOf } from "../../nemesis/index.js";
import { refuseOptions, refuseOptionsBut } from "../unused-options.js";

interface CampaignOptions extends RunFlags, FreezeFlags {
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
      "Make many runs, and sum them up in one report. List the runs in a campaign file, or give several seeds, workloads or faults to combine.\n\nWithout a file and without such lists, the campaign is a single run.",
    )
    .argument(
      "[file]",
      "A campaign file that lists the runs. It is YAML, JSON, or a module that calls defineCampaign. See docs/hunt.md#campaigns.",
    )
    .option("--plan <file>", "A plan file with the options that all runs share.")
    .addOption(allowCodeOption())
    .option(
      "--parallel <n>",
      "The number of runs at a time. With `auto`, Minos starts as many as the machine can take. (default: auto)",
    )
    .option(
      "--budget <duration>",
      "Start no new run after this time, such as 2h. If you resume the campaign, the time that it has already used counts too.",
    )
    .option(
      "--shard <i/n>",
      "Divide the runs into n parts, and run only part i, as in 2/8. `minos merge` joins the results of the parts.",
    )
    .addOption(jobOption())
    .option(
      "--resume <folder>",
      "Continue the interrupted campaign in this folder. Write `latest` for the most recent campaign.",
    )
    .option(
      "--events <file>",
      "Append the campaign's progress to this file, as one JSON object per line. Write `-` for standard output.",
    )
    .addOption(
      new Option("--dry-run", "Check the options and list the runs, but start none.").conflicts(["junit", "sarif"]),
    );
  addMatrixOptions(command);
  addResultOptions(command, session.terminal);
  command.option(
    "--canary",
    "Add runs in which Minos falsifies some answers, to prove that the test can fail. The checker must detect each kind of falsified answer.",
  );
  addFreezeOptions(addRunOptions(command, ["canary", ...axisNames])).action(
    async (file: string | undefined, options: CampaignOptions) => {
      let fromFile: Campaign | null = null;
      try {
        refuseUnusedOptions(command, file, options);
        if (file !== undefined) fromFile = await readCampaign(file);
        session.exitCode = await performCampaign(
          fromFile,
          options,
          terminalBesideEvents(session.terminal, options.events),
        );
      } catch (error) {
        if (options.dryRun === true) throw error;
        // A worker of a job leaves its error in the job's folder, where `minos merge` finds it.
        throw recordWorkerError(options, { kind: "campaign", name: fromFile?.name ?? null }, error);
      }
    },
  );
}

/** A resumed campaign takes all other options from its folder. */
// prettier-ignore
const optionsOfResume = [
  "resume", "parallel", "budget", "events", "dry-run", "results", "junit", "sarif", "context", "allow-code", "require-system",
];

function refuseUnusedOptions(command: Command, file: string | undefined, options: CampaignOptions): void {
  if (options.resume !== undefined) {
    const hint = "a resumed campaign keeps the runs with which it began; start a new one to change them";
    if (file !== undefined) throw new UsageError(`${file} has no effect with --resume`, hint);
    // --job has a message of its own, which says how a shard is resumed.
    refuseOptionsBut(command, [...optionsOfResume, "job"], "with --resume", hint);
  }
  if (file !== undefined) refuseOptions(command, ["name"], "with a campaign file", "set `name` in the file");
  if (file !== undefined || !isSingleRun(options))
    refuseOptions(
      command,
      ["explain"],
      "on many runs",
      "explain one of them afterwards, with: minos check RUN --explain",
    );
  if (typeof options["on"] === "string") refuseUnusedClusterOptions(command, [options["on"]]);
}

const isSingleRun = (options: CampaignOptions): boolean =>
  Object.keys(splitAxes(options).axes).length === 0 &&
  options.canary !== true &&
  campaignOnlyOptions.every((name) => options[name] === undefined);

async function performCampaign(
  fromFile: Campaign | null,
  flags: CampaignOptions,
  terminal: Terminal,
): Promise<ExitCode> {
  const { axes, shared: options } = splitAxes(flags);

  // Reject a malformed budget before anything else happens.
  if (options.budget !== undefined) parseDuration(options.budget, "--budget");
  const { resume: folder } = options;
  if (options.job !== undefined && (options.shard === undefined || folder !== undefined))
    throw new UsageError(
      "--job needs --shard, and cannot be combined with --resume",
      "to resume a shard of a job, run the same command again (docs/hunt.md#use-many-machines)",
    );
  if (folder !== undefined && options.dryRun === true) return printOpenRuns(options, folder, terminal);
  if (folder !== undefined) return openAndPerformBatch(() => resumeCampaign(options, folder, terminal), terminal);

  // A canary is a run in which Minos falsifies answers, to show that the test can fail. For a campaign, --canary is a
  // switch that adds such runs. The switch must not be passed on to the runs, because for a single run, --canary takes
  // the name of one canary.
  const { canary, ...withoutCanary } = options;
  if (fromFile !== null) {
    const campaign = withCommandLineOptions(canary === true ? { ...fromFile, canary } : fromFile, flags);
    if (options.dryRun === true) return printRuns(campaign, options, terminal);
    return openAndPerformBatch(() => beginCampaign(withoutCanary, campaign, terminal), terminal);
  }

  const cells = matrixOf({
    workloads: axes.workload ?? [],
    nemeses: axes.nemesis ?? [],
    settings: (axes.mutant ?? []).map((bug) =>
      settingOfMutant(systemNameOf(options), parseOption("mutant", bug, "--mutant")),
    ),
    seeds: (axes.seed ?? []).flatMap((range) => parseSeeds(range)),
  });
  // This call only validates the option, so that --dry-run rejects a wrong value too.
  if (options.parallel !== undefined) parallelFrom(options.parallel);

  if (options.dryRun === true) return printRuns({ plans: [planFieldsOf(options)], cells }, options, terminal);
  if (isSingleRun(flags)) return performSingleRun(options, terminal);

  // This run is prepared only to find the campaign's name. It has no faults, because each cell may choose its own.
  const prepared = await prepareRun(
    requestFrom({ ...withoutCanary, nemesis: "none" }),
    clusterSettingsFrom(withoutCanary),
  );
  return openAndPerformBatch(
    () => beginCampaign(withoutCanary, campaignOfOptions(options, cells, prepared), terminal),
    terminal,
  );
}

/**
 * Calls `open` to open a session on a campaign or a hunt, and performs that session. Until it ends, uncaught errors of
 * the user's modules are ignored.
 */
export async function openAndPerformBatch(open: () => Promise<BatchSession>, terminal: Terminal): Promise<ExitCode> {
  // This process loads the user's module only to plan the runs. Each run loads the module again and reports its errors
  // itself, so an error here must not end the whole campaign.
  const stopIgnoring = onModuleError(() => undefined);
  try {
    return await performBatch(await open(), terminal);
  } finally {
    stopIgnoring();
  }
}

/** With any of these options, even a single run is made as a campaign, which has a folder and a summary. */
const campaignOnlyOptions = ["parallel", "budget", "shard", "events", "name"] as const;

/** Applies `--on` to a campaign file, and refuses options that conflict with the file. */
export function withCommandLineOptions(campaign: Campaign, options: CampaignOptions): Campaign {
  const hint = "put these values into the campaign file, or run the campaign without a file";
  const [axis] = Object.keys(splitAxes(options).axes);
  if (axis !== undefined)
    throw new UsageError(`several values of --${axis} cannot be combined with a campaign file`, hint);
  if (options.plan !== undefined) throw new UsageError("--plan cannot be combined with a campaign file", hint);

  const { on } = options;
  if (typeof on !== "string") return campaign;
  // Cells that differed only in `on` become equal, so the map keeps only one of them.
  const cells = new Map(campaign.cells.map((cell) => [JSON.stringify({ ...cell, on }), { ...cell, on }]));
  return { ...campaign, cells: [...cells.values()] };
}

/** Carries out --dry-run: validates the runs, and lists those of this shard. */
async function printRuns(
  { plans, cells }: Pick<Campaign, "plans" | "cells">,
  options: CampaignOptions,
  terminal: Terminal,
) {
  const { canary: _, ...withoutCanary } = options;
  await prepareAll(withoutCanary, { plans, cells });

  const indexes = runsOfShard({ plans, cells, words: runOptionsOf(options) }, parseShard(options.shard, cells.length));
  return listRuns(cells, indexes, terminal);
}

/** Carries out --dry-run for a stored campaign: validates it, and lists the runs that a resume would make. */
async function printOpenRuns(options: CampaignOptions, path: string, terminal: Terminal): Promise<ExitCode> {
  const { work, record } = await reopenCampaign(options, path);
  return listRuns(work.cells, openRuns(record), terminal);
}

function listRuns(cells: readonly Cell[], indexes: Iterable<number>, terminal: Terminal): ExitCode {
  const runs: Cell[] = [];
  for (const index of indexes) {
    const cell = cells[index];
    if (cell === undefined) continue;
    runs.push(cell);
    terminal.out(`${String(index + 1).padStart(4)} ${cellTitle(cell)}`);
  }

  terminal.out(plural(runs.length, "run"));
  terminal.document({ runs });
  return exitCodes.valid;
}

/** The name of the system that the options or their plan file choose. */
const systemNameOf = (options: CampaignOptions): string => sourceOf(givenOptions(requestFrom(options))).name;

async function performSingleRun(options: CampaignOptions, terminal: Terminal): Promise<ExitCode> {
  const prepared = await prepareRun(requestFrom(options), clusterSettingsFrom(options));
  const { plan } = prepared;
  terminal.err(
    `campaign "${plan.name}" on ${plan.on}: ${plural(plan.nodes, "node")} in groups of ${plan.replication}, ` +
      `${plan.time_limit_ms / 1000} s of ${plan.workload.name} under ${plural(faultsOf(plan.nemesis).length, "fault")}, seed ${plan.seed}`,
  );
  return runAndPrint({ ...prepared, freezeForMs: freezeForMs(options, plan) }, options, terminal);
}

/** The content of the file of --plan, or an empty plan without that option. */
const planFieldsOf = ({ plan }: CampaignOptions) => (plan === undefined ? {} : readPlanFields(plan));

/** Builds a campaign from the options, with `--plan` as its only plan. */
function campaignOfOptions(options: CampaignOptions, cells: readonly Cell[], prepared: PreparedRun): Campaign {
  return {
    name: prepared.plan.name,
    plans: [planFieldsOf(options)],
    // `entry` is the index of the cell's plan in `plans`.
    cells: cells.map((cell) => ({ ...cell, entry: 0 })),
    canary: options.canary === true,
    parallel: null,
    timeMs: null,
  };
}

/** The distinct requests for runs in a campaign. Runs that differ only in their seeds share one. */
export const requestsFrom = (options: CampaignOptions, campaign: Pick<Campaign, "plans" | "cells">) =>
  requestsOf(campaign, optionsFrom(options)).map((request) => withSystemIfRequired(request, options));

/** The first run that could be prepared. `build` lists the builds of all runs, so that a resume can detect a change. */
type PreparedRuns = PreparedRun & { readonly plans: readonly Plan[]; readonly build: string | null };

/** Validates every combination, ignoring seeds, before the first run starts. */
async function prepareAll(
  options: CampaignOptions,
  campaign: Pick<Campaign, "plans" | "cells">,
): Promise<PreparedRuns> {
  const plans: PreparedRun["plan"][] = [];
  let first: PreparedRun | null = null;
  let moduleError: ModuleError | null = null;

  for (const request of requestsFrom(options, campaign)) {
    try {
      const prepared = await prepareRun(request, clusterSettingsFrom(options));
      // The result is not needed here. The call throws if --freeze-for or --on-violation freeze does not fit the plan.
      freezeForMs(options, prepared.plan);
      first ??= prepared;
      plans.push(prepared.plan);
    } catch (error) {
      // If a module fails to load, its runs will report that when they start. So the campaign is refused only if no run
      // at all can be prepared.
      if (!(error instanceof ModuleError)) throw error;
      moduleError ??= error;
    }
  }

  if (first === null) throw moduleError ?? new UsageError("the campaign has no runs");
  return { ...first, plans, build: (await codeUnderTest(plans)).id };
}

/** Creates the folder of a new campaign, and opens a session on it. */
async function beginCampaign(options: CampaignOptions, campaign: Campaign, terminal: Terminal): Promise<BatchSession> {
  const prepared = await prepareAll(options, campaign);
  const { name, plans, cells } = campaign;
  const shard = parseShard(options.shard, cells.length);
  const canaries = campaign.canary ? campaignSelfTest().runsFor(cells, prepared) : null;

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

  const timeMs = budgetOf(options) ?? campaign.timeMs;
  const folder = BatchFolder.begin(
    options.results,
    {
      work,
      shard,
      // The order in which the runs are dealt to the shards. Dealing the slowest first gives each about equal work.
      deal: shard === null ? null : slowFirst({ ...work, cells }),
      // --budget is stored only for a job, whose workers must share one deadline. For any other campaign it limits just
      // this session, so that a --resume without --budget finishes the campaign.
      time_ms: options.job === undefined ? campaign.timeMs : timeMs,
      parallel: options.parallel === undefined ? campaign.parallel : parallelFrom(options.parallel),
    },
    options.job ?? null,
  );

  // The budget of a job counts from the creation of its folder, which another worker may have made long ago.
  const leftMs = (timeMs ?? Infinity) - (options.job === undefined ? 0 : folder.ageMs);
  return sessionOf(options, new BatchRecord(folder, shard), { work, prepared, leftMs }, terminal);
}

const budgetOf = ({ budget }: CampaignOptions): number | null =>
  budget === undefined ? null : parseDuration(budget, "--budget");

/** Reads a stored campaign and prepares its runs, but writes nothing. Throws UsageError, also if its system has changed. */
async function reopenCampaign(options: CampaignOptions, path: string) {
  const { folder, work } = folderToResume(options.results, path, "campaign");
  const record = new BatchRecord(folder);

  // `words` are the options of the runs as the user typed them. `work.runs` is the number of ordinary cells, and the
  // cells that follow them are those of the canaries.
  const prepared = await prepareAll(
    { ...work.words, results: options.results },
    { ...work, cells: work.cells.slice(0, work.runs) },
  );

  assertSameBuild(folder.header, prepared.build);
  return { work, record, prepared };
}

/** Opens a stored campaign for more runs. Throws UsageError, also if its system has changed. */
export async function resumeCampaign(
  options: CampaignOptions,
  path: string,
  terminal: Terminal,
): Promise<BatchSession> {
  const { work, record, prepared } = await reopenCampaign(options, path);
  const { header } = record;
  // The stored time limit of a job applies only to its workers, and not to a person who resumes it later.
  const leftMs = isJob(header)
    ? (budgetOf(options) ?? Infinity)
    : (budgetOf(options) ?? header.time_ms ?? Infinity) - record.tally.spent.elapsedMs;
  return sessionOf(options, record, { work, prepared, leftMs }, terminal);
}

/** What a session needs to know of its runs. */
interface Runs {
  /** The plans, the typed options (`words`) and the cells of the runs. */
  readonly work: Pick<CampaignWork, "plans" | "words" | "cells">;
  /** The backend and the plan of the first run, which stands for all, and the `plans` of all if they may differ. */
  readonly prepared: Pick<PreparedRun, "on" | "plan"> & { readonly plans?: readonly Plan[] };
  /** How much longer new runs may start. */
  readonly leftMs: number;
}

/** Sets up a session: how a run is started, and how many run at a time. */
export async function sessionOf(
  options: CampaignOptions,
  record: BatchRecord,
  { work, prepared, leftMs }: Runs,
  { err: note }: Terminal,
): Promise<BatchSession> {
  // Warn about limits of the backend, and about what killed runs have left behind on this machine.
  for (const text of [...(prepared.on.notes ?? []), ...(await leftoverNotes(prepared.on))]) note(text);

  const plans = prepared.plans ?? [prepared.plan];
  record.isSetUp({
    backends: [...new Set(plans.map(({ on }) => on))],
    // A hunt draws the workloads and the faults of each run.
    ...(record.header.work.kind === "campaign" && {
      workload: sharedAmong(plans.map(({ workload }) => workload.name)),
      nemesis: sharedAmong(plans.map(({ nemesis }) => nemesis.name)),
    }),
  });

  const askedParallel = options.parallel === undefined ? record.header.parallel : parallelFrom(options.parallel);
  const fixedParallel = await fixedRunsAtOnce(plans, askedParallel, note);
  const isSimulated = work.cells.every(({ on }) => (on ?? prepared.plan.on) === "simulation");
  // Without a fixed number, Minos starts a run whenever the machine has the resources that such a run needs.
  const automatic =
    record.header.work.kind === "hunt"
      ? roomOfMachine(record.folder.directory)
      : new AdaptiveParallel(isSimulated ? resourcesOfSimulation : resourcesOfRealRun(prepared.plan, prepared.on));
  const executable = process.argv[1] ?? "";

  return {
    record,
    executable,
    code: await codeUnderTest([prepared.plan]),
    runner: campaignRunner(work, { record, executable, note }),
    workers: fixedParallel ?? automatic,
    eventsTo: options.events,
    file: sourceOf(prepared.plan).file ?? null,
    untilMs: performance.now() + leftMs,
  };
}

const sharedAmong = (names: readonly string[]): string | undefined =>
  new Set(names).size === 1 ? names[0] : undefined;

/** Parses --parallel; null means auto. */
function parallelFrom(text: string): number | null {
  if (text === "auto") return null;
  const max = Math.max(8, cpus().length * 2);
  if (!/^\d+$/.test(text) || Number(text) < 1 || Number(text) > max)
    throw new UsageError(`--parallel: "${text}" is neither auto nor a number from 1 to ${max}`);
  return Number(text);
}

/** The options of the campaign itself, which its runs do not get. */
// prettier-ignore
const optionsOfCampaign = [
  "parallel", "budget", "shard", "job", "resume", "events", "name", "json", "junit", "sarif", "plan", "results",
  "context",
];

/** The options that are passed on to each run, as the user typed them. A campaign stores them as its `words`. */
export function runOptionsOf(options: object): Readonly<Record<string, string>> {
  const passedOn: Record<string, string> = {};
  for (const [name, value] of Object.entries(options))
    if (typeof value === "string" && !optionsOfCampaign.includes(name)) passedOn[name] = value;
  return passedOn;
}
