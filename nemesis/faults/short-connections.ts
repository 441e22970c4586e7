// Faults that end the connections between nodes again and again, as a faulty firewall or load balancer does.
//
// `limit-data` ends each connection after a few bytes, often in the middle of a message. `reset` ends it before it has
// delivered anything. Both find bugs in the code that reconnects and resends: messages that are lost, repeated, or
// pieced together wrongly.
//
// Many new connections with few bytes each confirm these faults, because no other fault causes both.
import type { DirectedLink, LinkShape } from "../../cluster/index.js";
import type { Action } from "./actions.js";
import type { Sample } from "./observe.js";
import { linksAround, planOnLinks } from "./planning.js";
import { confirmLinks, noted, seenOnLink, stayConfirmed, type Confirmation } from "./confirmation.js";
import { defineKind } from "./definition.js";
import { whole } from "./fields.js";
import { readLink, shaping, type LinkReading } from "./shaping.js";

/** The longest `after_ms`. It is limited because removing the fault blocks the proxy for as long as `after_ms`. */
const longestResetMs = 1_000;

export const shortConnectionFaults = [
  defineKind("limit-data", {
    fields: { limit_bytes: whole(1) },
    description:
      "Ends each connection between the target and the other members of its group after it has carried some bytes. The limit is `limit_bytes` in one direction.",
    confirmedOn:
      "the nodes keep opening new connections, and no link has delivered more than the limit for each connection",
    confirmedOff: "the connections stay open, and each link delivers more than the limit for each connection",
    layer: "links",
    needs: ["shape-limit-data"],
    title: ({ limit_bytes }) => `${limit_bytes} B a connection`,
    plan: planOnLinks(linksAround, (links, { limit_bytes: limitBytes }) => shortenConnections(links, { limitBytes })),
    // The leader's connections end repeatedly, some in the middle of a message.
    draw: ({ target, between }) => ({ target: target(["leader"]), limit_bytes: between(1_500, 300) }),
  }),
  defineKind("reset", {
    fields: { after_ms: whole(0, longestResetMs) },
    description:
      "Resets each connection between the target and the other members of its group, with a TCP RST, soon after data arrives on it. New connections are accepted, and then reset too.",
    confirmedOn: "the nodes keep opening new connections, and no link has delivered anything",
    confirmedOff: "the connections stay open, and each link delivers bytes",
    layer: "links",
    needs: ["shape-reset"],
    plan: planOnLinks(linksAround, (links, { after_ms }) => shortenConnections(links, { resetAfterMs: after_ms })),
    draw: ({ target, between }) => ({ target: target(["leader"]), after_ms: between(200, 50) }),
  }),
] as const;

/** The action of both faults. The shape of `reset` has no `limitBytes`, and is confirmed like a limit of 0 bytes. */
const shortenConnections = (links: readonly DirectedLink[], shape: LinkShape): Action => ({
  ...shaping(links, shape),
  confirmOn: () => confirmConnectionsKeepEnding(links, shape.limitBytes ?? 0),
  confirmOff: () => confirmConnectionsLast(links, shape.limitBytes ?? 0),
});

/** This many new connections between two nodes show that connections keep ending. */
const minConnections = 2;
/** The heal is confirmed only once no new connection was opened for this long. */
const settledMs = 300;

/**
 * Whether connections may have lost bytes between two readings, as they do when a fault ends them. This tells the fault
 * from a system that opens a new connection for each request, which loses no bytes.
 */
const mayHaveLost = (earlier: LinkReading, later: LinkReading): boolean =>
  later.lostBothWays === null || later.lostBothWays !== earlier.lostBothWays;

/** Confirms that connections keep being opened, and that they deliver at most `limitBytes` each. */
export function confirmConnectionsKeepEnding(links: readonly DirectedLink[], limitBytes: number): Confirmation {
  /** For each link, the reading from which its bytes and connections are counted. */
  const firstReadings = new Map<string, LinkReading>();
  /** How often each link has delivered more than the limit allows. Only a second time refutes the fault. */
  const excesses = new Map<string, number>();

  return confirmLinks(links, (name, sample, link) => {
    const current = readLink(sample, link);
    if (current === null) return seenOnLink(false, noted("unseen"));

    const first = firstReadings.get(name) ?? current;
    const delivered = current.delivered - first.delivered;
    const accepted = current.accepted - first.accepted;
    const allowed = limitBytes * (first.open + accepted);

    // If too much came out, some of it may have been under way when the fault began, so the count starts again.
    if (first === current || delivered > allowed) firstReadings.set(name, current);
    if (delivered > allowed) excesses.set(name, (excesses.get(name) ?? 0) + 1);

    const extra = { accepted_connections: accepted, allowed_bytes: allowed };
    const confirmed = accepted >= minConnections && delivered <= allowed && mayHaveLost(first, current);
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

/** Confirms that no connection was opened for a while, and that the open ones have delivered more than the limit. */
export function confirmConnectionsLast(links: readonly DirectedLink[], limitBytes: number): Confirmation {
  /** For each link, the first reading since its last new connection. */
  const firstReadings = new Map<string, LinkReading>();

  const observeLink = stayConfirmed((name: string, sample: Sample, link: DirectedLink) => {
    const current = readLink(sample, link);
    if (current === null) return seenOnLink(false, noted("unseen"));

    const first = firstReadings.get(name);
    if (first?.accepted !== current.accepted) {
      firstReadings.set(name, current);
      return seenOnLink(false, noted("connections are still being made"), {
        isTooLittle: first !== undefined && !mayHaveLost(first, current),
      });
    }

    const overMs = current.startedMs - first.endedMs;
    const delivered = current.delivered - first.delivered;
    const confirmed = overMs >= settledMs && delivered > limitBytes * first.open;
    // A link that is not confirmed may just have too little traffic, as long as none of its connections has ended and
    // lost bytes. `isTooLittle` then lets the executor skip it.
    const isTooLittle = current.open >= first.open || !mayHaveLost(first, current);
    const extra = { same_connections: first.open, over_ms: Math.round(overMs) };
    return seenOnLink(confirmed, { delivered_bytes: delivered, extra }, { isTooLittle });
  });
  return confirmLinks(links, observeLink);
}
