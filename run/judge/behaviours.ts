// Lists the distinct things that the system was seen to do in a run, each under the trial in which it first did them.
// A hunt compares these lists to learn which families of faults still bring something new (campaign/hunt/novelty.ts).
//
// A *behaviour* is one of these, all of which an unmodified system shows:
//
//   a kind of log line                 Snapshot corrupt too short
//   a fault at a crash point           rename snap/#.tmp
//   an order of transitions on a node  start, broken-off catch-up, snapshot-transfer
//   a broken request of a service      its link, its kind, and the way in which it was broken
//
// Only a hash of each is kept. That keeps a hunt's record small, and free of the text of logs.
import { crc32 } from "node:zlib";
import { getOrCreate, groupBy } from "../../checker/index.js";
import { runnerEvents, trialAt, trialsOf, type HistoryEvent, type TimeNs } from "../../history/index.js";
import { parseLine } from "../../reports/index.js";
import { linesOf } from "../stored-runs/node-logs.js";
import type { RunDirectory } from "../stored-runs/results-folder.js";

/** One occurrence of a behaviour. */
export interface Sighting {
  readonly name: string;
  readonly timeNs: TimeNs;
}

/** Only so many lines of each log are read, so that a flood of them does not delay the end of its run. */
const maxLinesPerNode = 20_000;
/** A trial keeps at most this many behaviours. A system with more probably logs random words. */
const maxBehavioursPerTrial = 200;
/** An order consists of this many transitions in a row. */
const transitionsPerOrder = 3;

/** Matches a word as prose has it. Random names, such as `NSaWeSeg`, would make each of their lines seem new. */
const plainWord = /\b[A-Z]?[a-z]+\b/g;

/** The behaviour for which a log line stands. It is empty for an indented line, such as a frame of a stack trace. */
export function behaviourOfLine(line: string): string {
  return /^\s/.test(line) ? "" : (parseLine(line).kind.match(plainWord) ?? []).join(" ");
}

/** The first line of each kind in each node's log. `zeroMs` is the Unix time at which the run's clock was 0. */
export async function sightingsInLogs(
  directory: RunDirectory,
  nodes: readonly string[],
  zeroMs: number,
): Promise<readonly Sighting[]> {
  const sightings = new Map<string, Sighting>();
  for (const node of nodes) {
    let lineCount = 0;
    for await (const { text, timeNs } of linesOf(directory, node, zeroMs, { fromNs: 0, toNs: Infinity, grep: null })) {
      const name = behaviourOfLine(text);
      getOrCreate(sightings, `${node} ${name}`, () => ({ name, timeNs }));

      lineCount += 1;
      if (lineCount === maxLinesPerNode) break;
    }
  }
  return [...sightings.values()];
}

function crashPointsIn(events: readonly HistoryEvent[]): readonly Sighting[] {
  return events.flatMap((event) => {
    if (event.type !== "fault" || event.stage !== "confirmed-on") return [];

    const points = Object.values(event.evidence.nodes ?? {}).flatMap((node) => node.crash_point ?? []);
    return points.map((name) => ({ name, timeNs: event.time }));
  });
}

function ordersOfTransitionsIn(events: readonly HistoryEvent[]): readonly Sighting[] {
  const transitions = runnerEvents(events, "transition").map(({ detail }) => detail);

  return [...groupBy(transitions, ({ node }) => node).values()].flatMap((ofNode) => {
    const names = ofNode.map(({ kind, completed }) => (completed ? kind : `broken-off ${kind}`));
    return ofNode.slice(transitionsPerOrder - 1).map((last, start) => ({
      name: names.slice(start, start + transitionsPerOrder).join(", "),
      timeNs: last.ended_ns,
    }));
  });
}

/** For the number of each trial, the hashes of the behaviours that the run has not shown before that trial. */
export function behavioursByTrial(
  events: readonly HistoryEvent[],
  /** The sightings in the logs, and those of the extensions. */
  further: readonly Sighting[],
): ReadonlyMap<number, readonly number[]> {
  const sightings = [...further, ...crashPointsIn(events), ...ordersOfTransitionsIn(events)];
  const trials = trialsOf(events);

  const seen = new Set<string>();
  const byTrial = new Map<number, number[]>();
  for (const { name, timeNs } of sightings.toSorted((first, second) => first.timeNs - second.timeNs)) {
    const trial = seen.has(name) ? null : trialAt(trials, timeNs);
    seen.add(name);
    if (trial === null) continue;

    const hashes = getOrCreate(byTrial, trial.trial, () => []);
    if (hashes.length < maxBehavioursPerTrial) hashes.push(crc32(name));
  }
  return byTrial;
}
