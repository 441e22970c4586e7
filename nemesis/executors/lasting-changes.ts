// Keeps the changes of members that last over later trials (the field `for_trials`).
//
//   trial             5            6          7          8
//   member-remove     |-- on, with for_trials: 2 --| undone
//
// Such a fault simply stays on, so the history shows for how long the node was outside of its group. It is undone at
// the end of a trial, before the run checks the system. That happens early if the time is up, or if the next trial
// needs the whole group. So the final reads always meet the first members.
import type { NodeName } from "../../cluster/index.js";
import type { FaultAction } from "../faults/actions.js";
import { definitionOf, needsOf, type Fault, type FaultKinds } from "../faults/index.js";
import { stepsOf, type Trial } from "../trial.js";
import type { RecordedFault } from "./numbering.js";

interface LastingChange {
  readonly action: FaultAction;
  /** The trial at whose end the change is undone. */
  readonly lastTrial: number;
  /** Heals the fault, and confirms that. */
  readonly undo: () => Promise<unknown>;
}

export class LastingChanges {
  readonly #changes = new Set<LastingChange>();

  constructor(
    private readonly trials: readonly Trial[],
    private readonly kinds: FaultKinds,
  ) {}

  /** The nodes that are outside of their groups. Other faults leave them alone, and they need not serve. */
  get removedNodes(): readonly NodeName[] {
    return [...this.#changes].flatMap(({ action }) =>
      "nodes" in action && action.changes?.how !== "add" ? action.nodes : [],
    );
  }

  /** Takes over a confirmed fault whose time is up, if it is to last. Returns whether it is. */
  keep(spec: RecordedFault, action: FaultAction, undo: () => Promise<unknown>): boolean {
    const forTrials = "for_trials" in spec ? spec.for_trials : undefined;
    if (forTrials === undefined) return false;

    this.#changes.add({ action, lastTrial: (spec.trial ?? Infinity) + forTrials, undo });
    return true;
  }

  /** Undoes the changes whose last trial is this one or an earlier one. Returns whether there were any. */
  async undoUpTo(trial: number): Promise<boolean> {
    const due = [...this.#changes].filter(({ lastTrial }) => lastTrial <= trial);
    for (const change of due) this.#changes.delete(change);
    await Promise.all(due.map(({ undo }) => undo()));
    return due.length > 0;
  }

  /** Undoes the changes that are due at the end of this trial. Returns whether there were any. */
  undoAfter(trial: number, isTimeUp: boolean): Promise<boolean> {
    const undoesAll = isTimeUp || this.#needsWholeGroupAfter(trial);
    return this.undoUpTo(undoesAll ? Infinity : trial);
  }

  /**
   * Whether the next trial changes members, damages a disk, or needs a group that serves without one of its members.
   * That also holds if no trial follows.
   */
  #needsWholeGroupAfter(trial: number): boolean {
    // Trials count from 1, so the number of this one is the index of the next.
    const nextTrial = this.trials[trial];
    if (nextTrial === undefined) return true;

    const needsWholeGroup = (fault: Fault): boolean =>
      definitionOf(fault, this.kinds).tests?.some((id) => id === "membership-changes" || id === "damaged-disks") ===
        true || needsOf(fault, this.kinds).some((name) => name === "replace-leader" || name === "lose-majority");
    return stepsOf(nextTrial).some(needsWholeGroup);
  }
}
