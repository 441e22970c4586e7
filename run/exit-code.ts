// Exit codes, the same for every command. A violation is never hidden by another run's crash.
import type { Validity } from "../checker/index.js";

export const exitCodes = { valid: 0, violation: 1, unknown: 2, usage: 254, crash: 255 } as const;
export type ExitCode = (typeof exitCodes)[keyof typeof exitCodes];

/** The exit code of a verdict. A starved, weak or interrupted run is unknown. */
export function exitCodeOf({ valid }: { readonly valid: Validity }): ExitCode {
  if (valid === "unknown") return exitCodes.unknown;
  return valid ? exitCodes.valid : exitCodes.violation;
}

/** One code for several runs: violation > crash > usage > unknown > valid. */
export function combineExitCodes(codes: readonly ExitCode[]): ExitCode {
  const worstFirst = [exitCodes.violation, exitCodes.crash, exitCodes.usage, exitCodes.unknown] as const;
  return worstFirst.find((code) => codes.includes(code)) ?? exitCodes.valid;
}

/** A mistake on the command line or in a plan: exit code 254. */
export class UsageError extends Error {
  constructor(
    message: string,
    readonly hint: string | null = null,
  ) {
    super(message);
    this.name = "UsageError";
  }
}

/** The first use of `Intl` loads its data, so it must not happen at the start of `minos check`. */
export const either = (words: Iterable<string>): string =>
  new Intl.ListFormat("en", { type: "disjunction" }).format(words);

/** The error for an unknown name. `what` is its kind, `place` a prefix that locates it. */
export function unknownWord(what: string, word: string, known: Iterable<string>, place = ""): UsageError {
  return new UsageError(`${place}unknown ${what} "${word}"; use ${either(known)}`);
}
