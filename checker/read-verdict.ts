// Reads a stored verdict of any version. Version 1 stored each measure under an English name, and
// called the test strength `teeth`.
import { boundOf, measurePart, measureRun, type Measure, type MeasureId } from "./common/measure.js";
import { verdictVersion, type CheckerResult, type Verdict } from "./common/verdict.js";

/** A measure of version 1. */
interface NamedMeasure {
  readonly name: string;
  readonly value: number;
  readonly floor?: number | null;
  readonly ceiling?: number | null;
  readonly notAsked?: string;
}

/** The names of version 1. They never change again, whatever a measure is called now. */
const namesOfVersion1: Readonly<Record<string, MeasureId>> = {
  "completed operations": "completed_operations",
  "share of unknown outcomes": "info_share",
  "share of concurrent operations": "concurrent_share",
  "most concurrent operations on a key": "most_concurrent",
  "confirmed faults": "confirmed_faults",
  "fewest completed operations on a node": "operations_per_node",
  "leader changes": "leader_changes",
  "leader changes with operations open": "leader_changes_open",
  "runner lag": "runner_lag_ms",
  "runner held back for want of processor quota": "runner_throttled_ms",
  "mean concurrency on contended keys": "mean_concurrency",
  "fewest operations in flight when a fault began": "in_flight_at_fault",
  "fewest operations called during a fault": "called_during_fault",
  "faults that deposed a leader": "leaders_deposed",
  "operations sent to a deposed leader": "sent_to_deposed",
  "share of cut directions of links that were seen to be cut": "cut_links_proved",
  "least share of operations on a node": "node_share",
  "p99 of the runner's lag": "runner_lag_p99_ms",
  "p99 of the runner's lag by the median latency": "runner_lag_share",
  "share of reads that would have exposed an older value": "exposing_read_share",
  "reads near faults that would have exposed an older value": "exposing_reads_near_faults",
  "share of corruptions caught": "corruptions_caught_share",
  "corruptions judged": "corruptions_judged",
  "links that nobody used": "unused_links",
  "operations in flight when it began": "in_flight",
  "operations overlapping it": "overlapping",
  "cut directions with a refused attempt": "refused_links",
  "least bytes offered to a cut direction": "least_offered",
  "bytes offered to cut links": "offered",
  "bytes delivered by them": "delivered",
};
const ofFault = /^fault (\d+) .*?: (.+)$/;
const ofNode = /^completed operations on (.+)$/;

function measureOfVersion1({ name, value, floor, ceiling, notAsked }: NamedMeasure): readonly Measure[] {
  const [, node] = ofNode.exec(name) ?? [];
  if (node !== undefined) return [measurePart({ node }, "completed_operations", value)];
  const [, fault, ownName = name] = ofFault.exec(name) ?? [];
  const id = Object.hasOwn(namesOfVersion1, ownName) ? namesOfVersion1[ownName] : undefined;
  if (id === undefined) return [];
  if (fault !== undefined) return [measurePart({ fault: Number(fault) }, id, value)];
  const most = boundOf("at-most", ceiling ?? undefined);
  return [measureRun(id, value, most ?? boundOf("at-least", floor ?? undefined, notAsked))];
}

/** Reads the test strength from a verdict, `--json` output or a row of a campaign's summary. */
export function strengthOf(document: object): readonly Measure[] {
  if ("strength" in document) return document.strength as readonly Measure[];
  return "teeth" in document ? (document.teeth as readonly NamedMeasure[]).flatMap(measureOfVersion1) : [];
}

/** The parsed content of `verdict.json`. Throws an Error if a later version of Minos wrote it. */
export function readVerdict(document: unknown): Verdict {
  const { version, checkers, ...rest } = document as Omit<Verdict, "version"> & { readonly version: number };
  if (version > verdictVersion) throw new Error(`the verdict has version ${version}; known are 1 to ${verdictVersion}`);
  if (version === verdictVersion) return document as Verdict;
  const renamed = (one: CheckerResult): CheckerResult =>
    one.checker === "teeth" ? { ...one, checker: "strength" } : one;
  const { teeth: _, ...kept } = rest as typeof rest & { readonly teeth?: unknown };
  return { ...kept, version: verdictVersion, checkers: checkers.map(renamed), strength: strengthOf(rest) };
}
