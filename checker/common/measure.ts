// The measures of a run's test strength: how much the run could have shown. Code uses their ids and
// never parses their words.

/**
 * The unit, name and meaning of each measure.
 * If plans have a floor for a measure, its id is the floor's name without `max_`.
 */
const measures = {
  completed_operations: ["operations", "completed operations", "answers that could be judged"],
  info_share: ["share", "share of unknown outcomes", "an operation of unknown outcome explains almost anything"],
  concurrent_share: ["share", "share of concurrent operations", "operations that overlapped another on their key"],
  most_concurrent: [
    "operations",
    "most concurrent operations on a key",
    "without concurrency only one order is possible",
  ],
  confirmed_faults: ["faults", "confirmed faults", "seen at their target, and seen to end"],
  operations_per_node: [
    "operations",
    "fewest completed operations on a node",
    "an unused node cannot show a wrong answer",
  ],
  leader_changes: ["changes", "leader changes", "seen in the nodes' status"],
  runner_lag_ms: ["ms", "runner lag", "a runner that stalls sees less than happened"],
  runner_throttled_ms: [
    "ms",
    "runner throttled by its processor quota",
    "as the kernel counts it for the control group",
  ],
  mean_concurrency: ["operations", "mean concurrency on contended keys", "operations under way on a key while one is"],
  contended_transactions: [
    "operations",
    "contended transactions",
    "committed, with several steps, and read a key while another transaction tried to write it",
  ],
  in_flight_at_fault: [
    "operations",
    "fewest operations in flight when a fault began",
    "a fault that interrupts nothing shows nothing; of more than ten faults, the best ten count",
  ],
  reads_after_fault: [
    "operations",
    "fewest answered reads after a fault",
    "before the next fault began; only a read shows what a fault has lost",
  ],
  called_during_fault: [
    "operations",
    "fewest operations called during a fault",
    "from its confirmation to the request to heal; faults that overlap at the same nodes or are one series count as one",
  ],
  leader_changes_open: [
    "changes",
    "leader changes with operations open",
    "a change of leader could lose these operations",
  ],
  leaders_deposed: [
    "faults",
    "faults that deposed a leader",
    "a leader that keeps its place says nothing about elections",
  ],
  sent_to_deposed: [
    "operations",
    "operations sent to a deposed leader",
    "within a second after another node took its place",
  ],
  cut_links_proved: [
    "share",
    "share of cut directions of links that were seen to be cut",
    "bytes were offered and none delivered, or an attempt to connect was refused; 1 where none was cut",
  ],
  node_share: ["share", "least share of operations on a node", "a node with few operations shows little"],
  runner_lag_p99_ms: ["ms", "p99 of the runner's lag", "99 % of events waited no longer for the runner"],
  runner_lag_share: [
    "share",
    "p99 of the runner's lag by the median latency",
    "how much of a latency may be the runner's",
  ],
  exposing_read_share: [
    "share",
    "share of reads that would have exposed an older value",
    "judged again with one read answering the value before its own",
  ],
  exposing_reads_near_faults: [
    "reads",
    "reads near faults that would have exposed an older value",
    "judged in the same way",
  ],
  corruptions_caught_share: ["share", "share of corruptions caught", "damaged in one place and judged again"],
  corruptions_judged: ["corruptions", "corruptions judged", "copies of the history, each damaged in one place"],
  // Per fault:
  unused_links: ["links", "unused links", "too little was seen there: not confirmed, and not counted"],
  in_flight: ["operations", "operations in flight when it began", "what it could interrupt"],
  overlapping: ["operations", "operations overlapping it", "what it could disturb"],
  refused_links: ["links", "cut directions with a refused attempt", "a node tried to connect and could not"],
  least_offered: [
    "bytes",
    "least bytes offered to a cut direction",
    "a direction without traffic is not seen to be cut",
  ],
  offered: ["bytes", "bytes offered to cut links", "sent by a node"],
  delivered: ["bytes", "bytes delivered by them", "a cut delivers nothing, a slow link delivers late"],
} as const;

export type MeasureId = keyof typeof measures;

export type MeasureBound =
  | { readonly kind: "at-least" | "at-most"; readonly value: number }
  /** The preset has a floor for this measure, but this run is not asked to reach it. */
  | { readonly kind: "not-asked"; readonly reason: string };

export const corruptionKinds = ["stale", "dropped", "swapped"] as const;
export type CorruptionKind = (typeof corruptionKinds)[number];

/** Describes a seeded sample of damaged copies of the history. */
export interface Sample {
  readonly judged: number;
  readonly of: number;
  readonly undecided: number;
  /** In a long run, the sample and `of` cover only pieces: so many operations of all that could be damaged. */
  readonly within?: { readonly operations: number; readonly of: number };
  /** Absent if the sample is the earliest ones. */
  readonly seed?: number;
  readonly kinds?: Readonly<Record<CorruptionKind, { readonly judged: number; readonly caught: number }>>;
}

interface Figure {
  readonly id: MeasureId;
  readonly value: number;
  readonly unit: (typeof measures)[MeasureId][0];
}

/** A measure of the whole run. */
export interface RunMeasure extends Figure {
  readonly subject: null;
  /** Null if no bound applies to the run. */
  readonly bound: MeasureBound | null;
  readonly sample?: Sample;
}

/** A measure of one node, or of one fault by its place in the schedule. */
export interface PartMeasure extends Figure {
  readonly subject: { readonly node: string } | { readonly fault: number };
  readonly bound: null;
  readonly links?: readonly string[];
}

export type Measure = RunMeasure | PartMeasure;

export function measureRun(
  id: MeasureId,
  value: number,
  bound: MeasureBound | null = null,
  sample?: Sample,
): RunMeasure {
  return { id, value, unit: measures[id][0], subject: null, bound, ...(sample === undefined ? {} : { sample }) };
}

export function measurePart(subject: PartMeasure["subject"], id: MeasureId, value: number): PartMeasure {
  return { id, value, unit: measures[id][0], subject, bound: null };
}

/** The bound that a plan sets, or the reason why it sets none. */
export function boundOf(
  kind: "at-least" | "at-most",
  value: number | undefined,
  notAsked?: string,
): MeasureBound | null {
  if (value !== undefined) return { kind, value };
  return notAsked === undefined ? null : { kind: "not-asked", reason: notAsked };
}

export function keepsBound({ value, bound }: Measure): boolean {
  if (bound?.kind === "at-least") return value >= bound.value;
  return bound?.kind !== "at-most" || value <= bound.value;
}

/** A ratio, rounded to four decimal places. 0 if `whole` is 0. */
export function share(part: number, whole: number): number {
  return whole === 0 ? 0 : Math.round((part / whole) * 10_000) / 10_000;
}

/** What a measure is called, and what its value means. */
export interface MeasureWords {
  readonly name: string;
  readonly meaning: string;
}

export function measureWords(measure: Measure): MeasureWords {
  const [, name, meaning] = measures[measure.id];
  const more = measure.subject === null ? sampleInWords(measure.sample) : (measure.links ?? []).slice(0, 4).join(", ");
  return { name, meaning: more === "" ? meaning : `${meaning}: ${more}` };
}

function sampleInWords(sample: Sample | undefined): string {
  if (sample === undefined) return "";
  const { judged, of, undecided, seed, kinds, within } = sample;
  const byKind =
    kinds === undefined
      ? ""
      : `${corruptionKinds.map((kind) => `${kind} ${kinds[kind].caught} of ${kinds[kind].judged}`).join(", ")}; `;
  const rest = undecided === 0 ? "" : `; ${undecided} more were too hard to decide`;
  const pieces = within === undefined ? "" : ` in pieces with ${within.operations} of ${within.of} operations`;
  return `${byKind}${judged} of ${of} judged${pieces}, ${seed === undefined ? "from the start" : `drawn with seed ${seed}`}${rest}`;
}

/** Reads the test strength from a verdict, `--json` output or a row of a campaign's summary. */
export const strengthOf = (document: object): readonly Measure[] =>
  "strength" in document ? (document.strength as readonly Measure[]) : [];
