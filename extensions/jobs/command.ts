// minos jobs: prints what Kubernetes, Docker Swarm or GitHub Actions (the engine) needs to spread a campaign or a hunt
// over many machines.
//
// Such a job is split into shards. The engine starts workers, each of which runs `minos campaign` or `minos hunt` on
// one shard, and `minos merge` joins their results. This command starts nothing. But it checks the workers' arguments,
// so that a mistake shows here and not on a hundred machines.
import { Argument, type Command } from "commander";
import { UnsupportedFault } from "../../cluster/index.js";
import { engineNames, jobOf, textFor, type EngineName, type JobRequest } from "./engines.js";
import { readCampaign, realHuntOf } from "../../campaign/index.js";
import {
  givenOptions,
  needsOf,
  prepareRun,
  sourceOf,
  type PlanRequest,
  projectFile,
  signOfProject,
} from "../../plan/index.js";
import { UsageError } from "../../common/index.js";
import {
  durationOption,
  huntFor,
  largestSeed,
  numberOption,
  optionsFrom,
  programOf,
  realHunt,
  registerCampaign,
  registerHunt,
  requestsFrom,
  runOptionsOf,
  withCommandLineOptions,
  type Session,
} from "../../cli/index.js";

interface JobsOptions extends Pick<JobRequest, "workers" | "shards" | "image" | "cpus" | "volume"> {
  /** In milliseconds. */
  readonly budget?: number;
  /** In gigabytes. */
  readonly memory?: number;
}

export function registerJobs(command: Command, session: Session): void {
  const { terminal } = session;
  command
    .description(
      "Print a Kubernetes manifest, a Docker Swarm script or a GitHub workflow that spreads a campaign or a hunt over many machines. The runs are divided into parts, called shards. Workers run the shards, and `minos merge` joins their results. This command itself starts nothing.",
    )
    .addArgument(new Argument("<engine>", "The platform that starts the workers.").choices(engineNames))
    .argument("<file>", "A campaign file, or the word `hunt`.")
    .argument("[arguments...]", "Options for every worker, after a --. A hunt needs --seed and --runs here.")
    .addOption(numberOption("--workers <n>", "The number of workers that run at a time.", [1, 5000], 4))
    .addOption(
      numberOption(
        "--shards <n>",
        "The number of parts into which the runs are divided. (default: up to 10 per worker, or up to 3 per worker on github)",
        [1, 50_000],
      ),
    )
    .addOption(
      durationOption(
        "--budget <duration>",
        "Start no new run after this time. (default: the campaign's budget, or else 8h; on github, 4h for each shard)",
      ),
    )
    .option("--image <name>", "The container image of the workers. (default: minos)")
    .addOption(
      numberOption(
        "--cpus <n>",
        "The number of processors for each worker. (default: 2, or 1 for simulated runs)",
        [1, 256],
      ),
    )
    .addOption(
      numberOption(
        "--memory <gigabytes>",
        "The memory of each worker, in gigabytes. (default: 2 per processor)",
        [1, 4096],
      ),
    )
    .option(
      "--volume <name>",
      "The storage for the results, which all workers share. On kubernetes, name an existing PersistentVolumeClaim, or Minos makes a new one. On swarm, give a path or a volume, or Minos uses /mnt/minos.",
    )
    .action(async (engine: EngineName, file: string, args: string[], { budget, memory, ...resources }: JobsOptions) => {
      const { assertRunnable, ...work } = await workOf(session, file, args);
      const job = jobOf({ ...resources, ...work, budgetMs: budget, memoryGb: memory, engine, args });
      await assertRunnable();

      const text = textFor(engine, job);
      // `terminal.out` would rewrite each `minos` in the text to the way in which it is called on this machine, such
      // as through npx. The text is for other machines, so it is written directly.
      if (!terminal.json) terminal.output.write(text);
      terminal.document({ engine, runs: job.runs, shards: job.shards, workers: job.workers, text });
    });
}

/** Options that a worker must not get from the user, each with the reason. */
const reserved: Readonly<Record<string, string>> = {
  "--job": "leave it out, because the generated file gives the job its name",
  "--shard": "leave it out, because each worker gets its shard automatically; --shards sets how many there are",
  "--results": "use --volume",
  "--budget": "give it to minos jobs itself, before the --",
  "--resume": "leave it out, because a worker resumes its shard by itself",
  "--junit": "give this option to minos merge, which writes the results of the whole job",
  "--sarif": "give this option to minos merge, which writes the results of the whole job",
  "--dry-run": "leave it out, because the workers would make no runs",
};

/** Parses the arguments for the workers with the options of the command that they will run. */
function parseWorkerArguments(session: Session, name: "hunt" | "campaign", args: string[]): Command {
  for (const [flag, hint] of Object.entries(reserved))
    if (args.some((arg) => arg.split("=")[0] === flag))
      throw new UsageError(`${flag} cannot be passed to the workers`, hint);

  const register = name === "hunt" ? registerHunt : registerCampaign;
  const program = programOf(new Map([[name, register]]), session);
  const command = program.commands.find((candidate) => candidate.name() === name);
  if (command === undefined) throw new Error(`Minos has no command "${name}" for the workers to run`);

  const { operands, unknown } = command.parseOptions(args);
  const unexpected = unknown[0] ?? operands[0];
  if (unexpected !== undefined)
    throw new UsageError(
      `"${unexpected}" is not an option of minos ${name}`,
      `to list its options, run: minos ${name} --help-all`,
    );

  // Most workers have no copy of the project file, and would test the included store in place of the project.
  if (signOfProject() !== undefined && command.getOptionValue("mutant") === undefined) {
    command.setOptionValue("requireSystem", true);
    const isNamed = ["system", "program", "compose", "kubernetes"].some((flag) => command.getOptionValue(flag));
    if (name === "hunt" && !isNamed)
      throw new UsageError(
        `no system to test was given, and the workers of a job do not get ${projectFile}`,
        "name the system after --, as in: -- --system etcd",
      );
  }
  return command;
}

/** What the workers are to do (`work`), the options of their runs (`flags`), and a check that those runs can start. */
function workOf(session: Session, file: string, args: string[]) {
  if (file === "hunt") return workOfHunt(parseWorkerArguments(session, "hunt", args));
  return workOfCampaign(file, parseWorkerArguments(session, "campaign", args));
}

async function workOfCampaign(file: string, command: Command) {
  const campaign = withCommandLineOptions(await readCampaign(file), command.opts());
  const assertRunnable = async (): Promise<void> => {
    for (const request of requestsFrom(command.opts(), campaign))
      await assertWorkersCanRun(request, () => prepareRun(request));
  };
  return { work: { path: file, campaign }, flags: optionsFrom(command.opts()), assertRunnable };
}

async function workOfHunt(command: Command) {
  const options = command.opts<Record<string, unknown>>();
  const { seed, runs, system, mutant, workload, consistency, set, timeLimit, knownBugs } = options;
  if (typeof seed !== "number" || typeof runs !== "number")
    throw new UsageError(
      "a hunt on many machines needs --seed and --runs, so that its workers can divide the seeds",
      "add: -- --seed 1 --runs 100000",
    );
  if (seed + runs - 1 > largestSeed)
    throw new UsageError(`--runs: the last seed would be above ${largestSeed}`, "lower --seed or --runs");

  // A module that cannot be loaded here may exist on the workers. Its system is then assumed to allow simulation.
  const isSimulated = (await huntFor(command.opts()).catch(() => null)) !== realHunt;
  const ofSimulation = { ...sourceOf(command.opts()).options, system, mutant, workload, consistency, set, timeLimit };
  const flags = optionsFrom(isSimulated ? { ...ofSimulation, on: "simulation", knownBugs } : runOptionsOf(options));

  const dryRun = async () => (await huntFor(command.opts())).dryRun(command.opts());
  const prepare = () => (isSimulated ? dryRun() : realHuntOf(flags));
  return { work: { seeds: runs }, flags, assertRunnable: () => assertWorkersCanRun({ flags, file: null }, prepare) };
}

/**
 * Calls `prepare`, and throws its UsageError if every worker would get that error too. An error is ignored if it may be
 * due to this machine, because the workers can have files and abilities that this machine lacks.
 */
async function assertWorkersCanRun(request: PlanRequest, prepare: () => Promise<unknown>): Promise<void> {
  const [prepared] = await Promise.allSettled([prepare()]);
  const error: unknown = prepared.status === "rejected" ? prepared.reason : null;
  if (!(error instanceof UsageError)) return;

  const options = givenOptions(request);
  // Which faults real nodes support depends on the machine. In simulation it does not.
  if (error instanceof UnsupportedFault && options.on !== "simulation") return;

  // If the system needs files of the user and cannot be loaded here, the files may exist only on the workers.
  const source = sourceOf(options);
  const needsUserFiles = source.commands.length > 0 || needsOf(options).files.length > 0;
  if (!needsUserFiles) throw error;
  const loadedSystem = await source.load().catch(() => null);
  if (loadedSystem !== null) throw error;
}
