// Refuses a run with too few file descriptors: a correct system would look unavailable.
import { spawnSync } from "node:child_process";
import { ClusterError } from "../index.js";

type Size = { readonly nodes: number; readonly concurrency: number };

/** For files that every run opens, and for connections that are still closing. */
const reserve = 64;

/** The proxy needs the most: a listener and two sockets per directed link and per client. */
function openFilesNeeded({ nodes, concurrency }: Size): number {
  return 3 * nodes * (nodes - 1) + 3 * concurrency + reserve;
}

let limit: string | undefined;

/** The open-file limit of this process and its children; null if unknown. It asks once, because a hunt prepares many tests. */
export const openFilesAllowed = (): number | null =>
  Number((limit ??= spawnSync("/bin/sh", ["-c", "ulimit -n"], { encoding: "utf8", timeout: 10_000 }).stdout)) || null;

/** Throws ClusterError, before anything is started. */
export function assertEnoughOpenFiles(size: Size, allowed = openFilesAllowed()): void {
  const needed = openFilesNeeded(size);
  if (allowed === null || allowed >= needed) return;
  throw new ClusterError(
    `${allowed} files may be open at a time, and a run of ${size.nodes} nodes and ${size.concurrency} clients needs ${needed}`,
    "raise the limit, e.g. ulimit -n 4096",
  );
}
