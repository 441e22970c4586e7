// Names the nodes that took no visible part in a schedule. The rules of schedule.ts ask only about the ticks that some node has
// shown, so they would hold without a word beside a node that never answers, or that lists fewer ticks than the others.
import { arrayOrEmpty, withCommonestError } from "../../../checker/index.js";
import { plural } from "../../../common/index.js";
import type { Operation } from "../../../history/index.js";
import { dueMsOf } from "./events.js";
import { schedulerFunction, ticksFunction, type Schedule } from "./ticks.js";

/** Fewer requests than these may all have failed by chance. */
const minAttempts = 10;
/** A replica may lag by this time, also at the end of a run. */
const maxLagNs = 1e9;

const byNode = (operations: readonly Operation[], name: string) =>
  Map.groupBy(
    operations.filter((operation) => operation.function === name && operation.node !== null),
    ({ node }) => node,
  );

const dueTimesIn = (listings: readonly Operation[]): ReadonlySet<number | null> =>
  new Set(listings.flatMap(({ output }) => arrayOrEmpty(output).map(dueMsOf)));

function* warningsOfSilence(operations: readonly Operation[]): Generator<string> {
  for (const [node, probes] of byNode(operations, schedulerFunction)) {
    if (probes.length >= minAttempts && probes.every(({ outcome }) => outcome !== "ok"))
      yield `none of the ${plural(probes.length, "request")} through ${node} succeeded${withCommonestError(probes)}, so its scheduler may never have run`;
  }
}

/** An application may delete old records, so a tick counts only if the last listing of some node still has it. */
function* warningsOfListings(operations: readonly Operation[], { jobs }: Schedule): Generator<string> {
  const answered = operations.filter(({ outcome }) => outcome === "ok");
  const listingsByNode = byNode(answered, ticksFunction);
  const kept = dueTimesIn([...listingsByNode.values()].flatMap((listings) => listings.slice(-1)));
  const ticks = jobs.flat().filter(({ dueMs }) => kept.has(dueMs));

  for (const [node, listings] of listingsByNode) {
    const listed = dueTimesIn(listings);
    const lastNs = listings.at(-1)?.callNs ?? 0;
    const lacking = ticks.filter(({ dueMs, seenNs }) => !listed.has(dueMs) && seenNs + maxLagNs < lastNs);
    if (lacking.length > 0)
      yield `${node} has never listed ${plural(lacking.length, "tick")} of another node, so Minos would miss a period that both have done; let the client's function ticks list those of all instances`;
  }
}

export const warningsOfIdleNodes = (operations: readonly Operation[], schedule: Schedule): readonly string[] => [
  ...warningsOfSilence(operations),
  ...warningsOfListings(operations, schedule),
];
