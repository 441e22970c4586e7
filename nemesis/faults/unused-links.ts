// Some links carry no traffic, such as those between Raft followers, or too little to show a fault.
// A fault is confirmed on the other links, and its evidence lists the unused ones.
import { linkName, type DirectedLink } from "../../cluster/index.js";
import type { FaultEvidence } from "../../history/index.js";
import { readLink } from "./shaping.js";
import type { Sample } from "./observe.js";
import type { ObservedLink, Observation, Confirmation } from "./confirmation.js";

export interface UnusedOptions {
  /** A link is unused if it was offered no byte for this long, or too few to show anything. */
  readonly unusedMs: number;
  /** After a heal, an unused link must accept a connection and hold no bytes back. */
  readonly healed: boolean;
}

/** Confirms when each link is confirmed or unused. A start needs at least one confirmed link. */
export function confirmOnUsedLinks(
  links: readonly DirectedLink[],
  confirmation: Confirmation,
  { unusedMs, healed }: UnusedOptions,
): Confirmation {
  const quiet = new Map<string, { readonly offered: number; readonly sinceMs: number }>();
  const taking = new Set<string>();
  let undialled: readonly DirectedLink[] = [];

  function isUnused(link: DirectedLink, sample: Sample, observation: ObservedLink | undefined): boolean {
    const is = readLink(sample, link);
    const was = quiet.get(linkName(link));
    if (is === null || observation === undefined) return false;
    const isQuiet = was !== undefined && (was.offered === is.offered || observation.isTooLittle === true);
    const sinceMs = isQuiet ? was.sinceMs : sample.endedMs;
    quiet.set(linkName(link), { offered: is.offered, sinceMs });
    if (observation.confirmed || observation.isRefuted === true || (healed && is.waiting > 0)) return false;
    return sample.startedMs - sinceMs >= unusedMs;
  }

  return {
    probes: () => {
      const probes = confirmation.probes();
      return { ...probes, links: links.length > 0, attempts: [...(probes.attempts ?? []), ...undialled] };
    },
    evaluate: (sample): Observation => {
      for (const [name, attempt] of sample.attempts) if (attempt === "accepted") taking.add(name);
      const { evidence, byLink } = confirmation.evaluate(sample);
      const unused = links.filter((link) => isUnused(link, sample, byLink?.get(linkName(link))));
      const shown = links.filter((link) => byLink?.get(linkName(link))?.confirmed);
      undialled = healed ? unused.filter((link) => !taking.has(linkName(link))) : [];
      const isProved = healed ? undialled.length === 0 : shown.length > 0;
      return {
        confirmed: isProved && shown.length + unused.length === links.length,
        evidence: withUnused(evidence, unused.map(linkName)),
      };
    },
  };
}

/** Replaces the counts of the unused links, which show nothing, by that fact. */
function withUnused(evidence: FaultEvidence, unused: readonly string[]): FaultEvidence {
  if (unused.length === 0) return evidence;

  const links = { ...evidence.links };
  for (const name of unused) links[name] = { unused: true };
  return { ...evidence, links };
}
