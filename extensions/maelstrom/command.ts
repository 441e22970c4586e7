// The command `minos maelstrom`. It translates its options into those of `minos run --program`, and runs that.
//
// An option that Minos has elsewhere has the same name here. The others have the names and the units that Maelstrom
// gives them. test-command.ts adds `minos maelstrom test`, which reads a command that was written for Maelstrom itself.
import { existsSync } from "node:fs";
import { Option, type Command } from "commander";
import { isolationLevelNamed, whyNoLevel, implies } from "../../checker/index.js";
import { UsageError } from "../../common/index.js";
import { exitCodes, optionTable, quoted, type ExitCode, type Plan } from "../../run/index.js";
import { hasTransactions } from "../../workloads/index.js";
import { announce, numberOption, optionsFrom, runAndPrint, type Session } from "../../cli/index.js";
import { prepareRun } from "../../plan/index.js";
import { commandText } from "./cluster/command.js";
import { latencyDistributions } from "./cluster/settings.js";
import { topologies } from "./cluster/topologies.js";
import { kindsIn, needsLinks } from "./nemesis.js";
import { addTestCommand } from "./test-command.js";
import { programWorkloads } from "./workloads/registry.js";

const largestSeed = optionTable.seed.type.max;

/** The options as Commander parses them. `declareCommand` describes each. */
interface MaelstromFlags {
  readonly program?: string;
  readonly on?: string;
  readonly nodes?: string;
  readonly serviceMemory?: string;

  readonly workload?: string;
  readonly concurrency?: string;
  readonly rate?: string;
  readonly timeLimit?: string;
  readonly consistency?: string;

  readonly nemesis?: string;
  readonly nemesisInterval?: string;
  readonly latency?: string;
  readonly latencyDist?: string;
  readonly loss?: string;
  readonly topology?: string;
  readonly availability?: string;

  readonly recoveryBound?: string;
  readonly keys?: string;
  readonly operationTimeout?: string;
  readonly checkerTime?: string;
  readonly checkerMemory?: string;

  readonly maxTxnLength?: number;
  readonly maxWritesPerKey?: number;
  readonly logStderr?: boolean;
  readonly logNetSend?: boolean;
  readonly logNetRecv?: boolean;
  readonly runs: number;
  readonly seed?: number;
  readonly results: string;
}

/** Declares the arguments, the options and the action of `minos maelstrom` on `command`. */
export function declareCommand(command: Command, run: RunOnce): void {
  command
    .description(
      "Test a program that was written for Maelstrom, such as a solution of the Gossip Glomers challenges. Minos starts it as several nodes, sends requests, injects faults and checks the answers.",
    )
    .argument("[arguments...]", "The workload, unless -w names it, and then the arguments for your program.")
    .addOption(new Option("-w, --workload <name>", "What the clients do.").choices([...programWorkloads.keys()]))
    .option("--program <file>", 'Your node: a program, a script, or a command such as "python3 node.py".')
    .option(
      "--on <backend>",
      "How the nodes run. With `stdio`, they are real processes. With `simulation`, a program in JavaScript or TypeScript runs in virtual time. (default: stdio)",
    )
    .option("--nodes <n>", "The number of nodes. They are called n0, n1, and so on. (default: 5)")
    .option("--concurrency <n>", "The number of clients. 2n means two for each node. (default: 3n)")
    .option("--rate <n>", "The number of requests per second, of all clients together. (default: 50)")
    .option("--time-limit <seconds>", "How long the clients send requests. (default: 5)")
    .option(
      "--recovery-bound <seconds>",
      "How long the nodes may take to agree before Minos makes the final reads. (default: 10)",
    )
    .option("--operation-timeout <duration>", "How long a client waits for an answer.")
    .option("--checker-time <duration>", optionTable.checker_time_ms.help)
    .option("--checker-memory <n>", optionTable.checker_memory_mb.help)
    .option(
      "--nemesis <faults>",
      "The faults to inject, separated by commas: partition, latency, packet-loss, pause or kill. The preset rough injects short faults that overlap.",
    )
    .option(
      "--nemesis-interval <seconds>",
      "The mean length of a fault, and of the pause between two faults. (default: 10, or less in a short run)",
    )
    .option("--latency <ms>", "The mean delay of the messages between nodes. (default: 0)")
    .addOption(
      new Option(
        "--latency-dist <name>",
        "How the delays vary. Unless they are constant, messages can overtake each other.",
      ).choices(latencyDistributions),
    )
    .option("--loss <share>", "The share of the messages between nodes that is lost, from 0 to 1. (default: 0)")
    .addOption(
      new Option(
        "--topology <name>",
        "For the workload broadcast, which neighbours Minos suggests to each node. (default: grid)",
      ).choices(topologies),
    )
    .option(
      "--availability <share>",
      "The share of the requests that must succeed, from 0 to 1. Write `total` for all of them. (default: 0)",
    )
    .option(
      "--consistency <level>",
      "The isolation level that transactions must satisfy. (default: strict-serializable)",
    )
    .option("--keys <n>", "The number of keys that are in use at a time. (default: 4)")
    .addOption(numberOption("--max-txn-length <n>", "The largest number of steps in a transaction. (default: 4)", [1]))
    .addOption(
      numberOption(
        "--max-writes-per-key <n>",
        "The number of writes after which the clients move on to a new key. For lists, it is at most 1000. (default: 32)",
        [1],
      ),
    )
    .option(
      "--service-memory <MiB>",
      "How much data Maelstrom's services, such as lin-kv, may store together. (default: 256)",
    )
    .option(
      "--log-stderr",
      "Print the nodes' standard error while they run. Minos always keeps it in the run's folder.",
    )
    .option("--log-net-send", "Print each message when it is sent.")
    .option("--log-net-recv", "Print each message when it arrives.")
    .addOption(
      numberOption(
        "--runs <n>",
        "Run the test this many times with new seeds, and stop at the first run that is not valid.",
        [1],
        1,
      ),
    )
    .addOption(
      numberOption(
        "--seed <n>",
        "The number from which Minos draws the requests, faults and delays. (default: a random seed, which Minos prints)",
        [0, largestSeed],
      ),
    )
    .option("--results <folder>", "The folder in which Minos keeps its runs.", "results")
    .action((args: readonly string[]) => performTests(withoutDashedOptions(args, [command]), command, run));

  const test = addTestCommand(command);
  test.action((args: readonly string[]) => performTests(withoutDashedOptions(args, [command, test]), command, run));
}

/** An en dash or an em dash in the place of one or both hyphens of an option. */
const typographicDashes = /^(?:[–—]-?|-[–—])(?=[a-z])/;

/**
 * Published solutions to Maelstrom's exercises have `–-nemesis`, with an en dash, in their commands. Commander takes
 * that for an argument to the program, so the run would have no faults and could pass as valid. This function parses
 * such arguments as the options of `commands` that they were meant to be, and returns the remaining arguments.
 */
function withoutDashedOptions(args: readonly string[], commands: readonly Command[]): readonly string[] {
  const plain = args.map((arg) => arg.replace(typographicDashes, "--"));
  const flags = commands.flatMap(({ options }) => options).map(({ long }) => long);
  const first = plain.findIndex((arg, index) => arg !== args[index] && flags.includes(arg));
  if (first === -1) return args;

  let rest = plain.slice(first);
  for (const command of commands) {
    const { operands, unknown } = command.parseOptions(rest);
    rest = [...operands, ...unknown];
  }
  return [...args.slice(0, first), ...rest];
}

/** Runs the test as often as `--runs` says, and stops at the first run that is not valid. */
async function performTests(args: readonly string[], command: Command, run: RunOnce): Promise<void> {
  const options = command.opts<MaelstromFlags>();
  const [workload = "lin-kv", ...parameters] = options.workload === undefined ? args : [options.workload, ...args];

  const tail = parameters.length === 0 ? [] : ["--", ...parameters.map(quoted)];
  const rerunCommandOf = (seed: number) =>
    ["minos maelstrom", workload, ...optionsToRepeat(command), `--seed ${seed}`, ...tail].join(" ");

  for (let test = 0; test < options.runs; test += 1) {
    const seed = options.seed === undefined ? undefined : (options.seed + test) % (largestSeed + 1);
    const { flags, workloadOptions } = runOptionsOf({ ...options, workload }, parameters, seed);
    if ((await run(flags, workloadOptions, rerunCommandOf)) !== exitCodes.valid) return;
  }
}

/**
 * The options that `optionsToRepeat` leaves out. The command that repeats a test gets its workload and its seed
 * separately, and needs neither `--runs` nor `--json`.
 */
const notRepeated = ["workload", "seed", "runs", "json"];

/** The options that the user gave and that decide a test, as text for a command line. */
function optionsToRepeat(command: Command): readonly string[] {
  const texts: string[] = [];
  for (const option of command.options) {
    const name = option.attributeName();
    if (command.getOptionValueSource(name) !== "cli" || notRepeated.includes(name)) continue;

    const value = option.isBoolean() ? "" : ` ${quoted(String(command.getOptionValue(name)))}`;
    texts.push(`${option.long}${value}`);
  }
  return texts;
}

/**
 * Adds the unit to a duration that is a bare number. Maelstrom's durations are seconds, and `minos run` needs a unit.
 */
const withUnit = (text: string | undefined): string | undefined => (/^[\d.]+$/.test(text ?? "") ? `${text}s` : text);

/** Translates the options into the flags of `minos run`, and the options of the workload. Throws UsageError. */
function runOptionsOf(
  options: MaelstromFlags & { readonly workload: string },
  parameters: readonly string[],
  seed?: number,
) {
  const { workload, nodes } = options;
  const program = programTextOf(options, parameters);

  // Published commands ask for partitions of a single node, and Maelstrom accepts them. So for a single node, faults of
  // links are left out and cause no error.
  const askedKinds = options.nemesis === undefined ? [] : kindsIn(options.nemesis);
  const possibleKinds = askedKinds.filter((kind) => Number(nodes) !== 1 || !needsLinks(kind));
  const leavesOutKinds = possibleKinds.length < askedKinds.length;

  const definition = programWorkloads.get(workload);
  const isTransactional = definition !== undefined && hasTransactions(definition);
  const flags = {
    results: options.results,
    on: options.on,
    program,
    workload,
    nodes,
    nemesis: leavesOutKinds ? possibleKinds.join(",") || "none" : options.nemesis,
    seed,
    // The final reads need a client at each node, so a lower concurrency is raised to one client for each node.
    concurrency: Number(options.concurrency) < Number(nodes ?? 5) ? "1n" : options.concurrency,
    // Tutorials use the rate 0 to watch elections. `minos run` needs a positive rate, so it gets a very low one.
    rate: Number(options.rate) === 0 ? "0.1" : options.rate,
    timeLimit: withUnit(options.timeLimit),
    recoveryBound: withUnit(options.recoveryBound),
    keys: options.keys,
    operationTimeout: options.operationTimeout,
    checkerTime: options.checkerTime,
    checkerMemory: options.checkerMemory,
    consistency: isTransactional ? levelOf(options.consistency) : undefined,
    set: settingsTextOf(options, leavesOutKinds),
  };

  // Maelstrom ignores the options of other workloads, so they are no error here either.
  const workloadOptions: Record<string, number> = {};
  const values = { max_steps: options.maxTxnLength, retire_after: options.maxWritesPerKey };
  for (const [name, value] of Object.entries(values)) {
    const isKnown = definition?.ownOptions.some((option) => option.name === name) === true;
    if (value !== undefined && isKnown) workloadOptions[name] = value;
  }
  return { flags, workloadOptions };
}

/** The value for `--program` of `minos run`, with the program's arguments. Throws UsageError if no program is named. */
function programTextOf({ program }: MaelstromFlags, parameters: readonly string[]): string {
  if (program === undefined)
    throw new UsageError(
      "minos maelstrom needs the program to test",
      "name your node with --program, as in: minos maelstrom -w echo --program ./node.js",
    );
  if (parameters.length === 0) return program;

  // A `--program` with a space is already a command line, unless it is the path of a file, which then needs quotes.
  const isCommandLine = /\s/.test(program) && !existsSync(program);
  const start = isCommandLine ? program : commandText([program]);
  return `${start} ${commandText(parameters)}`;
}

/** The value for `--set` (cluster/settings.ts), or undefined if there is nothing to set. */
function settingsTextOf(options: MaelstromFlags, leavesOutLinkFaults: boolean): string | undefined {
  const { availability, nemesisInterval } = options;
  const settings = {
    "latency-ms": options.latency,
    "latency-dist": options.latencyDist,
    loss: options.loss,
    topology: options.topology,
    availability: availability === "total" ? 1 : availability,
    "fault-interval-ms": nemesisInterval === undefined ? undefined : Number(nemesisInterval) * 1000,
    "service-memory-mb": options.serviceMemory,
    "link-faults-left-out": leavesOutLinkFaults ? true : undefined,
    "log-stderr": options.logStderr,
    "log-net-send": options.logNetSend,
    "log-net-recv": options.logNetRecv,
  };

  const pairs = Object.entries(settings)
    .filter(([, value]) => value !== undefined)
    .map(([name, value]) => `${name}=${value}`);
  return pairs.length === 0 ? undefined : pairs.join(",");
}

/** A verdict is about one isolation level. From a list of levels, this takes the one that implies the others. */
function levelOf(models: string | undefined): string | undefined {
  if (models === undefined) return models;

  const refusal = (reason: string) =>
    new UsageError(
      `--consistency: ${reason}`,
      "name the one level that the program promises; the report also shows which other levels hold",
    );
  const levels = models.split(/\s*,\s*/).map((model) => {
    const level = isolationLevelNamed(model);
    if (level === null) throw refusal(whyNoLevel(model));
    return level;
  });

  const strongest = levels.find((level) => levels.every((other) => implies(level, other)));
  if (strongest === undefined) throw refusal(`none of ${levels.join(", ")} implies the others; name one`);
  return strongest;
}

/** Does what `minos run` does with these flags, and sets the exit code. `rerun` gives the command that repeats the run. */
export type RunOnce = (
  flags: { readonly results: string; readonly [flag: string]: unknown },
  workloadOptions: Plan["workload"]["options"],
  rerun: (seed: number) => string,
) => Promise<ExitCode>;

export function register(command: Command, session: Session): void {
  declareCommand(command, async (flags, workloadOptions, rerun) => {
    const file = { options: {}, faults: null, requirements: {}, workloadOptions };
    const prepared = await prepareRun({ flags: optionsFrom(flags), file });
    announce(prepared.plan, session.terminal);

    const repeatable = { ...prepared, rerun: rerun(prepared.plan.seed) };
    session.exitCode = await runAndPrint(repeatable, flags, session.terminal);
    return session.exitCode;
  });
}
