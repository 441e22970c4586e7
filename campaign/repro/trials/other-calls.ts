// Chooses the calls to which a fault at a crash point is moved, in case a change has only moved its bug (varied-faults.ts).
//
// A call is named by how many calls at its point the fault skips. Most calls come again and again, in a short cycle such as the
// header and the body of a record, so the nearest ones stand for all. But a start makes a fixed series of reads, and the bug may
// be at any of them. Only a fault that misses shows where that series ends, so Minos searches for the end first. With 12 reads:
//
//   doubling the distance    1  2  4  8  16 (missed)
//   halving the gap          12 (missed)  10  11
//   the rest, last first     9  7  6  5  3

/** Makes the runs with the fault at one call. With `stopped`, they were not clean, and no further call must be tried. */
export type TryCall = (skip: number) => Promise<"struck" | "missed" | "stopped">;

export type EndOfTries = "done" | "stopped" | "too many";

const maxDistanceOfNearCalls = 4;

/** Tries the calls after the recorded one, and then those before it. */
export async function tryNearCalls(recorded: number, tryCall: TryCall): Promise<EndOfTries> {
  for (const direction of [1, -1]) {
    for (let distance = 1; distance <= maxDistanceOfNearCalls && recorded + direction * distance >= 0; distance += 1) {
      const result = await tryCall(recorded + direction * distance);
      if (result === "stopped") return result;
      if (result === "missed") break;
    }
  }
  return "done";
}

export interface LimitOfReads {
  readonly maxReads: number;
  /** Whether that many reads are enough. Otherwise it would be in vain to try them in a start that has more. */
  readonly isAccepted: boolean;
}

/** The search for the last read ends at this distance, because a node may go on reading its file for ever. */
const maxDistanceOfSearch = 2 ** 12;

/** Tries each read of a start but the recorded one, within the limit. */
export async function tryReadsOfStart(recorded: number, tryCall: TryCall, limit: LimitOfReads): Promise<EndOfTries> {
  const struck = new Set<number>();
  let last = recorded;
  let firstMissed = Infinity;

  const isWithinLimit = (): boolean => struck.size < limit.maxReads;
  while (last + 1 < firstMissed && last - recorded < maxDistanceOfSearch && isWithinLimit()) {
    const doubled = last + Math.max(1, last - recorded);
    const skip = firstMissed === Infinity ? doubled : Math.floor((last + firstMissed) / 2);

    const result = await tryCall(skip);
    if (result === "stopped") return result;
    if (result === "missed") {
      firstMissed = skip;
      continue;
    }
    struck.add(skip);
    last = skip;
  }

  const isEndKnown = last + 1 === firstMissed;
  if (!limit.isAccepted && (!isEndKnown || last > limit.maxReads)) return "too many";

  for (let skip = last; skip >= 0; skip -= 1) {
    if (skip === recorded || struck.has(skip)) continue;
    if (!isWithinLimit()) return "too many";

    const result = await tryCall(skip);
    if (result === "stopped") return result;
    if (result === "struck") struck.add(skip);
  }
  return isEndKnown ? "done" : "too many";
}
