// A valid run needs no evidence on disk, and three idle members of etcd alone take 370 MB.
import { rm } from "node:fs/promises";
import { join, normalize, sep } from "node:path";
import { namesIn } from "../cluster/index.js";

/** Removes the nodes' data from a run's folder, except what holds the files to keep. */
export async function trimData(runFolder: string, filesToKeep: readonly string[]): Promise<void> {
  const kept = new Set(filesToKeep.map((path) => normalize(path).split(sep)[0]));
  if (kept.has(".")) return;
  const folders = namesIn(join(runFolder, "nodes")).map((node) => join(runFolder, "nodes", node, "data"));
  const paths = folders.flatMap((data) => namesIn(data).flatMap((name) => (kept.has(name) ? [] : join(data, name))));
  // A file that cannot be removed only costs space, so it must not cost the verdict.
  await Promise.allSettled(paths.map((path) => rm(path, { recursive: true })));
}
