// Says which files belong to the user's project. An archive holds no others, unless the user names them.
//
// The project is the checkout that contains the working folder, or else that folder itself. The same goes for the
// folder of the compose file or the module. A path counts by where it really leads, so a symbolic link cannot bring in
// a file from elsewhere.
import { existsSync, realpathSync } from "node:fs";
import { homedir } from "node:os";
import { basename, dirname, join, relative } from "node:path";
import { isWithin, orElse, upwards } from "../../../common/index.js";

/** Resolves all symbolic links in an absolute path, whose end need not exist. */
export const realPathOf = (path: string): string =>
  orElse(null, () => realpathSync(path)) ?? join(realPathOf(dirname(path)), basename(path));

const isCheckout = (folder: string): boolean => [".git", ".hg", ".jj"].some((name) => existsSync(join(folder, name)));

/** Returns the test for whether a path lies in the project that these folders belong to. */
export function projectAround(folders: readonly string[]): (path: string) => boolean {
  const home = realPathOf(homedir());
  // Some people keep their whole home under version control, which does not make it one project.
  const checkoutOf = (folder: string) =>
    [...upwards(folder)].find((above) => isCheckout(above) && !isWithin(home, above));
  const roots = folders.map(realPathOf).map((folder) => checkoutOf(folder) ?? folder);

  return (path) => {
    const realPath = realPathOf(path);
    // Folders such as ~/.ssh belong to the user, even if the project lies directly in the home.
    const isUsersOwn = isWithin(realPath, home) && relative(home, realPath).startsWith(".");
    return roots.some((root) => isWithin(realPath, root) && !(isUsersOwn && isWithin(home, root)));
  };
}
