import { existsSync } from "node:fs";
import { join } from "node:path";
import { upwards } from "./package-root.js";

/** The root of the Git repository that holds this absolute path, or undefined if there is none. */
export const repositoryRootOf = (path: string): string | undefined =>
  upwards(path).find((folder) => existsSync(join(folder, ".git")));
