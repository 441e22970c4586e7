// Describes a user's program as a `System`, so that the rest of Minos can test it like any other. The system brings its
// own parts: one workload, two backends (`stdio` for real processes, `simulation` for virtual time), a nemesis, and the
// plans of a hunt, which is a search for bugs in many short, random runs. A program has no ports and no status, because
// its cluster talks to it only through standard input and output.
import { createHash } from "node:crypto";
import { readFileSync } from "node:fs";
import { basename, isAbsolute } from "node:path";
import { orElse, unknownName, UsageError } from "../../common/index.js";
import { nodeNames, completeSystem, type Backend, type PlanDefaults, type System } from "../../cluster/index.js";
import { orRefusal, type SystemWithParts, type SystemChoice } from "../../run/index.js";
import type { Program } from "./cluster/cluster.js";
import { commandOf, type Command } from "./cluster/command.js";
import { limitsOf, parseProgramSettings } from "./cluster/settings.js";
import { withImports } from "./guest/code/resolve.js";
import { fitHunt, huntPlan } from "./hunt-plan.js";
import { nemesisOf } from "./nemesis.js";
import { programWorkloads } from "./workloads/registry.js";

export { watchdog } from "./watchdog/guard.js";

/** Maelstrom names its nodes from `n0` on, while other clusters of Minos begin with `n1`. */
const namesFromZero = (count: number) => nodeNames(count, 0);

const stdioBackend = (program: Program): Backend => ({
  name: "stdio",
  nodeNames: namesFromZero,
  async create(options) {
    const { StdioCluster } = await import("./cluster/stdio-cluster.js");
    return new StdioCluster(options, program);
  },
  abandonedRuns: async () => (await import("../../cluster/local/index.js")).abandonedRuns(),
});

const simulationBackend = (program: Program): Backend => ({
  name: "simulation",
  isVirtual: true,
  nodeNames: namesFromZero,
  async create(options) {
    const { VirtualCluster } = await import("./virtual/cluster.js");
    // A hunt loads the program only once, but draws other settings of the network for each seed. So the settings in a
    // run's plan take the place of those with which the program was loaded.
    const settingsOfPlan = options.plan?.settings;
    const settings = settingsOfPlan === undefined ? program.settings : settingsOf(settingsOfPlan);
    return new VirtualCluster(options, { ...program, settings });
  },
});

/** Parses the value of `--set`. Throws UsageError. */
const settingsOf = (text?: string) => orRefusal(() => parseProgramSettings(text), "maelstrom", "--set: ");

/**
 * Creates the system that runs a program with one of Maelstrom's workloads. `commandLine` is the value of `--program`,
 * such as `python3 node.py`, and `choice` has the user's other options. Throws UsageError if the program or the
 * workload does not exist, if a setting is wrong, or if an option does not work with programs.
 */
export function systemOf(commandLine: string, workloadName = "lin-kv", choice: SystemChoice = {}): SystemWithParts {
  if (choice.canary !== undefined || choice.on_violation === "freeze")
    throw new UsageError("--program cannot be combined with --canary or --on-violation freeze");

  const workload = programWorkloads.get(workloadName);
  if (workload === undefined) throw unknownName("workload", workloadName, programWorkloads.keys(), "for a program: ");

  const command = orRefusal(() => commandOf(commandLine), "maelstrom", "--program: ");
  const settings = settingsOf(choice.settings);
  const program = { command, workload, settings };

  const system: SystemWithParts = {
    ...describeAsSystem(program),
    parts: {
      isClosed: true,
      workloads: [workload],
      backends: [stdioBackend(program), simulationBackend(program)],
      nemesis: (kinds) => nemesisOf(kinds, settings, workload.converges),
      fitHunt: (options, firstOkMs) => fitHunt(options, firstOkMs, { program: commandLine, system, workload }),
      huntPlan: (seed, options) => huntPlan(seed, options, { program: commandLine, system, workload }),
      deterministicSettings: ["latency-dist=constant", "loss=0"],
    },
  };
  return system;
}

/** Fills in the fields that every system has. Those about ports are placeholders, because a program has none. */
function describeAsSystem(program: Program): System {
  const { command, workload } = program;
  const paths = pathsIn(command);

  return completeSystem({
    name: basename(paths[0] ?? command[0]),
    buildHash: hashOfCode(paths),
    functions: workload.functions,
    guaranteesRecovery: false,
    electsLeaders: false,
    peerAddressing: "per-observer",
    ports: { client: 0, peer: 0, admin: 0 },
    // `bootTimeoutMs` is how long a node may take to answer `init`. Maelstrom allows 10 s too.
    timing: { electionTimeoutMs: 50, bootTimeoutMs: 10_000, statusEveryMs: 500 },
    defaults: defaultsOf(program),
    refuses: (nodes, replication) => (nodes === replication ? null : "the nodes of a program form one group"),
    launch: noPorts,
    status: noPorts,
    connect: noPorts,
  });
}

/** The paths in a command, which `commandOf` has made absolute. Node.js itself is not a part of the program. */
const pathsIn = (command: Command): readonly string[] =>
  command.filter((arg) => isAbsolute(arg) && arg !== process.execPath);

/** A hash of these files and of all that they import by relative paths. The hash changes when the user edits one. */
function hashOfCode(paths: readonly string[]): string {
  const hash = createHash("sha256");
  // A path may name a folder, or a file that does not exist. Such a path cannot be read, and counts as an empty file.
  for (const file of withImports(paths)) hash.update(orElse("", () => readFileSync(file)));
  return hash.digest("hex");
}

function noPorts(): never {
  throw new Error(
    "Minos asked for a port of a Maelstrom program, but such a program talks only through standard input and output",
  );
}

/** The values that a plan gets for the options that the user leaves out. */
function defaultsOf({ workload, settings }: Program): PlanDefaults {
  return {
    nodes: 5,
    workload: workload.name,
    nemesis: "none",
    time_limit_ms: 5_000,
    rate_per_s: 50,
    keys: 4,
    ...limitsOf(settings, workload.timeoutMs),
  };
}
