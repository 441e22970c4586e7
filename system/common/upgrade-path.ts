// The steps in which a project supports a rolling upgrade.
import { UsageError } from "../../common/index.js";
import { isOlder } from "../../cluster/index.js";

export interface UpgradePath {
  /** The lines of releases in their order, such as `3.5`. A step may not skip one. */
  readonly lines: readonly string[];
  /** By line: the oldest release from which the project advises a step to it. */
  readonly minVersionBefore?: Readonly<Record<string, string>>;
  /** The address of the page that says so. */
  readonly source: string;
}

/** `3.5` for `3.5.9`. */
export const lineOf = (version: string): string => version.split(".").slice(0, 2).join(".");

/** Throws UsageError for a step that the project excludes. Returns a warning for one that it may not support. */
export function warningOfStep(
  name: string,
  path: UpgradePath | undefined,
  from: string,
  to: string,
): string | undefined {
  if (isOlder(to, from))
    throw new UsageError(
      `${name} ${to} is older than ${from}, and Minos makes no downgrade of it`,
      "choose the first version with --system-version",
    );
  const left = lineOf(from);
  const reached = lineOf(to);
  if (left === reached) return undefined;
  const { lines = [], minVersionBefore = {}, source } = path ?? {};
  const skipped = lines.filter((line) => isOlder(left, line) && isOlder(line, reached));
  if (skipped.length > 0)
    throw new UsageError(
      `${name} documents no upgrade from ${left} straight to ${reached} (${source})`,
      `take each step: ${[...skipped, to].join(",")}`,
    );
  if (!lines.includes(left) || !lines.includes(reached))
    return `Minos does not know whether ${name} supports an upgrade from ${from} to ${to}.`;
  const min = minVersionBefore[reached] ?? from;
  if (!isOlder(from, min)) return undefined;
  return `${name} advises ${min} or later before an upgrade to ${reached}, and this run comes from ${from} (${source}).`;
}
