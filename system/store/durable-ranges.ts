// Finds the durable bytes on a stopped node's disk: all batches of the write-ahead log but the
// last. Damage to the last would look like a torn tail.
import type { DiskFile, DiskRange } from "../../cluster/index.js";
import { batchHeaderBytes, readBatch, segmentHeaderBytes } from "./runtime/wal-format.js";

/** Takes the files of a data directory. Returns no ranges without a `node.json`. */
export function durableRanges(files: readonly DiskFile[]): readonly DiskRange[] {
  const record = files.find(({ path }) => path === "node.json");
  if (record === undefined) return [];
  const { salt } = JSON.parse(record.bytes.toString("utf8").split("\n")[0] ?? "{}") as { readonly salt: number };
  const segments = files
    .filter(({ path }) => /^wal\/\d{8}\.wal$/.test(path))
    .toSorted((a, b) => (a.path < b.path ? -1 : 1));
  const ranges: DiskRange[] = [];
  for (const { path, bytes } of segments) {
    let at = segmentHeaderBytes;
    for (;;) {
      const batch = readBatch(bytes, at, salt);
      if (batch === null) break;
      ranges.push({ path, from: at, to: at + batchHeaderBytes + batch.payload.length });
      at = batch.end;
    }
  }
  return ranges.slice(0, -1);
}
