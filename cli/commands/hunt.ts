// minos hunt: searches many short runs for a bug, without any hint from the user. Each run has its own seed, from which
// its size, workload and faults are drawn. What the user fixes for all runs is called the hunt's load.
//
// The search itself depends on the hunt's mode: an extension may take the hunt, as the simulation does for a system that
// it can run. Any other system gets real runs (hunt-real.ts). Like a campaign, a hunt records its results in a folder
// (hunt-folder.ts), so it can be resumed, or split into parts (shards) for several machines.
import { Option, type Command } from "commander";
import { recordWorkerError } from "../../campaign/index.js";
import { UsageError } from "../../common/index.js";
import { quoted } from "../../run/index.js";
import type { Session } from "../cli.js";
import { modesWithCommands, type HuntOfMode } from "../extension.js";
import { labelled } from "../labelled.js";
import { addClusterOptions, flagOf, joinRepeated, refuseUnusedClusterOptions } from "../run-options.js";
import { durationOption, jobOption, largestSeed, numberOption, resultsOption } from "../options.js";
import { addResultOptions } from "../result-files.js";
import type { Terminal } from "../terminal.js";
import { realHunt, optionsForRealNodes } from "./hunt-real.js";

/** The parsed options. `budget` and `shrinkBudget` are in milliseconds. */
export interface HuntFlags {
  readonly on?: string;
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

/** A resumed hunt takes these options from its folder, so they cannot be given together with --resume. */
// prettier-ignore
const fixedAtStart = [
  "seed", "runs", "timeLimit", "rate", "system", "program", "nodes", "concurrency", "keys", "nemesis", "set",
  "workload", "consistency", "mutant", "keepGoing", "shard", "job", "toxiproxy", "baseImage",
];

/** The help for the options of `minos run` that have other defaults in a hunt. */
const helpInHunt: Readonly<Record<string, string>> = {
  on: "Where the nodes run: simulation, local or docker. (default: simulation if the system can be simulated, otherwise as for `minos run`)",
  speed:
    "Make the system run this many times as fast, with shorter time-outs or a faster clock. (default: 1, or a higher speed if at most three clusters may run at a time)",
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
        "How long to search (default: 10m, simulated 60s). With --shard, there is no limit by default. A run that is stuck is ended before a further tenth of this time has passed.",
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
      "A name from `minos systems`, or a module's path. (default: that of minos.yaml, or outside a project the included store)",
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
      "Test a copy of the included store that has a deliberate bug, such as M14. See docs/simulation.md#mutants.",
    )
    .addOption(
      durationOption(
        "--shrink-budget <duration>",
        "How long Minos may go on reducing failed runs after the search has ended. On real nodes, it also does that during the search. (default: 30s in simulation, and no further time on real nodes or with --keep-going)",
      ),
    )
    .addOption(flagOf("known_bugs").conflicts("resume"))
    .option("--keep-going", "Look for further bugs after the first. (default: only on real nodes)")
    .option("--no-keep-going", "End the hunt at its first bug. On real nodes, Minos first confirms that find.")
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
      if (flags.dryRun) return printDryHunt(flags, command.parent?.args ?? [], session.terminal);

      try {
        assertShardFits(flags);
        const hunt = await huntFor(flags);
        refuseUnusedClusterOptions(command, [hunt === realHunt ? (flags.on ?? "auto") : "simulation"]);
        session.exitCode = await hunt.perform(flags, session.terminal);
      } catch (error) {
        // With --job, the error is also left in the job's folder, where `minos merge` finds it.
        throw recordWorkerError(flags, { kind: "hunt", name: "" }, error);
      }
    });

  for (const option of optionsOfRealRuns)
    command.addOption(Object.assign(option, { description: helpInHunt[option.name()] ?? option.description }));
  addResultOptions(addClusterOptions(command), session.terminal);
}

/** The hunt of the first mode that takes these options. Rejects if that needs a system which cannot be loaded. */
export async function huntFor(flags: HuntFlags): Promise<HuntOfMode> {
  for (const mode of modesWithCommands()) {
    const hunt = await mode.loadHunt();
    if (await hunt.takes(flags)) return hunt;
  }
  return realHunt;
}

/** `args` are those of the command line, from the name of the command on. */
async function printDryHunt(flags: HuntFlags, args: readonly string[], terminal: Terminal): Promise<void> {
  const hunt = await huntFor(flags);
  const { lines, document } = await hunt.dryRun(flags);
  for (const line of lines) terminal.out(line);
  terminal.out(labelled("next", ["minos", ...args.filter((arg) => arg !== "--dry-run").map(quoted)].join(" ")));
  terminal.document(document);
}

/** Throws UsageError if the options for a hunt on many machines are incomplete. */
function assertShardFits(flags: HuntFlags): void {
  const { seed, runs = null, job = null } = flags;
  if (flags.shard !== undefined && (seed === undefined || runs === null))
    throw new UsageError("--shard needs --seed and --runs, so that all shards share the same seeds");
  if (job !== null && flags.shard === undefined)
    throw new UsageError(
      "--job works only together with --shard",
      "add --shard I/N, such as --shard 1/4 (docs/hunt.md#use-many-machines)",
    );
}
