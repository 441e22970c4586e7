// The source of a mesh's byte counts: the built-in server, or the kernel for a real Toxiproxy.
import type { LinkCounters, MeshProxy, Stream } from "./types.js";

/** What a counter source must know of the mesh at the moment of a sample. */
export interface MeshView<Node extends string = string> {
  readonly links: readonly MeshProxy<Node>[];
  /** Whether a stream forwards bytes at once: no cut, no shape, and its proxy is enabled. */
  passes(proxyName: string, stream: Stream): boolean;
}

export interface CounterSource {
  /** How often `sample` wants to be called between observations; null: never. */
  readonly sampleEveryMs: number | null;
  /** Reads the counters of all n(n-1) links, or rejects. Calls never overlap. */
  sample<Node extends string>(view: MeshView<Node>): Promise<readonly LinkCounters<Node>[]>;
}
