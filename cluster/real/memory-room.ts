// Detects a machine that is short of memory. A node may also be refused memory, or be killed, because it has asked for
// far too much, so only this measurement lets Minos blame the machine.
import { freemem, totalmem } from "node:os";

/** The kernel begins to kill processes only when far less than this share of the memory is available. */
const shortBelowShare = 0.03;

/**
 * Whether the machine's memory is nearly used up, and not mostly by the nodes. All nodes count, because the kernel may
 * kill one for the leak of another. `bytesOfNodes` is called only in a shortage. Only Linux counts its caches as
 * available, so the answer is false elsewhere.
 */
export function lacksMemory(
  bytesOfNodes: () => number,
  { availableBytes, totalBytes } = { availableBytes: freemem(), totalBytes: totalmem() },
): boolean {
  if (process.platform !== "linux") return false;
  return availableBytes < shortBelowShare * totalBytes && bytesOfNodes() < totalBytes / 2;
}
