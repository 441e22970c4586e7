// The one wait for progress (../README.md#one-rule-for-progress).
//
// After its faults, a system may owe something, as a replica owes the entries that it has missed. A system that works
// such a debt off is only slow, so the bound runs from the last move of the debt's position:
//
//   the wait begins     moves                      the bound
//   |-------------------x----x--x-------x|-----------------------------------------|  stalled
//
// The wait decides no verdict. A row records how its wait has ended, and checker/recovery/progress.ts judges that.
import type { Runtime } from "../../cluster/index.js";

/** One thing that a system owes. */
export interface Debt {
  /** Tells the debts of one wait apart, because each has a bound of its own. A single debt needs no name. */
  readonly name?: string;
  /** How far the system has come. Any change is a move, so a row must hide the changes that are no progress. */
  readonly position?: string | number;
}

/** What one wait is for. A row makes a new value for each wait, because its looks may remember what they have seen. */
export interface Progress<Owed extends Debt = Debt> {
  /** How long a debt may stay at one position. */
  readonly boundMs: number;
  /** The wait ends after this many bounds, even if the debts still move. Default: no limit. */
  readonly maxBounds?: number;
  /** The pause between two looks doubles from the first of these lengths to the second. */
  readonly pausesMs: { readonly first: number; readonly longest: number };
  /** Finds out what is owed now. An empty list keeps the wait open, for something that may come but need not. */
  look(): Promise<readonly Owed[] | "done"> | readonly Owed[] | "done";
  /** Writes the end of the wait into the history. A wait that was cut short proves nothing, and is not recorded. */
  record?(end: EndOfWait<Owed>): void;
}

export interface EndOfWait<Owed extends Debt = Debt> {
  /** `stalled` if a debt has stood still for the bound, and `slow` if `maxBounds` has ended the wait without that. */
  readonly outcome: "done" | "stalled" | "slow";
  /** The debts that have stood still for the bound. */
  readonly stalled: readonly Owed[];
  /** The debts that were still moving when `maxBounds` ended the wait. */
  readonly slow: readonly Owed[];
  readonly waitedMs: number;
}

export type WaitClock = Pick<Runtime, "nowMs" | "delay">;

/** Looks again and again, until nothing is owed, a bound is missed, or the signal aborts. */
export async function awaitProgress<Owed extends Debt>(
  progress: Progress<Owed>,
  clock: WaitClock,
  signal: AbortSignal,
): Promise<EndOfWait["outcome"] | "aborted"> {
  const { boundMs, maxBounds = Infinity, pausesMs } = progress;
  const beganMs = clock.nowMs();
  const giveUpMs = beganMs + maxBounds * boundMs;
  let moves: LastMoves = new Map();

  for (let pauseMs = pausesMs.first; !signal.aborted; pauseMs = Math.min(2 * pauseMs, pausesMs.longest)) {
    // A look takes time. A move is dated at the end of its look and a standstill at the beginning, so that a slow look
    // never shortens the bound.
    const askedMs = clock.nowMs();
    const debts = await progress.look();
    if (signal.aborted) break;

    const waitedMs = askedMs - beganMs;
    if (debts === "done") {
      progress.record?.({ outcome: "done", stalled: [], slow: [], waitedMs });
      return "done";
    }

    moves = lastMovesOf(debts, moves, clock.nowMs());
    const stalled = debts.filter(({ name }) => askedMs - (moves.get(name)?.timeMs ?? askedMs) >= boundMs);
    const isTimeUp = askedMs >= giveUpMs;
    if (stalled.length > 0 || isTimeUp) {
      const outcome = stalled.length > 0 ? "stalled" : "slow";
      const slow = isTimeUp ? debts.filter((debt) => !stalled.includes(debt)) : [];
      progress.record?.({ outcome, stalled, slow, waitedMs });
      return outcome;
    }

    await clock.delay(pauseMs, signal);
  }
  return "aborted";
}

/** The row of a condition without a position, which must hold within one bound. */
export function condition(
  holds: () => boolean | Promise<boolean>,
  times: Pick<Progress, "boundMs" | "pausesMs">,
): Progress {
  return { ...times, maxBounds: 1, look: async () => ((await holds()) ? "done" : [{}]) };
}

interface Move {
  readonly position: Debt["position"];
  readonly timeMs: number;
}

/** The last move of each debt, by its name. A debt that was paid and is owed again gets a new bound. */
type LastMoves = ReadonlyMap<Debt["name"], Move>;

function lastMovesOf(debts: readonly Debt[], earlier: LastMoves, nowMs: number): LastMoves {
  return new Map(
    debts.map(({ name, position }) => {
      const last = earlier.get(name);
      const standsStill = last !== undefined && last.position === position;
      return [name, standsStill ? last : { position, timeMs: nowMs }];
    }),
  );
}
