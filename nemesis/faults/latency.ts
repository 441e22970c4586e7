// Delays every byte on a link. Byte counts at two moments prove how long some byte was under way.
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
import { defineKind, singleNodeRoles, timed, type FaultDefinition } from "./definition.js";
import { object, whole, type Frozen } from "./fields.js";
import { hasCarried, latestWindow, LinkReadings, shaping, waitingBefore, type LinkReading } from "./shaping.js";
import { confirmChurning, confirmSettled } from "./short-connections.js";

interface Delay {
  readonly shape: { readonly latencyMs: number; readonly jitterMs: number };
  readonly links: readonly DirectedLink[];
  /** A subset of the links, whose connections also end after `limitBytes`. */
  readonly also?: { readonly limitBytes: number; readonly links: readonly DirectedLink[] };
}

export const latency = defineKind("latency", {
  fields: { latency_ms: whole(1), jitter_ms: whole(0), sent_limit_bytes: v.exactOptional(whole(1)) },
  description:
    "Delays every byte between the target and the other members of its group, both ways. With `sent_limit_bytes`, each connection also ends after the target has sent that many bytes.",
  confirmedOn:
    "on each link, byte counts at two moments prove that some bytes needed at least half of the shortest delay; with `sent_limit_bytes` also as for `limit-data`",
  confirmedOff: "within the time of the delay, bytes entered and left each link, and none proved to be late",
  layer: "links",
  needs: ["shape-latency"],
  needsOf: ({ sent_limit_bytes }) =>
    sent_limit_bytes === undefined ? ["shape-latency"] : ["shape-latency", "shape-limit-data", "count-lost-bytes"],
  problems: ({ latency_ms, jitter_ms }) =>
    jitter_ms < latency_ms ? [] : [`jitter ${jitter_ms} ms is not less than latency ${latency_ms} ms`],
  title: ({ latency_ms, jitter_ms }) => `latency ${latency_ms} ± ${jitter_ms} ms`,
  plan: planOnLinks(linksAround, (links, { latency_ms, jitter_ms, sent_limit_bytes: limitBytes }, nodes) => {
    const shape = { latencyMs: latency_ms, jitterMs: jitter_ms };
    const sent = links.filter(({ from }) => nodes.includes(from));
    return delaying({ shape, links, ...(limitBytes === undefined ? {} : { also: { limitBytes, links: sent } }) });
  }),
  // A round trip takes longer than a client's retry interval, and less than its timeout. Byte
  // counts cannot prove much less, because readings through Docker are about 40 ms apart.
  draw: ({ target, random, between }) => ({
    target: target(singleNodeRoles),
    latency_ms: between(140, 180),
    jitter_ms: random.integer(0, 20),
  }),
});

const ofLinks = object({ kind: v.literal("link-latency"), ...timed, links: directedLinks, latency_ms: whole(1) });

export const linkLatency: FaultDefinition<Frozen<v.InferOutput<typeof ofLinks>>> = {
  kind: "link-latency",
  schema: ofLinks,
  description: "Delays every byte on the listed `links`, in their direction only.",
  confirmedOn: "as `latency`",
  confirmedOff: "each link delivers bytes again",
  layer: "links",
  needs: ["shape-latency"],
  title: ({ latency_ms }) => `latency ${latency_ms} ms`,
  plan(fault, view) {
    const links = customLinks(fault.links);
    const action = delaying({ links, shape: { latencyMs: fault.latency_ms, jitterMs: 0 } });
    // Such a delay may be longer than an election, and a proof that it is over would take as long.
    return planLinkFault(links, view, { ...action, confirmOff: (_, beforeHeal) => confirmFlowing(links, beforeHeal) });
  },
  onlyByName: true,
  draw({ members, random, between }) {
    const [node, ...peers] = random.shuffle(members);
    return { links: peers.map((peer) => `${node}>${peer}`), latency_ms: between(140, 600) };
  },
};

export const delaying = (delay: Delay): Action => ({
  ...shaping(delay.links, delay.shape),
  begin: async (cluster) => {
    const { links, shape, also } = delay;
    const part = partOf(cluster, "links");
    const more = new Set(also?.links.map(linkName));
    const plain = links.filter((link) => !more.has(linkName(link)));
    await part.shape(plain, shape);
    if (also !== undefined) await part.shape(also.links, { ...shape, limitBytes: also.limitBytes });
  },
  confirmOn: ({ before }) => withLimit(delay, confirmDelayed(delay, before), confirmChurning),
  confirmOff: ({ before }) => withLimit(delay, confirmPrompt(delay, before), confirmSettled),
});

/** Also watches the byte limit, if the action has one. */
function withLimit({ also }: Delay, all: Confirmation, confirmLimited: typeof confirmChurning): Confirmation {
  if (also === undefined) return all;
  const limited = confirmLimited(also.links, also.limitBytes);
  return {
    probes: all.probes,
    evaluate: (sample) => {
      const delays = all.evaluate(sample).byLink ?? [];
      const limits = limited.evaluate(sample).byLink;
      return observationOfLinks([...delays].map(([name, observation]) => [name, both(observation, limits?.get(name))]));
    },
  };
}

function both(delayed: ObservedLink, limited: ObservedLink | undefined): ObservedLink {
  if (limited === undefined) return delayed;
  const missing = delayed.confirmed ? limited : delayed;
  const isRefuted = delayed.isRefuted === true || limited.isRefuted === true;
  const isTooLittle = missing.isTooLittle === true;
  const extra = { delayed: delayed.evidence, limited: limited.evidence };
  return seenOnLink(delayed.confirmed && limited.confirmed, { extra }, { isTooLittle, isRefuted });
}

/**
 * Returns the longest time that some byte provably spent in the link. Such a byte was offered by
 * the end of one reading, and not yet delivered at the start of a later one. Ignores `lost` bytes.
 */
export function provedDelayMs(
  readings: readonly Pick<LinkReading, "startedMs" | "endedMs" | "offered" | "delivered">[],
  lost: number,
): number {
  let longest = 0;
  for (const [index, early] of readings.entries())
    for (const late of readings.slice(index + 1))
      if (late.delivered + lost < early.offered) longest = Math.max(longest, late.startedMs - early.endedMs);
  return longest;
}

/** The proved delay, without bytes that were lost earlier or with their connection. */
function delayIn(readings: readonly LinkReading[], link: DirectedLink, before: readonly Sample[]): number {
  const counted = readings.map((one) => ({ ...one, delivered: one.offered - one.waiting }));
  return provedDelayMs(counted, waitingBefore(before, link));
}

const minDelayMs = ({ shape }: Delay): number => (shape.latencyMs - shape.jitterMs) / 2;

/**
 * On each link some bytes are proved to have needed half of the shortest delay. A proof stays,
 * because links with little traffic give theirs at different times.
 */
export function confirmDelayed(action: Delay, before: readonly Sample[]): Confirmation {
  const readings = new LinkReadings();
  const fast = new Set<string>();
  let isAnyProved = false;
  const evaluate = stayConfirmed((name: string, sample: Sample, link: DirectedLink) => {
    const all = readings.add(link, sample);
    const [early, late] = all.slice(-2);
    if (early === undefined || late === undefined) return seenOnLink(false, noted("not measured yet"));
    const isExact = early.isExact && late.isExact;
    if (isExact && hasCarried(early, late) && late.endedMs - early.startedMs < minDelayMs(action)) fast.add(name);
    const delayMs = delayIn(all, link, before);
    const confirmed = !fast.has(name) && delayMs > 0 && delayMs >= minDelayMs(action);
    isAnyProved ||= confirmed;
    return seenOnLink(
      confirmed,
      { extra: { delay_at_least_ms: Math.round(delayMs) } },
      {
        // Slow or inexact readings prove a delay only by luck. Once another link has shown the fault,
        // such a link need not. A link that the fault missed would be empty.
        isTooLittle: isAnyProved && (!isExact || late.waiting > 0),
        isRefuted: fast.has(name),
      },
    );
  });
  return confirmLinks(action.links, evaluate);
}

/** Within the delay, bytes entered and left each link. None proved to be late, and none waits. */
function confirmPrompt(action: Delay, before: readonly Sample[]): Confirmation {
  const readings = new LinkReadings();
  const evaluate = stayConfirmed((_: string, sample: Sample, link: DirectedLink) => {
    const recent = latestWindow(action.shape.latencyMs, readings.add(link, sample));
    if (recent === null) return seenOnLink(false, noted("not measured yet"));
    const { first, last, all } = recent;
    const delayMs = delayIn(all, link, before);
    const isEmpty = last.waiting <= waitingBefore(before, link);
    return seenOnLink(hasCarried(first, last) && isEmpty && delayMs < minDelayMs(action), {
      delivered_bytes: last.delivered - first.delivered,
      extra: { delay_at_least_ms: Math.round(delayMs), waiting_bytes: last.waiting },
    });
  });
  return confirmLinks(action.links, evaluate);
}
