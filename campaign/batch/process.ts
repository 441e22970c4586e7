// Makes a run as `minos run --json` in a process of its own, so that its garbage collection, its checker or its crash
// cannot disturb other runs. The JSON that the process prints becomes the run's summary.
import { spawn } from "node:child_process";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { formatDuration, packageInfo } from "../../common/index.js";
import {
  batchVariable,
  exitCodeOf,
  exitCodes,
  isHeartbeat,
  type Heartbeat,
  parsedJson,
  type ExitCode,
} from "../../run/index.js";
import { suspicionOf, withLogTail, type RunSummary } from "./run-summary.js";
import { afterInterruptionMs, ProcessDeadline, type CutOff } from "./process-deadline.js";

export interface ProcessRequest {
  /** The options of `minos run`, without `--json`. */
  readonly args: readonly string[];
  /** When the run must end, even if it is still within its own limits. Default: never. */
  readonly cutOff?: CutOff;
  /** If set, its batch starts no further run until this one has ended. */
  readonly needsMachine?: boolean;
}

export interface ProcessOptions {
  /** The script of the `minos` command, which then gets this process's Node.js flags. Default: the one in `dist/`. */
  readonly executable?: string | undefined;
  readonly signal?: AbortSignal;
  /** Called with the id of the process when it has started. */
  onStart?(pid: number): void;
  /** Called when the cluster of a run has booted, and again after each fault. */
  onHeartbeat?(heartbeat: Heartbeat): void;
  /** Receives each line that the command prints on standard error, such as its progress. */
  onLine?(line: string): void;
}

/** How the process of a `minos` command has ended, and what it has printed. */
interface CommandResult {
  /** The exit code, or null if the process did not start or a signal ended it. */
  readonly code: number | null;
  /** The signal that ended the process. */
  readonly signal?: NodeJS.Signals | null;
  /** The JSON that the process printed, or null if it printed none. */
  readonly document: Partial<RunSummary> | null;
  readonly stderrTail: string;
}

/** How many characters of the end of stderr are kept. */
const tailLength = 4000;
/** The signals that a person or the kernel sends. A process that crashes by itself ends with SIGABRT or SIGSEGV. */
const signalsFromOutside: readonly unknown[] = ["SIGKILL", "SIGTERM", "SIGINT", "SIGHUP", "SIGQUIT"];

/** Runs a command of `minos` with `--json`, and never rejects. `options.signal` ends the command as Ctrl-C does. */
export function runMinosCommand(args: readonly string[], options: ProcessOptions): Promise<CommandResult> {
  const { executable, signal, onStart, onHeartbeat, onLine } = options;
  // The child gets the flags of this Node.js, except for the debugger's, whose port is already in use.
  const nodeArgs =
    executable === undefined
      ? [join(packageInfo().root, "dist", "cli", "main.js")]
      : [...process.execArgv.filter((flag) => !flag.startsWith("--inspect")), executable];
  return new Promise((resolve) => {
    // `detached` puts the child into its own process group, so the terminal's Ctrl-C does not reach it. It gets one
    // SIGINT from `onAbort` instead. The IPC channel closes if this process dies, and the child then ends cleanly too.
    const child = spawn(process.execPath, [...nodeArgs, ...args, "--json"], {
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

    let stdout = "";
    let stderrTail = "";
    child.stdout?.setEncoding("utf8").on("data", (text: string) => {
      stdout += text;
    });
    child.stderr?.setEncoding("utf8").on("data", (text: string) => {
      stderrTail = (stderrTail + text).slice(-tailLength);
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

/** Makes one run. Resolves to null if the signal ended the process during its start, so that nothing ran. */
export async function runInProcess(request: ProcessRequest, options: ProcessOptions): Promise<RunSummary | null> {
  const { args, cutOff } = request;
  const startedMs = performance.now();
  const deadline = new ProcessDeadline();
  const hooks = {
    onStart(pid: number) {
      deadline.pid = pid;
      if (cutOff !== undefined) deadline.cutOffAt(cutOff);
      options.onStart?.(pid);
    },
    onHeartbeat(heartbeat: Heartbeat) {
      deadline.renew(heartbeat.stuckAfterMs);
      options.onHeartbeat?.(heartbeat);
    },
  };

  const onAbort = (): void => deadline.interrupt();
  options.signal?.addEventListener("abort", onAbort, { once: true });
  const answer = await runMinosCommand(["run", ...args], { ...options, ...hooks });
  options.signal?.removeEventListener("abort", onAbort);
  deadline.cancel();

  const { document } = answer;
  const { limitMs, hasPassed } = deadline;
  const hasBooted = limitMs !== null;
  const hasNoResult = document === null || document.error?.code === "interrupted";
  if (options.signal?.aborted === true && hasNoResult && !hasBooted) return null;

  const summary = summaryOfAnswer(answer, performance.now() - startedMs);

  // The nodes of a process that has died would go on taking the machine from the other runs.
  if (document === null && (hasBooted || deadline.isCutOff))
    await runMinosCommand(["clean", "--keep-images"], { executable: options.executable });

  // A run that was already being judged has the verdict that it would have had anyway.
  const hasOwnVerdict = typeof summary.valid === "boolean" || suspicionOf(summary) !== null;
  const hasFinished =
    summary.unknown?.every(({ code }) => code !== "interrupted") === true && summary.error === undefined;
  if (deadline.isCutOff && !hasOwnVerdict && !hasFinished) {
    const message = "the run had no verdict when its time was up, so Minos killed it";
    const error = document === null ? { error: { code: "killed", message } } : {};
    return { ...summary, ...error, exit_code: exitCodes.unknown, cut_off: "stuck" };
  }

  if (deadline.hasOutlastedInterruption) {
    const message = `the run had no verdict ${formatDuration(afterInterruptionMs)} after it was told to end, so Minos killed it`;
    return { ...summary, summary: message, error: { code: "killed", message } };
  }

  if (!hasBooted || !hasPassed || summary.valid !== undefined) return summary;

  const message = `the run was stuck for ${formatDuration(limitMs)}, so Minos ended it`;
  return { ...summary, exit_code: exitCodes.crash, summary: message, error: { code: "hung", message } };
}

/**
 * The summary of a run whose process has ended. A verdict counts only if the exit code agrees with it. Otherwise the
 * process was killed from outside, refused its options, was interrupted, or has crashed.
 */
export function summaryOfAnswer({ code, signal, document, stderrTail }: CommandResult, durationMs: number): RunSummary {
  const { valid, ...rest } = document ?? {};
  const summaryWith = (exitCode: ExitCode, summary: string) => ({
    ...rest,
    exit_code: exitCode,
    duration_ms: Math.round(durationMs),
    summary,
  });
  const errorText = [withLogTail(rest.error?.message ?? "", rest.error?.log_tail), rest.error?.hint]
    .filter(Boolean)
    .join("; ");
  if (valid !== undefined && code === exitCodeOf({ valid }))
    return { valid, ...summaryWith(code, rest.summary ?? errorText) };

  if (signalsFromOutside.includes(signal)) {
    const message = `the run's process got ${signal} from outside of Minos; either a person ended it, or the machine ran out of memory`;
    return { ...summaryWith(exitCodes.unknown, message), error: { code: "killed", message }, stderr_tail: stderrTail };
  }

  const lastLine = stderrTail.trim().split("\n").at(-1) || "it said nothing";
  const error = rest.error ?? {
    message: `the run's process ended with ${code ?? signal ?? "a signal"} and no verdict: ${lastLine}`,
  };
  // The process has refused its options if it printed an error as JSON, and ended with the code for wrong usage.
  const isRefused = document !== null && valid === undefined && code === exitCodes.usage;
  // An interrupted run stays unknown. Any other end without a verdict counts as a crash.
  const failureCode = rest.error?.code === "interrupted" && code === exitCodes.unknown ? code : exitCodes.crash;
  return { ...summaryWith(isRefused ? exitCodes.usage : failureCode, error.message), error, stderr_tail: stderrTail };
}
