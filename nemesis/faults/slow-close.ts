// Delays the close of connections. Healthy nodes rarely close one. So Minos opens and closes a test
// connection on each link, from the dialling node's side, and checks that it lingers.
import { linkName, type DirectedLink } from "../../cluster/index.js";
import type { Sample } from "./observe.js";
import { linksAround, planOnLinks } from "./planning.js";
import { notYet, observationOfLinks, seenOnLink, type Confirmation } from "./confirmation.js";
import { defineKind, singleNodeRoles } from "./definition.js";
import { whole } from "./fields.js";
import { shaping } from "./shaping.js";

/** A shorter delay would vanish in the time that a sample takes. */
const shortestDelayMs = 500;
/** Confirming the heal has to wait for the whole delay. */
const longestDelayMs = 5_000;

export const slowClose = defineKind("slow-close", {
  fields: { delay_ms: whole(shortestDelayMs, longestDelayMs) },
  description:
    "Delays the end of each connection between the target and the other members of its group. A node that is gone still looks connected.",
  confirmedOn: "on each link a test connection that Minos had closed was still open after half the delay",
  confirmedOff: "on each link such a connection ended before half the delay had passed",
  layer: "links",
  needs: ["shape-slow-close"],
  title: ({ delay_ms }) => `ends ${delay_ms} ms late`,
  plan: planOnLinks(linksAround, (links, { delay_ms: closeAfterMs }) => ({
    ...shaping(links, { closeAfterMs }),
    isSeenOnUnusedLinks: () => true,
    confirmOn: () => confirmEndsLate(links, closeAfterMs),
    confirmOff: (_, beforeHeal) => confirmEndsInTime(links, closeAfterMs, beforeHeal),
  })),
  // Longer than an election, so a dead leader looks connected until another one leads.
  draw: ({ target, between }) => ({ target: target(singleNodeRoles), delay_ms: between(1_000, 2_000) }),
});

type Answer = "yes" | "no" | "wait";
/** Bounds on the time since the test connection was closed. */
interface SinceMs {
  readonly min: number;
  readonly max: number;
}

const heldOn = (sample: Sample, link: DirectedLink): number => sample.links.get(linkName(link))?.heldConnections ?? 0;

/**
 * Opens and closes a connection on each link, and samples until `decide` says yes for all. Starts
 * at `notBeforeMs`, and starts over after a no. `lingering` counts closed connections that the
 * proxy still holds.
 */
function confirmEnds(
  links: readonly DirectedLink[],
  notBeforeMs: number,
  decide: (sinceMs: SinceMs, lingering: number) => Answer,
): Confirmation {
  /** The sample from before the attempt, and the one that made it. */
  let before: Sample | null = null;
  let made: Sample | null = null;
  const begin = (): void => void (before = made = null);
  return {
    probes: () => (before !== null && made === null ? { attempts: links } : { links: true }),
    evaluate: (sample) => {
      if (before === null) {
        if (sample.startedMs >= notBeforeMs) before = sample;
        return notYet({ missing: "no connection was made yet" });
      }
      if (made === null) {
        const refused = links.map(linkName).filter((name) => sample.attempts.get(name) !== "accepted");
        if (refused.length > 0) begin();
        else made = sample;
        return notYet({ extra: { no_connection_could_be_made: refused } });
      }
      const sinceMs = { min: sample.startedMs - made.endedMs, max: sample.endedMs - made.startedMs };
      const seen = links.map((link) => {
        const lingering = heldOn(sample, link) - (before === null ? 0 : heldOn(before, link));
        const answer = sample.links.has(linkName(link)) ? decide(sinceMs, lingering) : "wait";
        const extra = {
          ended_connections_still_held: Math.max(0, lingering),
          ended_at_least_ms_ago: Math.max(0, Math.round(sinceMs.min)),
        };
        return { name: linkName(link), answer, observation: seenOnLink(answer === "yes", { extra }) };
      });
      if (seen.some(({ answer }) => answer === "no")) begin();
      return observationOfLinks(seen.map(({ name, observation }) => [name, observation]));
    },
  };
}

/** A connection that was ended is still there after half the delay. */
const confirmEndsLate = (links: readonly DirectedLink[], delayMs: number): Confirmation =>
  confirmEnds(links, Number.NEGATIVE_INFINITY, ({ min }, lingering) =>
    min < delayMs / 2 ? "wait" : lingering > 0 ? "yes" : "no",
  );

/**
 * A connection that was ended is gone before half the delay has passed. Until the delay has passed
 * after the heal, connections that the fault held back may still end and confuse the count.
 */
const confirmEndsInTime = (links: readonly DirectedLink[], delayMs: number, beforeHeal: Sample): Confirmation =>
  confirmEnds(links, beforeHeal.endedMs + delayMs, ({ max }, lingering) =>
    max >= delayMs / 2 ? "no" : lingering <= 0 ? "yes" : "wait",
  );
