// A confirmation decides whether a fault has really begun, or really ended.
//
// The result of the call that injects a fault proves nothing: a kill may time out and still work, and a proxy may
// accept a rule and still pass bytes. So the executor takes samples of the targets again and again (`confirm.ts`), and
// shows each to the fault's confirmation. The confirmation trusts only what it sees of processes, sockets and byte
// counts. It answers with an observation: whether the fault is confirmed, and the evidence for the history.
//
// Most confirmations look at each node or each link by itself, for example:
//
//   confirmNodes(nodes, { processes: nodes }, (node, sample) => {
//     const state = sample.processes.get(node)?.state ?? "unseen";
//     return seenAtNode(state === "exited", { state });
//   });
//
// This file is pure: it has no I/O and no clock.
import { linkName, type DirectedLink, type NodeName } from "../../cluster/index.js";
import type { FaultEvidence, LinkEvidence, NodeEvidence } from "../../history/index.js";
import type { Probes, Sample } from "./observe.js";

/** What a sample shows of a whole fault. */
export interface Observation {
  readonly confirmed: boolean;
  /** What was seen, or what is still missing. */
  readonly evidence: FaultEvidence;
  /** No later sample can confirm the fault, so the executor need not wait any longer. */
  readonly isFinal?: boolean;
  /** What each link shows, by its name. `unused-links.ts` needs this to find the links without traffic. */
  readonly byLink?: ReadonlyMap<string, ObservedLink>;
}

/** What a sample shows of one node. Make it with `seenAtNode`. */
export interface ObservedNode {
  readonly of: "node";
  readonly confirmed: boolean;
  readonly evidence: NodeEvidence;
}

/** Why a link does not confirm its fault. */
export interface LinkDoubts {
  /** The link's counts neither prove nor contradict the fault, because it has carried too little. */
  readonly isTooLittle?: boolean;
  /** The link has shown the opposite of the fault, so it does not count as unused if it falls silent later. */
  readonly isRefuted?: boolean;
}

/** What a sample shows of one direction of a link. Make it with `seenOnLink`. */
export interface ObservedLink extends LinkDoubts {
  readonly of: "link";
  readonly confirmed: boolean;
  readonly evidence: LinkEvidence;
}

/** Judges the samples that are taken during one wait for the start or the end of a fault. */
export interface Confirmation {
  /** What the executor must read for the next sample. */
  probes(): Probes;
  /** Judges the latest sample. A confirmation may remember earlier ones, and so serves only one wait. */
  evaluate(sample: Sample): Observation;
}

// TypeScript refuses an unknown field in a literal that is passed as an argument, but not in one that a callback
// returns. The next two functions exist so that a misspelt field of the evidence does not compile.

export function seenAtNode(confirmed: boolean, evidence: NodeEvidence): ObservedNode {
  return { of: "node", confirmed, evidence };
}

export function seenOnLink(confirmed: boolean, evidence: LinkEvidence, doubts: LinkDoubts = {}): ObservedLink {
  return { of: "link", confirmed, evidence, ...doubts };
}

/** The evidence of a node, a link or a whole fault of which there is nothing to tell but this note. */
export const noted = (note: string) => ({ extra: { note } });

/** The observation of a fault that is not confirmed so far. */
export const notYet = (evidence: FaultEvidence = {}): Observation => ({ confirmed: false, evidence });

/** Confirms when every node does. */
export function observationOfNodes(nodes: readonly (readonly [node: string, ObservedNode])[]): Observation {
  return {
    confirmed: nodes.every(([, node]) => node.confirmed),
    evidence: { nodes: Object.fromEntries(nodes.map(([name, node]) => [name, node.evidence])) },
  };
}

/** Confirms when every link does. */
export function observationOfLinks(links: readonly (readonly [link: string, ObservedLink])[]): Observation {
  return {
    confirmed: links.every(([, link]) => link.confirmed),
    evidence: { links: Object.fromEntries(links.map(([name, link]) => [name, link.evidence])) },
    byLink: new Map(links),
  };
}

/** Joins two pieces of evidence. What they say about the same node is joined too. */
export function mergeEvidence(first: FaultEvidence, second: FaultEvidence): FaultEvidence {
  const merged = withBothExtras(first, second);
  if (first.nodes === undefined || second.nodes === undefined) return merged;

  const nodes = { ...first.nodes };
  for (const [node, evidence] of Object.entries(second.nodes))
    nodes[node] = withBothExtras(nodes[node] ?? {}, evidence);
  return { ...merged, nodes };
}

/** Like `{ ...first, ...second }`, but it also merges the two fields `extra`, which hold free-form evidence. */
function withBothExtras<Evidence extends FaultEvidence | NodeEvidence>(first: Evidence, second: Evidence): Evidence {
  if (first.extra === undefined || second.extra === undefined) return { ...first, ...second };
  return { ...first, ...second, extra: { ...first.extra, ...second.extra } };
}

/**
 * Confirms when every part does, with the evidence of all. The probes of the parts are merged field by field, so if two
 * parts ask for the same field of `Probes`, only the value of the last one counts.
 */
export function confirmAll(...parts: readonly Confirmation[]): Confirmation {
  return {
    probes: () => parts.reduce((probes: Probes, part) => ({ ...probes, ...part.probes() }), {}),
    evaluate: (sample) => {
      const observations = parts.map((part) => part.evaluate(sample));
      return {
        confirmed: observations.every(({ confirmed }) => confirmed),
        evidence: observations.map(({ evidence }) => evidence).reduce(mergeEvidence, {}),
      };
    },
  };
}

/** A confirmation that needs no sample, because the fault's action has gathered the evidence by itself. */
export const confirmGathered = (evaluate: () => Observation): Confirmation => ({ probes: () => ({}), evaluate });

/** Confirms when `evaluate` confirms every node. */
export const confirmNodes = (
  nodes: readonly NodeName[],
  probes: Probes,
  evaluate: (node: NodeName, sample: Sample) => ObservedNode,
): Confirmation => ({
  probes: () => probes,
  evaluate: (sample) => observationOfNodes(nodes.map((node) => [node, evaluate(node, sample)])),
});

/**
 * Confirms when `evaluate` confirms every link. Each sample holds the links' byte counts, and what `probes` asks for.
 */
export const confirmLinks = (
  links: readonly DirectedLink[],
  evaluate: (name: string, sample: Sample, link: DirectedLink) => ObservedLink,
  probes: Probes = {},
): Confirmation => ({
  probes: () => ({ links: true, ...probes }),
  evaluate: (sample) =>
    observationOfLinks(links.map((link) => [linkName(link), evaluate(linkName(link), sample, link)])),
});

/** Wraps `evaluate` so that a node or a link stays confirmed once it was confirmed. */
export function stayConfirmed<
  Name extends string,
  Rest extends readonly unknown[],
  Seen extends ObservedNode | ObservedLink,
>(evaluate: (name: Name, ...rest: Rest) => Seen): (name: Name, ...rest: Rest) => Seen {
  const confirmed = new Map<Name, Seen>();

  return (name, ...rest) => {
    const seen = confirmed.get(name) ?? evaluate(name, ...rest);
    if (seen.confirmed) confirmed.set(name, seen);
    return seen;
  };
}

/** The bytes that a link delivered between two samples, or 0 if one of the samples lacks the link. */
export function deliveredSince(before: Sample, sample: Sample, name: string): number {
  const earlier = before.links.get(name);
  const later = sample.links.get(name);
  return earlier === undefined || later === undefined ? 0 : later.deliveredBytes - earlier.deliveredBytes;
}

/** Confirms that each link has delivered bytes since the heal. */
export function confirmFlowing(links: readonly DirectedLink[], beforeHeal: Sample): Confirmation {
  /** The sample from which the delivered bytes are counted. */
  let first = beforeHeal;

  return confirmLinks(links, (name, sample) => {
    // If the links could not be read before the heal, the count begins with this sample.
    if (first.links.size === 0) first = sample;

    const delivered = deliveredSince(first, sample, name);
    return seenOnLink(delivered > 0, { delivered_bytes: delivered });
  });
}

/**
 * The evidence for links that were cut. `deliveredBytes` is what all of them together delivered during the cut, or
 * null if that is unknown. The evidence is empty unless that sum is 0.
 */
export function evidenceOfCut(links: readonly DirectedLink[], deliveredBytes: number | null): FaultEvidence {
  // The history wants a count for each link, and only the sum is known. A sum of 0 means that each link delivered 0,
  // but no other sum can be split up.
  if (deliveredBytes !== 0) return {};
  return observationOfLinks(links.map((link) => [linkName(link), seenOnLink(true, { delivered_bytes: 0 })])).evidence;
}
