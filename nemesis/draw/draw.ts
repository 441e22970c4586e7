// The generator: it draws the trials of a run from a list of families, whatever names the user has chosen them by.
//
// One cluster lives through many trials, and the family changes with each:
//
//   trial    1               2       3              4       5               …   last
//   family   stale-leaders   churn   crash-points   churn   stale-leaders   …   lasting-damage
//            |------- each family once -------|     |------ by weight ------|
//
// After the first pass, the next trial goes to the family that is furthest behind its share of the time. A trial's time
// is estimated from its faults, so a system whose nodes start slowly gets fewer trials with restarts.
//
// If all families are spaced, the run gets as many trials as fit into it, and needs them all. Otherwise
// nobody knows how many will fit. So more are drawn than can fit, and the time limit drops the rest.
import type { GroupLayout } from "../../cluster/index.js";
import type { Random } from "../../common/index.js";
import { itemAt } from "../../history/index.js";
import { shortestGapMs, type ScheduleLimits } from "../check-schedule.js";
import { damagesDisks } from "../faults/traits.js";
import { groupsDisturbed } from "../faults/roles.js";
import { maxFaults } from "../parse.js";
import { familySeparator, stepsOf, type Sequence, type Step, type Trial } from "../trial.js";
import { estimatedMsOf, shortestMsOf } from "./estimates.js";
import type { ChosenFamily } from "../families/common/family.js";
import { drawGapMs, spacedTrialCount } from "../families/common/spacing.js";
import { requiredFaults, TrialDrawer, type Drawn } from "./trial-drawer.js";
import { drawTrialLoad, suitsBursts } from "./trial-load.js";
import { sparingInterceptor } from "./interceptor.js";
import { isFavoured, isSingleNode, weightIn } from "../families/common/favourites.js";
import { logUniform } from "../families/common/distributions.js";

/** A plan keeps this much room for the faults of its last trials. */
const reservedFaults = 200;
/** A run of fewer spaced trials than this needs them all for its first families, and gives none to a closing one. */
const minTrialsForClosing = 5;
/** The faults of a further group begin up to this much later, so that the groups do not all fail at the same moment. */
const maxStaggerMs = 400;
const shortWarmUp = { minMs: 300, maxMs: 3_000 } as const;

/** The faults of one trial. A spaced trial has a part for each group, and any other has one part. */
type Parts = readonly Drawn[];

/**
 * Draws the trials of a run. The `families` are in the order of their first trials, and one that the test cannot take
 * is left out. Throws an Error if a plan cannot hold enough faults for the time limit.
 */
export function drawTrials(
  families: readonly ChosenFamily[],
  limits: ScheduleLimits,
  random: Random,
): readonly Trial[] {
  const drawer = new TrialDrawer(sparingInterceptor(families, limits, random.fork("interceptor")), random);
  for (const family of families.filter(({ isSearch }) => isSearch !== true)) drawer.reserveKindsOf(family);

  const isAllSpaced = families.every(({ isSpaced }) => isSpaced);
  const later = families.filter(({ beginsRun }) => beginsRun !== true);
  const { main, closing } = (isAllSpaced ? drawSpacedRun : drawOpenRun)(later, drawer, limits, random);
  const openingFamilies = families.filter(({ beginsRun }) => beginsRun);
  const opening = new Rotation(openingFamilies, drawer, limits).nextTrial();

  const beforeClosing = opening.length > 0 ? [opening, ...main] : main;
  const all = [...beforeClosing, closing].filter((parts) => parts.length > 0).map(withOwnSeries);
  const trials = all.map((parts, index) => trialOf(parts, index === 0, limits, random.fork(`times ${index}`)));
  return withDuties(trials, all, (index) => isAllSpaced || index >= beforeClosing.length);
}

interface DrawnRun {
  readonly main: readonly Parts[];
  /** The last trial, from the families with `endsRun`. It is empty if the run has none. */
  readonly closing: Parts;
}

/** Draws exactly as many trials as fit into the load. */
function drawSpacedRun(
  families: readonly ChosenFamily[],
  drawer: TrialDrawer,
  limits: ScheduleLimits,
  random: Random,
): DrawnRun {
  const count = spacedTrialCount(limits);
  if (count === 0) return { main: [], closing: [] };

  const closingFamilies = count < minTrialsForClosing ? [] : families.filter(({ endsRun }) => endsRun);
  const closing = new Rotation(random.fork("closing").shuffle(closingFamilies), drawer, limits).nextTrial();

  // A spaced family does no lasting damage. So one that has the last trial may have others too, once the rest have had
  // their turns.
  const hasClosed = (family: ChosenFamily): boolean => closing.some((part) => part.family === family);
  const queue = families.toSorted((one, other) => Number(hasClosed(one)) - Number(hasClosed(other)));
  const mainCount = closing.length === 0 ? count : count - 1;
  return { main: fillRun(new Rotation(queue, drawer, limits), mainCount, limits), closing };
}

/** Draws more trials than fit into the load. Only a family whose damage lasts has to wait for the end of such a run. */
function drawOpenRun(families: readonly ChosenFamily[], drawer: TrialDrawer, limits: ScheduleLimits): DrawnRun {
  const closingFamilies = families.filter(({ endsRun, isSpaced }) => endsRun === true && isSpaced !== true);
  const mainFamilies = families.filter((family) => !closingFamilies.includes(family));
  const drawClosing = (): Parts => new Rotation(closingFamilies, drawer, limits).nextTrial();

  // Of two kinds that exclude each other, the one that is drawn first stays. So a closing family that is named first is
  // drawn first.
  const earlyClosing = families[0] === closingFamilies[0] ? drawClosing() : null;
  const main = fillRun(new Rotation(mainFamilies, drawer, limits), null, limits);
  return { main, closing: earlyClosing ?? drawClosing() };
}

/**
 * Draws `count` trials, or with null more than the time limit has room for. It goes on while a family is owed a trial.
 */
function fillRun(rotation: Rotation, count: number | null, limits: ScheduleLimits): readonly Parts[] {
  const drawn: Parts[] = [];
  const totals = { faults: 0, shortestMs: 0, estimatedMs: 0 };
  const hasRoom = (): boolean =>
    count === null
      ? totals.shortestMs < limits.timeLimitMs || totals.faults < requiredFaults || rotation.isInFirstPass
      : drawn.length < count;

  while (totals.faults < maxFaults - reservedFaults) {
    const parts = hasRoom() ? rotation.nextTrial() : rotation.nextOwedTrial();
    const [first] = parts;
    if (first === undefined) return drawn;

    drawn.push(parts);
    totals.faults += parts.flatMap(stepsOf).length;
    totals.shortestMs += gapMsOf(first, limits) + shortestMsOf(first.sequences);
    totals.estimatedMs += gapMsOf(first, limits) + estimatedMsOf(first.sequences, limits);
  }
  if (totals.estimatedMs >= limits.timeLimitMs) return drawn;

  const minutes = Math.floor(totals.estimatedMs / 60_000);
  throw new Error(
    `--nemesis: with these faults, one run can last at most about ${minutes} minutes; lower --time-limit, or make several runs with minos campaign`,
  );
}

const gapMsOf = ({ family }: Drawn, limits: ScheduleLimits): number =>
  family.isSpaced === true ? shortestGapMs(limits) : 0;

/** Decides which family gets the next trial. */
class Rotation {
  /** The estimated time that each family has had, divided by its weight. A family leaves when it draws nothing. */
  readonly #served: Map<ChosenFamily, number>;
  #previous: ChosenFamily | undefined;

  constructor(
    families: readonly ChosenFamily[],
    private readonly drawer: TrialDrawer,
    private readonly limits: ScheduleLimits,
  ) {
    this.#served = new Map(families.map((family) => [family, 0]));
  }

  /** Whether some family has yet to get its first trial. */
  get isInFirstPass(): boolean {
    return [...this.#served.values()].includes(0);
  }

  /**
   * Draws the next trial from the families that `mayDraw` accepts. The result is empty if none of them has any left.
   */
  nextTrial(mayDraw: (family: ChosenFamily) => boolean = () => true): Parts {
    const first = this.#nextPart(mayDraw, this.limits.groups);
    if (first === null) return [];

    const disturbsAll = stepsOf(first).some((step) => groupsDisturbed(step, this.limits.groups) === "all");
    if (first.family.isSpaced !== true || disturbsAll) return [first];

    // Spaced trials are few, so each disturbs all groups at once.
    const otherGroups = this.limits.groups.filter((group) => group !== first.group);
    return [
      first,
      ...otherGroups.flatMap((group) => this.#nextPart(({ isSpaced }) => isSpaced === true, [group]) ?? []),
    ];
  }

  /** Draws the next of the trials that must take place even after the time limit. */
  nextOwedTrial(): Parts {
    return this.nextTrial(
      (family) => family.requires === "all" || (family.requires === "first" && this.#served.get(family) === 0),
    );
  }

  #nextPart(mayDraw: (family: ChosenFamily) => boolean, groups: readonly GroupLayout[]): Drawn | null {
    for (const family of this.#queue().filter(mayDraw)) {
      const drawn = this.drawer.draw(family, groups);
      if (drawn === null) {
        if (groups === this.limits.groups) this.#served.delete(family);
        continue;
      }

      const tookMs = gapMsOf(drawn, this.limits) + estimatedMsOf(drawn.sequences, this.limits);
      this.#served.set(family, (this.#served.get(family) ?? 0) + tookMs / this.#weightOf(family));
      this.#previous = family;
      return drawn;
    }
    return null;
  }

  #weightOf(family: ChosenFamily): number {
    return family.isRandomised === true ? weightIn(family, this.limits) : family.weight;
  }

  /**
   * The families, beginning with the one that has had the least time for its weight. The previous one comes last, unless
   * it is a favourite.
   */
  #queue(): readonly ChosenFamily[] {
    const rankOf = ([family, servedMs]: readonly [ChosenFamily, number]): number =>
      family === this.#previous && !isFavoured(family, this.limits) ? Infinity : servedMs;
    return [...this.#served].toSorted((one, other) => rankOf(one) - rankOf(other)).map(([family]) => family);
  }
}

/** A family may use the same name for a series in each of its trials, which must not share their targets for that. */
function withOwnSeries(parts: Parts, index: number): Parts {
  const renamed = (step: Step): Step =>
    step.series === undefined ? step : { ...step, series: `${step.series} of trial ${index + 1}` };

  return parts.map((part) => ({
    ...part,
    background: (part.background ?? []).map(renamed),
    sequences: part.sequences.map((sequence) => ({ ...sequence, steps: sequence.steps.map(renamed) })),
  }));
}

function trialOf(parts: Parts, isFirst: boolean, limits: ScheduleLimits, random: Random): Trial {
  const { family, background = [], sequences } = itemAt(parts, 0);
  if (family.isSpaced !== true) {
    const load = drawTrialLoad(itemAt(parts, 0), limits, random);
    return {
      family: family.name,
      ...(isFirst && mayMeetNewStore(family, limits) && { gap_ms: drawShortWarmUpMs(random) }),
      ...(load !== "steady" && { load }),
      ...(background.length > 0 && { background }),
      sequences,
    };
  }

  const names = new Set(parts.map((part) => part.family.name));
  return {
    family: [...names].toSorted().join(familySeparator),
    gap_ms: drawGapMs(limits, isFirst, random),
    sequences: [sideBySide(parts, random)],
  };
}

/**
 * Whether a first trial comes before the usual warm-up is over. A store that has never compacted or recovered its files
 * runs other code than an older one, and may leave that state within seconds. Peers would hide what it loses there.
 * An application, which bursts do not suit, keeps its whole warm-up, because its work goes on after its answers.
 */
const mayMeetNewStore = (family: ChosenFamily, limits: ScheduleLimits): boolean =>
  isSingleNode(limits) && isFavoured(family, limits) && family.interceptsFiles === true && suitsBursts(limits);

const drawShortWarmUpMs = (random: Random): number =>
  Math.round(logUniform(random, shortWarmUp.minMs, shortWarmUp.maxMs));

/** Joins the faults of several groups into one sequence. Steps in different groups do not wait for each other. */
function sideBySide(parts: Parts, random: Random): Sequence {
  const steps = parts.flatMap((part, index) => {
    if (index === 0) return stepsOf(part);

    const staggerMs = random.integer(1, maxStaggerMs);
    return stepsOf(part).map((step) => ({ ...step, start_ms: (step.start_ms ?? 0) + staggerMs }));
  });
  return { steps: steps.toSorted((one, other) => (one.start_ms ?? 0) - (other.start_ms ?? 0)) };
}

/** Marks the trials that the time limit may not drop, and those whose faults may miss. */
function withDuties(trials: readonly Trial[], drawn: readonly Parts[], isRequired: (index: number) => boolean) {
  const seen = new Set<ChosenFamily>();
  let faultCount = 0;
  /** Up to this index, a lasting change of members may have removed the target of a fault. */
  let lacksMembersUntil = -1;
  /** The family that has first damaged a disk. Other families may aim at that node, and are then kept from it. */
  let damaging: string | undefined;

  return trials.map(({ family, ...trial }, index): Trial => {
    const families = itemAt(drawn, index).map((part) => part.family);
    const mayLackTargets = index <= lacksMembersUntil;
    const isOwed = families.some((row) => row.requires === "all" || (row.requires === "first" && !seen.has(row)));
    const required = isRequired(index) || isOwed || (faultCount < requiredFaults && !mayLackTargets);
    const mayMiss = mayLackTargets || (damaging ?? family) !== family || families.some(({ isSearch }) => isSearch);

    for (const row of families) seen.add(row);
    for (const step of stepsOf({ sequences: trial.sequences })) {
      faultCount += 1;
      if (damagesDisks(step.kind)) damaging ??= family;
      if ("for_trials" in step) lacksMembersUntil = index + step.for_trials;
    }
    return { family, ...(required && { required }), ...(mayMiss && { may_miss: true }), ...trial };
  });
}
