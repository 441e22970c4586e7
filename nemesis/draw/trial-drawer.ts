// Draws the faults of one trial from a family, and fits them to the test. `draw.ts` decides whose turn it is.
import type { GroupLayout } from "../../cluster/index.js";
import { createRandom, type Random } from "../../common/index.js";
import { itemAt } from "../../history/index.js";
import type { ScheduleLimits } from "../check-schedule.js";
import { backgrounds } from "../families/backgrounds.js";
import { needsOf } from "../faults/index.js";
import { withoutLeader } from "../faults/leaderless.js";
import { tiersOf } from "../faults/view.js";
import { stepsOf, type FaultsOfTrial, type Sequence, type Step } from "../trial.js";
import { estimatedMsOf } from "./estimates.js";
import { single, type Background, type ChosenFamily, type TrialContext } from "../families/common/family.js";
import { isFavoured } from "../families/common/favourites.js";
import { isPromised, KindsOfRun, problemsOf } from "../families/common/fit.js";
import { scopesOf, wholeGroup, type Scope } from "./tiers.js";

/** A family that draws nothing in this many turns in a row has nothing for the test. No family has more variants. */
const maxEmptyTurns = 24;
/** The first turn is drawn below this number, which the usual numbers of variants divide. */
const firstTurns = 5_040;
/** The trial of a favourite gets at least this many draws, as far as they fit into `enoughRandomisedMs`. */
const drawsOfFavourite = 3;
/** A hunt has many families to try, so a trial that repeats its faults does that only for about this long. */
const enoughRandomisedMs = 15_000;
/** The trials with this many first faults take place even after the time limit, so that a slow system gets some too. */
export const requiredFaults = 3;

/** The faults that one family has drawn against one group. */
export interface Drawn extends FaultsOfTrial {
  readonly family: ChosenFamily;
  readonly group: GroupLayout;
}

/** Whether the test can take the family, if that has a run to itself. */
export const canTake = (family: ChosenFamily, limits: ScheduleLimits): boolean =>
  new TrialDrawer(limits, createRandom(0)).draw(family) !== null;

/** Remembers each family's turn, and the kinds that the run has. */
export class TrialDrawer {
  /** Why the cluster could not take the step that was left out last. It explains a family that draws nothing. */
  lastProblem: string | undefined;
  readonly #kinds: KindsOfRun;
  /** How often each row has been asked to draw. */
  readonly #drawCounts = new Map<ChosenFamily | Background, number>();
  #trialCount = 0;

  constructor(
    private readonly limits: ScheduleLimits,
    private readonly random: Random,
  ) {
    this.#kinds = new KindsOfRun(limits);
  }

  /** Keeps a search from drawing kinds that cannot share a run with those of this family. */
  reserveKindsOf(family: ChosenFamily): void {
    const sample = new TrialDrawer(this.limits, this.random).draw(family);
    if (sample !== null) this.#kinds.admit(stepsOf(sample));
  }

  /** Draws the family's next faults against one of the groups. Returns null if it has nothing for any of them. */
  draw(family: ChosenFamily, groups = this.limits.groups): Drawn | null {
    this.#trialCount += 1;
    const random = this.random.fork(`trial ${this.#trialCount}`);

    for (const group of random.shuffle(groups)) {
      if (family.suits?.({ limits: this.limits, group }) === false) continue;

      const sequences = this.#drawSequences(family, group, random);
      if (sequences.length === 0) continue;
      return { family, group, sequences, background: this.#drawBackground(family, sequences, group, random) };
    }
    return null;
  }

  #drawSequences(family: ChosenFamily, group: GroupLayout, random: Random): readonly Sequence[] {
    const { limits } = this;
    const scopes =
      family.isPerTier === true && family.choosesTiers !== true
        ? scopesOf(limits, group, this.random.fork(`tiers of ${family.name}`))
        : [wholeGroup(limits, group)];

    // A trial of quick faults reaches each tier, because a slow system may get no second one.
    const wantedDraws = isFavoured(family, limits)
      ? Math.max(drawsOfFavourite, family.drawsPerTrial ?? 1)
      : family.drawsPerTrial;
    const drawCount = wantedDraws === undefined ? 1 : Math.max(wantedDraws, scopes.length);
    const enoughMs = Math.min(limits.timeLimitMs, family.isRandomised === true ? enoughRandomisedMs : Infinity);
    // A preset with a fixed order counts on its first faults, such as the three outages of a leader with a long lease.
    const minDraws = Math.max(scopes.length, family.isRandomised === true ? 1 : requiredFaults);

    const sequences: Sequence[] = [];
    for (let count = 1; count <= drawCount; count += 1) {
      const drawn = this.#drawOnce(family, scopes, random);
      if (drawn.length === 0) break;

      sequences.push(...drawn);
      if (count >= minDraws && estimatedMsOf(sequences, limits) >= enoughMs) break;
    }
    return sequences;
  }

  /** Goes through the family's turns until one gives faults. Each turn is taken once for each scope. */
  #drawOnce(family: ChosenFamily, scopes: readonly Scope[], random: Random): readonly Sequence[] {
    const firstTurn = family.isRandomised === true ? this.#firstTurnOf(family) : 0;

    for (let tries = 0; tries < maxEmptyTurns * scopes.length; tries += 1) {
      const count = this.#countDraw(family);
      const scope = itemAt(scopes, count % scopes.length);
      const context = this.#contextOf(family, scope, random, firstTurn + Math.floor(count / scopes.length));

      const taken = family.draw(context).filter(({ steps }) => scope.takes(steps));
      const sequences = this.#fitted(taken, family, context);
      if (sequences.length > 0) return sequences;
    }
    return [];
  }

  /**
   * The family's own background, and those that the seed adds. They accompany the sequences, whichever tier those hit.
   */
  #drawBackground(family: ChosenFamily, sequences: readonly Sequence[], group: GroupLayout, random: Random): Step[] {
    const scope = wholeGroup(this.limits, group);
    const background: Step[] = [];
    // A background would delay the faults, and may call the functions that they must precede.
    if (family.beginsRun === true || family.fillsRun === true) return background;

    const add = (steps: readonly Step[], context: TrialContext): void => {
      background.push(...stepsOf({ sequences: this.#fitted(steps.map(single), family, context) }));
    };

    const ofFamily = this.#contextOf(family, scope, random, this.#drawCounts.get(family) ?? 0);
    add(family.drawBackground?.(ofFamily) ?? [], ofFamily);
    // A background would end with the first stop of the load, and may need the load to be seen to end.
    const stopsLoad = stepsOf({ sequences }).some((step) => step.stops_load === true);
    if (family.isRandomised !== true || stopsLoad) return background;

    for (const row of backgrounds) {
      if (row.isForFirstTrial === true && this.#trialCount > 1) continue;

      const ownRandom = random.fork(row.name);
      if (!ownRandom.chance(row.chance)) continue;

      const context = this.#contextOf(row, scope, ownRandom, this.#firstTurnOf(row) + this.#countDraw(row));
      add(row.draw({ background, sequences }, context), context);
    }
    return background;
  }

  /** Keeps the faults that the run may have. Where no leader is elected, a random member stands in for it. */
  #fitted(drawn: readonly Sequence[], family: ChosenFamily, context: TrialContext): readonly Sequence[] {
    const { limits, group, random } = context;
    const hasNoLeader = limits.system.electsLeaders === false || group.members.length === 1;
    const targeted = hasNoLeader
      ? withoutLeader(group, random, this.#tierOfStandIn(family, group))
      : (step: Step) => step;

    const fits = (step: Step): boolean => {
      // A partition of a single node has no link to cut.
      if ("links" in step && step.links.length === 0) return false;

      const [problem] = problemsOf(step, this.limits);
      this.lastProblem = problem ?? this.lastProblem;
      // The fault `late-answers` needs a real leader, which the other members can replace.
      if (hasNoLeader && needsOf(step, limits.kinds).includes("replace-leader")) return false;
      return problem === undefined && (family.isSearch !== true || isPromised(step, this.limits, group));
    };

    const sequences = drawn.flatMap((sequence) => {
      const steps = sequence.steps.map(targeted).filter(fits);
      // Any step of an exact sequence may miss anyway. In another sequence, each step prepares the next.
      const isUsable = steps.length > 0 && (sequence.exact === true || steps.length === sequence.steps.length);
      return isUsable ? [{ ...sequence, steps }] : [];
    });

    // Kinds that the user has named stay even if they exclude each other, so that the refusal of the schedule says why.
    const isAdmitted = this.#kinds.admit(stepsOf({ sequences }));
    return isAdmitted || family.isSearch !== true ? sequences : [];
  }

  /** The tiers take turns at providing the leader's stand-in. Otherwise it would mostly come from the largest tier. */
  #tierOfStandIn(family: ChosenFamily, group: GroupLayout): GroupLayout {
    const tiers = this.random.fork("tiers").shuffle(tiersOf(group, this.limits.system.services));
    // Each family goes through all tiers by itself, and begins with another one than the family before it.
    const first = [...this.#drawCounts.keys()].indexOf(family);
    return itemAt(tiers, (first + (this.#drawCounts.get(family) ?? 0)) % tiers.length);
  }

  #contextOf(
    { name }: ChosenFamily | Background,
    { limits, group }: Scope,
    random: Random,
    turn: number,
  ): TrialContext {
    return { limits, group, random, randomOfRun: this.random.fork(`choices of ${name}`), turn };
  }

  /** Returns how often the row has drawn before, and counts one more draw. */
  #countDraw(row: ChosenFamily | Background): number {
    const count = this.#drawCounts.get(row) ?? 0;
    this.#drawCounts.set(row, count + 1);
    return count;
  }

  #firstTurnOf({ name }: ChosenFamily | Background): number {
    return this.random.fork(`first turn of ${name}`).integer(0, firstTurns - 1);
  }
}
