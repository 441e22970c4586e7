// Minos confirms a fault of a link by counting the bytes that were offered to the link and that it delivered. This file
// defines the source of those counts. The built-in server counts for itself (counters-builtin.ts). For a real
// Toxiproxy, the counts come from the kernel (counters-kernel.ts).
import type { Link, LinkCounters, MeshProxy, Stream } from "./types.js";

/** What a counter source must know of the mesh, the set of all proxies (mesh.ts), at the moment of a sample. */
export interface MeshView<Node extends string = string> {
  /** The proxies between nodes. */
  readonly links: readonly MeshProxy<Node>[];
  /**
   * Whether one direction of a proxy forwards bytes at once: it is neither cut nor slowed, and the proxy is enabled.
   */
  passes(proxyName: string, stream: Stream): boolean;
}

/** Returns each directed link once, however many ports it has. */
export function linksIn<Node extends string>(view: MeshView<Node>): readonly Link<Node>[] {
  const links: Link<Node>[] = [];
  for (const { role } of view.links) {
    if (role.kind === "link" && role.portIndex === 0) links.push({ from: role.from, to: role.to });
  }
  return links;
}

/** Returns the names of the proxies that `from` dials to reach `to`. There is one for each port. */
export function proxiesOf(view: MeshView, { from, to }: Link): readonly string[] {
  const proxies = view.links.filter(({ role }) => role.kind === "link" && role.from === from && role.to === to);
  return proxies.map(({ name }) => name);
}

export interface CounterSource {
  /** How often `sample` must be called even if nobody needs the counts, or null if that is not necessary. */
  readonly sampleEveryMs: number | null;
  /** Reads the counters of all directed links, or rejects. Calls never overlap. */
  sample<Node extends string>(view: MeshView<Node>): Promise<readonly LinkCounters<Node>[]>;
}
