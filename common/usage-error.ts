// The error for a user's mistake, and helpers that word it.
import { plainMessageOf } from "./message-of.js";

/**
 * A mistake on the command line, in a plan or in a test. The command prints the message and the `hint`, and exits with the
 * code 254.
 *
 * @example
 * ```ts
 * import { local, prepare, store, UsageError, workloads } from "minos-suite";
 *
 * try {
 *   await prepare({ system: await store(), on: local(), workload: workloads.register, nodes: 0 });
 * } catch (error) {
 *   if (error instanceof UsageError) console.error(error.message, error.hint);
 * }
 * ```
 */
export class UsageError extends Error {
  constructor(
    message: string,
    readonly hint: string | null = null,
  ) {
    super(message);
    this.name = "UsageError";
  }
}

/**
 * Joins names as in "a, b, or c". The formatter is made on each call, because the first use of `Intl` loads its data,
 * which would slow down the start of `minos check`.
 */
export const either = (names: Iterable<string>): string =>
  new Intl.ListFormat("en", { type: "disjunction" }).format(names);

/**
 * The error for an unknown name. `kind` says what it should name, such as "workload", and `known` lists the valid
 * names. `prefix` begins the message, and can say where the name was found.
 */
export function unknownName(kind: string, name: string, known: Iterable<string>, prefix = ""): UsageError {
  return new UsageError(`${prefix}unknown ${kind} "${name}"; use ${either(known)}`);
}

/** Turns any error of `work` into a UsageError, whose message begins with `subject`. */
export function orUsageError<T>(subject: string, work: () => T, hint: string | null = null): T {
  try {
    return work();
  } catch (error) {
    throw new UsageError(`${subject}: ${plainMessageOf(error)}`, hint);
  }
}
