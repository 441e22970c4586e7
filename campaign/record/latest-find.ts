// Chooses the run that `minos ci add` keeps if the user names none.
import { existsSync } from "node:fs";
import { join, relative } from "node:path";
import { UsageError } from "../../common/index.js";
import { quoted } from "../../run/index.js";
import { BatchFolder } from "./folder.js";
import { summaryOfFolders } from "./summary.js";

/**
 * The folder of the run that shows the only find of the latest hunt on real nodes. Known bugs do not count. Throws
 * UsageError if that hunt has no find, or several.
 */
export function findOfLatestHunt(resultsFolder: string): string {
  const hunt = join(resultsFolder, "hunts", "latest");
  const advice = "name the failed run, as in: minos ci add results/latest";
  if (!existsSync(hunt)) throw new UsageError(`${resultsFolder} holds no hunt`, advice);

  const { finds } = summaryOfFolders([BatchFolder.at(hunt)]);
  if (finds === null) throw new UsageError("the latest hunt was simulated", "name the replay file that it has written");

  const open = finds.flatMap(({ directory, status, classes }) =>
    directory === undefined || status === undefined ? [] : [{ run: relative("", directory), classes }],
  );
  const [first, second] = open;
  if (first === undefined) throw new UsageError("the latest hunt has no new find", advice);
  if (second === undefined) return first.run;

  const commands = open.map(({ run, classes }) => `minos ci add ${quoted(run)}    # ${classes.join(", ")}`);
  throw new UsageError(`the latest hunt has ${open.length} finds`, ["add each of them:", ...commands].join("\n"));
}
