// The source of a mesh's byte counts: the built-in server, or the kernel for a real Toxiproxy.
import type { Link, LinkCounters, MeshProxy, Stream } from "./types.js";

/** What a counter source must know of the mesh at the moment of a sample. */
export interface MeshView<Node extends string = string> {
  readonly links: readonly MeshProxy<Node>[];
  /** Whether a stream forwards bytes at once: no cut, no shape, and its proxy is enabled. */
  passes(proxyName: string, stream: Stream): boolean;
}

/** Each directed link once. */
export const linksIn = <Node extends string>(view: MeshView<Node>): readonly Link<Node>[] =>
  view.links.flatMap(({ role }) =>
    role.kind === "link" && role.portIndex === 0 ? { from: role.from, to: role.to } : [],
  );

/** The names of the proxies that `from` dials to reach `to`: one for each port. */
export const proxiesOf = (view: MeshView, { from, to }: Link): readonly string[] =>
  view.links.flatMap(({ name, role }) => (role.kind === "link" && role.from === from && role.to === to ? name : []));

export interface CounterSource {
  /** How often `sample` wants to be called between observations; null: never. */
  readonly sampleEveryMs: number | null;
  /** Reads the counters of all n(n-1) links, or rejects. Calls never overlap. */
  sample<Node extends string>(view: MeshView<Node>): Promise<readonly LinkCounters<Node>[]>;
}
