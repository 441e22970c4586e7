// minos hunt: searches many short runs for a bug, without any hint from the user. Each run has its own seed, from which
// its size, workload and faults are drawn. What the user fixes for all runs is called the hunt's load.
//
// If the system can be simulated, the runs are simulated in threads, and the first violation is shrunk into a replay
// file (hunt-case.ts). Any other system gets real runs (hunt-real.ts). Like a campaign, a hunt records its results in a
// folder, so it can be resumed, or split into parts (shards) for several machines.
import { availableParallelism } from "node:os";
import { Option, type Command } from "commander";
import {
  BatchFolder,
  BatchRecord,
  assertSameBuild,
  folderToResume,
  labelOf,
  parseShard,
  recordWorkerError,
  type HuntWork,
  type Summary,
} from "../../campaign/index.js";
import { withWatchdog, type TryRun } from "../../extensions/simulation/hunt/guard.js";
import { assertRepeatable, fittedLoad, huntOf, huntRunner, argsOfLoad } from "../../extensions/simulation/hunt/hunt.js";
import { givenOptions, huntsInSimulation, sourceOf } from "../../plan/index.js";
import { UsageError, parseDuration } from "../../common/index.js";
import type { ExitCode } from "../../run/index.js";
import type { Session } from "../cli.js";
import { addClusterOptions, flagOf, optionsFrom, joinRepeated } from "../run-options.js";
import { durationOption, jobOption, largestSeed, numberOption, resultsOption } from "../options.js";
import { performBatch } from "../perform-batch.js";
import { addResultOptions } from "../result-files.js";
import type { Terminal } from "../terminal.js";
import { keepSuspect, shrinkAndKeep } from "../../extensions/simulation/hunt/hunt-case.js";
import { beginRealHunt, performRealHunt, optionsForRealNodes, prepareRealHunt, printChoices } from "./hunt-real.js";

/** The parsed options. `budget` and `shrinkBudget` are in milliseconds. */
export interface HuntFlags {
  readonly seed?: number;
  readonly runs?: number;
  readonly budget?: number;
  readonly timeLimit?: string;
  readonly rate?: number;
  readonly parallel?: number;
  readonly mutant?: string;
  readonly system?: string;
  readonly program?: string;
  readonly nodes?: string;
  readonly concurrency?: string;
  readonly keys?: string;
  readonly nemesis?: string;
  readonly set?: string;
  readonly workload?: string;
  readonly consistency?: string;
  readonly shrinkBudget?: number;
  readonly knownBugs?: string;
  readonly keepGoing?: boolean;
  readonly shard?: string;
  readonly job?: string;
  readonly resume?: string;
  readonly dryRun?: true;
  readonly results: string;
}

const defaultSimulatedSearchMs = 60_000;
const defaultRealSearchMs = 600_000;
const defaultShrinkMs = 30_000;

/** A resumed hunt takes these options from its folder, so they cannot be given together with --resume. */
// prettier-ignore
const fixedAtStart = [
  "seed", "runs", "timeLimit", "rate", "system", "program", "nodes", "concurrency", "keys", "nemesis", "set",
  "workload", "consistency", "mutant", "keepGoing", "shard", "job",
];

/** The help for the options of `minos run` that have other defaults in a hunt. */
const helpInHunt: Readonly<Record<string, string>> = {
  on: "Where the nodes run: simulation, local or docker. (default: simulation if the system can be simulated, otherwise as for `minos run`)",
  speed:
    "Make the system run this many times as fast, with shorter time-outs or a faster clock. (default: the highest speed that is safe and that this machine keeps up with)",
};

export function registerHunt(command: Command, session: Session): void {
  const optionsOfRealRuns = optionsForRealNodes.map((name) =>
    flagOf(name).helpGroup("For real nodes:").conflicts("resume"),
  );
  command
    .description(
      "Search for bugs without saying where to look. Minos makes many short runs with different faults, workloads and cluster sizes, and reports each failure.\n\nA system that can be simulated runs in virtual time. Any other system runs on real nodes, which are local processes or containers. See docs/hunt.md.",
    )
    .addOption(
      numberOption("--seed <n>", "The seed of the first run. (default: a random seed, which Minos prints)", [
        0,
        largestSeed,
      ]),
    )
    .addOption(numberOption("--runs <n>", "End the search after this many runs.", [1]))
    .addOption(
      durationOption(
        "--budget <duration>",
        "How long to search. A run that is stuck is ended before a further tenth of this time has passed. (default: 10m on real nodes, 60s in simulation, and no limit with --shard)",
      ),
    )
    .option(
      "--time-limit <duration>",
      "How long the clients send requests in each run. (default: 20s to 3m on real nodes, 10s in simulation, and random with --program)",
    )
    .addOption(
      numberOption(
        "--rate <n>",
        "The mean number of operations per second. (default: the system's own rate on real nodes, 50 in simulation, and random with --program)",
        [1, 100_000],
      ),
    )
    .addOption(
      numberOption(
        "--parallel <n>",
        "The number of runs at a time. (default: as many as the machine can take)",
        [1, 256],
      ),
    )
    .option(
      "--system <name>",
      "A name from `minos systems`, or a module's path. (default: store, the key-value store that comes with Minos)",
    )
    .addOption(
      new Option(
        "--program <file>",
        "A Maelstrom node in JavaScript or TypeScript. Minos tests it in place of a system. See docs/maelstrom.md.",
      ).conflicts(["system", "mutant"]),
    )
    .option("--nodes <n>", "The number of nodes, on real nodes or with --program. (default: several sizes in turn)")
    .option("--concurrency <n>", "The number of clients, on real nodes or with --program. 2n means two for each node.")
    .option(
      "--keys <n>",
      "The number of keys that the clients use, on real nodes or with --program. (default: random with --program)",
    )
    .option(
      "--nemesis <faults>",
      "The faults of every run, on real nodes or with --program. (default: all faults that the system supports)",
    )
    .option(
      "--set <name=value>",
      "A setting of the system that all runs share. In simulation, each run chooses the other settings at random.",
      joinRepeated,
    )
    .option(
      "-w, --workload <names>",
      "What the clients do, such as register. By default, a hunt on real nodes tries all workloads that fit the system. A simulated hunt takes the workload of the system or the mutant, or else register. With --program, the default is lin-kv.",
    )
    .option(
      "--consistency <model>",
      "The consistency model or isolation level that the system promises, as for `minos run`.",
    )
    .option(
      "--mutant <id>",
      "Test a copy of the included store that has a deliberate bug, such as M14. See docs/mutants.md.",
    )
    .addOption(
      durationOption(
        "--shrink-budget <duration>",
        "How long Minos tries to reduce a failed run to fewer faults and operations. (default: 30s in simulation, and not at all on real nodes)",
      ),
    )
    .addOption(flagOf("known_bugs").conflicts("resume"))
    .option(
      "--keep-going",
      "Continue a simulated hunt after its first violation. A hunt on real nodes always continues.",
    )
    .option(
      "--shard <i/n>",
      "Divide the runs into n parts, and run only part i, as in 2/8. This needs --seed and --runs. `minos merge` joins the results of the parts.",
    )
    .addOption(jobOption())
    .addOption(
      new Option(
        "--resume <folder>",
        "Continue the hunt in this folder. Write `latest` for the most recent hunt, and add --budget to give it more time.",
      ).conflicts(fixedAtStart),
    )
    .addOption(
      new Option(
        "--dry-run",
        "Check the options and the client, but make no run. For real nodes, Minos prints their roles, and the workloads and faults that it would try.",
      ).conflicts(["resume", "junit", "sarif"]),
    )
    .addOption(resultsOption())
    .action(async (flags: HuntFlags) => {
      if (flags.dryRun) return printDryHunt(flags, session.terminal);

      try {
        // `tryRun` makes a run in a worker thread, which is stopped if the user's program loops forever.
        session.exitCode = await withWatchdog((tryRun) => performHunt(flags, tryRun, session.terminal));
      } catch (error) {
        // With --job, the error is also left in the job's folder, where `minos merge` finds it.
        throw recordWorkerError(flags, { kind: "hunt", name: "" }, error);
      }
    });

  for (const option of optionsOfRealRuns)
    command.addOption(Object.assign(option, { description: helpInHunt[option.name()] ?? option.description }));
  addResultOptions(addClusterOptions(command), session.terminal);
}

async function printDryHunt(flags: HuntFlags, terminal: Terminal): Promise<void> {
  const isSimulated = await huntsInSimulation({ ...flags, settings: flags.set });
  if (!isSimulated) return printChoices((await beginRealHunt(flags)).hunt, terminal);

  const { seed = 0 } = flags;
  const hunt = await huntOf({ load: loadOf(flags), first_seed: seed });
  const { name } = hunt.planOf(seed).workload;
  terminal.out(`The hunt would simulate the workload ${name}, with other faults in each run.`);
  terminal.document({ simulated: true, workloads: [name] });
}

async function performHunt(flags: HuntFlags, tryRun: TryRun, terminal: Terminal): Promise<ExitCode> {
  const { record, work, hunt, leftMs } = await (flags.resume === undefined
    ? beginHunt(flags, tryRun)
    : resumeHunt(flags, flags.resume));
  const { settings } = work.load;
  terminal.err(`hunting from seed ${work.first_seed}${settings === undefined ? "" : `, with ${settings}`}`);
  // Only a hunt on real nodes has the field `choices`, so it tells the two kinds of hunts apart.
  if ("choices" in hunt) return performRealHunt(flags, { record, work, hunt, leftMs }, terminal);

  // The summary numbers the runs from 1, and run 1 has the first seed, run 2 the next one, and so on.
  const planOfRun = (run: number) => hunt.planOf(work.first_seed + run - 1);
  const keepFirstFailures = async ({ results, suspects }: Summary): Promise<object> => {
    for (const { cause, runs } of suspects.groups) {
      const [firstRun = 1] = runs;
      const plan = planOfRun(firstRun);
      await keepSuspect({ cause, plan, system: hunt.system, resultsFolder: flags.results }, terminal);
    }

    const found = results.find((row) => labelOf(row) === "violation");
    if (found === undefined) return { replay: null };
    const plan = planOfRun(found.run);
    const options = {
      tryRun,
      load: { ...work.load, knownBugs: undefined },
      resultsFolder: flags.results,
      limitMs: work.keep_going ? 0 : (flags.shrinkBudget ?? defaultShrinkMs),
    };
    return { replay: await shrinkAndKeep({ plan, system: hunt.system, ...options }, terminal) };
  };

  const untilMs = performance.now() + leftMs;
  const workers = flags.parallel ?? availableParallelism();
  return performBatch({ record, runner: huntRunner(work, hunt), workers, untilMs, after: keepFirstFailures }, terminal);
}

/** The load of a simulated hunt: what the options fix for all its runs. Throws UsageError. */
export function loadOf(flags: HuntFlags): HuntWork["load"] {
  const realOnly = optionsForRealNodes
    .map(flagOf)
    .find((option) => option.name() !== "on" && option.attributeName() in flags);
  if (realOnly !== undefined)
    throw new UsageError(
      `${realOnly.long} works only in a hunt on real nodes, and this hunt is simulated`,
      "add --on local to hunt on real nodes, or leave the option out",
    );

  // `drawsLoad` is set for a Maelstrom program, whose hunt draws the numbers of nodes, clients and keys for each run.
  const { drawsLoad, options } = sourceOf(flags);
  const { system = "store", mutant, set, nodes, concurrency, keys, nemesis, timeLimit } = flags;
  if (!drawsLoad && (nodes ?? concurrency ?? keys ?? nemesis) !== undefined)
    throw new UsageError(
      "in a simulated hunt, --nodes, --concurrency, --keys and --nemesis work only together with --program",
      "leave them out, so that each run chooses its own values, or add --on local to hunt on real nodes",
    );

  const parsed = givenOptions({
    flags: { ...optionsFrom({ mutant, set, nodes, concurrency, keys, nemesis }), system },
    file: null,
  });
  // Maelstrom's tutorials give --time-limit in seconds without a unit, so that is accepted for programs.
  const duration = drawsLoad ? timeLimit?.replace(/^[\d.]+$/, "$&s") : timeLimit;

  return {
    system,
    timeLimitMs: duration === undefined ? undefined : parseDuration(duration, "--time-limit"),
    ratePerS: flags.rate,
    workload: flags.workload,
    consistency: flags.consistency,
    settings: parsed.settings,
    knownBugs: flags.knownBugs,
    ...options,
    nodes: parsed.nodes,
    concurrency: parsed.concurrency,
    keys: parsed.keys,
    nemesis: parsed.nemesis,
  };
}

/**
 * Prepares a new simulated hunt, and checks that its first run is deterministic. If a Maelstrom program is slow to
 * start serving, `fittedLoad` adapts the settings to that, and the hunt is prepared again with them.
 */
async function beginSimulated(flags: HuntFlags, firstSeed: number, tryRun: TryRun) {
  const requested = loadOf(flags);
  const unfitted = await huntOf({ load: requested, first_seed: firstSeed });
  await assertRepeatable(unfitted.planOf(firstSeed), tryRun);
  const load = await fittedLoad(requested, unfitted.system, tryRun);
  const hunt = load === requested ? unfitted : await huntOf({ load, first_seed: firstSeed });
  return { hunt, load, load_words: argsOfLoad(load, "store"), build: hunt.system.buildHash };
}

/** Prepares a new hunt, and creates its folder. `tryRun` makes a run in a thread that is stopped if it hangs. */
async function beginHunt(flags: HuntFlags, tryRun: TryRun) {
  const { seed, runs = null, job = null } = flags;
  if (flags.shard !== undefined && (seed === undefined || runs === null))
    throw new UsageError("--shard needs --seed and --runs, so that all shards share the same seeds");
  if (job !== null && flags.shard === undefined)
    throw new UsageError(
      "--job works only together with --shard",
      "add --shard I/N, such as --shard 1/4 (docs/campaigns.md#use-many-machines)",
    );

  const shard = parseShard(flags.shard, runs ?? 0);
  const firstSeed = seed ?? Math.floor(Math.random() * 2 ** 31);
  const isSimulated = await huntsInSimulation({ ...flags, settings: flags.set });
  const { hunt, ...aboutRuns } = await (isSimulated ? beginSimulated(flags, firstSeed, tryRun) : beginRealHunt(flags));

  const work: HuntWork = {
    kind: "hunt",
    name: "hunt",
    runs,
    first_seed: firstSeed,
    keep_going: !isSimulated || flags.keepGoing === true,
    // A valid run with fewer operations or faults than this counts as inconclusive.
    least: { completed: 0, faults: flags.nemesis === "none" ? 0 : 1 },
    ...aboutRuns,
  };

  // A shard that ended early would leave a gap in the seeds, so it has no time limit by default.
  const defaultSearchMs = isSimulated ? defaultSimulatedSearchMs : defaultRealSearchMs;
  const searchMs = flags.budget ?? (shard === null ? defaultSearchMs : null);
  const folder = BatchFolder.begin(flags.results, { work, shard, deal: null, time_ms: searchMs, parallel: null }, job);
  return { record: new BatchRecord(folder, shard), work, hunt, leftMs: (searchMs ?? Infinity) - folder.ageMs };
}

async function resumeHunt(flags: HuntFlags, path: string) {
  const { folder, work } = folderToResume(flags.results, path, "hunt");
  const record = new BatchRecord(folder);
  // Only a hunt on real nodes stores the typed options of its runs (`words`).
  const hunt = await (work.words === undefined ? huntOf(work) : prepareRealHunt(work.words));
  assertSameBuild(folder.header, "choices" in hunt ? hunt.build : hunt.system.buildHash);

  // The stored time limit of a shard applies only to its worker. A person who resumes it wants all its seeds to be run.
  const limitMs = folder.header.shards === null ? folder.header.time_ms : null;
  return { record, work, hunt, leftMs: flags.budget ?? (limitMs ?? Infinity) - record.tally.spent.elapsedMs };
}
