// Reports a failed command: the error and a hint, on standard error and in the --json document.
import { inspect } from "node:util";
import { CommanderError } from "commander";
import { resultsOfError, withLogTail } from "../campaign/index.js";
import { unknownReason } from "../checker/index.js";
import { messageOf } from "../common/index.js";
import { failure, failureOf, type ExitCode, type Failure } from "../run/index.js";
import { ClusterError } from "../cluster/index.js";
import { Interrupted, LeftAtOnce } from "./interrupt.js";
import type { CommandTerminal } from "./terminal.js";
import { visible } from "./visible.js";

function failureOfCommand(error: unknown): Failure {
  const message = messageOf(error);
  if (error instanceof CommanderError) {
    // `minos` alone shows its help.
    const reason = error.code === "commander.help" ? "name a command" : message.replace(/^error: /, "");
    return failure("usage", reason, "try minos --help, or minos COMMAND --help");
  }
  if (error instanceof LeftAtOnce) return failure("interrupted", message, error.hint);
  return error instanceof Interrupted ? failure("interrupted", message) : failureOf(error);
}

/** Prints the error, and returns its exit code. */
export function printError(error: unknown, terminal: CommandTerminal): ExitCode {
  const { colors } = terminal;
  const { code, exitCode, message, hint } = failureOfCommand(error);
  terminal.status("");
  terminal.err(`${colors.red("minos:")} ${message}`);
  if (hint !== null) terminal.err(colors.dim(hint));
  const logTail = error instanceof ClusterError ? error.logTail.slice(-20) : [];
  if (logTail.length > 0) {
    terminal.err("the end of the node's log:");
    for (const line of logTail) terminal.err(`  ${visible(line)}`);
  }
  if (code !== "usage" && process.env["MINOS_DEBUG"] !== undefined) terminal.err(inspect(error));
  const isUnknown = code === "module" || code === "system" || code === "machine";
  const verdict = isUnknown
    ? { valid: "unknown", unknown: [{ ...unknownReason("cut-short", message), advice: hint ?? undefined }] }
    : {};
  terminal.fail({ ...verdict, error: { code, message, hint, ...(logTail.length === 0 ? {} : { log_tail: logTail }) } });
  try {
    terminal.results(resultsOfError(exitCode, withLogTail(message, logTail), hint));
  } catch (unwritten) {
    if (messageOf(unwritten) !== message) terminal.err(messageOf(unwritten));
  }
  return exitCode;
}
