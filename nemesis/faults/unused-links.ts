// Lets a fault of links be confirmed although some of its links carry no traffic.
//
// Byte counts prove a cut or a delay only where bytes flow. But the followers of Raft, for example, never talk to each
// other, and some links carry too little to show a fault. If every link had to confirm, most partitions never would.
// So a link that stays silent for a while counts as unused. The fault is confirmed on the other links, and its evidence
// lists the unused ones.
import { linkName, type DirectedLink } from "../../cluster/index.js";
import type { FaultEvidence } from "../../history/index.js";
import { readLink } from "./shaping.js";
import type { Sample } from "./observe.js";
import type { ObservedLink, Observation, Confirmation } from "./confirmation.js";

export interface UnusedOptions {
  /** A link is unused if it was offered no byte for this long, or too few to show anything. */
  readonly unusedMs: number;
  /**
   * Whether the confirmation is that of a heal, and not of a start. After a heal, a link counts as unused only if it
   * accepts a test connection and holds no bytes back.
   */
  readonly healed: boolean;
}

/**
 * Wraps a confirmation of links, so that it succeeds when each link is either confirmed or unused. For the start of a
 * fault, at least one link must be confirmed.
 */
export function confirmOnUsedLinks(
  links: readonly DirectedLink[],
  confirmation: Confirmation,
  { unusedMs, healed }: UnusedOptions,
): Confirmation {
  /**
   * For each link, how many bytes had entered it at the last sample, and since when it has been silent. Traffic that is
   * too little to show the fault (`isTooLittle`) counts as silence.
   */
  const silences = new Map<string, { readonly offered: number; readonly sinceMs: number }>();
  /** The links that have accepted a test connection. */
  const accepting = new Set<string>();
  /** After a heal, the unused links that have yet to accept a test connection. The next sample tries them. */
  let untested: readonly DirectedLink[] = [];

  /** Takes note of the link's latest reading, and returns whether the link counts as unused now. */
  function isUnused(link: DirectedLink, sample: Sample, observation: ObservedLink | undefined): boolean {
    const reading = readLink(sample, link);
    if (reading === null || observation === undefined) return false;

    const silence = silences.get(linkName(link));
    const isStillSilent =
      silence !== undefined && (silence.offered === reading.offered || observation.isTooLittle === true);
    const sinceMs = isStillSilent ? silence.sinceMs : sample.endedMs;
    silences.set(linkName(link), { offered: reading.offered, sinceMs });

    const hasShownSomething = observation.confirmed || observation.isRefuted === true;
    const stillHoldsBytes = healed && reading.waiting > 0;
    return !hasShownSomething && !stillHoldsBytes && sample.startedMs - sinceMs >= unusedMs;
  }

  return {
    probes: () => {
      const probes = confirmation.probes();
      return { ...probes, links: links.length > 0, attempts: [...(probes.attempts ?? []), ...untested] };
    },
    evaluate: (sample): Observation => {
      for (const [name, attempt] of sample.attempts) if (attempt === "accepted") accepting.add(name);

      const { evidence, byLink } = confirmation.evaluate(sample);
      const unusedLinks = links.filter((link) => isUnused(link, sample, byLink?.get(linkName(link))));
      const confirmedLinks = links.filter((link) => byLink?.get(linkName(link))?.confirmed);
      untested = healed ? unusedLinks.filter((link) => !accepting.has(linkName(link))) : [];

      const isEachAccountedFor = confirmedLinks.length + unusedLinks.length === links.length;
      const isProved = healed ? untested.length === 0 : confirmedLinks.length > 0;
      return { confirmed: isProved && isEachAccountedFor, evidence: withUnused(evidence, unusedLinks.map(linkName)) };
    },
  };
}

/** Replaces the evidence of each unused link by `{ unused: true }`, because its counts show nothing. */
function withUnused(evidence: FaultEvidence, unused: readonly string[]): FaultEvidence {
  if (unused.length === 0) return evidence;

  const links = { ...evidence.links };
  for (const name of unused) links[name] = { unused: true };
  return { ...evidence, links };
}
