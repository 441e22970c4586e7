// Gives each violation its *window*: the time in which its cause must lie.
//
// Damage often shows late. An order that a kill has lost at 4 s may be missed only by the final reads, after twenty
// innocent faults. So the window reaches from the first operation that is involved to the moment by which the damage was
// done, and the faults outside of it are not blamed:
//
//   trials     |- 1 -|    |- 2 -|    |- 3 -|    |- 4 -|    |- 5 -|
//   window             [-----------+---------]                       ✗ the violation is certain
//                    from        likely      to
//
// Here the trials 2 and 3 fit, and 3 fits best. A checker that knows more than its operations tell gives the window
// itself, as that of effects does. The story, the picture, the hints, the grid of a hunt, shrinking and the measured rate
// all read the window from the violation, and work out none of their own.
import { runnerEvents, trialsOf, type History, type TimeNs, type TrialMark } from "../../history/index.js";
import type { FaultSpan } from "../common/faults.js";
import type { CauseWindow, Violation } from "../common/verdict.js";

/** The time from the first fault of a trial to the end of its last one. */
interface TrialSpan {
  readonly mark: TrialMark;
  readonly fromNs: TimeNs;
  readonly toNs: TimeNs;
}

/** The search for an earlier answer goes back by at most this many operations, so that a long history stays cheap. */
const maxLookBack = 100_000;

export class CauseWindows {
  readonly #trials: readonly TrialSpan[];

  constructor(
    private readonly history: History,
    faults: readonly FaultSpan[],
  ) {
    const trials = trialsOf(history.others);
    this.#trials = trials.flatMap(({ trial, family }, position) => {
      const own = faults.filter((fault) => fault.trial === trial && fault.requested !== null);
      if (own.length === 0) return [];

      const fromNs = Math.min(...own.map(({ requested }) => requested ?? Infinity));
      const lastEndNs = Math.max(...own.map(({ confirmedOff }) => confirmedOff ?? Infinity));
      // A change of members may last over later trials, and must not take the blame for all of them.
      const toNs = Math.min(lastEndNs, (trials[position + 1]?.beginNs ?? Infinity) - 1);
      return { mark: { trial, family }, fromNs, toNs };
    });
  }

  /** Returns the violation with its window, and with the trials that fit it. */
  readonly place = (violation: Violation): Violation => {
    const given = violation.window ?? this.#windowOf(violation);
    const window = { ...given, toNs: Math.min(given.toNs, this.history.endNs) };

    const begun = this.#trials.filter(({ fromNs }) => fromNs <= window.toNs);
    // If no fault was active in the window, the last one before it may have had a late effect.
    const best = begun.find(({ toNs }) => toNs >= window.likelyNs) ?? begun.at(-1);
    if (best === undefined) return { ...violation, window };

    const trials = begun.filter((trial) => trial === best || trial.toNs >= window.fromNs).map(({ mark }) => mark);
    return { ...violation, trial: best.mark, window: { ...window, trials } };
  };

  #windowOf(violation: Violation): CauseWindow {
    const { history } = this;
    const { operations, writes = [], timeNs } = violation;
    const toNs = timeNs ?? history.endNs;
    // The system is checked after each trial, so the last one is the first to suspect.
    const lastTrialNs = this.#trials.findLast(({ fromNs }) => fromNs <= toNs)?.fromNs;

    const [firstOperation] = operations;
    if (firstOperation === undefined) {
      const likelyNs = lastTrialNs ?? toNs;
      return { fromNs: Math.min(likelyNs, this.#lastWellNs(violation, toNs)), likelyNs, toNs };
    }

    const firstNs = [...operations, ...writes].reduce((minNs, index) => Math.min(minNs, history.callNs(index)), toNs);
    if (violation.class === "unavailable") {
      const isAlike = (index: number): boolean => history.function(index) === history.function(firstOperation);
      const servedNs = this.#previousAnswerNs(firstOperation, isAlike) ?? firstNs;
      return { fromNs: servedNs, likelyNs: servedNs, toNs };
    }

    const shown = violation.culprit ?? operations.at(-1) ?? firstOperation;
    const isSeenOnlyAtEnd = violation.culprit === undefined && history.phase(shown) === "final-read";
    if (isSeenOnlyAtEnd && violation.class === "lost write") return { fromNs: firstNs, likelyNs: firstNs, toNs };

    const isOfSameNode = (index: number): boolean => history.node(index) === history.node(shown);
    const answeredNs = Math.min(toNs, this.#previousAnswerNs(shown, isOfSameNode) ?? history.callNs(shown));
    return { fromNs: Math.min(firstNs, answeredNs), likelyNs: Math.max(answeredNs, lastTrialNs ?? 0), toNs };
  }

  /** For a violation without operations. Any earlier fault may have left the state over which a node later crashes. */
  #lastWellNs({ class: name }: Violation, toNs: TimeNs): TimeNs {
    if (name === "unavailable") return toNs;
    if (name !== "replica divergence") return 0;

    const comparisons = runnerEvents(this.history.others, "replicas-compared");
    return comparisons.findLast(({ time, detail }) => time < toNs && detail.incomplete === undefined)?.time ?? 0;
  }

  /** The call of the last fitting operation on the same key that had succeeded before `index` was called. */
  #previousAnswerNs(index: number, fits: (earlier: number) => boolean): TimeNs | null {
    const { history } = this;
    const key = history.keyNumber(index);

    for (let earlier = index - 1; earlier >= Math.max(0, index - maxLookBack); earlier -= 1) {
      if (history.keyNumber(earlier) !== key || history.outcome(earlier) !== "ok") continue;
      if (history.completedNs(earlier) <= history.callNs(index) && fits(earlier)) return history.callNs(earlier);
    }
    return null;
  }
}
