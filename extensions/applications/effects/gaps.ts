// Says what a run has not seen of the application's own nodes. The rules of checker.ts ask only about accepted ids and listed
// effects, so they would hold without a word for a node that never answers, whose calls never count, or that lists less than the others.
import { canonical, unknownReason, withCommonestError, type UnknownReason } from "../../../checker/index.js";
import { plural } from "../../../common/index.js";
import type { Operation, TimeNs } from "../../../history/index.js";
import { whyTurnedAway } from "./calls.js";
import { judgesCalls } from "./promise.js";
import { hasSucceeded } from "./routes.js";
import type { Effects } from "./submissions.js";

/** Fewer submits or calls than these may all have failed by chance. */
const minAttempts = 10;
/** A replica may lag by this time, also at the end of a run. */
const maxLagNs = 1e9;

/** The submits of each node that has accepted none of many. */
function submitsOfIdleNodes({ submissions }: Effects): readonly (readonly Operation[])[] {
  const all = submissions.all.flatMap(({ submits }) => submits).filter(({ node }) => node !== null);
  return [...Map.groupBy(all, ({ node }) => node).values()].filter(
    (submits) => submits.length >= minAttempts && submits.every(({ outcome }) => outcome !== "ok"),
  );
}

/** Says that a node has given no definite answer to any submit, or returns null. */
export function whyNodeIsSilent(effects: Effects): UnknownReason | null {
  const submits = submitsOfIdleNodes(effects).find((ofNode) => ofNode.every(({ outcome }) => outcome === "info"));
  if (submits === undefined) return null;

  const message = `none of the ${plural(submits.length, "submit")} through ${submits[0]?.node} got an answer${withCommonestError(submits)}`;
  return {
    ...unknownReason("function-fails", message),
    advice: "read that error; if the node is not meant to take submits, leave it out of x-minos.serve",
  };
}

/** Says that all calls of one node were turned away, so that none of them could have been a duplicate. Null otherwise. */
export function whyCallerFails({ promise, calls }: Effects): UnknownReason | null {
  const attempts = calls.filter(({ ids, result }) => ids.length > 0 && result !== "lookup" && result !== "refused");
  const failing = [...Map.groupBy(attempts, ({ caller }) => caller).values()].find(
    (ofCaller) => ofCaller.length >= minAttempts && !ofCaller.some(hasSucceeded),
  );
  return judgesCalls(promise) ? whyTurnedAway(failing ?? []) : null;
}

/** A standby may rightly refuse all submits, so such a node is only named. */
export const warningsOfIdleNodes = (effects: Effects): readonly string[] =>
  submitsOfIdleNodes(effects).map(
    ([first]) => `${first?.node} has accepted no submit, so its way of taking work is not tested`,
  );

/** Says that the last listing of one node lacks an effect that another node has long had, or returns null. */
export function whyListingsDiffer({ sequences }: Effects): UnknownReason | null {
  const listed = sequences.flatMap(({ listing, occurrences }) => (listing === null ? [] : { listing, occurrences }));

  for (const ofKey of Map.groupBy(listed, ({ listing }) => canonical(listing.key)).values()) {
    const lastByNode = new Map(ofKey.map((sequence) => [sequence.listing.node, sequence]));
    if (lastByNode.size < 2) continue;

    const firstSeenNs = new Map<string, TimeNs>();
    for (const { listing, occurrences } of ofKey)
      for (const { id } of occurrences) if (!firstSeenNs.has(id)) firstSeenNs.set(id, listing.returnNs ?? Infinity);

    const kept = new Set(lastByNode.values().flatMap(({ occurrences }) => occurrences.map(({ id }) => id)));
    for (const { listing, occurrences } of lastByNode.values()) {
      const lacking = kept.difference(new Set(occurrences.map(({ id }) => id)));
      const id = lacking.values().find((other) => (firstSeenNs.get(other) ?? Infinity) + maxLagNs < listing.callNs);
      if (id === undefined) continue;

      const message = `the last listing through ${listing.node} lacks the effect of ${id}, which another node lists`;
      const advice =
        "let the client's function effects list the effects of all nodes, or look why that replica stays behind";
      return { ...unknownReason("not-settled", message), advice };
    }
  }
  return null;
}
