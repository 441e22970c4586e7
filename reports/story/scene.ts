// Chooses the part of a run that its story is about.
//
// The checker gives each violation a window for its cause (checker/explain/window.ts). The story tells the faults from
// the likeliest moment of that window to its end, and those that came while these were on. If there are none, it tells the
// last one before, whose effect may have come late.
//
//   faults     |-- A --|    |-- B --|         |-- C --|    |-- D --|
//   window              from              likely                to
//   the story                                 |-----------------|
//
// The steps of a sequence overlap and belong together. So the unit here is a single fault, or all faults of one series.
// But if the damage was done long before it showed, the first faults matter most, and so each counts by itself.
import type { Violation } from "../../checker/index.js";
import type { ReportedKinds } from "../encode-payload.js";
import { windowOf } from "../viewer/src/facts.js";
import { faultsDuring, type FaultSpan, type Span } from "../viewer/src/faults.js";
import { operationOf, type NamedOperation, type Run } from "../viewer/src/run.js";

export type Disturbance = readonly FaultSpan[];

/** The span reaches from the first fault that is told to the moment by which the violation had happened. */
export interface Scene extends Span {
  readonly run: Run;
  readonly faultKinds: ReportedKinds;
  readonly violation: Violation;
  /** The operation whose answer is wrong, or null if the violation is not about an answer. */
  readonly culprit: NamedOperation | null;
  /** The index of the violation's key among those of the run, or null if it has none. */
  readonly keyIndex: number | null;
  /** The disturbances that the story tells. */
  readonly disturbances: readonly Disturbance[];
  /** The disturbances before those, which the system has come through without a known violation. */
  readonly earlier: readonly Disturbance[];
  /** The further disturbances within the scene, if there were too many to tell. */
  readonly untold: readonly Disturbance[];
  /** The faults that only accompanied the others, such as a slow disk. */
  readonly backgrounds: readonly FaultSpan[];
}

const maxDisturbances = 3;
/** A further disturbance is told only if the story then has no more faults than this. */
const maxToldFaults = 4;
/** Without a fault, the scene begins this long before the violation. */
const leadInNs = 2e9;

export const startOf = (disturbance: Disturbance): number => disturbance[0]?.fromNs ?? 0;
export const endOf = (disturbance: Disturbance): number => Math.max(...disturbance.map(({ toNs }) => toNs));

const isBackground = ({ record }: FaultSpan): boolean => record.spec.background === true;

export function sceneOf(run: Run, violation: Violation, faultKinds: ReportedKinds): Scene {
  const { likelyNs, toNs } = windowOf(run, violation);
  const hasShownLate = toNs < (violation.timeNs ?? 0);
  const isAboutAnswer = violation.class !== "unavailable" && !hasShownLate;
  const row = isAboutAnswer ? (violation.culprit ?? violation.operations.at(-1)) : undefined;
  const culprit = row === undefined ? null : operationOf(run, row);
  const foundKey = violation.key === null ? -1 : run.operations.keys.indexOf(JSON.stringify(violation.key));
  const keyIndex = foundKey < 0 ? null : foundKey;

  const span = { fromNs: Math.min(toNs, culprit?.callNs ?? (hasShownLate ? likelyNs : toNs)), toNs };

  const begun = faultsDuring(run.faults, -Infinity, span.toNs);
  // If backgrounds are all that has happened, they are the story.
  const foreground = begun.every(isBackground) ? begun : begun.filter((fault) => !isBackground(fault));
  const backgrounds = begun.filter((fault) => !foreground.includes(fault));
  const all = hasShownLate ? foreground.map((fault) => [fault]) : groupedBySeries(foreground);
  const fitting = all.filter((disturbance) => endOf(disturbance) >= likelyNs);
  // A trial may disturb several groups at once. Faults of other groups are told only if the violation's own had none.
  const isOfOwnGroup = (disturbance: Disturbance) => disturbance.some((fault) => mayMatterTo(violation, fault, run));
  const inOwnGroup = fitting.filter(isOfOwnGroup);
  const suspects = [inOwnGroup, fitting].find(({ length }) => length > 0) ?? all.slice(-1);

  const likeliest = firstFew(suspects);
  const fromNs = likeliest.length === 0 ? Math.max(0, span.fromNs - leadInNs) : startOf(likeliest[0] ?? []);
  // A fault that began within the scene has left its marks there, even if it was over before the likeliest moment.
  const within = all.filter((disturbance) => suspects.includes(disturbance) || startOf(disturbance) >= fromNs);
  const meanwhile = within.filter((disturbance) => !suspects.includes(disturbance) && isOfOwnGroup(disturbance));
  const told = firstFew([...likeliest, ...meanwhile.toReversed()]);
  const disturbances = within.filter((disturbance) => told.includes(disturbance));
  return {
    run,
    faultKinds,
    violation,
    culprit,
    keyIndex,
    fromNs: Math.min(fromNs, span.fromNs),
    toNs: span.toNs,
    disturbances,
    earlier: all.filter((disturbance) => !suspects.includes(disturbance) && startOf(disturbance) < fromNs),
    untold: [...suspects, ...meanwhile].filter((disturbance) => !told.includes(disturbance)),
    backgrounds: faultsDuring(backgrounds, Math.min(fromNs, span.fromNs), span.toNs),
  };
}

/** False if the fault has hit only nodes of other groups than that of the violation. */
function mayMatterTo({ group }: Violation, { record }: FaultSpan, { payload }: Run): boolean {
  const groupsOf = (node: string) => payload.groups.filter(({ nodes }) => nodes.some((lane) => lane.node === node));
  const isElsewhere = (node: string): boolean =>
    groupsOf(node).length > 0 && groupsOf(node).every((other) => other.group !== group);

  const nodes = record.targets.flatMap((target) => target.split(">"));
  return group === undefined || nodes.length === 0 || !nodes.every(isElsewhere);
}

const groupedBySeries = (faults: readonly FaultSpan[]): readonly Disturbance[] => [
  ...Map.groupBy(faults, ({ record }) => record.spec.series ?? record.fault).values(),
];

/** The first disturbance, and as many of the next ones as a reader can take in. */
function firstFew(disturbances: readonly Disturbance[]): readonly Disturbance[] {
  const faultCountUpTo = (index: number): number => disturbances.slice(0, index + 1).flat().length;
  return disturbances
    .slice(0, maxDisturbances)
    .filter((_, index) => index === 0 || faultCountUpTo(index) <= maxToldFaults);
}
