// Some links carry no traffic, such as those between Raft followers. They show neither a cut nor a
// heal. A fault is confirmed on the other links, and its evidence lists the unused ones.
import { linkName, type DirectedLink } from "../cluster/index.js";
import type { JsonValue } from "../history/index.js";
import { rulesOf, type FaultAction } from "./faults/index.js";
import type { Sample } from "./observe.js";
import type { Sight, Watcher } from "./watcher.js";

export interface UnusedOptions {
  /** A link is unused if it was offered no byte for this long. */
  readonly unusedMs: number;
  /** After a heal, an unused link only has to accept a connection. */
  readonly healed: boolean;
}

/** Watches only the links that carry traffic. `watch` creates a watcher for a subset. */
export function watchUsed(
  links: readonly DirectedLink[],
  watch: (links: readonly DirectedLink[]) => Watcher,
  { unusedMs, healed }: UnusedOptions,
): Watcher {
  const offered = new Map<string, { readonly bytes: number; readonly sinceMs: number }>();
  const taking = new Set<string>();
  let unused: readonly DirectedLink[] = [];
  let watcher = watch(links);

  function isUnused(link: DirectedLink, sample: Sample): boolean {
    const name = linkName(link);
    const bytes = sample.links.get(name)?.offeredBytes;
    const last = offered.get(name);
    if (bytes === undefined) return false;
    if (last?.bytes === bytes) return sample.startedMs - last.sinceMs >= unusedMs;
    offered.set(name, { bytes, sinceMs: sample.endedMs });
    return false;
  }

  return {
    looks: () => {
      const looks = watcher.looks();
      const dialled = healed ? unused.filter((link) => !taking.has(linkName(link))) : [];
      return {
        ...looks,
        links: looks.links === true || links.length > 0,
        attempts: [...(looks.attempts ?? []), ...dialled],
      };
    },
    see: (sample): Sight => {
      for (const [name, attempt] of sample.attempts) if (attempt === "accepted") taking.add(name);
      const now = links.filter((link) => isUnused(link, sample));
      const sight = watcher.see(sample);
      if (now.length !== unused.length || now.some((link) => !unused.includes(link))) {
        unused = now;
        watcher = watch(links.filter((link) => !now.includes(link)));
        if (!sight.confirmed) return { confirmed: false, evidence: withUnused(sight.evidence, now) };
      }
      const isProved = healed ? now.every((link) => taking.has(linkName(link))) : now.length < links.length;
      return { confirmed: sight.confirmed && isProved, evidence: withUnused(sight.evidence, now) };
    },
  };
}

function withUnused(evidence: JsonValue, unused: readonly DirectedLink[]): JsonValue {
  if (unused.length === 0 || typeof evidence !== "object" || evidence === null || Array.isArray(evidence))
    return evidence;
  return Object.fromEntries([...Object.entries(evidence), ["unused_links", unused.map(linkName)]]);
}

/** Restricts the action to these links. */
export function onLinks(action: FaultAction, links: readonly DirectedLink[]): FaultAction {
  if (!("links" in action)) return action;
  return rulesOf(action).onLinks?.(action, links) ?? { ...action, links };
}
