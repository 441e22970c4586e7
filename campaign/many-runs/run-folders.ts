// Where the runs of a campaign keep their files. Each gets its own folder, which a resume can find.
import { cpSync, existsSync, lstatSync, rmSync } from "node:fs";
import { join } from "node:path";
import { processFolder } from "../../cluster/index.js";
import { messageOf } from "../../history/index.js";
import { planFile, type CampaignRecord } from "./campaign-record.js";
import type { Cell } from "./matrix.js";
import { movedTo } from "./run-states.js";
import type { RunCellsOptions } from "./runs.js";

/**
 * The store of a job may lie on a network. The nodes' syncs and the history must not wait for it,
 * so such a run works in a temporary folder, and moves to the store when it has ended.
 */
export function runFolders(
  { header, directory, job }: CampaignRecord,
  nameOf: (cell: Cell) => string,
  note: (text: string) => void,
): Pick<RunCellsOptions, "flags" | "collect"> {
  const store = job === null ? directory : join(processFolder(), "runs");
  const flags = (cell: Cell): readonly string[] => {
    const plan = cell.entry === undefined ? [] : ["--plan", planFile(directory, cell.entry)];
    return [...plan, ...header.flags, "--store", store, "--name", nameOf(cell)];
  };
  if (job === null) return { flags };
  return {
    flags,
    collect: (result) => {
      const name = nameOf(result.cell);
      try {
        if (existsSync(join(store, name)))
          cpSync(join(store, name), join(directory, name), { recursive: true, verbatimSymlinks: true, filter: isData });
      } catch (error) {
        // A nearly full store may still take the verdict, and a violation may never show again.
        const lost = `The files of ${name} could not be stored: ${messageOf(error)}`;
        note(lost);
        const { directory: _, report: __, history: ___, ...rest } = result.document ?? {};
        const summary = `${rest.summary ?? ""} ${lost}`.trim();
        return result.document === null ? result : { ...result, document: { ...rest, summary } };
      } finally {
        rmSync(join(store, name), { recursive: true, force: true });
      }
      return { ...result, document: movedTo(directory, result.document) };
    },
  };
}

/** A killed node can leave sockets and pipes, which cannot be copied. */
function isData(path: string): boolean {
  const status = lstatSync(path);
  return !status.isSocket() && !status.isFIFO();
}
