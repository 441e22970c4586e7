// Makes a run in its own process, so that its garbage, crash or checker cannot delay other runs.
import { spawn } from "node:child_process";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { packageInfo } from "../../common/index.js";
import { exitCodeOf, exitCodes, frozenNote, parsedJson, type ExitCode } from "../../run/index.js";
import { withLogTail, type RunSummary } from "./run-summary.js";

export interface ProcessRequest {
  /** The options of `minos run`, without `--json`. */
  readonly args: readonly string[];
  /** The run's working directory. Default: ours. */
  readonly cwd?: string;
}

export interface ProcessOptions {
  /** The file of the `minos` program. It gets the flags of this Node.js, such as a loader. */
  readonly executable?: string | undefined;
  readonly signal?: AbortSignal;
  onStart?(pid: number): void;
  onFrozen?(line: string): void;
}

interface Answer {
  /** Null: the process did not start, or a signal ended it. */
  readonly code: number | null;
  /** The signal that ended it. */
  readonly signal?: NodeJS.Signals | null;
  /** Null: it printed none. */
  readonly document: Partial<RunSummary> | null;
  readonly stderrTail: string;
}

const tailLength = 4000;
/** A person or the kernel sends these. A process that fails by itself ends with SIGABRT or SIGSEGV. */
const fromOutside: readonly unknown[] = ["SIGKILL", "SIGTERM", "SIGINT", "SIGHUP", "SIGQUIT"];

/** Performs a command of `minos` with `--json`. The signal ends it as Ctrl-C does. */
export function askMinos(args: readonly string[], options: ProcessOptions, cwd?: string): Promise<Answer> {
  const { executable, signal, onStart, onFrozen } = options;
  // The debugger's port is already in use.
  const node =
    executable === undefined
      ? [join(packageInfo().root, "dist", "cli", "main.js")]
      : [...process.execArgv.filter((flag) => !flag.startsWith("--inspect")), executable];
  return new Promise((resolve) => {
    // In a separate process group, the child gets Ctrl-C only once, from us.
    // If we die, its channel closes, and it ends as after Ctrl-C.
    const child = spawn(process.execPath, [...node, ...args, "--json"], {
      stdio: ["ignore", "pipe", "pipe", "ipc"],
      detached: true,
      cwd,
      // Only the command that the user started reports to GitHub.
      env: { ...process.env, GITHUB_ACTIONS: undefined, GITHUB_STEP_SUMMARY: undefined },
    });
    let out = "";
    let err = "";
    child.stdout?.setEncoding("utf8").on("data", (text: string) => (out += text));
    child.stderr?.setEncoding("utf8").on("data", (text: string) => (err = (err + text).slice(-tailLength)));
    if (child.stderr !== null)
      createInterface({ input: child.stderr }).on("line", (line) => {
        if (line.startsWith(frozenNote)) onFrozen?.(line);
      });
    const onAbort = (): void => void child.kill("SIGINT");
    signal?.addEventListener("abort", onAbort, { once: true });
    const end = (code: number | null, by: NodeJS.Signals | null, error = ""): void => {
      signal?.removeEventListener("abort", onAbort);
      const document = (parsedJson(out) ?? null) as Answer["document"];
      resolve({ code, signal: by, document, stderrTail: err + error });
    };
    child.once("error", (error) => end(null, null, String(error))).once("close", (code, by) => end(code, by));
    if (child.pid !== undefined) onStart?.(child.pid);
  });
}

/** Null: the signal ended the process during its start, so nothing ran. */
export async function runInProcess({ args, cwd }: ProcessRequest, options: ProcessOptions): Promise<RunSummary | null> {
  const startedMs = performance.now();
  const answer = await askMinos(["run", ...args], options, cwd);
  const { document } = answer;
  if (options.signal?.aborted === true && (document === null || document.error?.code === "interrupted")) return null;
  return summaryOfAnswer(answer, performance.now() - startedMs);
}

/** A missing document, or an exit code that contradicts it, means a crash. Then no verdict counts. */
export function summaryOfAnswer({ code, signal, document, stderrTail }: Answer, durationMs: number): RunSummary {
  const { valid, ...rest } = document ?? {};
  const ended = (exitCode: ExitCode, summary: string) => ({
    ...rest,
    exit_code: exitCode,
    duration_ms: Math.round(durationMs),
    summary,
  });
  const failed = [withLogTail(rest.error?.message ?? "", rest.error?.log_tail), rest.error?.hint]
    .filter(Boolean)
    .join("; ");
  if (valid !== undefined && code === exitCodeOf({ valid })) return { valid, ...ended(code, rest.summary ?? failed) };
  if (fromOutside.includes(signal)) {
    const message = `its process was ended from outside by ${signal}: by a person, or for lack of memory`;
    return { ...ended(exitCodes.unknown, message), error: { code: "killed", message }, stderr_tail: stderrTail };
  }
  const lastLine = stderrTail.trim().split("\n").at(-1) || "it said nothing";
  const error = rest.error ?? {
    message: `its process ended with ${code ?? signal ?? "a signal"} and no verdict: ${lastLine}`,
  };
  const isRefused = document !== null && valid === undefined && code === exitCodes.usage;
  const otherwise = rest.error?.code === "interrupted" && code === exitCodes.unknown ? code : exitCodes.crash;
  return { ...ended(isRefused ? exitCodes.usage : otherwise, error.message), error, stderr_tail: stderrTail };
}
