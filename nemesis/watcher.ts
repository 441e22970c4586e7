// A watcher reads samples until they confirm the start or end of a fault. It trusts only processes,
// sockets and byte counts, never the result of a call. Pure: no I/O and no clock.
import { linkName, type DirectedLink, type NodeName } from "../cluster/index.js";
import type { JsonValue } from "../history/index.js";
import type { Looks, Sample } from "./observe.js";

export interface Sight {
  readonly confirmed: boolean;
  /** What was seen, or what is still missing. */
  readonly evidence: JsonValue;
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
  see: (name: string, sample: Sample, link: DirectedLink) => Sight,
  looks: Looks = {},
): Watcher => ({
  looks: () => ({ links: true, ...looks }),
  see: (sample) => sightOfAll(links.map((link) => [linkName(link), see(linkName(link), sample, link)])),
});

/** Wraps `see` so that a name stays confirmed once it was confirmed. */
export function once<N extends string, Rest extends readonly unknown[]>(
  see: (name: N, ...rest: Rest) => Sight,
): (name: N, ...rest: Rest) => Sight {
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
