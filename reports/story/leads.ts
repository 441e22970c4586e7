// Finds what sets the time of a violation apart from the rest of its run, without any knowledge of the system.
//
// A run has many faults, and the system comes through nearly all of them. Most of what it logs after the last one, it
// has also logged after the others. So each kind of log line and of event gets a rank by how seldom it has followed the
// earlier faults:
//
//   kind                                       before the violation   after earlier faults
//   ignored a response with a lower term       yes                     0 of 14     ◄ a lead
//   became follower at term #                  yes                    12 of 14
//
// A lead is only a correlation. It tells the reader where to begin, and may have nothing to do with the cause.
import { countWhile } from "../../common/index.js";
import type { LogEntry, LogTable } from "../logs/entries.js";
import { logLevels, parseLine, withoutTimestamp } from "../logs/line.js";
import { seconds } from "../viewer/src/format.js";
import { operationOf } from "../viewer/src/run.js";
import { listed, shortened } from "./phrases.js";
import { startOf, type Scene } from "./scene.js";

export interface Lead {
  /** The first line of its kind, or the words for an event. */
  readonly text: string;
  readonly timeNs: number;
  /** Equal for the log lines of one kind, in any run. An event has none. */
  readonly kind?: string;
  /** Who has logged it, how often, and how seldom that happened before. */
  readonly evidence: string;
}

/** The nodes get this many leads, and so do the other services, whose few lines the nodes would otherwise crowd out. */
const maxLeads = 4;
/** A node may log a line just after the answer that it explains. */
const aftermathNs = 3e8;
/** A kind that has shown in at least this share of the earlier periods is nothing unusual. */
const usualShare = 0.5;

/** Matches a field that only says where in the program a line comes from. */
const fieldOfOrigin = / (?:level|logger|caller)=\S+/g;

/** Matches a line that means nothing without the one above it, such as a frame or a cause in a stack trace. */
const continuesLine = /^(?:\s|$|Caused by: )/;

/** How one kind has occurred. */
interface Occurrences {
  readonly inScene: LogEntry[];
  /** The periods before the scene in which it occurred. Period 0 ends at the first fault, and each fault begins one. */
  readonly periods: Set<number>;
  /** How often it occurred after the scene. */
  laterCount: number;
}

/** `incompleteKinds` are too frequent to be leads, and their missing lines would make them look rare. */
export function leadsOf(
  scene: Scene,
  entries: readonly LogEntry[],
  { incompleteKinds, services }: Pick<LogTable, "incompleteKinds" | "services">,
): readonly Lead[] {
  const byKind = occurrencesByKind(scene, entries);
  for (const kind of incompleteKinds) byKind.delete(kind);

  const periodCount = scene.earlier.length + 1;
  const unusual = [...byKind.values()].filter(
    ({ inScene, periods }) => inScene.length > 0 && periods.size < usualShare * periodCount,
  );

  // Among kinds that are equally rare, the severe ones come first, then those of the node that gave the wrong answer,
  // and then those closest to the violation. A scene early in a run has no earlier faults to compare with, and all kinds
  // are new there. The rest of the run then tells which of them are rare.
  const laterCountOf = ({ laterCount }: Occurrences): number => (scene.earlier.length === 0 ? laterCount : 0);
  const severityOf = ({ inScene }: Occurrences): number => logLevels.indexOf(inScene[0]?.level ?? "info");
  const isOfCulprit = ({ inScene }: Occurrences): boolean => inScene.some(({ node }) => node === scene.culprit?.node);
  const distanceNsOf = ({ inScene }: Occurrences): number =>
    inScene.reduce((least, { timeNs }) => Math.min(least, Math.abs(scene.toNs - timeNs)), Infinity);

  const ranked = unusual.toSorted(
    (first, second) =>
      first.periods.size - second.periods.size ||
      laterCountOf(first) - laterCountOf(second) ||
      severityOf(second) - severityOf(first) ||
      Number(isOfCulprit(second)) - Number(isOfCulprit(first)) ||
      distanceNsOf(first) - distanceNsOf(second),
  );

  const isOfService = ({ inScene }: Occurrences): boolean =>
    inScene.every(({ type, node }) => type === "line" && services.includes(node ?? ""));
  const ofNodes = ranked.filter((occurrences) => !isOfService(occurrences));
  const ofServices = rankedForServices(ranked.filter(isOfService), scene);
  const chosen = [...ofNodes.slice(0, maxLeads), ...ofServices.slice(0, maxLeads)];
  return chosen.flatMap((occurrences) => leadOf(occurrences, scene));
}

/**
 * A service such as an operator logs about all nodes, so its lines that name those of the violation come first. The
 * services take turns, so that a talkative one does not get all leads.
 */
function rankedForServices(ranked: readonly Occurrences[], { run, violation }: Scene): readonly Occurrences[] {
  const involved = new Set(violation.operations.flatMap((row) => operationOf(run, row).node ?? []));
  const namedCountOf = ({ inScene }: Occurrences): number =>
    new Set(inScene[0]?.text.split(/[^\w-]+/).filter((word) => involved.has(word))).size;
  const byRelevance = ranked.toSorted(
    (first, second) => first.periods.size - second.periods.size || namedCountOf(second) - namedCountOf(first),
  );

  const byService = [...Map.groupBy(byRelevance, ({ inScene }) => inScene[0]?.node).values()];
  return Array.from({ length: maxLeads }, (_, turn) => byService.flatMap((kinds) => kinds[turn] ?? [])).flat();
}

function occurrencesByKind({ earlier, fromNs, toNs }: Scene, entries: readonly LogEntry[]) {
  const startsNs = earlier.map(startOf);
  const byKind = new Map<number | string, Occurrences>();

  for (const entry of entries) {
    const { timeNs, kind, text } = entry;
    if (kind === null || continuesLine.test(text)) continue;

    const occurrences = byKind.getOrInsertComputed(kind, () => ({
      inScene: [],
      periods: new Set<number>(),
      laterCount: 0,
    }));
    if (timeNs > toNs + aftermathNs) occurrences.laterCount += 1;
    else if (timeNs >= fromNs) occurrences.inScene.push(entry);
    else occurrences.periods.add(countWhile(startsNs.length, (index) => (startsNs[index] ?? 0) <= timeNs));
  }
  return byKind;
}

function leadOf({ inScene, periods }: Occurrences, { earlier, toNs: violationNs }: Scene): Lead | [] {
  const [first] = inScene;
  if (first === undefined) return [];

  const nodes = listed(inScene.flatMap(({ node }) => node ?? []));
  const source = first.type === "line" ? `${nodes} logged this` : "Minos saw this";
  const time = `${seconds(first.timeNs)}${first.timeNs > violationNs ? ", just after the violation" : ""}`;
  const when = inScene.length === 1 ? `at ${time}` : `${inScene.length} times, first at ${time}`;

  const before = describeEarlier(periods, earlier.length);
  return {
    text: shortened(withoutTimestamp(first.text).replaceAll(fieldOfOrigin, "")),
    timeNs: first.timeNs,
    ...(first.type === "line" && { kind: parseLine(first.text).kind }),
    evidence: `${source} ${when}. ${before}`,
  };
}

/** Says how seldom a kind had come before the scene. */
function describeEarlier(periods: Occurrences["periods"], faultCount: number): string {
  if (periods.size === 0) return "It had never come before in this run.";

  const afterFaults = [...periods].filter((period) => period > 0).length;
  if (afterFaults === 0) return "Apart from that, it had come only before the first fault.";
  return `It had also come after ${afterFaults} of the ${faultCount} earlier faults.`;
}
