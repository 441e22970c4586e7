// Summarizes a node's disk, so that two states can be compared without keeping them.
import { createHash } from "node:crypto";
import type { Capability } from "./cluster.js";
import type { DiskFile, System } from "./system.js";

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

/**
 * Whether a disk may be rolled back. The system must declare that it survives this.
 * A node cannot notice a rollback. If a consensus node forgets what it promised or accepted, its
 * group may decide twice without any bug.
 */
export function rollBackCapability({ name, survivesRollBack }: System): Capability {
  if (survivesRollBack === true) return { able: true };
  return {
    able: false,
    reason: `${name} does not say that it survives a disk that forgets what was durable: a node that forgets what it promised or accepted may lie, and cannot notice`,
  };
}
