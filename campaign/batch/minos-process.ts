// Starts the `minos` command as a child process, and reads its answer.
import { spawn, type ChildProcess } from "node:child_process";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { packageInfo } from "../../common/index.js";
import { batchVariable, isHeartbeat, parsedJson, type Heartbeat } from "../../run/index.js";
import type { RunSummary } from "./run-summary.js";

export interface ProcessOptions {
  /** The script of the `minos` command, which then gets this process's Node.js flags. Default: the one in `dist/`. */
  readonly executable?: string | undefined;
  readonly signal?: AbortSignal;
  /** Called when the command has started, with the id of the process that carries it out. */
  onStart?(pid: number): void;
  /** Called when the cluster of a run has booted, and again after each fault. */
  onHeartbeat?(heartbeat: Heartbeat): void;
  /** Receives each line that the command prints on standard error, such as its progress. */
  onLine?(line: string): void;
}

/** How the process of a `minos` command has ended, and what it has printed. */
export interface CommandResult {
  /** The exit code, or null if the process did not start or a signal ended it. */
  readonly code: number | null;
  /** The signal that ended the process. */
  readonly signal?: NodeJS.Signals | null;
  /** The JSON that the process printed, or null if it printed none. */
  readonly document: Partial<RunSummary> | null;
  readonly stderrTail: string;
  /** Set if a process has died, and no node of it is left. */
  readonly isCleanedUp?: boolean;
  /** Set if the same death has already ended another run. */
  readonly repeatsFailure?: boolean;
}

/** How many characters of the end of stderr are kept. */
const tailLength = 4000;

export const tailOf = (stderr: string): string => stderr.slice(-tailLength);

export function spawnMinos(args: readonly string[], executable: ProcessOptions["executable"]): ChildProcess {
  // The child gets the flags of this Node.js, except for the debugger's, whose port is already in use.
  const nodeArgs =
    executable === undefined
      ? [join(packageInfo().root, "dist", "cli", "main.js")]
      : [...process.execArgv.filter((flag) => !flag.startsWith("--inspect")), executable];

  // `detached` puts the child into its own process group, so the terminal's Ctrl-C does not reach it. Its parent tells
  // it once instead. The IPC channel closes if this process dies, and the child then ends cleanly too.
  return spawn(process.execPath, [...nodeArgs, ...args], {
    stdio: ["ignore", "pipe", "pipe", "ipc"],
    detached: true,
    // Only the command that the user started should write annotations for GitHub, so hide GitHub from the child.
    env: {
      ...process.env,
      [batchVariable]: String(process.pid),
      GITHUB_ACTIONS: undefined,
      GITHUB_STEP_SUMMARY: undefined,
    },
  });
}

/** Runs a command of `minos` with `--json`, and never rejects. `options.signal` ends the command as Ctrl-C does. */
export function runMinosCommand(args: readonly string[], options: ProcessOptions): Promise<CommandResult> {
  const { executable, signal, onStart, onHeartbeat, onLine } = options;
  return new Promise((resolve) => {
    const child = spawnMinos([...args, "--json"], executable);

    let stdout = "";
    let stderrTail = "";
    child.stdout?.setEncoding("utf8").on("data", (text: string) => {
      stdout += text;
    });
    child.stderr?.setEncoding("utf8").on("data", (text: string) => {
      stderrTail = tailOf(stderrTail + text);
    });
    if (child.stderr !== null && onLine !== undefined) createInterface({ input: child.stderr }).on("line", onLine);

    child.on("message", (message) => {
      if (isHeartbeat(message)) onHeartbeat?.(message);
    });

    const onAbort = (): void => void child.kill("SIGINT");
    signal?.addEventListener("abort", onAbort, { once: true });
    const end = (code: number | null, endSignal: NodeJS.Signals | null, error = ""): void => {
      signal?.removeEventListener("abort", onAbort);
      const document = (parsedJson(stdout) ?? null) as CommandResult["document"];
      resolve({ code, signal: endSignal, document, stderrTail: stderrTail + error });
    };
    // The programs that a killed process has started may keep its pipes open, and "close" would wait for them.
    child.once("exit", (_, endSignal) => {
      if (endSignal === "SIGKILL") for (const pipe of [child.stdout, child.stderr]) pipe?.destroy();
    });
    child
      .once("error", (error) => end(null, null, String(error)))
      .once("close", (code, endSignal) => end(code, endSignal));
    if (child.pid !== undefined) onStart?.(child.pid);
  });
}

/** Removes the nodes of the processes that have died. The images stay, because the runs to come need them. */
export const removeLeftovers = (executable: ProcessOptions["executable"]): Promise<CommandResult> =>
  runMinosCommand(["clean", "--keep-images"], { executable });
