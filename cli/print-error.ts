// Reports a failed command: the error and a hint, on standard error and in the --json document.
import { CommanderError } from "commander";
import { InputTooLarge, messageOf } from "../history/index.js";
import { exitCodes, ModuleError, UsageError, type ExitCode } from "../run/index.js";
import { BootInterrupted, ClusterError } from "../cluster/index.js";
import { Interrupted, LeftAtOnce } from "./interrupt.js";
import type { CommandTerminal } from "./terminal.js";
import { visible } from "./visible.js";

interface Failure {
  readonly code: "usage" | "module" | "interrupted" | "crash";
  readonly exitCode: ExitCode;
  readonly message: string;
  readonly hint: string | null;
}

/** For errors of the operating system that a user can do something about. */
const hints: Readonly<Record<string, string>> = {
  EMFILE: "too many open files: raise the limit, e.g. ulimit -n 4096",
  ENFILE: "this machine has too many files open",
  ENOSPC: "the disk is full: make room, or name another place with --store",
  EDQUOT: "your disk quota is used up: make room, or name another place with --store",
  EACCES: "permission denied: name another place with --store",
  EROFS: "nothing can be written there: name another place with --store",
};

function failureOf(error: unknown): Failure {
  const message = messageOf(error);
  if (error instanceof CommanderError)
    return {
      code: "usage",
      exitCode: exitCodes.usage,
      // `minos` alone shows its help.
      message: error.code === "commander.help" ? "name a command" : message.replace(/^error: /, ""),
      hint: "try minos --help, or minos COMMAND --help",
    };
  if (error instanceof UsageError) return { code: "usage", exitCode: exitCodes.usage, message, hint: error.hint };
  if (error instanceof InputTooLarge) return { code: "usage", exitCode: exitCodes.usage, message, hint: null };
  if (error instanceof ModuleError)
    return {
      code: "module",
      exitCode: exitCodes.unknown,
      message,
      hint: "this says nothing about the system: fix the module",
    };
  if (error instanceof Interrupted || error instanceof BootInterrupted)
    return { code: "interrupted", exitCode: exitCodes.unknown, message, hint: null };
  if (error instanceof LeftAtOnce) return { code: "interrupted", exitCode: exitCodes.crash, message, hint: error.hint };
  const code = error instanceof Error && "code" in error ? String(error.code) : "";
  const hint = error instanceof ClusterError ? error.hint : (hints[code] ?? null);
  return { code: "crash", exitCode: exitCodes.crash, message, hint };
}

/** Prints the error, and returns its exit code. */
export function printError(error: unknown, terminal: CommandTerminal): ExitCode {
  const { colors } = terminal;
  const { code, exitCode, message, hint } = failureOf(error);
  terminal.status("");
  terminal.err(`${colors.red("minos:")} ${message}`);
  if (hint !== null) terminal.err(colors.dim(hint));
  if (error instanceof ClusterError && error.logTail.length > 0) {
    terminal.err("the end of the node's log:");
    for (const line of error.logTail.slice(-20)) terminal.err(`  ${visible(line)}`);
  }
  if (code === "crash" && !(error instanceof ClusterError) && process.env["MINOS_DEBUG"] !== undefined)
    terminal.err(error instanceof Error ? (error.stack ?? "") : "");
  // Mark it as interrupted, so that a resumed campaign repeats the run.
  const verdict = code === "module" ? { valid: "unknown", unknown: [{ code: "interrupted", sentence: message }] } : {};
  terminal.fail({ ...verdict, error: { code, message, hint } });
  return exitCode;
}
