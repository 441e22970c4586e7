// The error for a user's mistake, and helpers that word it.
import { messageOf } from "./message-of.js";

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
export const either = (names: Iterable<string>): string =>
  new Intl.ListFormat("en", { type: "disjunction" }).format(names);

/** The error for an unknown name. `what` is its kind, `place` a prefix that locates it. */
export function unknownName(what: string, name: string, known: Iterable<string>, place = ""): UsageError {
  return new UsageError(`${place}unknown ${what} "${name}"; use ${either(known)}`);
}

/** Turns any error of `work` into a UsageError, whose message begins with `what`. */
export function orUsageError<T>(what: string, work: () => T, hint: string | null = null): T {
  try {
    return work();
  } catch (error) {
    throw new UsageError(`${what}: ${messageOf(error)}`, hint);
  }
}
