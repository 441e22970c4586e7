// Replaces a file so that a reader finds either the old content or the new, even after a power cut. The new content
// goes into a temporary file, the draft, which is then renamed. The name of a draft tells which process wrote it, so
// that a draft whose process has died can be recognised and removed.
import { appendFileSync, closeSync, fsyncSync, openSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";
import { placeOfProcess } from "./process-place.js";

/**
 * A new name for a draft of a file. The name has a random part, because processes in different containers may share a
 * folder and have the same pid.
 */
export const draftOf = (path: string, pid = process.pid): string =>
  `${path}.${Math.random().toString(36).slice(2)}.${placeOfProcess()}.minos-${pid}.tmp`;

/**
 * The process that a name from `draftOf` belongs to, or null for any other name. process-place.ts explains `place`.
 */
export function writerOfDraft(name: string): { readonly pid: number; readonly place: string } | null {
  const [, place, pid] = /\.([\da-f]+_\d*_[\da-f]+)\.minos-(\d+)\.tmp$/.exec(name) ?? [];
  return pid === undefined || place === undefined ? null : { pid: Number(pid), place };
}

/**
 * Writes a draft, syncs it, renames it and syncs the folder. A failure removes the draft and throws.
 * `content` may be a generator, which gives the content in pieces.
 * `durable: false` skips the syncs, for a caller that must not wait for the disk. `mode` gives the file's permissions.
 */
export function writeAtomically(
  path: string,
  content: string | Uint8Array | Generator<string | Uint8Array>,
  { durable = true, mode = 0o666 } = {},
): void {
  const draft = draftOf(path);
  try {
    const isWhole = typeof content === "string" || ArrayBuffer.isView(content);
    writeFileSync(draft, isWhole ? content : "", { mode });
    if (!isWhole) for (const piece of content) appendFileSync(draft, piece);
    if (durable) syncToDisk(draft);
    renameSync(draft, path);
  } catch (error) {
    rmSync(draft, { force: true });
    throw error;
  }
  if (durable) syncToDisk(dirname(path));
}

/** Waits until a file, or the names in a folder, are on the disk. */
export function syncToDisk(path: string): void {
  const descriptor = openSync(path, "r");
  try {
    fsyncSync(descriptor);
  } catch (error) {
    // Some file systems, such as the shared folders of virtual machines, offer no sync.
    if (!["EINVAL", "ENOTSUP", "EPERM"].includes((error as NodeJS.ErrnoException).code ?? "")) throw error;
  } finally {
    closeSync(descriptor);
  }
}
