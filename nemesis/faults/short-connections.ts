// Ends a link's connections repeatedly, each after a few bytes or none. Many new connections with
// few bytes confirm it, because no other fault causes both.
import type { DirectedLink, LinkShape } from "../../cluster/index.js";
import type { Action } from "./actions.js";
import type { Sample } from "./observe.js";
import { linksAround, planOnLinks } from "./planning.js";
import { confirmLinks, noted, seenOnLink, stayConfirmed, type Confirmation } from "./confirmation.js";
import { defineKind } from "./definition.js";
import { whole } from "./fields.js";
import { readLink, shaping, type LinkReading } from "./shaping.js";

/** A proxy is blocked for that long when the fault is healed. */
const longestResetMs = 1_000;

export const shortConnectionFaults = [
  defineKind("limit-data", {
    fields: { limit_bytes: whole(1) },
    description:
      "Ends each connection between the target and the other members of its group after `limit_bytes` bytes in one direction.",
    confirmedOn:
      "new connections were opened again and again, and each link delivered no more than the limit for each of them",
    confirmedOff: "the connections stay open, and each link delivers more than the limit for each of them",
    layer: "links",
    needs: ["shape-limit-data"],
    title: ({ limit_bytes }) => `${limit_bytes} B a connection`,
    plan: planOnLinks(linksAround, (links, { limit_bytes: limitBytes }) => shorten(links, { limitBytes })),
    // The leader's connections end repeatedly, some in the middle of a message.
    draw: ({ target, between }) => ({ target: target(["leader"]), limit_bytes: between(1_500, 300) }),
  }),
  defineKind("reset", {
    fields: { after_ms: whole(0, longestResetMs) },
    description:
      "Resets each connection between the target and the other members of its group (RST) soon after data arrives on it. New connections are accepted.",
    confirmedOn: "new connections were opened again and again, and no link delivered anything",
    confirmedOff: "the connections stay open, and each link delivers bytes",
    layer: "links",
    needs: ["shape-reset"],
    plan: planOnLinks(linksAround, (links, { after_ms }) => shorten(links, { resetAfterMs: after_ms })),
    draw: ({ target, between }) => ({ target: target(["leader"]), after_ms: between(200, 50) }),
  }),
] as const;

/** A connection without a limit of bytes may carry none. */
const shorten = (links: readonly DirectedLink[], shape: LinkShape): Action => ({
  ...shaping(links, shape),
  confirmOn: () => confirmChurning(links, shape.limitBytes ?? 0),
  confirmOff: () => confirmSettled(links, shape.limitBytes ?? 0),
});

/** This many new connections between two nodes show that connections keep ending. */
const minConnections = 2;
/** How long the same connections must stay after the heal. */
const settledMs = 300;

/**
 * Whether a fault can have ended connections. Some systems open one for each request, but that
 * loses no bytes.
 */
const mayHaveLost = (was: LinkReading, is: LinkReading): boolean =>
  is.lostBothWays === null || is.lostBothWays !== was.lostBothWays;

/** Confirms that connections keep being opened, and that they deliver at most `limitBytes` each. */
export function confirmChurning(links: readonly DirectedLink[], limitBytes: number): Confirmation {
  const first = new Map<string, LinkReading>();
  const excesses = new Map<string, number>();
  return confirmLinks(links, (name, sample, link) => {
    const is = readLink(sample, link);
    if (is === null) return seenOnLink(false, noted("unseen"));
    const was = first.get(name) ?? is;
    const delivered = is.delivered - was.delivered;
    const accepted = is.accepted - was.accepted;
    const allowed = limitBytes * (was.open + accepted);
    // If too much came out, some of it may have been under way when the fault began.
    if (was === is || delivered > allowed) first.set(name, is);
    if (delivered > allowed) excesses.set(name, (excesses.get(name) ?? 0) + 1);
    const extra = { accepted_connections: accepted, allowed_bytes: allowed };
    const confirmed = accepted >= minConnections && delivered <= allowed && mayHaveLost(was, is);
    return seenOnLink(
      confirmed,
      { delivered_bytes: delivered, extra },
      {
        isTooLittle: delivered <= allowed,
        isRefuted: (excesses.get(name) ?? 0) > 1,
      },
    );
  });
}

/** Confirms that no connection was opened for a while, and the open ones exceeded the limit. */
export function confirmSettled(links: readonly DirectedLink[], limitBytes: number): Confirmation {
  const first = new Map<string, LinkReading>();
  const evaluate = stayConfirmed((name: string, sample: Sample, link: DirectedLink) => {
    const is = readLink(sample, link);
    if (is === null) return seenOnLink(false, noted("unseen"));
    const was = first.get(name);
    if (was?.accepted !== is.accepted) {
      first.set(name, is);
      return seenOnLink(false, noted("connections are still being made"), {
        isTooLittle: was !== undefined && !mayHaveLost(was, is),
      });
    }
    const overMs = is.startedMs - was.endedMs;
    const delivered = is.delivered - was.delivered;
    const confirmed = overMs >= settledMs && delivered > limitBytes * was.open;
    const isTooLittle = is.open >= was.open || !mayHaveLost(was, is);
    const extra = { same_connections: was.open, over_ms: Math.round(overMs) };
    return seenOnLink(confirmed, { delivered_bytes: delivered, extra }, { isTooLittle });
  });
  return confirmLinks(links, evaluate);
}
