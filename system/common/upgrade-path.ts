// Says between which versions a system's makers support a rolling upgrade. A violation in an upgrade that they rule out
// would be no bug, so Minos refuses such a step, and warns of one that it is unsure about.
import { UsageError } from "../../common/index.js";
import { isOlder } from "../../cluster/index.js";

export interface UpgradePath {
  /** The release lines (major.minor, such as `3.5`) in order. An upgrade must not skip one. */
  readonly lines: readonly string[];
  /** For a release line, the oldest version from which the makers advise an upgrade to it. */
  readonly minVersionBefore?: Readonly<Record<string, string>>;
  /** The address of the page that says so. */
  readonly source: string;
}

/** The release line of a version: `3.5` for `3.5.9`. */
export const lineOf = (version: string): string => version.split(".").slice(0, 2).join(".");

/**
 * Judges an upgrade of the system `name` from one version to another. Throws UsageError for a downgrade, or if the step
 * skips a release line. Returns a warning if the makers may not support the step, and otherwise undefined.
 */
export function warningOfStep(
  name: string,
  path: UpgradePath | undefined,
  from: string,
  to: string,
): string | undefined {
  if (isOlder(to, from))
    throw new UsageError(
      `${name} ${to} is older than ${from}, and Minos does not test downgrades of this system`,
      "pass the older version to --system-version, and the newer one to --upgrade-to",
    );

  const fromLine = lineOf(from);
  const toLine = lineOf(to);
  if (fromLine === toLine) return undefined;

  const { lines = [], minVersionBefore = {}, source } = path ?? {};
  const skipped = lines.filter((line) => isOlder(fromLine, line) && isOlder(line, toLine));
  if (skipped.length > 0)
    throw new UsageError(
      `${name} documents no upgrade from ${fromLine} straight to ${toLine} (${source})`,
      `upgrade step by step, with --upgrade-to ${[...skipped, to].join(",")}`,
    );

  if (!lines.includes(fromLine) || !lines.includes(toLine))
    return `Minos does not know whether ${name} supports an upgrade from ${from} to ${to}.`;
  const minVersion = minVersionBefore[toLine] ?? from;
  if (!isOlder(from, minVersion)) return undefined;
  return `${name} advises ${minVersion} or later before an upgrade to ${toLine}, and this run comes from ${from} (${source}).`;
}
