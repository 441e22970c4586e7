// The form in which a verdict stores test strength. A *measure* is one number about a run, a node or a fault, such as
// the count of completed operations. If the plan has a requirement for a measure (requirements.ts), the measure also
// carries the required minimum or limit, its *bound*. Code uses the ids of measures, and never parses their
// descriptions.
import {
  requirementOfMeasure,
  measureIdOf,
  requirementNames,
  type RequirementName,
  type RequirementUnit,
  type MeasureOfRequirement,
} from "./requirements.js";
import type { Observed } from "../common/judge-input.js";

/** The unit, name and meaning of each measure that has no requirement. */
const measures = {
  concurrent_share: ["share", "share of concurrent operations", "operations that overlapped another on their key"],
  most_concurrent: [
    "operations",
    "most concurrent operations on a key",
    "without concurrency only one order is possible",
  ],
  operations_without_quorum: [
    "operations",
    "operations without a quorum",
    "they did not succeed while the faults left no quorum, and do not count against the run",
  ],
  leader_changes: ["changes", "leader changes", "seen in the nodes' status"],
  runner_throttled_ms: [
    "ms",
    "runner throttled by its processor quota",
    "as the kernel counts it for the control group",
  ],
  // No run measures this, but stored verdicts may have it.
  runner_lag_share: ["share", "p99 of the runner's lag by the median latency", "no longer measured"],
  corruptions_caught_share: [
    "share",
    "share of corruptions caught",
    "the history is altered in one place and checked again",
  ],
  corruptions_judged: ["corruptions", "corruptions judged", "copies of the history, each altered in one place"],
  // Per fault:
  unused_links: ["links", "unused links", "too little traffic to confirm the fault, so it does not count"],
  in_flight: ["operations", "operations in flight when it began", "the fault could interrupt these"],
  overlapping: ["operations", "operations overlapping it", "the fault could affect these"],
  refused_links: ["links", "cut directions with a refused attempt", "a node tried to connect and could not"],
  least_offered: [
    "bytes",
    "least bytes offered to a cut direction",
    "a direction without traffic is not seen to be cut",
  ],
  offered: ["bytes", "bytes offered to cut links", "sent by a node"],
  delivered: ["bytes", "bytes delivered by them", "a cut delivers nothing, a slow link delivers late"],
} as const;

export type MeasureId = keyof typeof measures | MeasureOfRequirement;
type Unit = (typeof measures)[keyof typeof measures][0] | RequirementUnit;

export const measureIds = () =>
  [...requirementNames().map(measureIdOf), ...Object.keys(measures)] as readonly MeasureId[];

type DescriptionRow = readonly [unit: Unit, name: string, meaning: string];

function descriptionOf(id: MeasureId): DescriptionRow {
  return (requirementOfMeasure(id)?.description ?? measures[id as keyof typeof measures]) as DescriptionRow;
}

function unitOf(id: MeasureId): Unit {
  const [unit] = descriptionOf(id);
  return unit;
}

export type MeasureBound =
  | { readonly kind: "at-least" | "at-most"; readonly value: number }
  /** A requirement for this measure would normally apply, but is waived for this run. `reason` says why. */
  | { readonly kind: "not-asked"; readonly reason: string };

/** The kinds of errors that corruptions.ts plants in a copy of the history. That file explains them. */
export const corruptionKinds = ["stale", "dropped", "swapped"] as const;
export type CorruptionKind = (typeof corruptionKinds)[number];

/** Says which damaged copies of the history a measure of corruptions.ts rests on. */
export interface Sample {
  /** The copies that were judged. */
  readonly judged: number;
  /** The copies that there were to judge. */
  readonly of: number;
  /** The copies whose search ran out of budget. */
  readonly undecided: number;
  /**
   * Set if the run was so long that only pieces of its history were damaged. `operations` is the number of operations
   * in those pieces, and `of` the number in all pieces that could have been damaged.
   */
  readonly within?: { readonly operations: number; readonly of: number };
  /** The seed of a random sample. Absent if the earliest reads were taken. */
  readonly seed?: number;
  /** For each kind of planted error, how many copies were judged, and in how many the checker caught the error. */
  readonly kinds?: Readonly<Record<CorruptionKind, { readonly judged: number; readonly caught: number }>>;
}

interface MeasureValue {
  readonly id: MeasureId;
  readonly value: number;
  readonly unit: Unit;
  /** In a run with several workloads, the one that was measured. Absent if the whole run was. */
  readonly workload?: string;
}

/** A measure of the whole run. */
export interface RunMeasure extends MeasureValue {
  readonly subject: null;
  /** Null if no bound applies to the run. */
  readonly bound: MeasureBound | null;
  readonly sample?: Sample;
}

/** A measure of one node, or of one fault by its index in the schedule. */
export interface PartMeasure extends MeasureValue {
  readonly subject: { readonly node: string } | { readonly fault: number };
  readonly bound: null;
  /** For the measure `unused_links`, their names. */
  readonly links?: readonly string[];
}

export type Measure = RunMeasure | PartMeasure;

/** Makes a measure of the whole run. */
export function measureRun(
  id: MeasureId,
  value: number,
  bound: MeasureBound | null = null,
  sample?: Sample,
): RunMeasure {
  return { id, value, unit: unitOf(id), subject: null, bound, ...(sample === undefined ? {} : { sample }) };
}

/** Makes a measure of one node or one fault. */
export function measurePart(subject: PartMeasure["subject"], id: MeasureId, value: number): PartMeasure {
  return { id, value, unit: unitOf(id), subject, bound: null };
}

/** The bound that a plan sets, or the reason why it sets none. */
export function boundOf(
  name: RequirementName,
  plan: Pick<Observed, "requirements" | "waivedRequirements">,
): MeasureBound | null {
  const value = plan.requirements?.[name];
  const reason = plan.waivedRequirements?.[name];
  if (value !== undefined) return { kind: name.startsWith("max_") ? "at-most" : "at-least", value };
  return reason === undefined ? null : { kind: "not-asked", reason };
}

/** Whether a measure meets its requirement. One without a requirement always does. */
export function keepsBound({ value, bound }: Measure): boolean {
  if (bound?.kind === "at-least") return value >= bound.value;
  return bound?.kind !== "at-most" || value <= bound.value;
}

/** What a measure is called, and what its value means. */
export interface MeasureDescription {
  readonly name: string;
  readonly meaning: string;
}

const maxNamedLinks = 4;

export function describeMeasure(measure: Measure): MeasureDescription {
  const [, name, meaning] = descriptionOf(measure.id);
  const detail =
    measure.subject === null
      ? describeSample(measure.sample)
      : (measure.links ?? []).slice(0, maxNamedLinks).join(", ");
  return { name, meaning: detail === "" ? meaning : `${meaning}: ${detail}` };
}

function describeSample(sample: Sample | undefined): string {
  if (sample === undefined) return "";
  const { judged, of, undecided, seed, kinds, within } = sample;

  const clauses: string[] = [];
  if (kinds !== undefined)
    clauses.push(corruptionKinds.map((kind) => `${kind} ${kinds[kind].caught} of ${kinds[kind].judged}`).join(", "));

  const pieces = within === undefined ? "" : ` in pieces with ${within.operations} of ${within.of} operations`;
  const choice = seed === undefined ? "from the start" : `drawn with seed ${seed}`;
  clauses.push(`${judged} of ${of} judged${pieces}, ${choice}`);

  if (undecided !== 0) clauses.push(`${undecided} more were too hard to decide`);
  return clauses.join("; ");
}

/** Reads the test strength from a verdict, `--json` output or a row of a campaign's summary. */
export const strengthOf = (document: object): readonly Measure[] =>
  "strength" in document ? (document.strength as readonly Measure[]) : [];
