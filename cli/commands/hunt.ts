// minos hunt: simulates seeds on all processors until it finds a violation or reaches a limit. It
// shrinks the failing run and writes a replay file.
import { basename, join, resolve } from "node:path";
import { Option, type Command } from "commander";
import {
  deterministicOf,
  exitCodes,
  givenKnobs,
  hunt,
  huntPlan,
  HuntRecord,
  knownBadOf,
  makeStoreFolder,
  parseDuration,
  parseShard,
  quoted,
  replayOf,
  rerunOfReplay,
  shrink,
  simulateAndJudge,
  summariseHunt,
  systemNamed,
  UsageError,
  writeJson,
  type ExitCode,
  type JudgedSimulation,
  type HuntBase,
  type HuntHeader,
  type HuntReport,
} from "../../campaign/index.js";
import type { Session } from "../cli.js";
import { printHunt, progressOf, writeHunt } from "../hunt-text.js";
import { interruptible } from "../interrupt.js";
import { knobsFrom, withEarlier } from "../knob-options.js";
import { durationOption, jobOption, largestSeed, numberOption, threadsOption } from "../options.js";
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
  program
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
    .option("--set <text>", "pin a setting of the system, as NAME=VALUE; each seed draws the others", withEarlier)
    .option("--workload <name>", "what the clients do (default: that of the system or the planted bug, else register)")
    .option("--isolation <level>", "the level that transactions must satisfy, as for minos run")
    .option("--mutant <id>", "plant this bug in the system (see docs/mutants.md)")
    .addOption(durationOption("--shrink-time <duration>", "how long to shrink a failing run", "30s"))
    .option("--keep-going", "continue after a violation, and shrink nothing")
    .addOption(
      numberOption("--least-completed <n>", "count a valid run as void if it answered fewer operations", [0], 0),
    )
    .addOption(numberOption("--least-faults <n>", "count a valid run as void if it confirmed fewer faults", [0], 0))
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
}

/** Where output is not a terminal, progress is a line at this interval. */
const quietEveryMs = 30_000;

async function performHunt(words: HuntWords, terminal: Terminal): Promise<ExitCode> {
  const { record, base, limitMs } = await (words.resume === undefined ? begin(words) : resume(words, words.resume));
  const { header, tally, directory } = record;
  const { firstSeed, settings, shard, seeds, keepGoing } = header;
  const part = shard === null ? "" : `, shard ${shard.index}/${shard.of}`;
  const { runs: before } = tally.progress();
  terminal.err(
    `hunting from seed ${firstSeed} on ${words.threads} threads${settings === undefined ? "" : `, with ${settings}`}${part}` +
      (before === 0 ? "" : `, after ${before} earlier runs`),
  );
  let lastLineMs = performance.now();
  const onResult: Parameters<typeof hunt>[0]["onResult"] = (result, progress) => {
    record.add(result);
    terminal.status(progressOf(progress));
    if (!terminal.live && performance.now() - lastLineMs >= quietEveryMs) {
      lastLineMs = performance.now();
      terminal.err(progressOf(progress));
    }
    if (result.valid === "threw") terminal.err(`seed ${result.seed} came to no verdict: ${result.summary}`);
    if (result.valid === false) terminal.err(`seed ${result.seed}: ${result.summary}`);
  };
  const { report, interrupted } = await interruptible(terminal, null, async (signal) => ({
    report: await hunt({ ...header, limitMs, threads: words.threads, tally, signal, onResult }),
    interrupted: signal.aborted,
  })).finally(() => record.close());
  const summary = summariseHunt(header, tally, record.shards);
  printHunt(report, summary, terminal);
  const [found] = report.violated;
  const replay = found === undefined ? null : await keepReplay(found, base, { ...words, keepGoing }, terminal);
  terminal.document({ ...summary, directory, replay });
  if (words.job !== undefined && shard !== null) {
    if (interrupted) return exitCodes.unknown;
    record.folder.close(shard);
    terminal.err(`verdict  minos merge ${quoted(directory)}`);
    return exitCodes.valid;
  }
  writeHunt(summary, directory);
  const isCutShort = interrupted || (seeds !== null && summary.not_run > 0 && (keepGoing || found === undefined));
  if (isCutShort)
    terminal.err(`resume   minos hunt --resume ${quoted(directory)}${interrupted ? "" : " --search-time MORE"}`);
  else if (shard !== null) terminal.err(`folder   ${directory}`);
  return summary.exit_code;
}

/** Builds the system and one plan, so that a wrong name is reported before any thread starts. */
async function baseOf(asked: Omit<HuntHeader, "build">): Promise<HuntBase> {
  const system = await systemNamed(asked.system, { on: "simulation", settings: asked.settings });
  const base = { ...asked, system, deterministic: await deterministicOf(system) };
  huntPlan(asked.firstSeed, base);
  return base;
}

async function begin(words: HuntWords) {
  const { seed, runs = null, job } = words;
  if (words.shard !== undefined && (seed === undefined || runs === null))
    throw new UsageError("--shard needs --seed and --runs, so that all shards share the same seeds");
  if (job !== undefined && words.shard === undefined)
    throw new UsageError("--job goes with --shard", "see docs/many-machines.md");
  const shard = parseShard(words.shard, runs ?? 0);
  const flags = { ...knobsFrom({ mutant: words.mutant, set: words.set }), system: words.system };
  const { settings } = givenKnobs({ flags, file: null });
  const asked = {
    system: words.system,
    timeLimitMs: parseDuration(words.timeLimit ?? "10s", "--time-limit"),
    ratePerS: words.rate,
    workload: words.workload,
    isolation: words.isolation,
    settings: settings?.toString(),
    firstSeed: seed ?? Math.floor(Math.random() * 2 ** 31),
    seeds: runs,
    shard,
    sharded: shard !== null,
    // A shard that ends early leaves a gap, so it has no limit by default.
    searchMs: words.searchTime ?? (shard === null ? 60_000 : null),
    keepGoing: words.keepGoing === true,
    least: { completed: words.leastCompleted, faults: words.leastFaults },
  };
  const base = await baseOf(asked);
  const record = HuntRecord.begin(words.store, { ...asked, build: base.system.buildHash }, job ?? null);
  return { record, base, limitMs: (asked.searchMs ?? Infinity) - record.folder.ageMs(new Date()) };
}

async function resume(words: HuntWords, folder: string) {
  const record = HuntRecord.open(words.store, folder);
  const { header, tally } = record;
  const base = await baseOf(header);
  if (base.system.buildHash !== header.build)
    throw new UsageError(
      "the hunt was begun with another build: its runs cannot be counted together",
      "start a new hunt",
    );
  // The limit of a shard is for its worker. A person who resumes it wants the gap closed.
  const leftMs = header.sharded || header.searchMs === null ? Infinity : header.searchMs - tally.progress().elapsedMs;
  return { record, base, limitMs: words.searchTime ?? leftMs };
}

async function keepReplay(found: HuntReport["violated"][number], base: HuntBase, words: HuntWords, terminal: Terminal) {
  const { system, deterministic } = base;
  const plan = huntPlan(found.seed, base);
  const whole = await simulateAndJudge(plan, system, deterministic);
  let hunted: JudgedSimulation = whole;
  if (words.keepGoing !== true && words.shrinkTime > 0) {
    const shrunk = await shrink({
      plan,
      system,
      deterministic,
      classes: found.classes,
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
  const file = join(folder, `seed-${found.seed}${bug === null ? "" : `-${basename(bug, ".json")}`}.replay.json`);
  writeJson(file, replayOf(hunted));
  terminal.out(hunted.verdict.summary);
  terminal.out(`again    ${rerunOfReplay(file, hunted.plan)}`);
  const size = ({ run, verdict }: JudgedSimulation) => ({ faults: run.faults, operations: verdict.counts.operations });
  return { file, summary: hunted.verdict.summary, found: size(whole), shrunk: size(hunted) };
}
