// A confirmation reads samples until they show the start or end of a fault. It trusts only processes,
// sockets and byte counts, never the result of a call. Pure: no I/O and no clock.
import { linkName, type DirectedLink, type NodeName } from "../../cluster/index.js";
import type { JsonValue } from "../../history/index.js";
import type { Probes, Sample } from "./observe.js";

export interface Observation {
  readonly confirmed: boolean;
  /** What was seen, or what is still missing. */
  readonly evidence: JsonValue;
  /** No later sample can confirm. */
  readonly isFinal?: boolean;
  /** What each link shows, by its name. */
  readonly byLink?: ReadonlyMap<string, ObservedLink>;
}

/** A link that is not confirmed may say why. */
export interface ObservedLink extends Observation {
  /** Its counts neither prove nor contradict the fault. */
  readonly isTooLittle?: boolean;
  /** It has shown the opposite, so later silence does not exempt it. */
  readonly isRefuted?: boolean;
}

export interface Confirmation {
  /** What the next sample must hold. */
  probes(): Probes;
  see(sample: Sample): Observation;
}

export const notYet = (evidence: JsonValue): Observation => ({ confirmed: false, evidence });

/** Confirms when every part does. The evidence lists the parts by name. */
export function observationOfAll(parts: readonly (readonly [name: string, Observation])[]): Observation {
  return {
    confirmed: parts.every(([, observation]) => observation.confirmed),
    evidence: Object.fromEntries(parts.map(([name, observation]) => [name, observation.evidence])),
  };
}

/** Takes the probes of all parts, and confirms when every part does. No two may differ in one probe. */
export const confirmAll = (parts: Readonly<Record<string, Confirmation>>): Confirmation => ({
  probes: () => Object.values(parts).reduce((probes: Probes, part) => ({ ...probes, ...part.probes() }), {}),
  see: (sample) => observationOfAll(Object.entries(parts).map(([name, part]) => [name, part.see(sample)])),
});

export function observationOfLinks(parts: readonly (readonly [name: string, ObservedLink])[]): Observation {
  return { ...observationOfAll(parts), byLink: new Map(parts) };
}

/** Takes no probe, because the action gathers its evidence by itself. */
export const confirmGathered = (see: () => Observation): Confirmation => ({ probes: () => ({}), see });

/** Confirms when `see` confirms every node. */
export const confirmNodes = (
  nodes: readonly NodeName[],
  probes: Probes,
  see: (node: NodeName, sample: Sample) => Observation,
): Confirmation => ({
  probes: () => probes,
  see: (sample) => observationOfAll(nodes.map((node) => [node, see(node, sample)])),
});

/** Confirms when `see` confirms every link. `polls` adds to the links' counts. */
export const confirmLinks = (
  links: readonly DirectedLink[],
  see: (name: string, sample: Sample, link: DirectedLink) => ObservedLink,
  probes: Probes = {},
): Confirmation => ({
  probes: () => ({ links: true, ...probes }),
  see: (sample) => observationOfLinks(links.map((link) => [linkName(link), see(linkName(link), sample, link)])),
});

/** Wraps `see` so that a name stays confirmed once it was confirmed. */
export function once<N extends string, Rest extends readonly unknown[]>(
  see: (name: N, ...rest: Rest) => ObservedLink,
): (name: N, ...rest: Rest) => ObservedLink {
  const done = new Map<N, Observation>();
  return (name, ...rest) => {
    const observation = done.get(name) ?? see(name, ...rest);
    if (observation.confirmed) done.set(name, observation);
    return observation;
  };
}

/** Bytes that a link delivered between two samples; 0 if one of them lacks the link. */
export function deliveredSince(before: Sample, sample: Sample, name: string): number {
  const was = before.links.get(name);
  const is = sample.links.get(name);
  return was === undefined || is === undefined ? 0 : is.deliveredBytes - was.deliveredBytes;
}

/** Confirms that each link has delivered bytes since the heal. */
export function confirmFlowing(links: readonly DirectedLink[], beforeHeal: Sample): Confirmation {
  let first = beforeHeal;
  return confirmLinks(links, (name, sample) => {
    // If that read failed, count from the next one.
    if (first.links.size === 0) first = sample;
    const delivered = deliveredSince(first, sample, name);
    return { confirmed: delivered > 0, evidence: { delivered_bytes: delivered } };
  });
}
