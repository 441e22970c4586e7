// minos hunt: searches many short runs for a bug. It simulates them if it can, and then shrinks the first
// violation into a replay file. Any other system gets real runs (hunt-real.ts).
import { availableParallelism } from "node:os";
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
  labelOf,
  parseShard,
  recordWorkerError,
  withGuard,
  argsOfLoad,
  type HuntWork,
  type Summary,
  type TryRun,
} from "../../campaign/index.js";
import { givenOptions, huntsInSimulation, sourceOf } from "../../plan/index.js";
import { UsageError, parseDuration } from "../../common/index.js";
import { parseOption, type ExitCode } from "../../run/index.js";
import type { Session } from "../cli.js";
import { addClusterOptions, flagOf, optionsFrom, withEarlier } from "../run-options.js";
import { durationOption, jobOption, largestSeed, numberOption, resultsOption } from "../options.js";
import { performBatch } from "../perform-batch.js";
import { addResultOptions } from "../result-files.js";
import { addShortHelp } from "../short-help.js";
import type { Terminal } from "../terminal.js";
import { keepCase } from "./hunt-case.js";
import { beginReal, performRealHunt, realOptions, resumeReal } from "./hunt-real.js";

export interface HuntFlags {
  readonly seed?: number;
  readonly runs?: number;
  readonly searchTime?: number;
  readonly timeLimit?: string;
  readonly rate?: number;
  readonly parallel?: number;
  readonly mutant?: string;
  readonly system?: string;
  readonly program?: string;
  readonly nodeCount?: string;
  readonly concurrency?: string;
  readonly keyCount?: string;
  readonly nemesis?: string;
  readonly set?: string;
  readonly workload?: string;
  readonly consistency?: string;
  readonly shrinkTime?: number;
  readonly knownBugs?: string;
  readonly keepGoing?: boolean;
  readonly shard?: string;
  readonly job?: string;
  readonly resume?: string;
  readonly results: string;
}

/** These options of `minos run` have other defaults in a hunt. */
const helpInHunt: Readonly<Record<string, string>> = {
  on: "where the nodes run (default: in simulation if the system allows it, else as for minos run)",
  nodes: "the number of nodes (default: random)",
};

export function registerHunt(command: Command, session: Session): void {
  const ofRealRuns = realOptions.map((name) => flagOf(name).helpGroup("For real nodes:").conflicts("resume"));
  command
    .description("make short runs, each with its own workload, size and faults; simulate them if the system allows it")
    .addOption(numberOption("--seed <n>", "the first seed (default: random, and printed)", [0, largestSeed]))
    .addOption(numberOption("--runs <n>", "end the search after this many seeds", [1]))
    .addOption(
      durationOption(
        "--search-time <duration>",
        "end the search after this time (default: 10m; 60s in simulation; no limit for a shard)",
      ),
    )
    .option(
      "--time-limit <duration>",
      "how long the clients send requests in each run (default: 20s to 3m; 10s in simulation, and random for a program)",
    )
    .addOption(
      numberOption(
        "--rate <n>",
        "the mean number of operations per second (default: the system's; 50 in simulation, and random for a program)",
        [1, 100_000],
      ),
    )
    .addOption(numberOption("--parallel <n>", "the number of runs at a time (default: up to one per core)", [1, 256]))
    .option("--system <name>", "a name from `minos systems`, or a module (default: store)")
    .addOption(
      new Option(
        "--program <file>",
        "test a Maelstrom node; it must be JavaScript or TypeScript (docs/maelstrom.md)",
      ).conflicts(["system", "mutant"]),
    )
    .option("--node-count <n>", "with --program: the number of nodes (default: random)")
    .option("--concurrency <n>", "on real nodes or with --program: the number of clients; 2n means two per node")
    .option("--key-count <n>", "with --program: the number of keys in use at a time (default: random)")
    .option("--nemesis <faults>", "on real nodes or with --program: the faults of every run (default: random)")
    .option("--set <name=value>", "fix a setting of the system; in simulation, each seed draws the others", withEarlier)
    .option(
      "-w, --workload <name>",
      "what the clients do (default: random; in simulation that of the system or the mutant, else register; lin-kv for a program)",
    )
    .option("--consistency <model>", "what the system promises, as for minos run")
    .option("--mutant <id>", "test a store with a known bug (docs/mutants.md)")
    .addOption(durationOption("--shrink-time <duration>", "how long to shrink (default: 30s; none on real nodes)"))
    .addOption(flagOf("known_bugs").conflicts("resume"))
    .option("--keep-going", "simulate on after a violation; real runs always go on")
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
        "seed runs timeLimit rate system program nodeCount concurrency keyCount nemesis set workload consistency mutant keepGoing shard job".split(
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
  for (const option of ofRealRuns)
    command.addOption(Object.assign(option, { description: helpInHunt[option.name()] ?? option.description }));
  addResultOptions(addClusterOptions(command), session.terminal);
  addShortHelp(
    command,
    "system compose client program mutant on workload set seed runs search-time parallel keep-going resume",
    ["minos hunt --system etcd", "minos hunt --program node.js --workload lin-kv"],
  );
}

async function performHunt(flags: HuntFlags, tryRun: TryRun, terminal: Terminal): Promise<ExitCode> {
  const { record, work, hunt, leftMs } = await (flags.resume === undefined
    ? begin(flags, tryRun)
    : resume(flags, flags.resume));
  const { settings } = work.load;
  terminal.err(`hunting from seed ${work.first_seed}${settings === undefined ? "" : `, with ${settings}`}`);
  if ("choices" in hunt) return performRealHunt(flags, { record, work, hunt, leftMs }, terminal);
  const after = async ({ results }: Summary): Promise<object> => {
    const found = results.find((row) => labelOf(row) === "violation");
    if (found === undefined) return { replay: null };
    const plan = hunt.planOf(work.first_seed + found.run - 1);
    const how = {
      tryRun,
      load: { ...work.load, knownBugs: undefined },
      resultsFolder: flags.results,
      limitMs: work.keep_going ? 0 : (flags.shrinkTime ?? 30_000),
    };
    return { replay: await keepCase({ plan, system: hunt.system, ...how }, terminal) };
  };
  const untilMs = performance.now() + leftMs;
  const workers = flags.parallel ?? availableParallelism();
  return performBatch({ record, runner: huntRunner(work, hunt), workers, untilMs, after }, terminal);
}

/** What the options say about each run of a simulated hunt. */
export function loadOf(flags: HuntFlags): HuntWork["load"] {
  const real = realOptions.map(flagOf).find((option) => option.name() !== "on" && option.attributeName() in flags);
  if (real !== undefined) throw new UsageError(`${real.long} is for a hunt on real nodes`, "add --on local");
  const { drawsLoad, options } = sourceOf(flags);
  const { system = "store", mutant, set, nodeCount, concurrency, keyCount, nemesis, timeLimit } = flags;
  if (!drawsLoad && (nodeCount ?? concurrency ?? keyCount ?? nemesis) !== undefined)
    throw new UsageError(
      "--node-count, --concurrency, --key-count and --nemesis go with --program",
      "in simulation, each seed draws them; --on local makes real runs",
    );
  const given = givenOptions({ flags: { ...optionsFrom({ mutant, set, concurrency, nemesis }), system }, file: null });
  // The commands of Maelstrom's tutorials have bare seconds.
  const duration = drawsLoad ? timeLimit?.replace(/^[\d.]+$/, "$&s") : timeLimit;
  return {
    system,
    timeLimitMs: duration === undefined ? undefined : parseDuration(duration, "--time-limit"),
    ratePerS: flags.rate,
    workload: flags.workload,
    consistency: flags.consistency,
    settings: given.settings,
    knownBugs: flags.knownBugs,
    ...options,
    nodes: nodeCount === undefined ? undefined : parseOption("nodes", nodeCount, "--node-count"),
    concurrency: given.concurrency,
    keys: keyCount === undefined ? undefined : parseOption("keys", keyCount, "--key-count"),
    nemesis: given.nemesis,
  };
}

async function beginSimulated(flags: HuntFlags, firstSeed: number, tryRun: TryRun) {
  const asked = loadOf(flags);
  const unfitted = await huntOf({ load: asked, first_seed: firstSeed });
  await assertRepeatable(unfitted.planOf(firstSeed), tryRun);
  const load = await fittedLoad(asked, unfitted.system, tryRun);
  const hunt = load === asked ? unfitted : await huntOf({ load, first_seed: firstSeed });
  return { hunt, load, load_words: argsOfLoad(load, "store"), build: hunt.system.buildHash };
}

async function begin(flags: HuntFlags, tryRun: TryRun) {
  const { seed, runs = null, job = null } = flags;
  if (flags.shard !== undefined && (seed === undefined || runs === null))
    throw new UsageError("--shard needs --seed and --runs, so that all shards share the same seeds");
  if (job !== null && flags.shard === undefined)
    throw new UsageError("--job goes with --shard", "see docs/campaigns.md#use-many-machines");
  const shard = parseShard(flags.shard, runs ?? 0);
  const firstSeed = seed ?? Math.floor(Math.random() * 2 ** 31);
  const isSimulated = await huntsInSimulation({ ...flags, settings: flags.set });
  const { hunt, ...ofRuns } = await (isSimulated ? beginSimulated(flags, firstSeed, tryRun) : beginReal(flags));
  const work: HuntWork = {
    kind: "hunt",
    name: "hunt",
    runs,
    first_seed: firstSeed,
    keep_going: !isSimulated || flags.keepGoing === true,
    least: { completed: 0, faults: flags.nemesis === "none" ? 0 : 1 },
    ...ofRuns,
  };
  // A shard that ends early leaves a gap, so it has no limit by default.
  const searchMs = flags.searchTime ?? (shard === null ? (isSimulated ? 60_000 : 600_000) : null);
  const folder = BatchFolder.begin(flags.results, { work, shard, deal: null, time_ms: searchMs, parallel: null }, job);
  return { record: new BatchRecord(folder, shard), work, hunt, leftMs: (searchMs ?? Infinity) - folder.ageMs };
}

async function resume(flags: HuntFlags, path: string) {
  const { folder, work } = folderToResume(flags.results, path, "hunt");
  const record = new BatchRecord(folder);
  const hunt = await (work.words === undefined ? huntOf(work) : resumeReal(work.words));
  assertSameBuild(folder.header, "choices" in hunt ? hunt.build : hunt.system.buildHash);
  // The limit of a shard is for its worker. A person who resumes it wants the gap closed.
  const limitMs = folder.header.shards === null ? folder.header.time_ms : null;
  return { record, work, hunt, leftMs: flags.searchTime ?? (limitMs ?? Infinity) - record.tally.spent.elapsedMs };
}
