// Removes unfinished files, for `minos clean`. To write a file atomically, Minos writes a "draft" whose name identifies
// the writing process, and then renames it. A kill between the two steps leaves the draft behind.
import { lstatSync, rmSync } from "node:fs";
import { join } from "node:path";
import { messageOf, writerOfDraft } from "../../common/index.js";
import { fateOfProcess, namesIn, startTimeOf, type CleanReport } from "../index.js";

/** Removes the drafts of dead processes below a folder. Follows no link, and skips the data directories of nodes. */
export function removeDeadDrafts(folder: string): CleanReport {
  const removed: string[] = [];
  const kept: string[] = [];
  const failed: string[] = [];

  const visit = (parent: string): void => {
    for (const name of namesIn(parent)) {
      const path = join(parent, name);
      const writer = writerOfDraft(name);
      try {
        if (writer === null) {
          if (name !== "data" && lstatSync(path, { throwIfNoEntry: false })?.isDirectory() === true) visit(path);
          continue;
        }

        const fate = fateOfProcess(writer, () => startTimeOf(writer.pid) !== null);
        // "hidden" means that Minos cannot tell from here whether the writer lives.
        if (fate.is === "hidden") kept.push(`unfinished file ${path}: ${fate.why}`);
        if (fate.is !== "dead") continue;
        rmSync(path, { force: true });
        removed.push(`unfinished file ${path}`);
      } catch (error) {
        failed.push(`${path}: ${messageOf(error)}`);
      }
    }
  };

  visit(folder);
  return { removed, kept, failed };
}
