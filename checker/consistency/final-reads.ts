// Finds the reads that must show that the replicas of a key have converged.
import type { Operation, Sequence } from "../../history/index.js";
import { unhealedFault } from "../common/events.js";
import type { Recorded } from "../common/judge-input.js";
import type { Sequences } from "../common/packed-run.js";
import { canonical, fieldOf } from "../common/values.js";

export type WeakerInput = Sequences &
  Pick<Recorded, "initial" | "budget" | "clock" | "isUnsettled" | "onlyLeaderServes">;

/** Maelstrom lets the nodes converge for this long before its final reads. */
export const recoveryNs = 10e9;

/**
 * Returns a function for a key whose last acknowledged write ended at `writtenNs`. It gives a read of each value that
 * the last final reads of the nodes show, and whether the time to converge is over. A run notes that, and also if it
 * requires no convergence. With `guesses`, the last reads in a file are taken for final if it marks none.
 */
export function finalReadsIn({ events, others, isUnsettled, onlyLeaderServes }: WeakerInput) {
  const notes = others.filter((event) => event.type === "runner");
  const noted = notes.map(({ detail }) => fieldOf(detail, "convergence")).findLast((one) => one !== undefined);
  const isOfRun = others.some(({ type }) => type === "phase");
  const isHealed = unhealedFault(notes) === null;
  const readerOf = ({ node, process }: Operation) => (onlyLeaderServes ? 0 : (node ?? (isOfRun ? 0 : process)));
  const isMarked = ({ callEvent }: Operation) => Reflect.get(Object(events.at(callEvent)), "phase") === "final-read";
  return (operations: Sequence<Operation>, writtenNs: number, guesses: boolean) => {
    const late: Operation[] = [];
    for (let at = operations.length - 1, one; at >= 0 && (one = operations.at(at)) && one.callNs > writtenNs; at--)
      if (noted !== "off" && isUnsettled !== true) late.push(one);
    const gets = late.filter((one) => one.function === "get").reverse();
    const quietNs = guesses && !isOfRun ? Math.max(writtenNs, notes.at(-1)?.time ?? 0) + recoveryNs : Infinity;
    const marked = gets.filter((one) => one.callNs >= quietNs || isMarked(one));
    const all = marked.length > 0 || quietNs === Infinity ? marked : gets;
    const lastNs = new Map(all.map((one) => [readerOf(one), one.callNs]));
    const last = all.filter((one) => one.outcome === "ok" && (one.returnNs ?? 0) >= (lastNs.get(readerOf(one)) ?? 0));
    const byValue = new Map(last.map((one) => [canonical(one.output), one]));
    // An indeterminate write may take effect between two reads. A run rules that out by reading again.
    const isPending = ({ outcome, input }: Operation) => outcome === "info" && byValue.has(canonical(input));
    const mayChange = byValue.size > 1 && [...operations].some((one) => one.function !== "get" && isPending(one));
    const isOverdue = isOfRun ? noted === "missed" : marked.length > 0 && isHealed && !mayChange;
    return { finals: [...byValue.values()], isOverdue };
  };
}
