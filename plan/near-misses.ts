// Minos finds its own files by their names, so a slip such as `minos.yml` for `minos.yaml` would silently drop all that
// the file says. A *near miss* has the words of the right name, in any order and case and with any separators, and the
// ending of some file of settings.
import { existsSync, statSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { namesIn } from "../cluster/index.js";
import { orElse, UsageError } from "../common/index.js";

/** The words of a name that say that it is a file of settings. */
const wordsOfSettings = ["yaml", "yml", "json", "toml", "ini", "cfg", "conf", "config", "rc"];
/** The words that an editor or a habit may add to such a name. */
const fillers = ["txt", "docker"];

/** The words that set a name apart, or null if it is no name of a file of settings. */
function tellingWordsOf(name: string): string | null {
  const words: readonly string[] = name.toLowerCase().match(/minos|compose|docker|[a-z0-9]+/g) ?? [];
  if (!words.some((word) => wordsOfSettings.includes(word))) return null;

  const telling = words.filter((word) => !wordsOfSettings.includes(word) && !fillers.includes(word));
  return telling.toSorted().join();
}

/**
 * Whether a file may hold settings. `minos run --json > minos.json` makes a file that is empty at first, and then holds
 * a result. So a file of JSON counts only if nothing else could be meant, which `hasRightFile` tells.
 */
function mayHoldSettings(path: string, hasRightFile: boolean): boolean {
  const status = orElse(null, () => statSync(path));
  return status !== null && status.isFile() && status.size > 0 && !(hasRightFile && path.endsWith(".json"));
}

/** The files beside `path` whose names are near misses of its name. The file itself need not exist. */
export function nearMissesOf(path: string): readonly string[] {
  const folder = dirname(path);
  const rightName = basename(path);
  const hasRightFile = existsSync(path);
  // Where the file system ignores case, `Minos.yaml` is the right file.
  const names = namesIn(folder);
  const isRight = (name: string): boolean =>
    name === rightName || (hasRightFile && !names.includes(rightName) && name.toLowerCase() === rightName);

  return names
    .filter((name) => !isRight(name) && tellingWordsOf(name) === tellingWordsOf(rightName))
    .map((name) => join(folder, name))
    .filter((other) => mayHoldSettings(other, hasRightFile));
}

/** The error for a file that Minos would ignore, although its user must have meant it as the file `path`. */
export function misnamedFile(misnamed: string, path: string): UsageError {
  const remedy = existsSync(path) ? `move its content into ${path}, and delete it` : `rename it to ${path}`;
  return new UsageError(`Minos reads ${path}, and would ignore ${misnamed}`, remedy);
}
