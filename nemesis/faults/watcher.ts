// A watcher reads samples until they confirm the start or end of a fault. It trusts only processes,
// sockets and byte counts, never the result of a call. Pure: no I/O and no clock.
import { linkName, type DirectedLink, type NodeName } from "../../cluster/index.js";
import type { JsonValue } from "../../history/index.js";
import type { Looks, Sample } from "./observe.js";

export interface Sight {
  readonly confirmed: boolean;
  /** What was seen, or what is still missing. */
  readonly evidence: JsonValue;
  /** No later sample can confirm. */
  readonly isFinal?: boolean;
  /** What each link shows, by its name. */
  readonly byLink?: ReadonlyMap<string, LinkSight>;
}

/** A link that is not confirmed may say why. */
export interface LinkSight extends Sight {
  /** Its counts neither prove nor contradict the fault. */
  readonly isTooLittle?: boolean;
  /** It has shown the opposite, so later silence does not excuse it. */
  readonly isRefuted?: boolean;
}

export interface Watcher {
  /** What the next sample must hold. */
  looks(): Looks;
  see(sample: Sample): Sight;
}

export const notYet = (evidence: JsonValue): Sight => ({ confirmed: false, evidence });

/** Confirms when every part does. The evidence lists the parts by name. */
export function sightOfAll(parts: readonly (readonly [name: string, Sight])[]): Sight {
  return {
    confirmed: parts.every(([, sight]) => sight.confirmed),
    evidence: Object.fromEntries(parts.map(([name, sight]) => [name, sight.evidence])),
  };
}

/** Takes the looks of all parts, and confirms when every part does. No two may differ in one look. */
export const watchAll = (parts: Readonly<Record<string, Watcher>>): Watcher => ({
  looks: () => Object.values(parts).reduce((looks: Looks, part) => ({ ...looks, ...part.looks() }), {}),
  see: (sample) => sightOfAll(Object.entries(parts).map(([name, part]) => [name, part.see(sample)])),
});

export function sightOfLinks(parts: readonly (readonly [name: string, LinkSight])[]): Sight {
  return { ...sightOfAll(parts), byLink: new Map(parts) };
}

/** Confirms when `see` confirms every node. */
export const watchNodes = (
  nodes: readonly NodeName[],
  looks: Looks,
  see: (node: NodeName, sample: Sample) => Sight,
): Watcher => ({
  looks: () => looks,
  see: (sample) => sightOfAll(nodes.map((node) => [node, see(node, sample)])),
});

/** Confirms when `see` confirms every link. `looks` adds to the links' counts. */
export const watchLinks = (
  links: readonly DirectedLink[],
  see: (name: string, sample: Sample, link: DirectedLink) => LinkSight,
  looks: Looks = {},
): Watcher => ({
  looks: () => ({ links: true, ...looks }),
  see: (sample) => sightOfLinks(links.map((link) => [linkName(link), see(linkName(link), sample, link)])),
});

/** Wraps `see` so that a name stays confirmed once it was confirmed. */
export function once<N extends string, Rest extends readonly unknown[]>(
  see: (name: N, ...rest: Rest) => LinkSight,
): (name: N, ...rest: Rest) => LinkSight {
  const done = new Map<N, Sight>();
  return (name, ...rest) => {
    const sight = done.get(name) ?? see(name, ...rest);
    if (sight.confirmed) done.set(name, sight);
    return sight;
  };
}

/** Bytes that a link delivered between two samples; 0 if one of them lacks the link. */
export function deliveredSince(before: Sample, sample: Sample, name: string): number {
  const [was, is] = [before.links.get(name), sample.links.get(name)];
  return was === undefined || is === undefined ? 0 : is.deliveredBytes - was.deliveredBytes;
}

/** Confirms that each link has delivered bytes since the heal. */
export function watchFlowing(links: readonly DirectedLink[], beforeHeal: Sample): Watcher {
  let first = beforeHeal;
  return watchLinks(links, (name, sample) => {
    // If that read failed, count from the next one.
    if (first.links.size === 0) first = sample;
    const delivered = deliveredSince(first, sample, name);
    return { confirmed: delivered > 0, evidence: { delivered_bytes: delivered } };
  });
}
