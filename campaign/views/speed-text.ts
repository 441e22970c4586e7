// Words the finds that a hunt has made at more than normal speed (../summary/finds-at-speed.ts).
import { plural } from "../../common/index.js";
import type { FindAtSpeed } from "../summary/finds-at-speed.js";
import { describeOrigin } from "../summary/origin.js";
import { describeRuns, reportLine } from "./find-text.js";
import { prose, type SummaryLine } from "./summary-line.js";

export function findAtSpeedLines(find: FindAtSpeed): readonly SummaryLine[] {
  return [
    ...prose("at speed", `${find.class} in ${describeRuns(find.runs)}`, find.summary),
    ...prose("in", describeOrigin(find.origin)),
    ...reportLine(find.report),
    ...prose("status", describeFollowUps(find)),
  ];
}

function describeFollowUps(find: FindAtSpeed): string {
  if (find.failed_in !== null) return `at normal speed, run ${find.failed_in} failed too`;
  if (find.follow_ups.length === 0)
    return "no run at normal speed has followed it up, so this hunt does not pass; resume it, or hunt with --speed 1";

  const effort = `${plural(find.follow_ups.length, "run")} with ${plural(find.quiet_trials, "judged trial")}`;
  const outcome = `it did not show at normal speed, in ${effort}`;
  if (find.is_settled) return outcome;
  if (!find.has_lasted)
    return `unconfirmed: no valid run at normal speed has lasted the ${Math.ceil(find.needed_ms / 1000)} s that it may need, so this hunt does not pass`;
  return find.depends_on_time
    ? `${outcome}; that proves nothing, so this hunt does not pass`
    : `${outcome}; it may be a rare bug, so this hunt does not pass. Hunt again with --speed 1`;
}
