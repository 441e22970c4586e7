// The fault `slow-close` delays the end of connections, so that a node that is gone still looks connected. It finds
// systems that take an open connection as proof that a peer is alive.
//
// Healthy nodes rarely close a connection, so their traffic cannot confirm the fault. Minos opens and closes a test
// connection on each link, from the dialling node's side, and checks whether the proxy still holds it. Such a test
// takes at least three samples:
//
//   1. count the connections that one side has closed, and that the proxy still holds open for the other
//   2. open and close a test connection
//   3. count again, until half the delay has passed: the fault is on if the count is still higher than at first
import { linkName, type DirectedLink } from "../../cluster/index.js";
import type { Sample } from "./observe.js";
import { linksAround, planOnLinks } from "./planning.js";
import { notYet, observationOfLinks, seenOnLink, type Confirmation, type Observation } from "./confirmation.js";
import { defineKind, singleNodeRoles } from "./definition.js";
import { whole } from "./fields.js";
import { shaping } from "./shaping.js";

/** The shortest `delay_ms`. A shorter delay could not be told from the time that a sample takes. */
const shortestDelayMs = 500;
/** The longest `delay_ms`. It is limited because the confirmation of the heal has to wait for the whole delay. */
const longestDelayMs = 5_000;

export const slowClose = defineKind("slow-close", {
  fields: { delay_ms: whole(shortestDelayMs, longestDelayMs) },
  description:
    "Delays the closing of each connection between the target and the other members of its group. A node that is gone therefore still looks connected for a while.",
  confirmedOn: "Minos has closed a test connection on each link, and its other end was still open after half the delay",
  confirmedOff: "such a test connection has closed on each link before half the delay had passed",
  layer: "links",
  needs: ["shape-slow-close"],
  title: ({ delay_ms }) => `ends ${delay_ms} ms late`,
  plan: planOnLinks(linksAround, (links, { delay_ms: closeAfterMs }) => ({
    ...shaping(links, { closeAfterMs }),
    isSeenOnUnusedLinks: () => true,
    confirmOn: () => confirmEndsLate(links, closeAfterMs),
    confirmOff: (_, beforeHeal) => confirmEndsInTime(links, closeAfterMs, beforeHeal),
  })),
  // The drawn delay is longer than an election, so a dead leader looks connected until another one leads.
  draw: ({ target, between }) => ({ target: target(singleNodeRoles), delay_ms: between(1_000, 2_000) }),
});

/** What the count of one link shows. After "failed", the test starts over with a new connection. */
type Outcome = "confirmed" | "failed" | "wait";

/** The time since the test connection was closed. Samples take time, so only these bounds are known. */
interface TimeSinceClose {
  readonly atLeastMs: number;
  readonly atMostMs: number;
}

/** The closed connections that the proxy of the link still holds. */
const heldOn = (sample: Sample, link: DirectedLink): number => sample.links.get(linkName(link))?.heldConnections ?? 0;

/**
 * Tests a connection on each link, not before `notBeforeMs`, and samples until `decide` confirms all links. `lingering`
 * is how many more closed connections the proxy holds than before the test.
 */
function confirmWithTestConnections(
  links: readonly DirectedLink[],
  notBeforeMs: number,
  decide: (sinceClose: TimeSinceClose, lingering: number) => Outcome,
): Confirmation {
  /** The sample with the counts from before the test. */
  let baseline: Sample | null = null;
  /** The sample in which the test connections were opened and closed. */
  let attempt: Sample | null = null;

  function startOver(): void {
    baseline = null;
    attempt = null;
  }

  function judge(sample: Sample, beforeTest: Sample, atClose: Sample): Observation {
    const sinceClose = { atLeastMs: sample.startedMs - atClose.endedMs, atMostMs: sample.endedMs - atClose.startedMs };
    const results = links.map((link) => {
      const name = linkName(link);
      const lingering = heldOn(sample, link) - heldOn(beforeTest, link);
      const outcome = sample.links.has(name) ? decide(sinceClose, lingering) : "wait";
      const extra = {
        ended_connections_still_held: Math.max(0, lingering),
        ended_at_least_ms_ago: Math.max(0, Math.round(sinceClose.atLeastMs)),
      };
      return { name, outcome, observation: seenOnLink(outcome === "confirmed", { extra }) };
    });

    if (results.some(({ outcome }) => outcome === "failed")) startOver();
    return observationOfLinks(results.map(({ name, observation }) => [name, observation]));
  }

  return {
    probes: () => (baseline !== null && attempt === null ? { attempts: links } : { links: true }),
    evaluate: (sample) => {
      if (baseline === null) {
        if (sample.startedMs >= notBeforeMs) baseline = sample;
        return notYet({ missing: "no connection was made yet" });
      }

      if (attempt === null) {
        const refused = links.map(linkName).filter((name) => sample.attempts.get(name) !== "accepted");
        if (refused.length > 0) startOver();
        else attempt = sample;
        return notYet({ extra: { no_connection_could_be_made: refused } });
      }

      return judge(sample, baseline, attempt);
    },
  };
}

/** Confirms that a closed connection is still held after half the delay. */
const confirmEndsLate = (links: readonly DirectedLink[], delayMs: number): Confirmation =>
  confirmWithTestConnections(links, Number.NEGATIVE_INFINITY, ({ atLeastMs }, lingering) => {
    if (atLeastMs < delayMs / 2) return "wait";
    return lingering > 0 ? "confirmed" : "failed";
  });

/**
 * Confirms that a closed connection is gone before half the delay has passed. The test begins a whole delay after the
 * heal. Until then, connections that the fault held back may still end and confuse the count.
 */
const confirmEndsInTime = (links: readonly DirectedLink[], delayMs: number, beforeHeal: Sample): Confirmation =>
  confirmWithTestConnections(links, beforeHeal.endedMs + delayMs, ({ atMostMs }, lingering) => {
    if (atMostMs >= delayMs / 2) return "failed";
    return lingering <= 0 ? "confirmed" : "wait";
  });
