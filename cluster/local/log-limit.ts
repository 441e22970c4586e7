// Keeps the log of a local node from filling the disk.
//
// A local node writes straight into its file, so that a busy Minos never blocks it. A node that logs in a loop can thus
// fill a disk within a minute. So Minos polls the size of the file, and cuts off whatever has passed the limit. The
// lines that are lost may have shown a crash, so the run cannot go on to a valid verdict. Rotating the file would not
// help, because it loses the lines that the node writes between the last read and the truncation.
//
// A node that is only talkative must not end a long run. So the limit grows with time, for as long as the disk has room.
import { statfsSync, statSync, truncateSync } from "node:fs";
import { orElse } from "../../common/index.js";
import { maxLogBytes, originalLogOf, poll } from "../index.js";

const mebibyte = 2 ** 20;
/** The limit grows a little more slowly than Minos masks a log (../real/masked-logs.ts). */
const growthBytesPerSecond = mebibyte;
/** The share of the free space that one log may take. As that space shrinks with each log, all of them cannot fill it. */
const maxShareOfFreeSpace = 0.1;

function freeBytesAt(path: string): number {
  const { bavail, bsize } = statfsSync(path);
  return bavail * bsize;
}

interface LimitOptions {
  /** The size that a log may always have. */
  readonly baseBytes?: number;
  readonly freeBytesAt?: (path: string) => number;
  readonly poll?: typeof poll;
}

/** Cuts the log back to its limit until the returned function is called. `onCut` is called at the first cut. */
export function limitLog(path: string, onCut: (why: string) => void, options: LimitOptions = {}): () => void {
  const { baseBytes = maxLogBytes, freeBytesAt: freeAt = freeBytesAt, poll: startPolling = poll } = options;
  const startedMs = performance.now();
  let limitBytes = baseBytes;
  let wasCut = false;

  /** Raises the limit towards this size as far as it may. The original log and its masked copy may be on different disks. */
  const raiseLimit = (bytes: number): void => {
    const byTime = baseBytes + ((performance.now() - startedMs) / 1000) * growthBytesPerSecond;
    const freeBytes = Math.min(...[path, originalLogOf(path)].map((file) => orElse(0, () => freeAt(file))));
    limitBytes = Math.max(limitBytes, Math.floor(Math.min(bytes, byTime, maxShareOfFreeSpace * freeBytes)));
  };

  const cut = (): void => {
    const original = originalLogOf(path);
    const bytes = orElse(0, () => statSync(original).size);
    if (bytes > limitBytes && !wasCut) raiseLimit(bytes);
    if (bytes <= limitBytes) return;

    // The node has opened the file for appending, so it goes on writing at the new end.
    orElse(undefined, () => truncateSync(original, limitBytes));
    if (!wasCut) onCut(`was cut at its limit of ${Math.floor(limitBytes / mebibyte)} MiB`);
    wasCut = true;
  };

  const stopPolling = startPolling(cut);
  return () => {
    stopPolling();
    cut();
  };
}
