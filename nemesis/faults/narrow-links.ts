// Limits the bandwidth of links. A link with little traffic shows nothing of the limit. So the
// proof needs one link on which bytes waited, and no link may exceed the rate.
import type { DirectedLink, LinkShape } from "../../cluster/index.js";
import type { Action } from "./actions.js";
import type { Sample } from "./observe.js";
import { linksAround, planOnLinks } from "./planning.js";
import { confirmLinks, noted, observationOfLinks, seenOnLink, stayConfirmed, type Confirmation } from "./confirmation.js";
import { defineKind } from "./definition.js";
import { whole } from "./fields.js";
import { latestWindow, LinkReadings, shaping, waitingBefore } from "./shaping.js";

const narrowing = {
  confirmedOff: "for a while each link delivered bytes, and as many as went in",
  layer: "links",
} as const;

export const narrowLinkFaults = [
  defineKind("bandwidth", {
    fields: { rate_kb_per_s: whole(1) },
    ...narrowing,
    description:
      "Limits how many kilobytes a second each connection between the target and the other members of its group carries, each way.",
    confirmedOn:
      "on at least one link bytes waited all the time while no more came out than the rate allows, and no link delivered more",
    needs: ["shape-bandwidth"],
    title: ({ rate_kb_per_s }) => `at most ${rate_kb_per_s} kB/s`,
    plan: planOnLinks(linksAround, (links, { rate_kb_per_s: rate }) => narrow(links, { bandwidthKbPerS: rate }, rate)),
    // This is less than a leader sends under load, and more than its heartbeats.
    draw: ({ target, between }) => ({ target: target(["leader"]), rate_kb_per_s: between(6, 2) }),
  }),
  defineKind("slicing", {
    fields: { piece_bytes: whole(1), pause_ms: whole(1) },
    ...narrowing,
    description:
      "Cuts the bytes between the target and the other members of its group into small pieces, with a pause after each.",
    confirmedOn:
      "on at least one link bytes waited all the time while no more came out than such pieces can carry, and no link delivered more",
    needs: ["shape-slicing"],
    title: ({ piece_bytes }) => `pieces of ${piece_bytes} B`,
    plan: planOnLinks(linksAround, (links, { piece_bytes: pieceBytes, pause_ms: pauseMs }) =>
      narrow(links, { slicing: { pieceBytes, pauseMs } }, pieceBytes / pauseMs),
    ),
    draw: ({ target, between }) => ({
      target: target(["leader"]),
      piece_bytes: between(20, 5),
      pause_ms: between(4, 6),
    }),
  }),
] as const;

/** `rateKbPerS` equals bytes per millisecond. */
const narrow = (links: readonly DirectedLink[], shape: LinkShape, rateKbPerS: number): Action => ({
  ...shaping(links, shape),
  confirmOn: ({ before }) => confirmThrottled(links, rateKbPerS, before),
  confirmOff: () => confirmUnthrottled(links),
});

/** How long a link is measured. The proxy delivers one portion every 100 ms. */
const stretchMs = 500;
/** What a proxy may hand out beyond the rate at the edges of a stretch: one portion. */
const portionMs = 100;
/** A segment that was under way at an edge of a stretch. */
const slackBytes = 200;
/** The share of a busy link's bytes that may be under way at an edge. */
const underWayShare = 0.02;

/** Some link was held at the rate for a while, and no link carried more than the rate. */
function confirmThrottled(links: readonly DirectedLink[], rateKbPerS: number, before: readonly Sample[]): Confirmation {
  const readings = new LinkReadings();
  const held = new Set<string>();
  const confirmation = confirmLinks(links, (name, sample, link) => {
    held.delete(name);
    const stretch = latestWindow(stretchMs, readings.add(link, sample));
    if (stretch === null) return seenOnLink(false, noted("not measured yet"));
    const { first, last, all } = stretch;
    const overMs = last.endedMs - first.startedMs;
    const delivered = last.delivered - first.delivered;
    const waiting = Math.min(...all.map((one) => one.waiting)) - waitingBefore(before, link);
    // Each connection has the rate for itself.
    const connections = Math.max(1, ...all.map(({ open }) => open));
    const confirmed = delivered <= connections * (rateKbPerS * (overMs + portionMs) + slackBytes);
    if (confirmed && waiting > 0) held.add(name);
    const extra = {
      over_ms: Math.round(overMs),
      connections,
      waiting_bytes_at_least: waiting,
    };
    return seenOnLink(confirmed, { delivered_bytes: delivered, extra });
  });
  return {
    ...confirmation,
    evaluate: (sample) => {
      const observation = confirmation.evaluate(sample);
      if (held.size > 0) return observation;
      const parts = [...(observation.byLink ?? [])];
      return observationOfLinks(
        parts.map(([name, one]) => [name, seenOnLink(false, one.evidence, { isTooLittle: one.confirmed })]),
      );
    },
  };
}

/**
 * For a while each link delivered bytes, and as many as it was offered. If it delivers more, an old
 * backlog is still running off. Only differences count, so bytes that were lost do not matter.
 */
function confirmUnthrottled(links: readonly DirectedLink[]): Confirmation {
  const readings = new LinkReadings();
  const evaluate = stayConfirmed((_: string, sample: Sample, link: DirectedLink) => {
    const stretch = latestWindow(2 * stretchMs, readings.add(link, sample));
    if (stretch === null) return seenOnLink(false, noted("not measured yet"));
    const { first, last } = stretch;
    const offered = last.offered - first.offered;
    const delivered = last.delivered - first.delivered;
    const underWay = Math.abs(offered - delivered);
    return seenOnLink(delivered > 0 && underWay <= slackBytes + underWayShare * offered, {
      offered_bytes: offered,
      delivered_bytes: delivered,
    });
  });
  return confirmLinks(links, evaluate);
}
