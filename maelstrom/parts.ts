// Describes a user's program as a `System`, so that the rest of Minos can test it like any other. The system brings its
// own parts: one workload, the backends `stdio` and `simulation`, a nemesis, and the plans of a hunt. A program has no
// ports and no status. Its cluster talks to it through standard input and output.
import { createHash } from "node:crypto";
import { readFileSync } from "node:fs";
import { basename, isAbsolute } from "node:path";
import { orElse, unknownName, UsageError } from "../common/index.js";
import { nodeNames, completeSystem, type Backend, type PlanDefaults } from "../cluster/index.js";
import { orRefusal, type SystemWithParts } from "../run/index.js";
import type { SystemChoice } from "../plan/index.js";
import type { Program } from "./cluster/cluster.js";
import { commandOf } from "./cluster/command.js";
import { limitsOf, parseProgramSettings } from "./cluster/settings.js";
import { withImports } from "./guest/code/resolve.js";
import { fitHunt, huntPlan } from "./hunt-plan.js";
import { nemesisOf } from "./nemesis.js";
import { programWorkloads } from "./workloads/registry.js";

export { register } from "./command.js";

/** Maelstrom names its nodes from `n0` on, while other clusters of Minos begin with `n1`. */
const namesFromZero = (count: number) => nodeNames(count, 0);

const stdioBackend = (program: Program): Backend => ({
  name: "stdio",
  nodeNames: namesFromZero,
  async create(options) {
    const { StdioCluster } = await import("./cluster/stdio-cluster.js");
    return new StdioCluster(options, program);
  },
  abandonedRuns: async () => (await import("../cluster/local/index.js")).abandonedRuns(),
});

const simulationBackend = (program: Program): Backend => ({
  name: "simulation",
  isVirtual: true,
  nodeNames: namesFromZero,
  async create(options) {
    const { VirtualCluster } = await import("./virtual/cluster.js");
    // A hunt loads the program once, and each seed draws its own network.
    const drawn = options.plan?.settings;
    return new VirtualCluster(options, drawn === undefined ? program : { ...program, settings: settingsOf(drawn) });
  },
});

const settingsOf = (text?: string) => orRefusal(() => parseProgramSettings(text), "maelstrom", "--set: ");

/** Throws UsageError. */
export function systemOf(text: string, name = "lin-kv", choice: SystemChoice = {}): SystemWithParts {
  const { canary, on_violation: onViolation } = choice;
  if (canary !== undefined || onViolation === "freeze")
    throw new UsageError("--program does not go with --canary or --on-violation freeze");
  const workload = programWorkloads.get(name);
  if (workload === undefined) throw unknownName("workload", name, programWorkloads.keys(), "for a program: ");
  const command = orRefusal(() => commandOf(text), "maelstrom", "--program: ");
  const settings = settingsOf(choice.settings);
  const program = { command, workload, settings };
  const files = command.filter((arg) => isAbsolute(arg) && arg !== process.execPath);
  const hash = createHash("sha256");
  // An argument may be a path that does not exist, or a folder.
  for (const file of withImports(files)) hash.update(orElse("", () => readFileSync(file)));
  const system: SystemWithParts = {
    ...completeSystem({
      name: basename(files[0] ?? command[0]),
      buildHash: hash.digest("hex"),
      functions: workload.functions,
      guaranteesRecovery: false,
      electsLeaders: false,
      peerAddressing: "per-observer",
      ports: { client: 0, peer: 0, admin: 0 },
      // Maelstrom allows 10 s for `init`, too.
      timing: { electionTimeoutMs: 50, bootTimeoutMs: 10_000, statusEveryMs: 500 },
      defaults: defaultsOf(program),
      refuses: (nodes, replication) => (nodes === replication ? null : "the nodes of a program form one group"),
      launch: noPorts,
      status: noPorts,
      connect: noPorts,
    }),
    parts: {
      isClosed: true,
      workloads: [workload],
      backends: [stdioBackend(program), simulationBackend(program)],
      nemesis: (kinds) => nemesisOf(kinds, settings, workload.converges),
      fitHunt: (options, firstOkMs) => fitHunt(options, firstOkMs, { program: text, system, workload }),
      huntPlan: (seed, options) => huntPlan(seed, options, { program: text, system, workload }),
      deterministicSettings: ["latency-dist=constant", "loss=0"],
    },
  };
  return system;
}

function noPorts(): never {
  throw new Error("a program on standard input and output has no ports");
}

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
