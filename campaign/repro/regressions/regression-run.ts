// Lists the checks of `minos ci`. Each regression is one check, and the mode of its runs may add further ones.
import { dirname, join } from "node:path";
import { orElse } from "../../../common/index.js";
import { huntCommandOf, systemLabelOf } from "../../../plan/index.js";
import type { RunSummary } from "../../batch/run-summary.js";
import { readRepro } from "../repro.js";
import { withParkedBugsIn, type CiContext } from "./cluster-runs.js";
import type { Regression, SharedRun } from "./regressions.js";
import type { Check, Outcome, Part } from "./check.js";
import { modes } from "../../modes.js";
import { kindOf } from "./kinds.js";

/** The settings are left out, because each regression may have its own. */
const systemOfRegression = (folder: string): string =>
  systemLabelOf({ ...readRepro(folder).plan, settings: undefined });

export function regressionCheck(regression: Regression, context: CiContext, shared?: SharedRun): Check {
  const { name, title, folder, took_ms: needMs } = regression;
  return {
    part: "regressions",
    name,
    title,
    // A plan that cannot be read is reported when the check runs.
    system: orElse(undefined, () => systemOfRegression(folder)),
    hunt: orElse(undefined, () => huntCommandOf(readRepro(folder).plan)),
    file: join(folder, "regression.json"),
    needMs,
    lacksKnownBad: !("known_bad" in regression),
    hasOutcome: () => shared?.hasBegun === true,
    async perform() {
      const runs: RunSummary[] = [];
      const own = withParkedBugsIn(dirname(folder), {
        ...context,
        onCurrentRun: (run) => runs.push(run),
      } satisfies CiContext);
      const outcome = await (shared?.outcomeOf(regression, own) ?? kindOf(regression).perform(regression, own));
      const report = outcome.report ?? tellingRunOf(outcome, runs)?.report;
      return { ...outcome, ...(report !== undefined && { report }) };
    },
  };
}

/** Of the many runs behind an outcome, the one whose report explains it best. */
function tellingRunOf({ kind }: Outcome, runs: readonly RunSummary[]): RunSummary | undefined {
  const stored = runs.filter(({ report }) => report !== undefined);
  const isClean = kind === "passed" || kind === "fixed";
  const wanted = kind === "parked" ? false : isClean || "unknown";
  return stored.findLast(({ valid }) => valid === wanted) ?? (kind === "violated" ? undefined : stored.at(-1));
}

/** The run of each regression that can share one. A regression whose plan cannot be read has none, and fails alone. */
function sharedRunsOf(regressions: readonly Regression[]): ReadonlyMap<Regression, SharedRun> {
  const keyOf = (regression: Regression) => {
    const key = orElse(undefined, () => kindOf(regression).sharing?.keyOf(regression));
    return key === undefined ? undefined : `${regression.kind} ${key}`;
  };

  const runs = new Map<Regression, SharedRun>();
  for (const [key, alike] of Map.groupBy(regressions, keyOf)) {
    const run = key === undefined || alike[0] === undefined ? undefined : kindOf(alike[0]).sharing?.runOf(alike);
    if (run !== undefined) for (const regression of alike) runs.set(regression, run);
  }
  return runs;
}

/** What `minos ci` is asked to check. */
export interface CheckChoice {
  readonly regressions: readonly Regression[];
  readonly parts: readonly Part[];
  /**
   * The hash from which the seeds of this commit are derived. If it is null, the hash of the system's build is used.
   */
  readonly commit: string | null;
}

/** The checks of the chosen parts, in the order of `choice.parts`. */
export async function checksOf(choice: CheckChoice, context: CiContext): Promise<readonly Check[]> {
  const { regressions, commit } = choice;
  const further = await Promise.all(
    modes().map(async (mode) => mode.furtherChecks?.(regressions, commit, context) ?? []),
  );
  const shared = sharedRunsOf(regressions);
  const ofRegressions = regressions.map((regression) => regressionCheck(regression, context, shared.get(regression)));
  const all = [...ofRegressions, ...further.flat()];
  return choice.parts.flatMap((chosenPart) => all.filter(({ part }) => part === chosenPart));
}
