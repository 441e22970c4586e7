// Chooses the run that `minos ci add` keeps if the user names none.
import { existsSync } from "node:fs";
import { join, relative } from "node:path";
import { UsageError } from "../../common/index.js";
import { quoted } from "../../run/index.js";
import { defaultFindAmong, newFindsAmong } from "./finds.js";
import { BatchFolder } from "../record/folder.js";
import { summaryOfFolders } from "./summary.js";

/**
 * Chooses the only find of the latest hunt on real nodes, or else its only confirmed one. Known bugs do not count. Returns
 * the folder of its run, and the number of the other finds. Throws UsageError if there is no such find.
 */
export function findOfLatestHunt(resultsFolder: string): { readonly run: string; readonly otherCount: number } {
  const hunt = join(resultsFolder, "hunts", "latest");
  const advice = "name the failed run, as in: minos ci add results/latest";
  if (!existsSync(hunt)) throw new UsageError(`${resultsFolder} holds no hunt`, advice);

  const { finds } = summaryOfFolders([BatchFolder.at(hunt)]);
  if (finds === null) throw new UsageError("the latest hunt was simulated", "name the replay file that it has written");

  const open = newFindsAmong(finds).flatMap(({ directory, ...find }) =>
    directory === undefined ? [] : [{ ...find, run: relative("", directory) }],
  );
  const [first] = open;
  if (first === undefined) throw new UsageError("the latest hunt has no new find", advice);

  const chosen = defaultFindAmong(open);
  if (chosen !== undefined) return { run: chosen.run, otherCount: open.length - 1 };

  const confirmed = open.filter((find) => find.confirmed);
  if (confirmed.length === 0)
    throw new UsageError(
      `the latest hunt has ${open.length} finds, and none is confirmed`,
      `they may be one bug, so shrink the most frequent one first: ${first.shrink}`,
    );

  const commands = confirmed.map(({ run, classes }) => `minos ci add ${quoted(run)}    # ${classes.join(", ")}`);
  const message = `the latest hunt has ${confirmed.length} confirmed finds`;
  throw new UsageError(message, ["add each of them:", ...commands].join("\n"));
}
