// A job is a campaign or a hunt whose runs are divided into shards, each with a worker (see `folder.ts`). This file
// lets its last step, which merges the results, wait until all workers are done. Neither Kubernetes nor Swarm can start
// that step after the others, so it starts together with the workers, and polls their shared folder.
import { existsSync } from "node:fs";
import { setTimeout } from "node:timers/promises";
import { UsageError, formatDuration } from "../../common/index.js";
import { BatchFolder, headerFile, assertNoWorkerRejected } from "./folder.js";

export interface WaitOptions {
  /** The job's folder, which need not exist yet. */
  readonly directory: string;
  /** The longest time to wait in all. */
  readonly limitMs: number;
  /** How long all workers together may record nothing before they count as gone. `folder` is null until it exists. */
  patienceMs(folder: BatchFolder | null): number;
  readonly signal: AbortSignal;
  /** Called when the number of closed shards changes. A worker closes its shard when it has nothing left to run. */
  onProgress(closed: number, shards: number): void;
  readonly pollEveryMs?: number;
}

/**
 * Waits until all shards are closed. Returns null then, or else why it gave up. Throws UsageError
 * if a worker is refused, or if the job had ended before.
 */
export async function waitForJob(options: WaitOptions): Promise<string | null> {
  const { directory, limitMs, signal, pollEveryMs = 500 } = options;
  const beganMs = performance.now();
  // `atMs` is when a shard was last seen to close, or the records to grow. `bytes` is the size of the records when it
  // was last read. The time comes from this machine's clock, and not from the files, because the workers' clocks may
  // differ.
  let lastSignOfLife = { atMs: beganMs, bytes: 0 };
  // How many shards were open at the previous poll. Null until the folder has been seen.
  let openBefore: number | null = null;
  let folder: BatchFolder | null = null;
  let patienceMs = options.patienceMs(null);

  for (;;) {
    assertNoWorkerRejected(directory);
    folder ??= existsSync(headerFile(directory)) ? BatchFolder.at(directory) : null;
    const nowMs = performance.now();
    if (folder !== null) {
      // If the job has ended at the first look, it is an old one with the same name. Its verdict would mislead.
      if (openBefore === null && folder.hasEnded)
        throw new UsageError(
          `the job ${directory} has ended, so there is nothing to wait for`,
          "give each job its own name with --job; without --wait, the merge shows the old job again",
        );
      if (openBefore === null) patienceMs = options.patienceMs(folder);
      const open = folder.openShards().length;
      const shards = folder.header.shards ?? 1;
      if (open !== openBefore) options.onProgress(shards - open, shards);
      if (open === 0) return null;
      if (open !== openBefore) lastSignOfLife = { ...lastSignOfLife, atMs: nowMs };
      openBefore = open;
    }

    if (signal.aborted) return "interrupted";
    if (nowMs - beganMs >= limitMs) return `the workers did not end within ${formatDuration(limitMs)}`;
    if (nowMs - lastSignOfLife.atMs >= patienceMs) {
      // A job can have thousands of records, so their sizes are read only when the patience has run out.
      const bytes = folder?.growth().bytes ?? 0;
      if (bytes === lastSignOfLife.bytes) return `no worker has recorded anything for ${formatDuration(patienceMs)}`;
      lastSignOfLife = { atMs: nowMs, bytes };
    }
    await setTimeout(pollEveryMs, undefined, { signal }).catch(() => undefined);
  }
}
