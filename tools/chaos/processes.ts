// Starts and finds the processes of a case. It shares no code with what it tests.
import { execFile, spawn } from "node:child_process";
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as elapse } from "node:timers/promises";
import { promisify } from "node:util";

/** This limit only ends what hangs. */
export const patienceMs = 120_000;

/** Waits for a condition. Returns false if it does not hold in time. */
export async function until(holds: () => boolean | Promise<boolean>, limitMs = patienceMs): Promise<boolean> {
  const endMs = performance.now() + limitMs;
  while (!(await holds())) {
    if (performance.now() > endMs) return false;
    await elapse(50);
  }
  return true;
}

/** Runs a program and returns its lines. Rejects if it fails. */
export async function linesOf(program: string, ...args: readonly string[]): Promise<readonly string[]> {
  const { stdout } = await promisify(execFile)(program, args, { timeout: patienceMs });
  return stdout.split("\n").filter(Boolean);
}

export interface Started {
  readonly pid: number;
  /** Both output streams so far. */
  readonly output: () => string;
  /** The exit code or the deadly signal; null while it runs. */
  readonly end: () => number | string | null;
}

/** Starts a program in a process group of its own. */
export function start(program: string, args: readonly string[], cwd: string, more: NodeJS.ProcessEnv = {}): Started {
  const env = { ...process.env, NO_COLOR: "1", ...more };
  const child = spawn(program, args, { cwd, env, detached: true, stdio: ["ignore", "pipe", "pipe"] });
  if (child.pid === undefined) throw new Error(`${program} cannot be started`);
  let output = "";
  for (const stream of [child.stdout, child.stderr])
    stream.setEncoding("utf8").on("data", (text: string) => {
      output = (output + text).slice(-20_000);
    });
  return { pid: child.pid, output: () => output, end: () => child.exitCode ?? child.signalCode };
}

/** Starts the built `minos` with `resultsFolder` and `tmp` in a folder. Without `engine`, it finds none. */
export function startMinos(args: readonly string[], folder: string, engine = `unix://${folder}/none`): Started {
  const main = join(import.meta.dirname, "../../dist/cli/main.js");
  return start(process.execPath, [main, ...args], folder, { TMPDIR: join(folder, "tmp"), DOCKER_HOST: engine });
}

function factOf(pid: number, name: "cmdline" | "environ"): string {
  try {
    return readFileSync(`/proc/${pid}/${name}`, "utf8").replaceAll("\0", " ");
  } catch {
    return "";
  }
}

/** Empty for a process that has exited, even before its parent knows. */
export const commandOf = (pid: number): string => factOf(pid, "cmdline");

/** The living processes whose environment or arguments name something in the folder. */
export function processesIn(folder: string): readonly number[] {
  return readdirSync("/proc")
    .map(Number)
    .filter((pid) => pid > 0 && (factOf(pid, "environ") + commandOf(pid)).includes(`${folder}/`));
}

/** Sends a signal to a process, or with a negative id to its group. Returns false if it is gone. */
export function send(pid: number, signal: NodeJS.Signals): boolean {
  try {
    return process.kill(pid, signal);
  } catch {
    return false;
  }
}

export async function killAllIn(folder: string): Promise<void> {
  await until(() => processesIn(folder).filter((pid) => send(pid, "SIGKILL")).length === 0);
}
