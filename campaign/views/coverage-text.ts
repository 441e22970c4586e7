// Words what the runs of a campaign have covered together (../summary/coverage.ts).
import { plural } from "../../common/index.js";
import type { CampaignCoverage } from "../summary/coverage.js";
import { prose, type SummaryLine } from "./summary-line.js";

const maxPairsShown = 5;

/** The words for each role in the name of a pair, which is a way to choose a target, or the shape of a partition. */
const phrasesOfRoles: Readonly<Record<string, string>> = {
  all: " of all nodes",
  custom: " of named links",
  follower: " of a follower",
  followers: " of the followers",
  leader: " of the leader",
  minority: " of a minority",
  name: " of a named node",
  random: " of random nodes",
  "ring-neighbours": " of neighbours in the ring",
  spare: " of a spare node",
  unknown: "",
};

/** Turns a stored name such as `kill of leader amid put` (run/judge/coverage.ts) into `kill of the leader during put`. */
const describePair = (name: string): string =>
  name.replace(/^(\S+) of (\S+) amid /, (_, kind: string, role: string) => {
    const phrase = phrasesOfRoles[role] ?? (kind === "partition" ? ` in the shape "${role}"` : ` of ${role}`);
    return `${kind}${phrase} during `;
  });

/**
 * Up to two lines. The first has the coverage, if any pair was possible. The second has the upper `bound`
 * of the rate of violations that the `valid` runs give, if there is one.
 */
export function coverageLines(coverage: CampaignCoverage, valid: number, bound: number | null): readonly SummaryLine[] {
  const { seen, possible, never_seen: neverSeen } = coverage;
  const lines: SummaryLine[] = [];

  if (possible > 0) {
    const shown = neverSeen.slice(0, maxPairsShown).map(describePair).join("; ");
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
