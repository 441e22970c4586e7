// minos jobs: prints what Kubernetes, Docker Swarm or GitHub Actions needs to run a campaign or a hunt.
import { Argument, type Command } from "commander";
import { UnsupportedFault } from "../../cluster/index.js";
import {
  engineNames,
  huntOf,
  jobOf,
  readCampaign,
  realHuntOf,
  textFor,
  type EngineName,
  type JobRequest,
} from "../../campaign/index.js";
import { givenOptions, huntsInSimulation, needsOf, prepareRun, sourceOf, type PlanRequest } from "../../plan/index.js";
import { UsageError } from "../../common/index.js";
import { programOf, type Session } from "../cli.js";
import { optionsFrom } from "../run-options.js";
import { durationOption, largestSeed, numberOption } from "../options.js";
import { overridden, registerCampaign, requestsFrom, runOptionsOf } from "./campaign.js";
import { loadOf, registerHunt } from "./hunt.js";

interface JobsOptions extends Pick<JobRequest, "workers" | "shards" | "image" | "cpus" | "volume"> {
  readonly deadline?: number;
  readonly memory?: number;
}

export function registerJobs(command: Command, session: Session): void {
  const { terminal } = session;
  command
    .description("print a manifest, script or workflow that runs a campaign or a hunt on many machines")
    .addArgument(new Argument("<engine>", "what starts the workers").choices(engineNames))
    .argument("<file>", 'a campaign file, or "hunt"')
    .argument("[arguments...]", "after --: options for every worker; a hunt needs --seed and --runs")
    .addOption(numberOption("--workers <n>", "number of workers at a time", [1, 5000], 4))
    .addOption(numberOption("--shards <n>", "number of parts (default: up to 10 per worker; on github 3)", [1, 50_000]))
    .addOption(
      durationOption(
        "--deadline <duration>",
        "start no run after this time (default: the campaign's budget, else 8h; on github 4h for each shard)",
      ),
    )
    .option("--image <name>", "the image of the workers (default: minos)")
    .addOption(numberOption("--cpus <n>", "processors of a worker (default: 2; 1 for simulation)", [1, 256]))
    .addOption(numberOption("--memory <gigabytes>", "memory of a worker (default: 2 per processor)", [1, 4096]))
    .option(
      "--volume <name>",
      "the shared results folder; kubernetes: an existing claim (default: a new one); swarm: a path or a volume (default: /mnt/minos)",
    )
    .action(async (engine: EngineName, file: string, args: string[], { deadline, memory, ...own }: JobsOptions) => {
      const { assertRunnable, ...work } = await workOf(session, file, args);
      const job = jobOf({ ...own, ...work, deadlineMs: deadline, memoryGb: memory, engine, args });
      await assertRunnable();
      const text = textFor(engine, job);
      // `terminal.out` would rewrite the commands in the text for this machine.
      if (!terminal.json) terminal.output.write(text);
      terminal.document({ engine, runs: job.runs, shards: job.shards, workers: job.workers, text });
    });
}

/** Options that a worker must not get from the user, each with the reason. */
const reserved: Readonly<Record<string, string>> = {
  "--job": "the engine names the job",
  "--shard": "the engine numbers the workers; see --shards",
  "--results": "use --volume",
  "--budget": "use --deadline",
  "--search-time": "use --deadline",
  "--resume": "a worker resumes its shard by itself",
  "--junit": "give it to minos merge",
  "--sarif": "give it to minos merge",
  "--dry-run": "it would run nothing",
  "--seeds": "a campaign has them in its file, and a hunt takes --seed and --runs",
};

/** Reads the arguments for the workers with the options of their own command. */
async function workOf(session: Session, file: string, args: string[]) {
  const name = file === "hunt" ? "hunt" : "campaign";
  for (const [flag, hint] of Object.entries(reserved))
    if (args.some((arg) => arg.split("=")[0] === flag)) throw new UsageError(`${flag} is not for workers`, hint);
  const program = programOf(new Map([[name, name === "hunt" ? registerHunt : registerCampaign]]), session);
  const command = program.commands.find((one) => one.name() === name);
  if (command === undefined) throw new Error(`there is no command ${name}`);
  const { operands, unknown } = command.parseOptions(args);
  const [wrong] = [...unknown, ...operands];
  if (wrong !== undefined)
    throw new UsageError(`"${wrong}" is no option of a ${name}`, `minos ${name} --help-all lists them`);
  if (name === "campaign") {
    const campaign = overridden(await readCampaign(file), command.opts());
    const assertRunnable = async (): Promise<void> => {
      for (const request of requestsFrom(command.opts(), campaign))
        await assertWorkersCanRun(request, () => prepareRun(request));
    };
    return { work: { path: file, campaign }, flags: optionsFrom(command.opts()), assertRunnable };
  }
  const { seed, runs, system, mutant, workload, consistency, set, timeLimit } = command.opts<Record<string, unknown>>();
  if (typeof seed !== "number" || typeof runs !== "number")
    throw new UsageError("the workers of a hunt must agree on their seeds", "add: -- --seed 1 --runs 100000");
  if (seed + runs - 1 > largestSeed) throw new UsageError(`--runs: the last seed would be above ${largestSeed}`);
  // A module that only the workers have counts as one that can be simulated.
  const isSimulated = await huntsInSimulation(command.opts()).catch(() => true);
  const ofSimulation = { ...sourceOf(command.opts()).options, system, mutant, workload, consistency, set, timeLimit };
  const fixed = { on: "simulation", knownBugs: command.opts<Record<string, unknown>>()["knownBugs"] };
  const flags = optionsFrom(isSimulated ? { ...ofSimulation, ...fixed } : runOptionsOf(command.opts()));
  const prepare = () => (isSimulated ? huntOf({ load: loadOf(command.opts()), first_seed: seed }) : realHuntOf(flags));
  return { work: { seeds: runs }, flags, assertRunnable: () => assertWorkersCanRun({ flags, file: null }, prepare) };
}

/** Throws the UsageError that every worker would meet. They may have files and abilities that this machine lacks. */
async function assertWorkersCanRun(request: PlanRequest, prepare: () => Promise<unknown>): Promise<void> {
  const [prepared] = await Promise.allSettled([prepare()]);
  const error: unknown = prepared.status === "rejected" ? prepared.reason : null;
  if (!(error instanceof UsageError)) return;
  const given = givenOptions(request);
  if (error instanceof UnsupportedFault && given.on !== "simulation") return;
  const source = sourceOf(given);
  const mayLack = source.commands.length > 0 || needsOf(given).files.length > 0;
  if (!mayLack || (await source.load().catch(() => null)) !== null) throw error;
}
