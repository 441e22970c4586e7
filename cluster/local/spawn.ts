// Spawns the process of a local node, with its log as output and a minimal environment. Several wrappers run first, and
// lead to the node's program: a shell that sets the mark by which Minos finds the node's processes (marks.ts), then as
// needed `nsenter` for a disk that can lose power (private-disk.ts) and `minos-boot` (local-machine.ts), the programs
// that take rights away (confine.ts), and the interceptor of system calls (cluster/real/interceptor/).
import { spawn, type ChildProcess } from "node:child_process";
import { closeSync, openSync } from "node:fs";
import { delimiter, join, resolve } from "node:path";
import { ClusterError, isProgram, withCompanions, withoutImage, type Launch, type NodeName } from "../index.js";
import { assertionsFileIn, assertionsVariable, originalLogOf, type NodeInterceptor } from "../index.js";
import type { Confinement } from "./confine.js";
import { markedCommand, type Mark } from "./marks.js";

export interface SpawnOptions {
  readonly node: NodeName;
  readonly launch: Launch;
  readonly mark: Mark;
  /** Added to `launch.environment`. */
  readonly environment: Readonly<Record<string, string>>;
  /** The working directory. */
  readonly directory: string;
  readonly logPath: string;
  /** Arguments to put before the command, which give it the node's disk and boot. Empty without power cuts. */
  readonly enter: readonly string[];
  /** Without a confinement, the node has the rights of Minos. */
  readonly confinement?: Confinement | null;
  readonly interceptor?: NodeInterceptor | undefined;
  /** Whether the node gets the scheduling policy SCHED_BATCH, if the machine allows that. Default: false. */
  readonly isBatch?: boolean | undefined;
}

/**
 * Under SCHED_BATCH (sched(7)), a thread that wakes up does not displace the one that runs. On a busy machine, a node then
 * finds several messages at each turn, and not one. Its share of the processors stays the same. The node also starts on a
 * machine that lacks `chrt`, or that refuses the policy.
 */
const asBatch = ["/bin/sh", "-c", 'chrt --batch --pid 0 $$ >/dev/null 2>&1; exec "$@"', "sh"];

/** A node inherits only these variables, because NODE_OPTIONS and the like must not change the system under test. */
const inheritedVariables = ["PATH", "HOME", "LANG", "TZ", "TMPDIR"];

/** Resolves when the process runs. The system may still fail to start. */
export async function spawnNode(options: SpawnOptions): Promise<ChildProcess> {
  const { launch, node, directory, logPath, mark, interceptor, confinement = null } = options;
  const main = commandOf(node, launch);
  const companions = (launch.companions ?? []).map((companion) => commandOf(node, companion));

  const environment: NodeJS.ProcessEnv = { ...confinement?.environment, ...launch.environment, ...options.environment };
  environment[assertionsVariable] ??= assertionsFileIn(directory);
  for (const name of inheritedVariables) if (!(name in environment)) environment[name] = process.env[name];

  // The programs are checked here, because the wrapping shell would report a missing one only in the node's log.
  for (const [file] of [main, ...companions])
    if (!canRun(file, directory, environment["PATH"] ?? ""))
      throw new ClusterError(`${node}: ${file} could not be started: the program does not exist, or is not executable`);

  const wrapperArgs = [...(options.isBatch === true ? asBatch : []), ...options.enter, ...(confinement?.args ?? [])];
  // A confined node runs as another user, who must be allowed to use the interceptor's files.
  if (typeof confinement?.user === "number") interceptor?.admit(confinement.user);
  wrapperArgs.push(...(interceptor?.args(join(directory, "data")) ?? []));

  const log = openSync(originalLogOf(logPath), "a");
  try {
    const [command, args] = markedCommand(mark, [...wrapperArgs, ...withCompanions(main, companions)]);
    // The child is detached, so that Ctrl-C reaches only Minos, which heals faults and saves results before it ends
    // nodes.
    const child = spawn(command, args, {
      cwd: directory,
      detached: true,
      env: environment,
      stdio: ["ignore", log, log],
    });
    await new Promise<void>((resolve, reject) => {
      child.once("spawn", resolve);
      // The listener stays, because a failed signal also emits "error", which would end Minos if unhandled.
      child.on("error", reject);
    });
    return child;
  } catch (error) {
    throw new ClusterError(`${node}: ${main[0]} could not be started: ${(error as Error).message}`);
  } finally {
    closeSync(log);
  }
}

function commandOf(node: NodeName, launch: Pick<Launch, "program" | "args">): readonly [string, ...string[]] {
  const program = withoutImage(launch.program);
  if (program.kind === "image") throw new ClusterError(`${node}: a container image cannot run as a local process`);
  return program.kind === "node"
    ? [process.execPath, resolve(program.directory, program.entry), ...launch.args]
    : [program.path, ...launch.args];
}

function canRun(file: string, directory: string, path: string): boolean {
  const candidates = file.includes("/")
    ? [resolve(directory, file)]
    : path.split(delimiter).map((folder) => join(folder, file));
  return candidates.some(isProgram);
}
