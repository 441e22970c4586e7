// Faults that limit the bandwidth of links.
//
// - `bandwidth` stands for a congested network. Messages queue up, so heartbeats wait behind data.
// - `slicing` delivers the bytes in small pieces. It also finds code that expects a whole message from one read.
//
// The proxy on each link applies the limit, and its byte counts confirm it. A link with little traffic shows nothing of
// a limit. So the proof needs one link on which bytes waited all the time, and no link may have exceeded the rate.
import type { DirectedLink, LinkShape } from "../../cluster/index.js";
import type { Action } from "./actions.js";
import type { Sample } from "./observe.js";
import { linksAround, planOnLinks } from "./planning.js";
import {
  confirmLinks,
  noted,
  observationOfLinks,
  seenOnLink,
  stayConfirmed,
  type Confirmation,
} from "./confirmation.js";
import { defineKind } from "./definition.js";
import { whole } from "./fields.js";
import { latestWindow, LinkReadings, shaping, waitingBefore } from "./shaping.js";

const sharedByThrottles = {
  confirmedOff: "each link has delivered as many bytes as went into it, for a while",
  layer: "links",
} as const;

export const narrowLinkFaults = [
  defineKind("bandwidth", {
    fields: { rate_kb_per_s: whole(1) },
    ...sharedByThrottles,
    description:
      "Limits the bandwidth between the target and the other members of its group. Each connection carries at most `rate_kb_per_s` kilobytes a second in each direction.",
    confirmedOn: "bytes have been queueing on at least one link, and no link has delivered more than the rate allows",
    needs: ["shape-bandwidth"],
    title: ({ rate_kb_per_s }) => `at most ${rate_kb_per_s} kB/s`,
    onlySlows: true,
    plan: planOnLinks(linksAround, (links, { rate_kb_per_s: rate }) =>
      throttle(links, { bandwidthKbPerS: rate }, rate),
    ),
    // The drawn rate is less than a leader sends under load, and more than it needs for its heartbeats.
    draw: ({ target, between }) => ({ target: target(["leader"]), rate_kb_per_s: between(6, 2) }),
  }),
  defineKind("slicing", {
    fields: { piece_bytes: whole(1), pause_ms: whole(1) },
    ...sharedByThrottles,
    description:
      "Cuts the bytes between the target and the other members of its group into small pieces, with a pause after each. This finds code that expects a whole message in one read.",
    confirmedOn:
      "bytes have been queueing on at least one link, and no link has delivered more than such pieces can carry",
    needs: ["shape-slicing"],
    title: ({ piece_bytes }) => `pieces of ${piece_bytes} B`,
    onlySlows: true,
    plan: planOnLinks(linksAround, (links, { piece_bytes: pieceBytes, pause_ms: pauseMs }) =>
      throttle(links, { slicing: { pieceBytes, pauseMs } }, pieceBytes / pauseMs),
    ),
    draw: ({ target, between }) => ({
      target: target(["leader"]),
      piece_bytes: between(20, 5),
      pause_ms: between(4, 6),
    }),
  }),
] as const;

/** `rateKbPerS` is the rate that the shape allows. Kilobytes a second are also bytes a millisecond. */
const throttle = (links: readonly DirectedLink[], shape: LinkShape, rateKbPerS: number): Action => ({
  ...shaping(links, shape),
  confirmOn: ({ before }) => confirmThrottled(links, rateKbPerS, before),
  confirmOff: () => confirmUnthrottled(links),
});

/** How long a link is measured. The readings of that time are called a window. */
const windowMs = 500;
/**
 * The proxy delivers the bytes of a throttled link in portions, one per this time. So a measurement may include one
 * portion more than the rate implies.
 */
const portionMs = 100;
/** A margin for the few bytes that were under way at the start or the end of a measurement. */
const slackBytes = 200;
/** A further margin for a busy link: this share of its bytes may be under way at the start or the end. */
const underWayShare = 0.02;

/** Confirms that some link had a backlog for a whole window, and that no link carried more than the rate. */
function confirmThrottled(links: readonly DirectedLink[], rateKbPerS: number, before: readonly Sample[]): Confirmation {
  const readings = new LinkReadings();
  /** The links that kept to the rate in the latest window, although bytes waited all the time. */
  const backlogged = new Set<string>();

  const withinRate = confirmLinks(links, (name, sample, link) => {
    backlogged.delete(name);
    const window = latestWindow(windowMs, readings.add(link, sample));
    if (window === null) return seenOnLink(false, noted("not measured yet"));

    const { first, last, all } = window;
    const overMs = last.endedMs - first.startedMs;
    const delivered = last.delivered - first.delivered;
    const waiting = Math.min(...all.map((reading) => reading.waiting)) - waitingBefore(before, link);

    // The limit applies to each connection separately, so a link with several connections may deliver more.
    const connections = Math.max(1, ...all.map(({ open }) => open));
    const allowedBytes = connections * (rateKbPerS * (overMs + portionMs) + slackBytes);
    const isWithinRate = delivered <= allowedBytes;
    if (isWithinRate && waiting > 0) backlogged.add(name);

    const extra = { over_ms: Math.round(overMs), connections, waiting_bytes_at_least: waiting };
    return seenOnLink(isWithinRate, { delivered_bytes: delivered, extra });
  });

  return {
    ...withinRate,
    evaluate: (sample) => {
      const observation = withinRate.evaluate(sample);
      if (backlogged.size > 0) return observation;

      // Without any backlog, a link that kept to the rate may simply have had too little to carry.
      const byLink = [...(observation.byLink ?? [])];
      return observationOfLinks(
        byLink.map(([name, link]) => [name, seenOnLink(false, link.evidence, { isTooLittle: link.confirmed })]),
      );
    },
  };
}

/**
 * Confirms that each link delivered bytes for a while, and as many as it was offered. If it delivers more, an old
 * backlog is still draining. Only differences count, so bytes that were lost earlier do not matter.
 */
function confirmUnthrottled(links: readonly DirectedLink[]): Confirmation {
  const readings = new LinkReadings();

  const observeLink = (_: string, sample: Sample, link: DirectedLink) => {
    const window = latestWindow(2 * windowMs, readings.add(link, sample));
    if (window === null) return seenOnLink(false, noted("not measured yet"));

    const { first, last } = window;
    const offered = last.offered - first.offered;
    const delivered = last.delivered - first.delivered;
    const keepsUp = Math.abs(offered - delivered) <= slackBytes + underWayShare * offered;
    return seenOnLink(delivered > 0 && keepsUp, { offered_bytes: offered, delivered_bytes: delivered });
  };
  return confirmLinks(links, stayConfirmed(observeLink));
}
