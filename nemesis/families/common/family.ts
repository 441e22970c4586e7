// A family is one way to disturb a system, such as a stale leader or a crash during a recovery. Each trial belongs to
// one. This file says what a family and a background are, and what they get to draw with. `../index.ts` lists them all,
// nemesis/presets.ts chooses among them, and nemesis/draw/ puts their faults together into the trials of a run.
//
// A family draws freely, and need not ask what the test allows. The generator leaves out each fault that the cluster
// cannot inject (`fit.ts`), and gives a system without a leader a stand-in.
import type { GroupLayout } from "../../../cluster/index.js";
import type { Random } from "../../../common/index.js";
import { itemAt } from "../../../history/index.js";
import type { ScheduleLimits } from "../../check-schedule.js";
import type { FaultsOfTrial, Sequence, Step } from "../../trial.js";
import type { ClusterTrait } from "./favourites.js";
import { SequenceBuilder } from "./sequence-builder.js";

/** The inputs for drawing faults of one trial. */
export interface TrialContext {
  readonly limits: ScheduleLimits;
  /** The group to disturb. In a system with several tiers of services, this may be one tier of the group. */
  readonly group: GroupLayout;
  readonly random: Random;
  /** Gives the same numbers in each trial of the family. It is for choices that must hold throughout a run. */
  readonly randomOfRun: Random;
  /**
   * A number that grows by one with each draw of the same row. `inTurn` uses it to go through the row's variants. In a
   * hunt, the seed chooses its first value, so that short runs do not all begin with the same variant.
   */
  readonly turn: number;
}

/** What a hunt needs to know of a family of faults to choose among them. */
export interface FaultFamily {
  /** The name that `--nemesis` takes. No preset and no kind of fault may have it. */
  readonly name: string;
  /** The family's share of the time, relative to the others. */
  readonly weight: number;
  /**
   * The family makes its whole run slower, because each node needs a loop disk or a traced clock, or each client a
   * relay, or because the end of the run waits for a damaged node. A hunt gives it to only some of its runs.
   */
  readonly slowsRun?: true;
  /**
   * The family needs the interceptor of file calls, which then stops each write of each node for the whole run. A hunt
   * puts these families into the same runs.
   */
  readonly interceptsFiles?: true;
  /** The sorts of clusters that are at their weakest under this family (`favourites.ts`). */
  readonly favouriteOf?: readonly ClusterTrait[];
  /**
   * The family makes experiments that confirm their own failures, and needs a quiet system and machine for that. So a hunt
   * gives it the first run, with no other family in it and no other run beside it, and then leaves it out.
   */
  readonly precedesSearch?: true;
  /** The families whose faults are among those experiments. They wait if the experiments have found a bug, because they would end at it. */
  readonly standsFor?: readonly string[];
  /** A run without the family comes to no verdict. So it joins any other families unasked, and is never avoided. */
  readonly isNeededForVerdict?: true;
  /**
   * The family gets one trial, which is the last of its run: its damage lasts, or a later fault would repair it. That
   * trial comes even after the time limit.
   */
  readonly endsRun?: true;
  /** The family needs a new cluster, so it gets one trial, which is the first of its run. */
  readonly beginsRun?: true;
}

export interface Family extends FaultFamily {
  /** The family before which that of an extension stands in the table. Default: it comes last. */
  readonly comesBefore?: string;
  /** Only one workload can take the family, and it aims at the very promise of that workload. So `explore` begins with it. */
  readonly opensEachRun?: true;
  /** The family needs a consent of the user, who then expects to see it. So `explore` tries it early. */
  readonly needsConsent?: true;
  /** One trial takes the whole time of its run, and needs an undisturbed system. So it gets no background, and `explore` leaves it out. */
  readonly fillsRun?: true;
  /** A trial consists of up to this many draws, which suits quick faults, and races that are often lost. Default: 1. */
  readonly drawsPerTrial?: number;
  /**
   * The family's faults need a backlog, or act on the operations themselves. So its trials never get a load that rests
   * between bursts.
   */
  readonly needsSteadyLoad?: true;
  /** A sequence of the family disturbs a tier together with the clients or the outside service, so it gets whole groups. */
  readonly choosesTiers?: true;
  /**
   * The family's steps wait for the nodes to replace a leader that they no longer hear. An operator need not do that, so
   * a system with an appointed leader gets the family only by name.
   */
  readonly awaitsElections?: true;
  /**
   * The family is about a leader, as is each that awaits elections, or about replicas. A system without those still gets
   * its faults, at any of its nodes. A summary then does not name the family, because the name would mislead.
   */
  readonly isAbout?: "leader" | "replicas";
  /**
   * The family disturbs the platform that manages the nodes (`Platform` in cluster/parts.ts). Only a cluster with one gets
   * the family unasked, and the preset `explore` then begins with it.
   */
  readonly needsPlatform?: true;
  /**
   * Draws the sequences of a trial, with `single` or `newSequence`. If nothing that the test allows is drawn, the next
   * turn is tried. A family that draws nothing in any turn is not offered for the test.
   */
  readonly draw: DrawSequences;
  /** A kind of fault that cannot draw itself. With its name, `--nemesis` takes the first sequence with it from each draw. */
  readonly drawsKind?: string;
  /** Draws the faults that are on during all sequences of each trial. */
  readonly drawBackground?: (context: TrialContext) => readonly Step[];
}

export type DrawSequences = (context: TrialContext) => readonly Sequence[];

/** How a preset has the trials of a family drawn. */
export interface Traits {
  /**
   * The system serves for four election timeouts before each trial, so a run can meet the strictest requirements of
   * test strength (`spacing.ts`). The family must draw one sequence that is not exact. By default, trials follow back
   * to back.
   */
  readonly isSpaced?: true;
  /**
   * The family is part of a wide search, and nobody has asked for its particular faults. So it gets only those that the
   * system promises to survive, and some of them may miss.
   */
  readonly isSearch?: true;
  /** The seed chooses the family's first variant, and adds backgrounds to its trials. */
  readonly isRandomised?: true;
  /** The tiers of a group take turns, each as if it were a group (nemesis/draw/tiers.ts). */
  readonly isPerTier?: true;
  /** The trials that take place even after the time limit. With `all`, the family must run out of trials by itself. */
  readonly requires?: "first" | "all";
  /** Whether the family may disturb this group. Default: it may disturb any. */
  readonly suits?: (context: Pick<TrialContext, "limits" | "group">) => boolean;
}

/** A family as a run has it. */
export type ChosenFamily = Family & Traits;

/** Something that may accompany a trial of any family, such as a slow node or a change of the load. */
export interface Background {
  readonly name: string;
  /** The share of the trials that get it, from 0 to 1. */
  readonly chance: number;
  /** Only the first trial of a run may get it, because its effect lasts. */
  readonly isForFirstTrial?: true;
  /** Draws the faults to add to the trial's background, or none if they would not suit its other faults. */
  draw(trial: FaultsOfTrial, context: TrialContext): readonly Step[];
}

/** The item whose turn it is, or undefined if there is none. */
export const inTurn = <T>(items: readonly T[], { turn }: Pick<TrialContext, "turn">): T | undefined =>
  items.length === 0 ? undefined : itemAt(items, turn % items.length);

/** The sequence of one fault, which lasts for its `for_ms` once it is confirmed. With 1 ms, it ends as soon as that. */
export const single = (step: Step): Sequence => ({ steps: [step] });

/** Begins an exact sequence of overlapping faults against the group. */
export const newSequence = ({ limits, group, random }: TrialContext): SequenceBuilder =>
  new SequenceBuilder(limits, group, random);

/** Whether the group serves on without one of its members. */
export const hasMinority = ({ group }: Pick<TrialContext, "group">): boolean => group.members.length >= 3;
