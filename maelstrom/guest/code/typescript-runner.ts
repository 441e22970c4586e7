// In real time, tsx runs TypeScript. It translates with esbuild, as a guest does.
import { existsSync } from "node:fs";
import { createRequire } from "node:module";
import { dirname, join } from "node:path";
import { pathToFileURL } from "node:url";

/** The nearest file of this name beside or above `path`. */
export function nearest(name: string, path: string): string | undefined {
  const folder = dirname(path);
  if (folder === path) return undefined;
  return existsSync(join(folder, name)) ? join(folder, name) : nearest(name, folder);
}

/** The arguments of a command that stand before the absolute path of its file. */
export function typeScriptRunner(file: string): [string, ...string[]] {
  const tsx = pathToFileURL(createRequire(import.meta.url).resolve("tsx")).href;
  // tsx would look for this file in the node's working folder.
  const config = JSON.stringify({ TSX_TSCONFIG_PATH: nearest("tsconfig.json", file) });
  const code = `Object.assign(process.env,${config});await import(${JSON.stringify(tsx)})`;
  return [process.execPath, `--import=data:text/javascript,${encodeURIComponent(code)}`];
}
