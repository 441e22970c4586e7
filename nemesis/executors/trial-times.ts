// Tells whether a further trial can end before the hunt needs the run's verdict.
//
// A run that its hunt has to cut off is unknown, and so loses all its trials. A plan says only how long the faults are on,
// and not how long the system takes to come back, or to finish its work. So the run measures that in its own trials:
//
//   |-- planned --|- extra -|-- planned --|- extra -|--- checks ---|  …  |--- the end of the run ---|
//   `----- sequence 1 ------´`----- sequence 2 -----´                      as long as the checks
import { plannedMsOf, type Sequence } from "../trial.js";

export class TrialTimes {
  readonly #sequences = { count: 0, extraMs: 0 };
  readonly #checks = { count: 0, ms: 0 };

  /** `leftMs` gives the time that is left for the trials and the end of the run. */
  constructor(private readonly leftMs: () => number) {}

  /** Notes how long a sequence has taken, with the wait for the system before it. */
  addSequence(sequence: Sequence, tookMs: number): void {
    this.#sequences.count += 1;
    this.#sequences.extraMs += Math.max(0, tookMs - plannedMsOf({ sequences: [sequence] }));
  }

  /** Notes how long the last recovery of a trial and its checks have taken. */
  addChecks(tookMs: number): void {
    this.#checks.count += 1;
    this.#checks.ms += tookMs;
  }

  /** Whether the run can still carry out these trials, each of which is given by its sequences, and then end. */
  hasTimeFor(...trials: readonly (readonly Sequence[])[]): boolean {
    const extraMs = this.#sequences.extraMs / Math.max(1, this.#sequences.count);
    const checksMs = this.#checks.ms / Math.max(1, this.#checks.count);
    const trialMsOf = (sequences: readonly Sequence[]): number =>
      plannedMsOf({ sequences }) + sequences.length * extraMs + checksMs;

    return trials.reduce((sum, sequences) => sum + trialMsOf(sequences), checksMs) <= this.leftMs();
  }
}
