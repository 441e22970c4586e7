// Refuses a run if the limit of open files is too low for it. Otherwise connections would fail, and a correct system
// would look unavailable.
import { spawnSync } from "node:child_process";
import { ClusterError } from "../index.js";
import { plural } from "../../common/index.js";

/** The size of a run: its numbers of nodes and of clients. */
type Size = { readonly nodes: number; readonly concurrency: number };

/** The descriptors for the files that every run opens, and for connections that are still closing. */
const reserve = 64;

/**
 * Estimates how many descriptors the busiest process needs. A proxied connection takes three: a listener and two
 * sockets. The estimate allows that many for each directed link, and for each client.
 */
function openFilesNeeded({ nodes, concurrency }: Size): number {
  return 3 * nodes * (nodes - 1) + 3 * concurrency + reserve;
}

/** The output of `ulimit -n`. It is cached, because one Minos process may prepare thousands of runs. */
let ulimitOutput: string | undefined;

/** Returns the limit of open files of this process and its children, or null if it is unknown or unlimited. */
export function openFilesAllowed(): number | null {
  ulimitOutput ??= spawnSync("/bin/sh", ["-c", "ulimit -n"], { encoding: "utf8", timeout: 10_000 }).stdout;
  return Number(ulimitOutput) || null;
}

/** Throws ClusterError if a run of this size needs more open files than are allowed. */
export function assertEnoughOpenFiles(size: Size, allowed = openFilesAllowed()): void {
  const needed = openFilesNeeded(size);
  if (allowed === null || allowed >= needed) return;
  throw new ClusterError(
    `this process may have only ${allowed} files open at a time, but a run of ${plural(size.nodes, "node")} and ${plural(size.concurrency, "client")} needs ${needed}`,
    "raise the limit, e.g. ulimit -n 4096",
  );
}
