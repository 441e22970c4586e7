// Finds the patterns of a description that match lines of a healthy node's log, for `minos check-system`.
//
// A pattern that is too wide fails silently. If `snapshotLines.received` also matches a line of each start, a hunt
// counts each restart as a transfer of a snapshot, and so claims to have tested something that never happened.
import { faultSpans } from "../../checker/index.js";
import type { System } from "../../cluster/index.js";
import { plural } from "../../common/index.js";
import type { HistoryEvent, TimeNs } from "../../history/index.js";
import { isConnectionFault } from "../../nemesis/index.js";
import type { LogEntry } from "../../run/index.js";
import type { Finding } from "./findings.js";

type Patterns = Pick<System, "snapshotLines" | "crashPatterns" | "membership">;

interface RarePattern {
  /** The field of the description that holds the pattern. */
  readonly field: string;
  readonly pattern: RegExp | undefined;
  /** Up to this time, a healthy node has no reason to log such a line. The load begins at 0. */
  readonly untilNs: TimeNs;
  /** What Minos concludes from a match. */
  readonly consequence: string;
}

function rarePatternsOf({ snapshotLines = {}, crashPatterns, membership }: Patterns, healthyUntilNs: TimeNs) {
  const ofTransfers = (["sent", "receiving", "received"] as const).map((name) => ({
    field: `snapshotLines.${name}`,
    pattern: snapshotLines[name],
    consequence: "counts each match as the transfer of a snapshot",
  }));
  const ofCrashes = crashPatterns.map((pattern) => ({
    field: "crashPatterns",
    pattern,
    consequence: "takes a match for a crash",
  }));
  const ofExcuses = {
    field: "membership.mayEndWith",
    pattern: membership?.mayEndWith,
    consequence: "lets a match excuse a crash",
  };

  const patterns: readonly RarePattern[] = [
    ...[...ofTransfers, ...ofCrashes, ofExcuses].map((rare) => ({ ...rare, untilNs: healthyUntilNs })),
    // A node takes snapshots without any fault, but hardly before it has got data.
    {
      field: "snapshotLines.taken",
      pattern: snapshotLines.taken,
      untilNs: 0,
      consequence: "counts each match as a snapshot",
    },
  ];
  return patterns;
}

/** The time of the first fault that does something to a node. */
export function healthyUntilNsIn(events: readonly HistoryEvent[]): TimeNs {
  const ofNodes = faultSpans(events).filter(({ kind }) => !isConnectionFault(kind));
  return Math.min(...ofNodes.map(({ requested }) => requested ?? Infinity));
}

/** No more of a line is quoted. */
const maxQuotedLength = 120;

/** Warns of each pattern that matches before any fault. `log` has the nodes' lines, at least up to `healthyUntilNs`. */
export async function patternFindings(
  system: Patterns,
  log: AsyncIterable<LogEntry> | Iterable<LogEntry>,
  healthyUntilNs: TimeNs,
): Promise<readonly Finding[]> {
  const patterns = rarePatternsOf(system, healthyUntilNs);
  const matches = new Map<RarePattern, { readonly first: string; readonly count: number }>();

  for await (const entry of log) {
    if (entry.kind !== "line") continue;
    for (const rare of patterns) {
      if (rare.pattern === undefined || entry.timeNs >= rare.untilNs || entry.text.search(rare.pattern) === -1)
        continue;
      const { first = `${entry.node}: ${entry.text.slice(0, maxQuotedLength)}`, count = 0 } = matches.get(rare) ?? {};
      matches.set(rare, { first, count: count + 1 });
    }
  }

  return [...matches].map(([{ field, consequence }, { first, count }]) => ({
    kind: "risky",
    message: `\`${field}\` matched ${plural(count, "line")} before any fault of a node, first at ${first}`,
    advice: `narrow the pattern, unless that line really means this: Minos ${consequence}`,
  }));
}
