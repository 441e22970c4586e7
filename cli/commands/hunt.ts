// minos hunt: simulates seeds on all processors until it finds a violation or reaches a limit. It
// shrinks the failing run and writes a replay file.
import { Option, type Command } from "commander";
import {
  BatchFolder,
  BatchRecord,
  assertRepeatable,
  assertSameBuild,
  fittedLoad,
  folderToResume,
  huntOf,
  huntRunner,
  parseShard,
  recordWorkerError,
  withGuard,
  argsOfLoad,
  type HuntWork,
  type Summary,
  type TryRun,
} from "../../campaign/index.js";
import { assertSimulable, givenOptions, sourceOf } from "../../plan/index.js";
import { parseOption, UsageError, type ExitCode } from "../../run/index.js";
import { parseDuration } from "../../cluster/index.js";
import type { Session } from "../cli.js";
import { optionsFrom, withEarlier } from "../run-options.js";
import { durationOption, jobOption, largestSeed, numberOption, parallelOption, resultsOption } from "../options.js";
import { performBatch } from "../perform-batch.js";
import { addResultOptions } from "../result-files.js";
import { addShortHelp } from "../short-help.js";
import type { Terminal } from "../terminal.js";
import { keepCase } from "./hunt-case.js";

interface HuntFlags {
  readonly seed?: number;
  readonly runs?: number;
  readonly searchTime?: number;
  readonly timeLimit?: string;
  readonly rate?: number;
  readonly parallel: number;
  readonly mutant?: string;
  readonly system: string;
  readonly program?: string;
  readonly nodeCount?: string;
  readonly concurrency?: string;
  readonly keyCount?: string;
  readonly nemesis?: string;
  readonly compose?: string;
  readonly client?: string;
  readonly set?: string;
  readonly workload?: string;
  readonly isolation?: string;
  readonly shrinkTime: number;
  readonly keepGoing?: boolean;
  readonly shard?: string;
  readonly job?: string;
  readonly resume?: string;
  readonly results: string;
}

export function registerHunt(program: Command, session: Session): void {
  const command = program
    .command("hunt")
    .summary("search many simulated runs, and shrink what fails")
    .description("simulate seed after seed on all processors until a violation or a limit; write a replay file")
    .addOption(numberOption("--seed <n>", "the first seed (default: random, and printed)", [0, largestSeed]))
    .addOption(numberOption("--runs <n>", "end the search after this many seeds", [1]))
    .addOption(
      durationOption("--search-time <duration>", "end the search after this time (default: 60s; a shard has no limit)"),
    )
    .option(
      "--time-limit <duration>",
      "how long the clients send requests in each run (default: 10s; random for a program)",
    )
    .addOption(
      numberOption(
        "--rate <n>",
        "the mean number of operations per simulated second (default: 50; random for a program)",
        [1, 100_000],
      ),
    )
    .addOption(parallelOption("the number of runs at a time"))
    .option("--system <name>", "store, or the path of your system's module", "store")
    .addOption(
      new Option(
        "--program <file>",
        "test a Maelstrom node; it must be JavaScript or TypeScript (docs/maelstrom.md)",
      ).conflicts(["system", "mutant"]),
    )
    .option("--node-count <n>", "with --program: the number of nodes (default: random)")
    .option("--concurrency <n>", "with --program: the number of clients; 2n means two per node (default: random)")
    .option("--key-count <n>", "with --program: the number of keys in use at a time (default: random)")
    .option(
      "--nemesis <faults>",
      "with --program: the kinds of faults, separated by commas (default: all but power-cut)",
    )
    // Only so that the refusal can say what to use.
    .addOption(new Option("--compose <file>").hideHelp())
    .addOption(new Option("--client <command>").hideHelp())
    .option("--set <name=value>", "fix a setting of the system; each seed chooses the others at random", withEarlier)
    .option(
      "-w, --workload <name>",
      "what the clients do (default: that of the system or the mutant, else register; lin-kv for a program)",
    )
    .option("--isolation <level>", "the level that transactions must satisfy, as for minos run")
    .option("--mutant <id>", "test a store with a known bug (docs/mutants.md)")
    .addOption(durationOption("--shrink-time <duration>", "how long to shrink a failing run", "30s"))
    .option("--keep-going", "continue after a violation, and shrink nothing")
    .option(
      "--shard <i/n>",
      "run only part i of n of the seeds; needs --seed and --runs; `minos merge` joins the parts",
    )
    .addOption(jobOption())
    .addOption(
      new Option(
        "--resume <folder>",
        "resume a hunt; give its folder, or latest, and more time with --search-time",
      ).conflicts(
        "seed runs timeLimit rate system program nodeCount concurrency keyCount nemesis set workload isolation mutant keepGoing shard job".split(
          " ",
        ),
      ),
    )
    .addOption(resultsOption())
    .action(async (flags: HuntFlags) => {
      session.exitCode = await withGuard((tryRun) => performHunt(flags, tryRun, session.terminal)).catch(
        (error: unknown) => {
          throw recordWorkerError(flags, { kind: "hunt", name: "" }, error);
        },
      );
    });
  addResultOptions(command, session.terminal);
  addShortHelp(
    command,
    "system program mutant workload set seed runs search-time time-limit parallel keep-going resume",
    ["minos hunt --mutant M14", "minos hunt --program node.js --workload lin-kv"],
  );
}

async function performHunt(flags: HuntFlags, tryRun: TryRun, terminal: Terminal): Promise<ExitCode> {
  const { record, work, hunt, leftMs } = await (flags.resume === undefined
    ? begin(flags, tryRun)
    : resume(flags, flags.resume));
  const { settings } = work.load;
  terminal.err(`hunting from seed ${work.first_seed}${settings === undefined ? "" : `, with ${settings}`}`);
  const after = async ({ results }: Summary): Promise<object> => {
    const found = results.find(({ valid }) => valid === false);
    if (found === undefined) return { replay: null };
    const plan = hunt.planOf(work.first_seed + found.run - 1);
    const how = {
      tryRun,
      load: work.load,
      resultsFolder: flags.results,
      limitMs: work.keep_going ? 0 : flags.shrinkTime,
    };
    return { replay: await keepCase({ plan, system: hunt.system, ...how }, terminal) };
  };
  const untilMs = performance.now() + leftMs;
  return performBatch({ record, runner: huntRunner(work, hunt), workers: flags.parallel, untilMs, after }, terminal);
}

/** What the options say about each run of a hunt. */
export function loadOf(flags: HuntFlags): HuntWork["load"] {
  assertSimulable(flags);
  const { drawsLoad, options } = sourceOf(flags);
  const { system, mutant, set, nodeCount, concurrency, keyCount, nemesis, timeLimit } = flags;
  if (!drawsLoad && (nodeCount ?? concurrency ?? keyCount ?? nemesis) !== undefined)
    throw new UsageError(
      "--node-count, --concurrency, --key-count and --nemesis go with --program",
      "for a system, each seed draws them",
    );
  const given = givenOptions({ flags: { ...optionsFrom({ mutant, set, concurrency, nemesis }), system }, file: null });
  // The commands of Maelstrom's tutorials have bare seconds.
  const duration = drawsLoad ? timeLimit?.replace(/^[\d.]+$/, "$&s") : timeLimit;
  return {
    system,
    timeLimitMs: duration === undefined ? undefined : parseDuration(duration, "--time-limit"),
    ratePerS: flags.rate,
    workload: flags.workload,
    isolation: flags.isolation,
    settings: given.settings,
    ...options,
    nodes: nodeCount === undefined ? undefined : parseOption("nodes", nodeCount, "--node-count"),
    concurrency: given.concurrency,
    keys: keyCount === undefined ? undefined : parseOption("keys", keyCount, "--key-count"),
    nemesis: given.nemesis,
  };
}

async function begin(flags: HuntFlags, tryRun: TryRun) {
  const { seed, runs = null, job = null } = flags;
  if (flags.shard !== undefined && (seed === undefined || runs === null))
    throw new UsageError("--shard needs --seed and --runs, so that all shards share the same seeds");
  if (job !== null && flags.shard === undefined)
    throw new UsageError("--job goes with --shard", "see docs/campaigns.md#use-many-machines");
  const shard = parseShard(flags.shard, runs ?? 0);
  const asked = loadOf(flags);
  const firstSeed = seed ?? Math.floor(Math.random() * 2 ** 31);
  const unfitted = await huntOf({ load: asked, first_seed: firstSeed });
  await assertRepeatable(unfitted.planOf(firstSeed), tryRun);
  const load = await fittedLoad(asked, unfitted.system, tryRun);
  const hunt = load === asked ? unfitted : await huntOf({ load, first_seed: firstSeed });
  const work: HuntWork = {
    kind: "hunt",
    name: "hunt",
    runs,
    first_seed: firstSeed,
    keep_going: flags.keepGoing === true,
    least: { completed: 0, faults: load.nemesis === "none" ? 0 : 1 },
    load,
    load_words: argsOfLoad(load, "store"),
    build: hunt.system.buildHash,
  };
  // A shard that ends early leaves a gap, so it has no limit by default.
  const searchMs = flags.searchTime ?? (shard === null ? 60_000 : null);
  const folder = BatchFolder.begin(flags.results, { work, shard, deal: null, time_ms: searchMs, parallel: null }, job);
  return { record: new BatchRecord(folder, shard), work, hunt, leftMs: (searchMs ?? Infinity) - folder.ageMs };
}

async function resume(flags: HuntFlags, path: string) {
  const { folder, work } = folderToResume(flags.results, path, "hunt");
  const [record, hunt] = [new BatchRecord(folder), await huntOf(work)];
  assertSameBuild(folder.header, hunt.system.buildHash);
  // The limit of a shard is for its worker. A person who resumes it wants the gap closed.
  const limitMs = folder.header.shards === null ? folder.header.time_ms : null;
  return { record, work, hunt, leftMs: flags.searchTime ?? (limitMs ?? Infinity) - record.tally.spent.elapsedMs };
}
