// The faults `latency` and `link-latency` delay every byte on some links, as a distant or congested network does.
//
// Such faults find timeouts that are too tight, and nodes that act on a message as if it had just been sent. The proxy
// on each link adds the delay. It does not time single bytes, but counts those that were offered to the link and those
// that it has delivered (`shaping.ts`). So the proof of a delay comes from these counts at two moments:
//
//   reading 1   offered 500, delivered 300
//   reading 2   offered 900, delivered 450   (100 ms later)
//
// Byte 500 had entered the link by the first reading, and had not left it at the second. So it took at least 100 ms.
import * as v from "valibot";
import { linkName, partOf, type DirectedLink } from "../../cluster/index.js";
import type { Action } from "./actions.js";
import type { Sample } from "./observe.js";
import { linksAround, planLinkFault, planOnLinks } from "./planning.js";
import { customLinks } from "./partition-shapes.js";
import { directedLinks } from "./partitions.js";
import {
  confirmFlowing,
  confirmLinks,
  noted,
  observationOfLinks,
  stayConfirmed,
  seenOnLink,
  type Confirmation,
  type ObservedLink,
} from "./confirmation.js";
import { defineKind, singleNodeRoles, type FaultDefinition } from "./definition.js";
import { object, whole, type Frozen } from "./fields.js";
import { hasCarried, latestWindow, LinkReadings, shaping, waitingBefore, type LinkReading } from "./shaping.js";
import { confirmConnectionsKeepEnding, confirmConnectionsLast } from "./short-connections.js";
import { alternatives, type PhraseParts } from "./phrase.js";

/** The delay that a fault adds, and the links that get it. */
interface Delay {
  readonly shape: { readonly latencyMs: number; readonly jitterMs: number };
  readonly links: readonly DirectedLink[];
  /** The links among `links` whose connections also end after `limitBytes`. */
  readonly limited?: { readonly limitBytes: number; readonly links: readonly DirectedLink[] };
}

export const latency = defineKind("latency", {
  fields: { latency_ms: whole(1), jitter_ms: whole(0), sent_limit_bytes: v.exactOptional(whole(1)) },
  description:
    "Delays every byte between the target and the other members of its group, in both directions. The delay is `latency_ms`, and varies by up to `jitter_ms`. With `sent_limit_bytes`, each connection also ends after the target has sent that many bytes.",
  confirmedOn:
    "the byte counts of each link prove that some bytes have needed at least half of the shortest delay. With `sent_limit_bytes`, Minos also needs the evidence of `limit-data`",
  confirmedOff:
    "bytes have entered and left each link within the time of the delay, and none of them was seen to be late",
  layer: "links",
  onlySlows: true,
  needs: ["shape-latency"],
  needsOf: ({ sent_limit_bytes }) =>
    sent_limit_bytes === undefined ? ["shape-latency"] : ["shape-latency", "shape-limit-data", "count-lost-bytes"],
  problems: ({ latency_ms, jitter_ms }) =>
    jitter_ms < latency_ms ? [] : [`jitter ${jitter_ms} ms is not less than latency ${latency_ms} ms`],
  title: ({ latency_ms, jitter_ms }) => `latency ${latency_ms} ± ${jitter_ms} ms`,
  phrase: describeDelay,
  mayBeOverlaidBy: (_, later) => later.kind === "partition",
  plan: planOnLinks(linksAround, (links, { latency_ms, jitter_ms, sent_limit_bytes: limitBytes }, nodes) => {
    const shape = { latencyMs: latency_ms, jitterMs: jitter_ms };
    if (limitBytes === undefined) return delayLinks({ shape, links });

    const outbound = links.filter(({ from }) => nodes.includes(from));
    return delayLinks({ shape, links, limited: { limitBytes, links: outbound } });
  }),
  // With these values, a round trip takes longer than a client's retry interval, and less than its timeout. A much
  // shorter delay could not be confirmed, because readings of the byte counts through Docker are about 40 ms apart.
  draw: ({ target, random, between }) => ({
    target: target(singleNodeRoles),
    latency_ms: between(140, 180),
    jitter_ms: random.integer(0, 20),
  }),
});

const linkLatencySchema = object({
  kind: v.literal("link-latency"),
  links: directedLinks,
  latency_ms: whole(1),
});

export const linkLatency: FaultDefinition<Frozen<v.InferOutput<typeof linkLatencySchema>>> = {
  kind: "link-latency",
  schema: linkLatencySchema,
  description:
    "Delays every byte on the listed links, in one direction only. For example, `n1>n2` in `links` delays what n1 sends to n2 by `latency_ms`.",
  confirmedOn: "the byte counts of each link prove the delay, as for `latency`",
  confirmedOff: "each link delivers bytes again",
  layer: "links",
  onlySlows: true,
  needs: ["shape-latency"],
  title: ({ latency_ms }) => `latency ${latency_ms} ms`,
  phrase: describeDelay,
  worksWithoutLoad: true,
  mayBeOverlaidBy: (_, later) => later.kind === "partition",
  plan(fault, view) {
    const links = customLinks(fault.links);
    const action = delayLinks({ links, shape: { latencyMs: fault.latency_ms, jitterMs: 0 } });
    // This delay may be longer than an election, and a proof that it is over would take as long. So the end counts as
    // confirmed as soon as the links deliver bytes.
    return planLinkFault(links, view, { ...action, confirmOff: (_, beforeHeal) => confirmFlowing(links, beforeHeal) });
  },
  onlyByName: true,
  draw({ members, random, between }) {
    const [node, ...peers] = random.shuffle(members);
    return { links: peers.map((peer) => `${node}>${peer}`), latency_ms: between(140, 600) };
  },
};

/** The action that delays the links, and that also limits the bytes of the connections on `delay.limited`. */
export const delayLinks = (delay: Delay): Action => ({
  ...shaping(delay.links, delay.shape),
  begin: async (cluster) => {
    const { links, shape, limited } = delay;
    const network = partOf(cluster, "links");
    const limitedNames = new Set(limited?.links.map(linkName));
    const onlyDelayed = links.filter((link) => !limitedNames.has(linkName(link)));
    await network.shape(onlyDelayed, shape);
    if (limited !== undefined) await network.shape(limited.links, { ...shape, limitBytes: limited.limitBytes });
  },
  confirmOn: ({ before }) => withByteLimit(delay, confirmDelayed(delay, before), confirmConnectionsKeepEnding),
  confirmOff: ({ before }) => withByteLimit(delay, confirmNoLongerDelayed(delay, before), confirmConnectionsLast),
});

/** Adds the confirmation of the byte limit to that of the delay, if the fault has such a limit. */
function withByteLimit(
  { limited }: Delay,
  ofDelay: Confirmation,
  confirmLimit: typeof confirmConnectionsKeepEnding,
): Confirmation {
  if (limited === undefined) return ofDelay;

  const ofLimit = confirmLimit(limited.links, limited.limitBytes);
  return {
    probes: ofDelay.probes,
    evaluate: (sample) => {
      const delays = ofDelay.evaluate(sample).byLink ?? [];
      const limits = ofLimit.evaluate(sample).byLink;
      return observationOfLinks([...delays].map(([name, delayed]) => [name, combine(delayed, limits?.get(name))]));
    },
  };
}

/** A link that has both a delay and a byte limit is confirmed only if both are. */
function combine(delayed: ObservedLink, limited: ObservedLink | undefined): ObservedLink {
  if (limited === undefined) return delayed;

  // Whether the link has carried too little is taken from the part that is not confirmed yet.
  const undecided = delayed.confirmed ? limited : delayed;
  const isRefuted = delayed.isRefuted === true || limited.isRefuted === true;
  const isTooLittle = undecided.isTooLittle === true;
  const extra = { delayed: delayed.evidence, limited: limited.evidence };
  return seenOnLink(delayed.confirmed && limited.confirmed, { extra }, { isTooLittle, isRefuted });
}

/**
 * Returns the longest time that some byte provably spent in the link. Such a byte was offered by the end of one
 * reading, and not yet delivered at the start of a later one. `lostBytes` is the number of offered bytes that will
 * never arrive. They are subtracted, because their absence proves no delay.
 */
export function provedDelayMs(
  readings: readonly Pick<LinkReading, "startedMs" | "endedMs" | "offered" | "delivered">[],
  lostBytes: number,
): number {
  let longestMs = 0;
  for (const [index, early] of readings.entries()) {
    for (const late of readings.slice(index + 1))
      if (late.delivered + lostBytes < early.offered) longestMs = Math.max(longestMs, late.startedMs - early.endedMs);
  }
  return longestMs;
}

/**
 * The proved delay of a link. Two sorts of bytes do not count as delayed: those that were lost when their connection
 * closed, and those that were stuck already in the samples from `before` the fault.
 */
function delayIn(readings: readonly LinkReading[], link: DirectedLink, before: readonly Sample[]): number {
  const lostAsDelivered = readings.map((reading) => ({ ...reading, delivered: reading.offered - reading.waiting }));
  return provedDelayMs(lostAsDelivered, waitingBefore(before, link));
}

/** A link counts as delayed if a byte has needed this long: half of the shortest delay that the fault gives a byte. */
const thresholdMs = ({ shape }: Delay): number => (shape.latencyMs - shape.jitterMs) / 2;

/**
 * Confirms that some bytes on each link have provably needed `thresholdMs`. A link stays confirmed, because links with
 * little traffic give their proofs at different times.
 */
export function confirmDelayed(delay: Delay, before: readonly Sample[]): Confirmation {
  const readings = new LinkReadings();
  /** The links that some byte has crossed faster than the fault allows. */
  const tooFast = new Set<string>();
  /** Whether the delay has been proved on at least one link. */
  let isAnyProved = false;

  const observeLink = (name: string, sample: Sample, link: DirectedLink): ObservedLink => {
    const linkReadings = readings.add(link, sample);
    const [previous, latest] = linkReadings.slice(-2);
    if (previous === undefined || latest === undefined) return seenOnLink(false, noted("not measured yet"));

    const isExact = previous.isExact && latest.isExact;
    const betweenReadingsMs = latest.endedMs - previous.startedMs;
    if (isExact && hasCarried(previous, latest) && betweenReadingsMs < thresholdMs(delay)) tooFast.add(name);

    const delayMs = delayIn(linkReadings, link, before);
    const isRefuted = tooFast.has(name);
    const confirmed = !isRefuted && delayMs > 0 && delayMs >= thresholdMs(delay);
    isAnyProved ||= confirmed;

    // If the readings are far apart or inexact, they prove a delay only by luck. So once another link has proved the
    // fault, a link is excused from the proof if its readings are inexact or if bytes are waiting on it. No bytes
    // would be waiting on a link that the fault has missed.
    const isTooLittle = isAnyProved && (!isExact || latest.waiting > 0);
    return seenOnLink(confirmed, { extra: { delay_at_least_ms: Math.round(delayMs) } }, { isTooLittle, isRefuted });
  };
  return confirmLinks(delay.links, stayConfirmed(observeLink));
}

/**
 * Confirms that the delay is over. In a window as long as the delay, some bytes must have both entered and left each
 * link, none of them may have been late, and no more may be waiting at its end than before the fault.
 */
function confirmNoLongerDelayed(delay: Delay, before: readonly Sample[]): Confirmation {
  const readings = new LinkReadings();

  const observeLink = (_: string, sample: Sample, link: DirectedLink): ObservedLink => {
    const window = latestWindow(delay.shape.latencyMs, readings.add(link, sample));
    if (window === null) return seenOnLink(false, noted("not measured yet"));

    const { first, last, all } = window;
    const delayMs = delayIn(all, link, before);
    const isEmpty = last.waiting <= waitingBefore(before, link);
    return seenOnLink(hasCarried(first, last) && isEmpty && delayMs < thresholdMs(delay), {
      delivered_bytes: last.delivered - first.delivered,
      extra: { delay_at_least_ms: Math.round(delayMs), waiting_bytes: last.waiting },
    });
  };
  return confirmLinks(delay.links, stayConfirmed(observeLink));
}

/** The story's phrase for both kinds of latency. */
function describeDelay(faults: readonly { readonly latency_ms: number }[], { messages, lasting }: PhraseParts): string {
  return `delayed ${messages} by ${alternatives(faults.map((fault) => fault.latency_ms))} ms ${lasting}`;
}
