// A user's program as a system under test. It has no ports and no status: the cluster talks to it.
import { createHash } from "node:crypto";
import { readFileSync } from "node:fs";
import { basename, isAbsolute } from "node:path";
import type { PlanDefaults, System } from "../../cluster/index.js";
import { callsOf } from "./calls.js";
import type { Command } from "./command.js";
import type { ProgramSettings } from "./settings.js";

export interface ProgramDescription {
  readonly command: Command;
  /** One of Maelstrom's workloads, and the model that judges it. */
  readonly workload: string;
  readonly model: string;
  readonly settings: ProgramSettings;
}

export interface ProgramSystem extends System {
  readonly program: ProgramDescription;
}

export const isProgramSystem = (system: System): system is ProgramSystem => "program" in system;

/** On a slow network, the usual limits grow to the time of this many messages in a row. */
const hopsAtMost = 10;

function defaultsOf({ workload, settings }: ProgramDescription): PlanDefaults {
  // Maelstrom's time-outs. Clients of a consensus protocol must give up soon on a lost leader.
  const timeoutMs = Math.max(workload === "lin-kv" ? 1_000 : 5_000, hopsAtMost * settings["latency-ms"]);
  return {
    nodes: 5,
    workload,
    nemesis: "none",
    time_limit_ms: 5_000,
    rate_per_s: 50,
    keys: 4,
    operation_timeout_ms: Math.min(timeoutMs, 60_000),
    recovery_bound_ms: Math.max(10_000, hopsAtMost * settings["latency-ms"]),
  };
}

export function programSystem(program: ProgramDescription): ProgramSystem {
  const { command, workload, model } = program;
  const files = command.filter((word) => isAbsolute(word) && word !== process.execPath);
  const hash = createHash("sha256");
  for (const file of files) hash.update(contentOf(file));
  const noPorts = (): never => {
    throw new Error("a program on standard input and output runs only on the cluster stdio");
  };
  return {
    program,
    name: basename(files[0] ?? command[0]),
    version: "",
    buildHash: hash.digest("hex"),
    model,
    initialValue: null,
    functions: Object.keys(callsOf[workload] ?? {}),
    owesRecovery: false,
    electsLeaders: false,
    peerAddressing: "per-observer",
    ports: { client: 0, peer: 0, admin: 0 },
    stopSignal: "SIGTERM",
    // Maelstrom allows 10 s for `init`, too.
    timing: { electionTimeoutMs: 50, bootTimeoutMs: 10_000, statusEveryMs: 500 },
    defaults: defaultsOf(program),
    crashPatterns: [],
    filesToCollect: [],
    wipedNodeMayRejoin: false,
    refuses: (nodes, replication) => (nodes === replication ? null : "the nodes of a program form one group"),
    groupOfKey: () => 0,
    launch: noPorts,
    status: noPorts,
    connect: noPorts,
  };
}

/** An argument may be a path that does not exist, or a folder. */
function contentOf(path: string): Buffer | string {
  try {
    return readFileSync(path);
  } catch {
    return "";
  }
}
