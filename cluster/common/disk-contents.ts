// Summarizes a node's disk, so that two states can be compared without keeping them.
import { createHash } from "node:crypto";
import type { DiskFile } from "../system.js";

export interface DiskContents {
  readonly files: number;
  readonly bytes: number;
  /** Covers the paths, sizes and contents of all files. Their order does not matter. */
  readonly sha256: string;
}

export function contentsOf(files: readonly DiskFile[]): DiskContents {
  const hash = createHash("sha256");
  const sorted = files.toSorted((one, other) => (one.path < other.path ? -1 : one.path > other.path ? 1 : 0));
  for (const { path, bytes } of sorted) hash.update(`${JSON.stringify(path)} ${bytes.length}\n`).update(bytes);
  const bytes = files.reduce((sum, file) => sum + file.bytes.length, 0);
  return { files: files.length, bytes, sha256: hash.digest("hex") };
}

export const sameContents = (one: DiskContents, other: DiskContents): boolean =>
  one.files === other.files && one.bytes === other.bytes && one.sha256 === other.sha256;
