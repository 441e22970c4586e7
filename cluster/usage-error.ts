// The error for a user's mistake. It is this low because a system, too, may refuse its settings.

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

/** The cluster lacks a capability that a fault needs. On another machine, it may have it. */
export class UnsupportedFault extends UsageError {
  constructor(message: string, hint: string | null = "see docs/faults.md") {
    super(message, hint);
  }
}

/** The first use of `Intl` loads its data, so it must not happen at the start of `minos check`. */
export const either = (names: Iterable<string>): string =>
  new Intl.ListFormat("en", { type: "disjunction" }).format(names);

/** The error for an unknown name. `what` is its kind, `place` a prefix that locates it. */
export function unknownName(what: string, name: string, known: Iterable<string>, place = ""): UsageError {
  return new UsageError(`${place}unknown ${what} "${name}"; use ${either(known)}`);
}
