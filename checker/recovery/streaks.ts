// Finds the requests that keep failing after all faults were healed.
//
// A *streak* is a series of failures without a success between them, such as those of the writes of one key. A failure
// is any outcome but `ok`, because a client may report an error or a time-out as `fail` or as `info`.
//
//   writes of k3    ok  ok  x  x  x | x  x  x  x  x  x  x  x  x  x
//                                   | quiet phase, with all faults healed
//                                   |<--- recovery bound --->|
//
// Only a streak that is still open at the end counts, and only its tries in the quiet phase are evidence. A correct
// system has streaks too, for example if transactions on a hot key conflict. So each streak gets the probability that
// it is mere bad luck, which follows from how often the streaks that did end have failed.
import { lackedProcess, type History, type TimeNs } from "../../history/index.js";
import { dueNs } from "../common/events.js";

export interface Streak<Subject> {
  /** What keeps failing. */
  readonly subject: Subject;
  /** Whether a request of this subject had succeeded before the streak. */
  readonly hadWorked: boolean;
  /** When the first and the latest failure ended, in any phase. */
  readonly beganNs: TimeNs;
  lastNs: TimeNs;
  /** The number of failures, in any phase. */
  failures: number;
  /** The indices of the failed operations that were called in the quiet phase. */
  readonly tries: number[];
}

/** The time that a system has for its recovery. */
export interface RecoveryWindow {
  /** When the quiet phase began. */
  readonly quietSinceNs: TimeNs;
  readonly boundMs: number;
}

/** The open streaks of one kind of subject. Pass the operations in the order of their completions. */
export class Streaks<Subject> {
  readonly #open = new Map<string, Streak<Subject>>();
  /** The ids of the subjects that have had a success. */
  readonly #worked = new Set<string>();
  /** The successes of the quiet phase, and those of its failures that a success of the same subject has followed. */
  readonly #passing = { successes: 0, failures: 0 };

  constructor(
    private readonly history: History,
    private readonly window: RecoveryWindow,
  ) {}

  get open(): readonly Streak<Subject>[] {
    return [...this.#open.values()];
  }

  /** Takes a completed operation of a subject. Equal subjects must have the same `id`. */
  add(id: string, subject: Subject, index: number): void {
    const { history } = this;
    const isQuiet = history.callNs(index) >= this.window.quietSinceNs;
    const open = this.#open.get(id);

    if (history.outcome(index) === "ok") {
      this.#worked.add(id);
      this.#open.delete(id);
      this.#passing.failures += open?.tries.length ?? 0;
      if (isQuiet) this.#passing.successes += 1;
      return;
    }

    // A request that may never have left its client says nothing about the system.
    if (lackedProcess(history.at(index)?.error ?? "")) return;

    const nowNs = history.completedNs(index);
    const hadWorked = this.#worked.has(id);
    const streak = open ?? { subject, hadWorked, beganNs: nowNs, lastNs: nowNs, failures: 0, tries: [] };
    this.#open.set(id, streak);
    streak.lastNs = nowNs;
    streak.failures += 1;
    if (isQuiet) streak.tries.push(index);
  }

  /** The probability that a working subject fails this often in a row, by Laplace's rule of succession. */
  chanceOf(failuresInRow: number): number {
    const { successes, failures } = this.#passing;
    return ((failures + 1) / (failures + successes + 2)) ** failuresInRow;
  }
}

/** When the first try of the quiet phase was due. Infinity if there was none. */
export function firstTryNs({ tries: [first] }: Streak<unknown>, history: History): TimeNs {
  return first === undefined ? Infinity : dueNs(history, first);
}

/** The final reads stop at the recovery bound, so their tries span a little less than that. */
const minShareOfBound = 0.9;

/** Whether the run has kept trying for the recovery bound, and a request still failed when that bound had passed. */
export function outlastsBound(streak: Streak<unknown>, history: History, window: RecoveryWindow): boolean {
  const boundNs = window.boundMs * 1e6;
  const triedForNs = streak.lastNs - firstTryNs(streak, history);
  return streak.lastNs >= window.quietSinceNs + boundNs && triedForNs >= minShareOfBound * boundNs;
}
