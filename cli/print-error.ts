// Reports the error that ended a command: as a message with a hint on standard error, in the document of --json, and in
// the result files for CI.
import { inspect } from "node:util";
import { CommanderError } from "commander";
import { resultsOfError, withLogTail } from "../campaign/index.js";
import { unknownReason } from "../checker/index.js";
import { messageOf } from "../common/index.js";
import { failure, failureOf, suspicionOfError, type ExitCode, type Failure } from "../run/index.js";
import { ClusterError } from "../cluster/index.js";
import { Interrupted, LeftAtOnce } from "./interrupt.js";
import { wrappedFor } from "./labelled.js";
import type { CommandTerminal } from "./terminal.js";
import { visible } from "./visible.js";
import { redacted } from "../history/index.js";

const maxLogLines = 20;

/** Classifies an error. Errors of commander are mistakes of usage, and `failureOf` knows those from outside the CLI. */
function failureOfCommand(error: unknown): Failure {
  const message = messageOf(error);
  if (error instanceof CommanderError) {
    // Without a command, commander prints the help and throws this error.
    const reason = error.code === "commander.help" ? "name a command" : message.replace(/^error: /, "");
    return failure("usage", reason, "try minos --help, or minos COMMAND --help");
  }
  if (error instanceof LeftAtOnce) return failure("interrupted", message, error.hint);
  return error instanceof Interrupted ? failure("interrupted", message) : failureOf(error);
}

/** Prints the error, and returns its exit code. */
export function printError(error: unknown, terminal: CommandTerminal): ExitCode {
  const { colors } = terminal;
  const { code, exitCode, message: unmasked, hint } = failureOfCommand(error);
  // The message may quote a node or a client that has failed to start.
  const message = redacted(unmasked, { isOwnSentence: true });

  terminal.status("");
  terminal.err(wrappedFor(process.stderr, `${colors.red("minos:")} ${message}`));
  if (hint !== null) terminal.err(colors.dim(wrappedFor(process.stderr, hint)));

  const logTail = error instanceof ClusterError ? error.logTail.slice(-maxLogLines).map((line) => redacted(line)) : [];
  if (logTail.length > 0) {
    terminal.err("the end of the node's log:");
    for (const line of logTail) terminal.err(`  ${visible(line)}`);
  }
  if (code !== "usage" && process.env["MINOS_DEBUG"] !== undefined) terminal.err(redacted(inspect(error)));

  // If the user's module, the system or the machine has failed, a test was attempted, and its verdict is unknown.
  const isUnknown = code === "module" || code === "system" || code === "machine";
  const cutShort = { ...unknownReason("cut-short", message), advice: hint ?? undefined };
  const verdict = isUnknown ? { valid: "unknown", unknown: [suspicionOfError(error, message) ?? cutShort] } : {};
  terminal.fail({ ...verdict, error: { code, message, hint, ...(logTail.length === 0 ? {} : { log_tail: logTail }) } });

  try {
    terminal.results(resultsOfError(exitCode, withLogTail(message, logTail), hint));
  } catch (writeError) {
    // The error that ended the command may itself be that the result files cannot be written. Do not print it twice.
    if (messageOf(writeError) !== message) terminal.err(messageOf(writeError));
  }
  return exitCode;
}
