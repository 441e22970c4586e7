// What a family of faults and a background are, and what they get to draw with. `families.ts` and `backgrounds.ts` list
// them, and `draw.ts` puts their faults together into the trials of a run.
//
// A row draws freely, and need not ask what the test allows. The generator leaves out each fault that the cluster
// cannot inject or that the system does not promise to survive (`fit.ts`). It also gives a system without a leader a
// stand-in, and sets the fields `trial`, `family` and `droppable`.
import type { GroupLayout } from "../../../cluster/index.js";
import type { Random } from "../../../common/index.js";
import { itemAt } from "../../../history/index.js";
import type { ScheduleLimits } from "../../check-schedule.js";
import type { Fault } from "../../faults/index.js";
import { SequenceBuilder } from "../paced/sequence-builder.js";

/** The inputs for drawing faults of one trial. */
export interface TrialContext {
  readonly limits: ScheduleLimits;
  /** The group to disturb. In a system with several tiers of services, this may be one tier of the group. */
  readonly group: GroupLayout;
  readonly random: Random;
  /**
   * A number that grows by one with each draw of the same row. `inTurn` uses it to go through the row's variants. In a
   * hunt, the seed chooses its first value, so that short runs do not all begin with the same variant.
   */
  readonly turn: number;
  /** A name that no other draw has. Faults that have it as their `series` share their roles, such as "role-1-of-0". */
  readonly series: string;
}

/** What a hunt needs to know of a family of faults to choose among them. */
export interface FaultFamily {
  /** The name that `--nemesis explore,NAME` takes. */
  readonly name: string;
  /** The family's share of the time, relative to the others, once each has had its first trial. */
  readonly weight: number;
  /**
   * The family makes its whole run slower, because each node needs a loop disk or a traced clock, or each client a
   * relay, or because the end of the run waits for a damaged node. A hunt gives it to only some of its runs.
   */
  readonly slowsRun?: true;
  /**
   * Set if the family takes a second node out while the first still recovers. Only a large group keeps serving then, and
   * so leaves both nodes behind. There, each trial gets several draws.
   */
  readonly overlapsOutages?: true;
  /**
   * The family's damage lasts, so it gets one trial, which is the last of its run. That trial comes even after the time
   * limit.
   */
  readonly endsRun?: true;
}

export interface Family extends FaultFamily {
  /** A trial consists of up to this many draws, which suits quick faults, and races that are often lost. Default: 1. */
  readonly drawsPerTrial?: number;
  /**
   * Only one workload can take the family, and it aims at the very promise of that workload. A run without it would say
   * little, so each run of `explore` begins with it, unasked.
   */
  readonly opensEachRun?: true;
  /**
   * Draws paced faults (`pacedFor`), or the steps of one sequence (`newSequence`). If nothing that the test allows is
   * drawn, the next turn is tried. A family that draws nothing in any turn is not offered for the test.
   */
  draw(context: TrialContext): readonly Fault[];
}

/** Something that may accompany a trial of any family, such as a slow node or a change of the load. */
export interface Background {
  readonly name: string;
  /** The share of the trials that get it, from 0 to 1. */
  readonly chance: number;
  /**
   * Returns the faults of the trial with the background added. That is either further faults with `background: true`,
   * or a field of the trial's first fault. `context.series` is the series of the trial's first sequence, if it has one.
   */
  addTo(faults: readonly Fault[], context: TrialContext): readonly Fault[];
}

/** The item whose turn it is, or undefined if there is none. */
export const inTurn = <T>(items: readonly T[], { turn }: Pick<TrialContext, "turn">): T | undefined =>
  items.length === 0 ? undefined : itemAt(items, turn % items.length);

/** Begins a sequence of overlapping faults against the group. */
export const newSequence = ({ limits, group, series, random }: TrialContext): SequenceBuilder =>
  new SequenceBuilder(limits, group, series, random);

/** Whether the group serves on without one of its members. */
export const hasMinority = ({ group }: Pick<TrialContext, "group">): boolean => group.members.length >= 3;
