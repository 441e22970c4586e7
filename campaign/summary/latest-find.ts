// Chooses the run that `minos ci add` keeps if the user names none.
import { existsSync } from "node:fs";
import { join, relative } from "node:path";
import { UsageError } from "../../common/index.js";
import { quoted } from "../../run/index.js";
import { defaultFindsAmong, newFindsAmong } from "./finds.js";
import { BatchFolder } from "../record/folder.js";
import { summaryOfFolders } from "./summary.js";

export interface FindsToKeep {
  /** The folder of their run, or its replay file. */
  readonly run: string;
  /** The values of `--find` that name them. Absent unless the run has confirmed them by itself. */
  readonly numbers?: readonly number[] | undefined;
  /** How many further finds the hunt has. */
  readonly otherCount: number;
}

/**
 * Chooses the only find of the latest hunt, or else its confirmed ones if they are all of one run. Known bugs do
 * not count. Throws UsageError if there is no such find.
 */
export function findOfLatestHunt(resultsFolder: string): FindsToKeep {
  const hunt = join(resultsFolder, "hunts", "latest");
  const advice = "name the failed run, as in: minos ci add results/latest";
  if (!existsSync(hunt)) throw new UsageError(`${resultsFolder} holds no hunt`, advice);

  const folder = BatchFolder.at(hunt);
  const { finds } = summaryOfFolders([folder]);
  const open = newFindsAmong(finds).flatMap((find) =>
    find.directory === undefined ? [] : [{ ...find, run: relative("", find.replay ?? find.directory) }],
  );
  const [first] = open;
  if (first === undefined) throw new UsageError("the latest hunt has no new find", advice);

  const chosen = defaultFindsAmong(open);
  const numbers = chosen.flatMap((find) => find.number_in_run ?? []);
  if (chosen[0] !== undefined)
    return { run: chosen[0].run, ...(numbers.length > 0 && { numbers }), otherCount: open.length - chosen.length };

  const confirmed = open.filter((find) => find.confirmed);
  if (confirmed.length === 0)
    throw new UsageError(
      `the latest hunt has ${open.length} finds, and none is confirmed`,
      `they may be one bug, so shrink the most frequent one first: ${first.shrink}`,
    );

  const commands = confirmed.map(({ run, number_in_run: number, classes }) => {
    const choice = number === undefined ? "" : ` --find ${number}`;
    return `minos ci add ${quoted(run)}${choice}    # ${classes.join(", ")}`;
  });
  const message = `the latest hunt has ${confirmed.length} confirmed finds`;
  throw new UsageError(message, ["add each of them:", ...commands].join("\n"));
}
