// Delays every byte on a link. Byte counts at two moments prove how long some byte was under way.
import * as v from "valibot";
import { linkName, type DirectedLink } from "../../cluster/index.js";
import type { Action } from "../actions.js";
import type { Sample } from "../observe.js";
import { linksAround, strikeLinks } from "../planning.js";
import { sightOfAll, watchLinks, type Watcher } from "../watcher.js";
import { defineFault, oneNode } from "./definition.js";
import { whole } from "./fields.js";
import { lastOver, leastBefore, LinkReadings, shaping, type LinkReading } from "./shaping.js";
import { watchChurning, watchSettled } from "./short-connections.js";

interface Delay {
  readonly shape: { readonly latencyMs: number; readonly jitterMs: number };
  readonly links: readonly DirectedLink[];
}
export interface DelayAction extends Delay {
  readonly type: "delay";
  /** A subset of the links, whose connections also end after `limitBytes`. */
  readonly also?: { readonly shape: { readonly limitBytes: number }; readonly links: readonly DirectedLink[] };
}

export const latencyFaults = [
  defineFault(
    "latency",
    { latency_ms: whole(1), jitter_ms: whole(0), sent_limit_bytes: v.exactOptional(whole(1)) },
    {
      description:
        "Delays every byte between the target and the other members of its group, both ways. With `sent_limit_bytes`, each connection also ends after the target has sent that many bytes.",
      confirmedOn:
        "on each link, byte counts at two moments prove that some bytes needed at least half of the shortest delay; with `sent_limit_bytes` also as for `limit-data`",
      confirmedOff: "for as long as the delay, each link delivered bytes, and none proved to be late",
      layer: "links",
      needs: ["shape-latency"],
      needsOf: ({ sent_limit_bytes }) =>
        sent_limit_bytes === undefined ? ["shape-latency"] : ["shape-latency", "shape-limit-data", "count-lost-bytes"],
      problems: ({ latency_ms, jitter_ms }) =>
        jitter_ms < latency_ms ? [] : [`jitter ${jitter_ms} ms is not less than latency ${latency_ms} ms`],
      presets: ["brutal"],
      title: ({ latency_ms, jitter_ms }) => `latency ${latency_ms} ± ${jitter_ms} ms`,
      plan: strikeLinks(linksAround, ({ latency_ms, jitter_ms, sent_limit_bytes }) => (links, nodes): DelayAction => {
        const delay = { type: "delay", shape: { latencyMs: latency_ms, jitterMs: jitter_ms }, links } as const;
        if (sent_limit_bytes === undefined) return delay;
        const sent = links.filter(({ from }) => nodes.includes(from));
        return { ...delay, also: { shape: { limitBytes: sent_limit_bytes }, links: sent } };
      }),
      // A round trip takes longer than a client's retry interval, and less than its timeout. Byte
      // counts cannot prove much less, because readings through Docker are about 40 ms apart.
      typical: (group, random, by) => ({
        target: { by, group },
        latency_ms: random.integer(140, 180),
        jitter_ms: random.integer(0, 20),
      }),
      draw: ({ target, random, between }) => ({
        target: target(oneNode),
        latency_ms: between(140, 180),
        jitter_ms: random.integer(0, 20),
      }),
    },
  ),
] as const;

const delay: Action<DelayAction> = {
  ...shaping,
  begin: async ({ links, shape, also }, cluster) => {
    const more = new Set(also?.links.map(linkName));
    await cluster.shape(
      links.filter((link) => !more.has(linkName(link))),
      shape,
    );
    if (also !== undefined) await cluster.shape(also.links, { ...shape, ...also.shape });
  },
  onLinks: ({ also, ...alone }, links) => {
    const names = new Set(links.map(linkName));
    const some = also?.links.filter((link) => names.has(linkName(link))) ?? [];
    return also === undefined || some.length === 0
      ? { ...alone, links }
      : { ...alone, links, also: { ...also, links: some } };
  },
  watchOn: (action, { before }) => withLimit(action, watchDelayed(action, before), watchChurning),
  watchOff: (action, { before }) => withLimit(action, watchPrompt(action, before), watchSettled),
};

export const latencyActions = { delay };

/** Also watches the byte limit, if the action has one. */
function withLimit({ also }: DelayAction, all: Watcher, watchLimited: typeof watchChurning): Watcher {
  if (also === undefined) return all;
  const limited = watchLimited(also.links, also.shape.limitBytes);
  return {
    looks: all.looks,
    see: (sample) =>
      sightOfAll([
        ["all", all.see(sample)],
        ["also", limited.see(sample)],
      ]),
  };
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
  const lost = leastBefore(before, link, (one) => one.offered - one.delivered - one.lost);
  return provedDelayMs(
    readings.map((one) => ({ ...one, delivered: one.delivered + one.lost })),
    lost,
  );
}

const leastDelayMs = ({ shape }: Delay): number => (shape.latencyMs - shape.jitterMs) / 2;

/** On each link some bytes are proved to have needed half of the shortest delay. */
export function watchDelayed(action: Delay, before: readonly Sample[]): Watcher {
  const readings = new LinkReadings();
  return watchLinks(action.links, (_, sample, link) => {
    const delayMs = delayIn(readings.add(link, sample), link, before);
    const evidence = { delay_at_least_ms: Math.round(delayMs) };
    return { confirmed: delayMs > 0 && delayMs >= leastDelayMs(action), evidence };
  });
}

/** For as long as the delay, each link delivered bytes, and none is proved to have been late. */
function watchPrompt(action: Delay, before: readonly Sample[]): Watcher {
  const readings = new LinkReadings();
  return watchLinks(action.links, (_, sample, link) => {
    const all = readings.add(link, sample);
    const recent = lastOver(action.shape.latencyMs, all);
    const seen = recent ?? all;
    const delayMs = delayIn(seen, link, before);
    const delivered = (seen.at(-1)?.delivered ?? 0) - (seen[0]?.delivered ?? 0);
    const evidence = { delay_at_least_ms: Math.round(delayMs), delivered_bytes: delivered };
    return { confirmed: recent !== null && delivered > 0 && delayMs < leastDelayMs(action), evidence };
  });
}
