// Exit codes, the same for every command. A violation is never hidden by another run's crash.
import type { Validity } from "../checker/index.js";

export const exitCodes = { valid: 0, violation: 1, unknown: 2, usage: 254, crash: 255 } as const;
export type ExitCode = (typeof exitCodes)[keyof typeof exitCodes];

/** The exit code of a verdict. A run is unknown if, for example, it was interrupted or its machine was too busy. */
export function exitCodeOf({ valid }: { readonly valid: Validity }): ExitCode {
  if (valid === "unknown") return exitCodes.unknown;
  return valid ? exitCodes.valid : exitCodes.violation;
}

/** One code for several runs: the worst of them, where a violation is worse than a crash of Minos. */
export function combineExitCodes(codes: readonly ExitCode[]): ExitCode {
  const worstFirst = [exitCodes.violation, exitCodes.crash, exitCodes.usage, exitCodes.unknown] as const;
  return worstFirst.find((code) => codes.includes(code)) ?? exitCodes.valid;
}
