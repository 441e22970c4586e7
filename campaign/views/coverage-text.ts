// Words what the runs of a campaign have covered together (../summary/coverage.ts).
import { plural } from "../../common/index.js";
import type { CampaignCoverage } from "../summary/coverage.js";
import { prose, type SummaryLine } from "./summary-line.js";

const maxPairsShown = 5;

/**
 * Up to two lines. The first has the coverage, if any pair was possible. The second has the upper `bound`
 * of the rate of violations that the `valid` runs give, if there is one.
 */
export function coverageLines(coverage: CampaignCoverage, valid: number, bound: number | null): readonly SummaryLine[] {
  const { seen, possible, never_seen: neverSeen } = coverage;
  const lines: SummaryLine[] = [];

  if (possible > 0) {
    const shown = neverSeen.slice(0, maxPairsShown).join("; ");
    const more = neverSeen.length > maxPairsShown ? `; and ${neverSeen.length - maxPairsShown} more` : "";
    const missing = neverSeen.length === 0 ? "" : `; never: ${shown}${more}`;
    const subject = "combinations of a fault, the role of its target and an open operation";
    lines.push(...prose("covered", `${seen} of ${possible} ${subject}${missing}`));
  }

  if (bound !== null) {
    const percent = Number((bound * 100).toPrecision(3));
    const rate = `at 95 % confidence, fewer than ${percent} % of such runs show one`;
    lines.push(...prose("bound", `${plural(valid, "valid run")} and no violation: ${rate}`));
  }
  return lines;
}
