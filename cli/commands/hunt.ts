// minos hunt: simulates seeds on all processors until it finds a violation or reaches a limit. It
// shrinks the failing run and writes a replay file.
import { basename, join, resolve } from "node:path";
import { Option, type Command } from "commander";
import {
  BatchFolder,
  BatchRecord,
  classesOf,
  demandSameBuild,
  folderToResume,
  huntBaseOf,
  huntPlan,
  huntRunner,
  parseShard,
  replayOf,
  rerunOfReplay,
  shrink,
  wordsOfLoad,
  type HuntBase,
  type HuntWork,
  type Summary,
} from "../../campaign/index.js";
import { givenKnobs, knownBadOf, notSimulated, simulateAndJudge, type JudgedSimulation } from "../../plan/index.js";
import {
  makeStoreFolder,
  parseDuration,
  quoted,
  UsageError,
  writeJson,
  type ExitCode,
  type Plan,
} from "../../run/index.js";
import type { Session } from "../cli.js";
import { knobsFrom, withEarlier } from "../knob-options.js";
import { durationOption, jobOption, largestSeed, numberOption, threadsOption } from "../options.js";
import { performBatch } from "../perform-batch.js";
import { addResultOptions } from "../result-files.js";
import type { Terminal } from "../terminal.js";

interface HuntWords {
  readonly seed?: number;
  readonly runs?: number;
  readonly searchTime?: number;
  readonly timeLimit?: string;
  readonly rate: number;
  readonly threads: number;
  readonly mutant?: string;
  readonly system: string;
  readonly compose?: string;
  readonly client?: string;
  readonly set?: string;
  readonly workload?: string;
  readonly isolation?: string;
  readonly shrinkTime: number;
  readonly keepGoing?: boolean;
  readonly leastCompleted: number;
  readonly leastFaults: number;
  readonly shard?: string;
  readonly job?: string;
  readonly resume?: string;
  readonly store: string;
}

export function registerHunt(program: Command, session: Session): void {
  const command = program
    .command("hunt")
    .description("simulate seed after seed on all processors until a violation or a limit; write a replay file")
    .addOption(numberOption("--seed <n>", "the first seed (default: random, and printed)", [0, largestSeed]))
    .addOption(numberOption("--runs <n>", "end the search after this many seeds", [1]))
    .addOption(
      durationOption("--search-time <duration>", "end the search after this time (default: 60s; a shard has no limit)"),
    )
    .option("--time-limit <duration>", "how long clients load the system in each run (default: 10s)")
    .addOption(numberOption("--rate <n>", "mean number of operations per simulated second", [1, 100_000], 50))
    .addOption(threadsOption("number of threads"))
    .option("--system <name>", "the system under test: store, or the path of a module that describes yours", "store")
    // Only so that the refusal can say what to use.
    .addOption(new Option("--compose <file>").hideHelp())
    .addOption(new Option("--client <command>").hideHelp())
    .option("--set <text>", "pin a setting of the system, as NAME=VALUE; each seed draws the others", withEarlier)
    .option("--workload <name>", "what the clients do (default: that of the system or the planted bug, else register)")
    .option("--isolation <level>", "the level that transactions must satisfy, as for minos run")
    .option("--mutant <id>", "plant this bug in the system (see docs/mutants.md)")
    .addOption(durationOption("--shrink-time <duration>", "how long to shrink a failing run", "30s"))
    .option("--keep-going", "continue after a violation, and shrink nothing")
    .addOption(
      numberOption("--least-completed <n>", "count a valid run as void if it answered fewer operations", [0], 0),
    )
    .addOption(numberOption("--least-faults <n>", "count a valid run as void if it confirmed fewer faults", [0], 1))
    .option(
      "--shard <i/n>",
      "run only part i of n of the seeds; needs --seed and --runs; `minos merge` joins the parts",
    )
    .addOption(jobOption())
    .addOption(
      new Option(
        "--resume <folder>",
        "go on with a hunt: its folder, or latest; --search-time gives it more time",
      ).conflicts(
        "seed runs timeLimit rate system set workload isolation mutant keepGoing leastCompleted leastFaults shard job".split(
          " ",
        ),
      ),
    )
    .option("--store <folder>", "the folder of stored runs and replay files", "store")
    .action(async (words: HuntWords) => {
      session.exitCode = await performHunt(words, session.terminal);
    });
  addResultOptions(command, session.terminal);
}

async function performHunt(words: HuntWords, terminal: Terminal): Promise<ExitCode> {
  const { record, work, base, leftMs } = await (words.resume === undefined
    ? begin(words)
    : resume(words, words.resume));
  const { settings } = work.load;
  terminal.err(`hunting from seed ${work.first_seed}${settings === undefined ? "" : `, with ${settings}`}`);
  const after = async ({ results }: Summary): Promise<object> => {
    const found = results.find(({ valid }) => valid === false);
    if (found === undefined) return { replay: null };
    const plan = huntPlan(work.first_seed + found.run - 1, base);
    return {
      replay: await keepReplay(plan, classesOf(found), base, { ...words, keepGoing: work.keep_going }, terminal),
    };
  };
  const untilMs = performance.now() + leftMs;
  return performBatch({ record, runner: huntRunner(work, base), workers: words.threads, untilMs, after }, terminal);
}

/** What the options say about each run of a hunt. */
export function loadOf(words: HuntWords): HuntWork["load"] {
  const real = Object.entries({ compose: words.compose, client: words.client }).flatMap(([flag, word]) =>
    word === undefined ? [] : [`--${flag} ${quoted(word)}`],
  );
  if (real.length > 0) throw notSimulated("a system with --compose or --client", real.join(" "));
  const flags = { ...knobsFrom({ mutant: words.mutant, set: words.set }), system: words.system };
  return {
    system: words.system,
    timeLimitMs: parseDuration(words.timeLimit ?? "10s", "--time-limit"),
    ratePerS: words.rate,
    workload: words.workload,
    isolation: words.isolation,
    settings: givenKnobs({ flags, file: null }).settings?.toString(),
  };
}

async function begin(words: HuntWords) {
  const { seed, runs = null, job = null } = words;
  if (words.shard !== undefined && (seed === undefined || runs === null))
    throw new UsageError("--shard needs --seed and --runs, so that all shards share the same seeds");
  if (job !== null && words.shard === undefined)
    throw new UsageError("--job goes with --shard", "see docs/many-machines.md");
  const shard = parseShard(words.shard, runs ?? 0);
  const load = loadOf(words);
  const firstSeed = seed ?? Math.floor(Math.random() * 2 ** 31);
  const base = await huntBaseOf({ load, first_seed: firstSeed });
  const work: HuntWork = {
    kind: "hunt",
    name: "hunt",
    runs,
    first_seed: firstSeed,
    keep_going: words.keepGoing === true,
    least: { completed: words.leastCompleted, faults: words.leastFaults },
    load,
    load_words: wordsOfLoad(load, "store"),
    build: base.system.buildHash,
  };
  // A shard that ends early leaves a gap, so it has no limit by default.
  const searchMs = words.searchTime ?? (shard === null ? 60_000 : null);
  const folder = BatchFolder.begin(words.store, { work, shard, deal: null, time_ms: searchMs, parallel: null }, job);
  return { record: new BatchRecord(folder, shard), work, base, leftMs: (searchMs ?? Infinity) - folder.ageMs };
}

async function resume(words: HuntWords, word: string) {
  const { folder, work } = folderToResume(words.store, word, "hunt");
  const [record, base] = [new BatchRecord(folder), await huntBaseOf(work)];
  demandSameBuild(folder.header, base.system.buildHash);
  // The limit of a shard is for its worker. A person who resumes it wants the gap closed.
  const limitMs = folder.header.shards === null ? folder.header.time_ms : null;
  return { record, work, base, leftMs: words.searchTime ?? (limitMs ?? Infinity) - record.tally.spent.elapsedMs };
}

async function keepReplay(
  plan: Plan,
  classes: readonly string[],
  base: HuntBase,
  words: HuntWords,
  terminal: Terminal,
) {
  const { system, deterministic } = base;
  const whole = await simulateAndJudge(plan, system, deterministic);
  let hunted: JudgedSimulation = whole;
  if (words.keepGoing !== true && words.shrinkTime > 0) {
    const shrunk = await shrink({
      plan,
      system,
      deterministic,
      classes,
      limitMs: words.shrinkTime,
      onProgress: ({ tried, faults, operations }) =>
        terminal.status(`shrinking: ${tried} tried, ${faults} faults, ${operations} operations`),
    });
    terminal.status("");
    if (shrunk !== null) {
      hunted = shrunk.hunted;
      terminal.out(
        `shrunk from ${whole.run.faults} faults and ${whole.verdict.counts.operations} operations to ` +
          `${hunted.run.faults} and ${hunted.verdict.counts.operations} in ${(shrunk.elapsedMs / 1000).toFixed(1)} s, ${shrunk.tried} tried`,
      );
    }
  }
  const folder = join(resolve(words.store), "hunt");
  makeStoreFolder(folder);
  // A user's own patch is named by its path.
  const bug = knownBadOf(plan);
  const file = join(folder, `seed-${plan.seed}${bug === null ? "" : `-${basename(bug, ".json")}`}.replay.json`);
  writeJson(file, replayOf(hunted));
  terminal.out(hunted.verdict.summary);
  terminal.out(`again    ${rerunOfReplay(file, hunted.plan)}`);
  const size = ({ run, verdict }: JudgedSimulation) => ({ faults: run.faults, operations: verdict.counts.operations });
  return { file, summary: hunted.verdict.summary, found: size(whole), shrunk: size(hunted) };
}
