// Builds the command that runs a TypeScript program as a real process. The command uses tsx, which translates with
// esbuild. A simulated program is translated with esbuild too, so the same code runs in real and in virtual time.
import { existsSync } from "node:fs";
import { createRequire } from "node:module";
import { dirname, join } from "node:path";
import { pathToFileURL } from "node:url";

/** The nearest file of this name beside or above `path`. */
export function findUpwards(name: string, path: string): string | undefined {
  const folder = dirname(path);
  if (folder === path) return undefined;
  return existsSync(join(folder, name)) ? join(folder, name) : findUpwards(name, folder);
}

/** Returns the start of the command that runs a TypeScript file. The caller adds the file's absolute path. */
export function typeScriptRunner(file: string): [string, ...string[]] {
  const tsx = pathToFileURL(createRequire(import.meta.url).resolve("tsx")).href;
  // By itself, tsx would look for tsconfig.json in the node's working folder.
  const config = JSON.stringify({ TSX_TSCONFIG_PATH: findUpwards("tsconfig.json", file) });
  const code = `Object.assign(process.env,${config});await import(${JSON.stringify(tsx)})`;
  return [process.execPath, `--import=data:text/javascript,${encodeURIComponent(code)}`];
}
