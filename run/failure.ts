// Says who is to blame for an error that leaves a command without a verdict, and so which exit code it gets. Only a
// mistake of Minos itself is a crash.
import { basename } from "node:path";
import { unknownReason, type UnknownReason } from "../checker/index.js";
import { BootInterrupted, ClusterError, EndedAtBoot, lacksRoom, SystemFailed } from "../cluster/index.js";
import { messageOf, UsageError } from "../common/index.js";
import { InputTooLarge } from "../history/index.js";
import { exitCodes } from "./exit-code.js";
import { foreignPlaceOf, ModuleError } from "./module-errors.js";
import { isDiskFull } from "./disk-full.js";

/** The exit code for each cause of a failure. */
const exitCodeByCause = {
  /** The command, the plan or an input file is wrong. */
  usage: exitCodes.usage,
  /** A user's code threw. */
  module: exitCodes.unknown,
  /** A node did not boot, or a client broke its contract. */
  system: exitCodes.unknown,
  /** The machine lacks something, such as memory, disk space or a program. */
  machine: exitCodes.unknown,
  interrupted: exitCodes.unknown,
  crash: exitCodes.crash,
} as const;

/** Why a command or a run came to no verdict. */
export interface Failure {
  readonly code: keyof typeof exitCodeByCause;
  readonly exitCode: (typeof exitCodeByCause)[keyof typeof exitCodeByCause];
  readonly message: string;
  /** What the user can do about it, if anything. */
  readonly hint: string | null;
}

/** An error of another process of Minos, which that process has classified. */
export class ReportedFailure extends Error {
  override readonly name = "ReportedFailure";

  constructor(readonly failure: Failure) {
    super(failure.message);
  }
}

/** The reason for which a run without a verdict is a suspect, or null if it is none. `message` describes the error. */
export function suspicionOfError(error: unknown, message: string): UnknownReason | null {
  if (!(error instanceof EndedAtBoot)) return null;

  const { hint, known } = error;
  return { ...unknownReason("unexplained-end", message), ...(hint && { advice: hint }), ...(known && { known }) };
}

export function failure(code: Failure["code"], message: string, hint: string | null = null): Failure {
  return { code, exitCode: exitCodeByCause[code], message, hint };
}

/** Hints for the errors of the operating system that a user can do something about, by their code. */
const hints: Readonly<Record<string, string>> = {
  EMFILE: "too many open files: raise the limit, e.g. ulimit -n 4096",
  ENFILE: "this machine has too many files open: end some other programs",
  ENOMEM: "this machine has too little free memory: end some other programs, or use fewer --nodes",
  ENOSPC: "the disk is full: free some space, or name a folder on another disk with --results",
  EDQUOT: "your disk quota is used up: free some space, or name a folder on another disk with --results",
  EACCES: "permission denied: check the rights of that path, or name another folder with --results",
  EROFS: "the file system is read-only: name another folder with --results",
};

function systemErrorCodeOf(error: unknown): string {
  if (isDiskFull(error)) return "ENOSPC";
  return error instanceof Error && "code" in error ? String(error.code) : "";
}

/** Classifies anything that was thrown. */
export function failureOf(error: unknown): Failure {
  if (error instanceof ReportedFailure) return error.failure;

  const message = messageOf(error);
  if (error instanceof UsageError) return failure("usage", message, error.hint);
  if (error instanceof InputTooLarge) return failure("usage", message);
  if (error instanceof ModuleError)
    return failure(
      "module",
      message,
      "the error is in your module, and says nothing about the system under test: fix the module",
    );
  if (error instanceof BootInterrupted) return failure("interrupted", message);
  if (error instanceof ClusterError)
    return failure(error instanceof SystemFailed ? "system" : "machine", message, error.hint);

  const hint = hints[systemErrorCodeOf(error)];
  if (hint !== undefined) return failure("machine", message, hint);

  // A simulation runs the system's code in this process, and that code may come from a patch or an old commit. So an
  // error from a file outside of Minos is blamed on the system.
  const place = foreignPlaceOf(error);
  return place === null ? failure("crash", message) : failure("system", `${basename(place)} threw: ${message}`);
}

/**
 * Adds to the error of a failed boot what the nodes cannot tell: that the run's disk is full, or that their time-outs
 * were shorter than normal. Any other error is returned unchanged.
 */
export function explainBootFailure(directory: string, error: unknown, speed = 1): unknown {
  if (!(error instanceof ClusterError)) return error;

  if (lacksRoom(directory)) {
    const hint = "free some space, or name a folder on another disk with --results";
    return new ClusterError(`the disk is full: ${error.message}`, hint, error.logTail);
  }
  // The other subclasses of `SystemFailed` blame the client or the description, which no speed explains.
  const ErrorClass = [SystemFailed, EndedAtBoot].find((candidate) => error.constructor === candidate);
  if (speed === 1 || ErrorClass === undefined) return error;

  const advice = [`speed ${speed} alone may explain that, so try --speed 1`, error.hint ?? []].flat();
  return new ErrorClass(error.message, advice.join("; "), error.logTail);
}
