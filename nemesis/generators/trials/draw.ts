// Draws the trials of a run, for the presets `deep` and `explore`.
//
// A *trial* is a few consecutive faults of one family, the recovery from them, and a look at the result. One cluster
// lives through many trials, and the family changes with each:
//
//   trial    1         2       3              4       5         …   last
//   family   absence   churn   crash-points   churn   absence   …   damage
//            |---- each family once ----|    |---- by weight ----|
//
// After the first pass, the next trial goes to the family that is furthest behind its share of the time. A trial's time
// is estimated from its faults, so a system whose nodes start slowly gets fewer trials with restarts. Nobody knows how
// many trials will fit into a run. So more are drawn than can fit, and the time limit drops the rest.
import type { GroupLayout } from "../../../cluster/index.js";
import { createRandom, type Random } from "../../../common/index.js";
import { itemAt } from "../../../history/index.js";
import type { ScheduleLimits } from "../../check-schedule.js";
import { disturbancesOf } from "../../executors/sequence.js";
import { isStep } from "../../faults/definition.js";
import { definitionOf, needsOf, type Fault } from "../../faults/index.js";
import { withoutLeader } from "../../faults/leaderless.js";
import { maxFaults } from "../../parse.js";
import type { Disturbance } from "../paced/common.js";
import { scopesOf, type Scope } from "../paced/tiers.js";
import type { Background, Family, TrialContext } from "./family.js";
import { isAllowed, KindsOfRun } from "./fit.js";

/** What a preset asks of the generator. */
export interface TrialOptions {
  /** The families, in the order of their first trials. One that the test cannot take is left out. */
  readonly families: readonly Family[];
  readonly backgrounds: readonly Background[];
  /** Whether the seed chooses the variant with which each family begins. Otherwise each begins with its first. */
  readonly drawsFirstTurns: boolean;
  /** A trial gets no further draw once its estimated time is this long. Default: it gets all of `drawsPerTrial`. */
  readonly enoughTrialMs?: number;
}

/** The least time that any system needs for a fault or a sequence. It decides how many are drawn to fill a run. */
export const minMsPerDisturbance = 400;
/** A plan keeps this much room for the faults of its last trials. */
const reservedFaults = 200;
/** This many first faults are injected even if the time limit has passed, so that a slow system gets some too. */
const requiredFaults = 3;
/** A family that draws nothing in this many turns in a row has nothing for the test. No family has more variants. */
const maxEmptyTurns = 24;
/** The first turn is drawn below this number, which the usual numbers of variants divide. */
const firstTurns = 5_040;
/** A group with this many members still has a majority while two of them are out. */
export const minLargeGroup = 5;
/** A large group is costly and gets few runs, so a family with `overlapsOutages` gets this many draws in each trial. */
const drawsInLargeGroup = 3;

interface Trial {
  readonly family: Family;
  readonly faults: readonly Fault[];
}

/** Draws more trials than the time limit has room for. The result is empty if the test can take none of the families. */
export function drawTrials(options: TrialOptions, limits: ScheduleLimits, random: Random): readonly Fault[] {
  const drawer = new TrialDrawer(options, limits, random);

  const firstPass = options.families.flatMap((family) => drawer.draw(family) ?? []);
  const closing = firstPass.filter(({ family }) => family.endsRun === true);
  const trials = firstPass.filter(({ family }) => family.endsRun !== true);

  /** The estimated time that each family has had, divided by its weight. */
  const served = new Map(trials.map((trial) => [trial.family, weightedMsOf(trial, limits)]));
  let faultCount = trials.flatMap(({ faults }) => faults).length;
  let shortestMs = trials.reduce((sum, trial) => sum + shortestMsOf(trial), 0);
  while (served.size > 0 && shortestMs < limits.timeLimitMs && faultCount < maxFaults - reservedFaults) {
    const family = furthestBehind(served, trials.at(-1)?.family);
    const trial = drawer.draw(family);
    if (trial === null) {
      served.delete(family);
      continue;
    }

    trials.push(trial);
    served.set(family, (served.get(family) ?? 0) + weightedMsOf(trial, limits));
    faultCount += trial.faults.length;
    shortestMs += shortestMsOf(trial);
  }
  return numbered([...trials, ...closing]);
}

/** Whether the test can take the family, if that has a run to itself. */
export function canTake(family: Family, limits: ScheduleLimits): boolean {
  const options = { families: [family], backgrounds: [], drawsFirstTurns: false };
  return new TrialDrawer(options, limits, createRandom(0)).draw(family) !== null;
}

/** The family that has had the least time for its weight. It is the `previous` one only if there is no other. */
function furthestBehind(served: ReadonlyMap<Family, number>, previous: Family | undefined): Family {
  const candidates = [...served].filter(([family]) => family !== previous || served.size === 1);
  const sorted = candidates.toSorted(([, oneMs], [, otherMs]) => oneMs - otherMs);
  return itemAt(sorted, 0)[0];
}

/** Gives each fault its trial and its family, and lets the time limit drop all but the first and the closing ones. */
function numbered(trials: readonly Trial[]): readonly Fault[] {
  const result: Fault[] = [];
  let foregroundCount = 0;
  // A required fault must find its target, which a lasting change of members may have removed.
  let mayLackTargets = false;
  for (const [index, { family, faults }] of trials.entries()) {
    for (const fault of faults) {
      const isRequired = (foregroundCount < requiredFaults && !mayLackTargets) || family.endsRun === true;
      result.push({ ...fault, trial: index + 1, family: family.name, ...(isRequired ? {} : { droppable: true }) });
      if (fault.background !== true) foregroundCount += 1;
    }
    mayLackTargets ||= faults.some((fault) => "for_trials" in fault);
  }
  return result;
}

/** Draws single trials, and remembers each family's turn and the kinds that the run has. */
class TrialDrawer {
  readonly #kinds: KindsOfRun;
  /** How often each row has been asked to draw. */
  readonly #drawCounts = new Map<Family | Background, number>();
  #trialCount = 0;

  constructor(
    private readonly options: TrialOptions,
    private readonly limits: ScheduleLimits,
    private readonly random: Random,
  ) {
    this.#kinds = new KindsOfRun(limits);
  }

  /** Draws the family's next trial. Returns null if the family has nothing for any group that this run may have. */
  draw(family: Family): Trial | null {
    this.#trialCount += 1;
    const random = this.random.fork(`trial ${this.#trialCount}`);

    for (const group of random.shuffle(this.limits.groups)) {
      const scopes = scopesOf(this.limits, group, this.random.fork(`tiers of ${family.name}`));
      // A trial of quick faults reaches each tier, because a slow system may get no second one.
      const isOfLargeGroup = family.overlapsOutages === true && group.members.length >= minLargeGroup;
      const wantedDraws = isOfLargeGroup ? drawsInLargeGroup : family.drawsPerTrial;
      const drawCount = wantedDraws === undefined ? 1 : Math.max(wantedDraws, scopes.length);

      const faults: Fault[] = [];
      for (let count = 0; count < drawCount; count += 1) {
        const drawn = this.#drawOnce(family, scopes, random);
        if (drawn.length === 0) break;
        faults.push(...drawn);

        const isLongEnough = estimatedMsOf(faults, this.limits) >= (this.options.enoughTrialMs ?? Infinity);
        if (isLongEnough && count + 1 >= scopes.length) break;
      }
      if (faults.length > 0) return { family, faults: this.#withBackgrounds(faults, group, random) };
    }
    return null;
  }

  /** Goes through the family's turns until one gives faults. Each turn is taken once for each tier of the group. */
  #drawOnce(family: Family, scopes: readonly Scope[], random: Random): readonly Fault[] {
    for (let tries = 0; tries < maxEmptyTurns * scopes.length; tries += 1) {
      const count = this.#countDraw(family);
      const scope = itemAt(scopes, count % scopes.length);
      const turn = this.#firstTurnOf(family) + Math.floor(count / scopes.length);
      const series = `${family.name} ${count + 1}`;

      const drawn = family.draw({ limits: scope.limits, group: scope.group, random, turn, series });
      // A background fault accompanies the others, whichever tier those hit.
      const taken = disturbancesOf(drawn).filter((steps) => steps[0]?.background === true || scope.takes(steps));
      const faults = this.#fitted(taken.flat(), scope, random);
      if (faults.some(({ background }) => background !== true)) return faults;
    }
    return [];
  }

  /** Adds the backgrounds that the trial draws. Background faults come first, because they begin with the trial. */
  #withBackgrounds(drawn: readonly Fault[], group: GroupLayout, random: Random): readonly Fault[] {
    const { limits } = this;
    const series = drawn.find(isStep)?.series ?? `trial ${this.#trialCount}`;

    let faults = drawn;
    for (const background of this.options.backgrounds) {
      const ownRandom = random.fork(background.name);
      if (!ownRandom.chance(background.chance)) continue;

      const turn = this.#firstTurnOf(background) + this.#countDraw(background);
      const context: TrialContext = { limits, group, random: ownRandom, turn, series };
      const before = new Set(faults);
      const fit = (fault: Fault) => (before.has(fault) ? [fault] : this.#fitted([fault], { limits, group }, ownRandom));
      const changed = background.addTo(faults, context).flatMap(fit);
      // If a row has changed a fault into one that the test does not allow, the trial stays as it was.
      if (foregroundOf(changed).length >= foregroundOf(faults).length) faults = changed;
    }
    return [...faults.filter(({ background }) => background === true), ...foregroundOf(faults)];
  }

  /** Keeps the faults that the run may have. Where no leader is elected, a random member stands in for it. */
  #fitted(faults: readonly Fault[], { limits, group }: Pick<Scope, "limits" | "group">, random: Random): Fault[] {
    const hasNoLeader = limits.system.electsLeaders === false || group.members.length === 1;
    // The fault `late-answers` needs a real leader, which the other members can replace.
    const possible = faults.filter((fault) => !hasNoLeader || !needsOf(fault, limits.kinds).includes("replace-leader"));
    const targeted = hasNoLeader ? withoutLeader(possible, group, random) : possible;
    const allowed = targeted.filter((fault) => isAllowed(fault, this.limits, group));
    return this.#kinds.admit(allowed) ? allowed : [];
  }

  /** Returns how often the row has drawn before, and counts one more draw. */
  #countDraw(row: Family | Background): number {
    const count = this.#drawCounts.get(row) ?? 0;
    this.#drawCounts.set(row, count + 1);
    return count;
  }

  #firstTurnOf({ name }: Family | Background): number {
    return this.options.drawsFirstTurns ? this.random.fork(`first turn of ${name}`).integer(0, firstTurns - 1) : 0;
  }
}

const foregroundOf = (faults: readonly Fault[]): readonly Fault[] =>
  faults.filter(({ background }) => background !== true);

/** A system states how long a boot may take at worst. A usual restart takes about this share of that time. */
const restartShareOfBootTimeout = 1 / 25;
/** The executor may shorten the steps of a sequence to this share of their planned times. */
const shortestShareOfSequence = 0.25;

/** The planned time from the start of a fault or a sequence to its end. */
function plannedMsOf(disturbance: Disturbance): number {
  const endsMs = disturbance.map(
    ({ start_ms = 0, for_ms, quiet_before_ms = 0 }) => quiet_before_ms + start_ms + for_ms,
  );
  // A step that lasts until there is a new leader postpones the later steps. It mostly ends long before its limit.
  const waitsMs = disturbance.map(({ until, for_ms }) => (until === undefined ? 0 : for_ms / 3));
  return Math.max(...endsMs) + waitsMs.reduce((sum, ms) => sum + ms, 0);
}

/** The least time that a trial takes on the fastest system. */
function shortestMsOf({ faults }: Trial): number {
  const lengthsMs = disturbancesOf(foregroundOf(faults)).map((disturbance) =>
    Math.max(minMsPerDisturbance, shortestShareOfSequence * plannedMsOf(disturbance)),
  );
  return lengthsMs.reduce((sum, ms) => sum + ms, 0);
}

const weightedMsOf = ({ family, faults }: Trial, limits: ScheduleLimits): number =>
  estimatedMsOf(faults, limits) / family.weight;

/** The estimated time of a trial's faults, with their restarts and recoveries. */
function estimatedMsOf(faults: readonly Fault[], { system, kinds, electionTimeoutMs }: ScheduleLimits): number {
  const restartMs = restartShareOfBootTimeout * system.timing.bootTimeoutMs;
  const restarts = (fault: Fault): boolean =>
    needsOf(fault, kinds).some((name) => ["kill", "terminate", "power-cut", "change-members"].includes(name));
  const mayDeposeLeader = (fault: Fault): boolean =>
    !isStep(fault) &&
    definitionOf(fault, kinds).layer !== "clients" &&
    !("target" in fault && fault.target.by === "follower");

  let totalMs = 0;
  for (const disturbance of disturbancesOf(foregroundOf(faults))) {
    totalMs += minMsPerDisturbance + plannedMsOf(disturbance);
    if (disturbance.some(restarts)) totalMs += restartMs;
    if (disturbance.some(mayDeposeLeader)) totalMs += electionTimeoutMs;
  }
  return totalMs;
}
