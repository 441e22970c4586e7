// Makes a run as `minos run --json` outside of this process: in a host (hosts.ts), or else in a process of its own. The
// JSON that the command prints becomes the run's summary.
import { sendSignal } from "../../cluster/index.js";
import { formatDuration } from "../../common/index.js";
import { exitCodeOf, exitCodes, type ExitCode, type Heartbeat } from "../../run/index.js";
import { keepHosts, startInHost } from "./hosts.js";
import { removeLeftovers, runMinosCommand, type CommandResult, type ProcessOptions } from "./minos-process.js";
import { afterInterruptionMs, ProcessDeadline, type CutOff } from "./process-deadline.js";
import { suspicionOf, withLogTail, type RunSummary } from "./run-summary.js";

export interface ProcessRequest {
  /** The options of `minos run`, without `--json`. */
  readonly args: readonly string[];
  /** If set, the run is offered to a host. That does not pay for a single run. */
  readonly mayShareProcess?: boolean;
  /** When the run must end, even if it is still within its own limits. Default: never. */
  readonly cutOff?: CutOff;
  /** If set, its batch starts no further run until this one has ended. */
  readonly needsMachine?: boolean;
}

/** The signals that a person or the kernel sends. A process that crashes by itself ends with SIGABRT or SIGSEGV. */
const signalsFromOutside: readonly unknown[] = ["SIGKILL", "SIGTERM", "SIGINT", "SIGHUP", "SIGQUIT"];

/** Resolves to null if the host has declined the run. */
async function answerOfHost(args: readonly string[], options: ProcessOptions, deadline: ProcessDeadline) {
  const hosts = keepHosts();
  const { send, result } = startInHost(args, options);
  deadline.send = send;

  const onAbort = (): void => send("SIGINT");
  options.signal?.addEventListener("abort", onAbort, { once: true });
  const answer = await result;
  options.signal?.removeEventListener("abort", onAbort);

  await hosts.release();
  return answer;
}

async function answerTo(request: ProcessRequest, options: ProcessOptions, deadline: ProcessDeadline) {
  const args = ["run", ...request.args];
  const answer = request.mayShareProcess === true ? await answerOfHost(args, options, deadline) : null;
  if (answer !== null) return answer;
  // The end may have come while a host declined the run.
  if (options.signal?.aborted === true || deadline.isCutOff) return null;

  const onStart = (pid: number): void => {
    deadline.send = (signal) => sendSignal({ pid }, signal);
    options.onStart?.(pid);
  };
  return runMinosCommand(args, { ...options, onStart });
}

/** Makes one run. Resolves to null if it was told to end during its start, so that nothing ran. */
export async function runInProcess(request: ProcessRequest, options: ProcessOptions): Promise<RunSummary | null> {
  const startedMs = performance.now();
  const deadline = new ProcessDeadline();
  if (request.cutOff !== undefined) deadline.cutOffAt(request.cutOff);
  const onHeartbeat = (heartbeat: Heartbeat): void => {
    deadline.renew(heartbeat.stuckAfterMs);
    options.onHeartbeat?.(heartbeat);
  };

  const onAbort = (): void => deadline.interrupt();
  options.signal?.addEventListener("abort", onAbort, { once: true });
  const answer = await answerTo(request, { ...options, onHeartbeat }, deadline);
  options.signal?.removeEventListener("abort", onAbort);
  deadline.cancel();
  if (answer === null) return null;

  const { document } = answer;
  const { limitMs, hasPassed } = deadline;
  const hasBooted = limitMs !== null;
  const hasNoResult = document === null || document.error?.code === "interrupted";
  if (options.signal?.aborted === true && hasNoResult && !hasBooted) return null;

  const summary = {
    ...summaryOfAnswer(answer, performance.now() - startedMs),
    ...(answer.repeatsFailure === true && { repeats_failure: true as const }),
  };

  // The nodes of a process that has died would go on taking the machine from the other runs.
  if (document === null && answer.isCleanedUp !== true && (hasBooted || deadline.isCutOff))
    await removeLeftovers(options.executable);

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
