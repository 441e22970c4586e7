// Rewrites `minos run …` to a command that works here: through npx, the PATH, or the file.
import { existsSync, realpathSync } from "node:fs";
import { delimiter, join, relative } from "node:path";
import { packageInfo, upwards } from "../common/index.js";

export interface Surroundings {
  readonly directory: string;
  readonly environment: NodeJS.ProcessEnv;
}

/** People copy commands to where Minos is not installed. Without the option, npx would fetch another package there. */
export const throughNpx = "npx --no-install minos";

const here = (): Surroundings => ({ directory: process.cwd(), environment: process.env });

const isSame = (path: string, other: string): boolean => existsSync(path) && realpathSync(path) === realpathSync(other);

/** Whether `import "minos-suite/…"` and npx find this very Minos from the directory. */
export function isInstalledFor(directory: string): boolean {
  const { root } = packageInfo();
  return [...upwards(directory)].some((folder) => isSame(join(folder, "node_modules", "minos-suite"), root));
}

/** `throughNpx`, `minos`, or `node path/to/main.js`. Wrappers override it with `MINOS_COMMAND`. */
export function minosCommand({ directory, environment }: Surroundings = here()): string {
  const override = environment["MINOS_COMMAND"];
  if (override !== undefined && override !== "") return override;
  const program = join(packageInfo().root, "dist", "cli", "main.js");
  const linked = [...upwards(directory)]
    .map((folder) => join(folder, "node_modules", ".bin", "minos"))
    .find((path) => existsSync(path));
  if (linked !== undefined && isSame(linked, program)) return throughNpx;
  const onPath = (environment["PATH"] ?? "")
    .split(delimiter)
    // npx and npm put these on PATH only while their command runs.
    .filter((folder) => !/node_modules[/\\]\.bin[/\\]?$/.test(folder))
    .map((folder) => join(folder, "minos"))
    .find((path) => existsSync(path));
  if (onPath !== undefined && isSame(onPath, program)) return "minos";
  const short = relative(directory, program);
  // For `node`, cmd.exe would open a file node.js in the directory.
  return `${process.platform === "win32" ? "node.exe" : "node"} ${quoted(short.startsWith("..") ? program : short)}`;
}

const commands =
  "run|campaign|hunt|replay|shrink|bisect|check-system|check|report|trace|logs|triage|serve|systems|init|doctor|kv|maelstrom|jobs|merge|ci|clean|--help|COMMAND";
const written = new RegExp(`(?<![\\w./-](?<!\\x1b\\[[\\d;]*m)|npx |--no-install )minos (?=(?:${commands})\\b)`, "g");

/** Rewrites each `minos …` command in the text so that it works here. */
export function asTyped(text: string, called: () => string = minosCommand): string {
  // A function avoids `$` patterns, which a path may contain.
  return text.includes("minos ") ? text.replaceAll(written, () => `${called()} `) : text;
}

/** Quotes an argument for the user's shell. */
export const quoted = (arg: string): string =>
  process.platform === "win32" ? quotedForWindows(arg) : quotedForPosix(arg);

/** cmd.exe knows only double quotes. PowerShell splits at a bare comma, and Git Bash drops a bare backslash. */
export function quotedForWindows(arg: string): string {
  if (/^[\w./:=+-]+$/.test(arg)) return arg;
  // Backslashes count as escapes only in front of a quote.
  return `"${arg.replaceAll(/\\+(?="|$)/g, "$&$&").replaceAll('"', '""')}"`;
}

export function quotedForPosix(arg: string): string {
  return /^[\w./:=@%+,-]+$/.test(arg) ? arg : `'${arg.replaceAll("'", "'\\''")}'`;
}
