// minos maelstrom: `minos run --program`, under the names and units of Maelstrom's command.
import { Option, type Command } from "commander";
import { implies, isolationLevelNamed, whyNoLevel } from "../checker/index.js";
import { UsageError } from "../common/index.js";
import { exitCodes, optionTable, quoted, type CommandHost } from "../run/index.js";
import { hasTransactions } from "../workloads/index.js";
import { commandText } from "./cluster/command.js";
import { latencyDistributions } from "./cluster/settings.js";
import { topologies } from "./cluster/topologies.js";
import { kindsIn, needsLinks } from "./nemesis.js";
import { programWorkloads } from "./workloads/registry.js";

const largestSeed = optionTable.seed.type.max;

type OfNodes = "program" | "bin" | "on" | "nodeCount" | "nodes" | "serviceMemory";
type OfLoad = "workload" | "concurrency" | "rate" | "timeLimit" | "recoveryTime" | "consistencyModels" | "keyCount";
type OfNetwork = "nemesis" | "nemesisInterval" | "latency" | "latencyDist" | "loss" | "topology" | "availability";
type Advised = "recoveryBound" | "keys" | "operationTimeout" | "checkerTime" | "checkerMemory";

/** The advice of an unknown verdict names options of `minos run`, so they must work here too. */
const ofAdvice = (flags: string): Option => new Option(flags, "as for minos run").hideHelp();

interface MaelstromFlags extends Readonly<Partial<Record<OfNodes | OfLoad | OfNetwork | Advised, string>>> {
  readonly maxTxnLength?: number;
  readonly maxWritesPerKey?: number;
  readonly logStderr?: boolean;
  readonly logNetSend?: boolean;
  readonly logNetRecv?: boolean;
  readonly testCount: number;
  readonly seed?: number;
  readonly results: string;
}

export function register(command: Command, { numberOption, run }: CommandHost): void {
  command
    .description("test a program that was written for Maelstrom, with the options of `maelstrom test`")
    .argument("[arguments...]", "the workload, unless -w names it; then arguments for the program")
    .addOption(new Option("-w, --workload <name>", "what the clients do").choices([...programWorkloads.keys()]))
    .option("--program <file>", 'the node: a program, a script, or a command such as "python3 node.py"')
    .option("--bin <file>", "the same as --program")
    .option("--on <cluster>", "stdio: real processes (default); simulation: JavaScript or TypeScript in virtual time")
    .option("--node-count <n>", "number of nodes, which are called n0, n1, … (default: 5)")
    .option("--nodes <names>", "as many nodes as this list has names")
    .option("--concurrency <n>", "number of clients; 2n means two per node (default: 3n)")
    .option("--rate <n>", "requests per second, all clients together (default: 50)")
    .option("--time-limit <seconds>", "how long clients send requests (default: 5)")
    .option("--recovery-time <seconds>", "how long nodes get to converge before the final reads (default: 10)")
    .addOption(ofAdvice("--recovery-bound <duration>"))
    .addOption(ofAdvice("--keys <n>"))
    .addOption(ofAdvice("--operation-timeout <duration>"))
    .addOption(ofAdvice("--checker-time <duration>"))
    .addOption(ofAdvice("--checker-memory <MiB>"))
    .option("--nemesis <faults>", "faults, separated by commas: rough, partition, latency, packet-loss, pause, kill")
    .option(
      "--nemesis-interval <seconds>",
      "mean length of a fault, and of the time between two (default: 10, and less where a run is short)",
    )
    .option("--latency <ms>", "mean delay of messages between nodes (default: 0)")
    .addOption(
      new Option("--latency-dist <name>", "how delays vary; all but constant reorder messages").choices(
        latencyDistributions,
      ),
    )
    .option("--loss <share>", "share of the messages between nodes that is lost, from 0 to 1 (default: 0)")
    .addOption(
      new Option("--topology <name>", "broadcast: the neighbours that nodes are offered (default: grid)").choices(
        topologies,
      ),
    )
    .option("--availability <share>", "share of the requests that must succeed: total, or from 0 to 1 (default: 0)")
    .option("--consistency-models <level>", "the isolation level of transactions (default: strict-serializable)")
    .option("--key-count <n>", "number of keys in use at a time (default: 4)")
    .addOption(numberOption("--max-txn-length <n>", "most steps in a transaction (default: 4)", [1]))
    .addOption(
      numberOption(
        "--max-writes-per-key <n>",
        "writes after which a new key replaces a key (default: 32; of a list at most 1000)",
        [1],
      ),
    )
    .option("--service-memory <MiB>", "what the services, such as lin-kv, may store together (default: 256)")
    .option("--log-stderr", "show the nodes' standard error at once; it is always kept")
    .option("--log-net-send", "show each message when it is sent")
    .option("--log-net-recv", "show each message when it arrives")
    .addOption(numberOption("--test-count <n>", "repeat the test with new seeds, until one is not valid", [1], 1))
    .addOption(
      numberOption("--seed <n>", "decides requests, faults and latencies (default: random, and printed)", [
        0,
        largestSeed,
      ]),
    )
    .option("--results <folder>", "the results folder", "store")
    .action(async (given: readonly string[], _: unknown, command: Command) => {
      const rest = withoutDashedOptions(given, command);
      await performTests(rest, command.opts(), command, run);
    });
}

/**
 * Public solutions have `–-nemesis` with an en dash in their commands. As an argument for the program
 * it would give a valid run without faults, so it is read as the option. Returns the other arguments.
 */
function withoutDashedOptions(given: readonly string[], command: Command): readonly string[] {
  const plain = given.map((arg) => arg.replace(/^(?:[–—]-?|-[–—])(?=[a-z])/, "--"));
  const first = plain.findIndex((arg, at) => arg !== given[at] && command.options.some(({ long }) => long === arg));
  if (first === -1) return given;
  const { operands, unknown } = command.parseOptions(plain.slice(first));
  return [...given.slice(0, first), ...operands, ...unknown];
}

async function performTests(
  given: readonly string[],
  options: MaelstromFlags,
  command: Command,
  run: CommandHost["run"],
): Promise<void> {
  // People replace either `./maelstrom` or `./maelstrom test -w`.
  const rest = given.slice(given[0] === "test" ? 1 : 0);
  const [workload = "lin-kv", ...parameters] = options.workload === undefined ? rest : [options.workload, ...rest];
  const tail = parameters.length === 0 ? [] : ["--", ...parameters.map(quoted)];
  const rerun = (seed: number) =>
    ["minos maelstrom", workload, ...optionsOf(command), `--seed ${seed}`, ...tail].join(" ");
  for (let test = 0; test < options.testCount; test += 1) {
    const seed = options.seed === undefined ? undefined : (options.seed + test) % (largestSeed + 1);
    const { flags, workloadOptions } = requestOf({ ...options, workload }, parameters, seed);
    if ((await run(flags, workloadOptions, rerun)) !== exitCodes.valid) return;
  }
}

/** The options that the user gave, and that decide one test. */
function optionsOf(command: Command): readonly string[] {
  return command.options.flatMap((option) => {
    const name = option.attributeName();
    if (command.getOptionValueSource(name) !== "cli" || ["workload", "seed", "testCount", "json"].includes(name))
      return [];
    return option.isBoolean() ? `${option.long}` : `${option.long} ${quoted(String(command.getOptionValue(name)))}`;
  });
}

/** Maelstrom's durations are bare seconds. */
const withUnit = (text: string | undefined): string | undefined => (/^[\d.]+$/.test(text ?? "") ? `${text}s` : text);

function requestOf(
  options: MaelstromFlags & { readonly workload: string },
  parameters: readonly string[],
  seed?: number,
) {
  const { workload, nemesisInterval, availability, maxTxnLength, maxWritesPerKey } = options;
  const program = options.program ?? options.bin;
  if (program === undefined)
    throw new UsageError("name your node with --program", "minos maelstrom -w echo --program ./node.js");
  const nodes = options.nodeCount ?? options.nodes?.split(",").length.toString();
  // Public commands ask for partitions of a single node, and Maelstrom runs them.
  const asked = options.nemesis === undefined ? [] : kindsIn(options.nemesis);
  const possible = asked.filter((kind) => Number(nodes) !== 1 || !needsLinks(kind));
  const leavesOut = possible.length < asked.length;
  const settings = Object.entries({
    "latency-ms": options.latency,
    "latency-dist": options.latencyDist,
    loss: options.loss,
    topology: options.topology,
    availability: availability === "total" ? 1 : availability,
    "fault-interval-ms": nemesisInterval === undefined ? undefined : Number(nemesisInterval) * 1000,
    "service-memory-mb": options.serviceMemory,
    "link-faults-left-out": leavesOut || undefined,
    "log-stderr": options.logStderr,
    "log-net-send": options.logNetSend,
    "log-net-recv": options.logNetRecv,
  }).flatMap(([name, value]) => (value === undefined ? [] : [`${name}=${value}`]));
  const definition = programWorkloads.get(workload);
  const flags = {
    results: options.results,
    on: options.on,
    program:
      parameters.length === 0
        ? program
        : `${/\s/.test(program) && options.bin === undefined ? program : commandText([program])} ${commandText(parameters)}`,
    workload,
    nodes,
    nemesis: leavesOut ? possible.join(",") || "none" : options.nemesis,
    seed,
    // The final reads need a client at each node.
    concurrency: Number(options.concurrency) < Number(nodes ?? 5) ? "1n" : options.concurrency,
    // Tutorials use the rate 0 to watch elections.
    rate: Number(options.rate) === 0 ? "0.1" : options.rate,
    timeLimit: withUnit(options.timeLimit),
    recoveryBound: withUnit(options.recoveryBound ?? options.recoveryTime),
    keys: options.keys ?? options.keyCount,
    operationTimeout: options.operationTimeout,
    checkerTime: options.checkerTime,
    checkerMemory: options.checkerMemory,
    consistency:
      definition !== undefined && hasTransactions(definition) ? levelOf(options.consistencyModels) : undefined,
    set: settings.length === 0 ? undefined : settings.join(","),
  };
  // Maelstrom ignores the options of other workloads.
  const own = Object.entries({ max_steps: maxTxnLength, retire_after: maxWritesPerKey }).flatMap(([name, value]) =>
    value !== undefined && definition?.ownOptions.some((option) => option.name === name) === true
      ? [[name, value] as const]
      : [],
  );
  return { flags, workloadOptions: Object.fromEntries(own) };
}

/** A verdict is about one level. Of a list, that is the one that implies the others. */
function levelOf(models: string | undefined): string | undefined {
  if (models === undefined) return models;
  const refusal = (why: string) =>
    new UsageError(`--consistency-models: ${why}`, "the report shows all other levels, too");
  const levels = models.split(/\s*,\s*/).map((model) => {
    const level = isolationLevelNamed(model);
    if (level === null) throw refusal(whyNoLevel(model));
    return level;
  });
  const strongest = levels.find((level) => levels.every((other) => implies(level, other)));
  if (strongest === undefined) throw refusal(`none of ${levels.join(", ")} implies the others; name one`);
  return strongest;
}
