// The commands and options that Minos no longer has. A script or a plan that still uses one is told in one line what
// replaces it. The help does not list them.
import { UsageError } from "../common/index.js";

/** What to do instead, by the name as the user writes it. */
const substitutes: ReadonlyMap<string, string> = new Map([
  ["minos bisect", "use git bisect run around minos replay (docs/debug.md#find-the-commit)"],
  ["minos serve", "minos report results writes one page that lists all runs (docs/hunt.md#browse-your-runs)"],
  ["minos triage", "minos report results writes one page that groups all finds (docs/hunt.md#browse-your-runs)"],
  ["--synced-copies", "use --nemesis power-cut, which also checks the trace of flushes (docs/faults.md#power-cuts)"],
]);

/** Throws UsageError if `name` is a retired command, such as `minos serve`, or a retired flag. */
export function assertNotRetired(name: string, messagePrefix = ""): void {
  const substitute = substitutes.get(name);
  if (substitute !== undefined) throw new UsageError(`${messagePrefix}${name} was removed: ${substitute}`);
}
