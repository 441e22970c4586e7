// The commands that Minos prints, such as `minos replay …`, must work when a user copies them. But `minos` need not be
// on the PATH: it may be installed in a project, or run from a checkout. This file finds out how Minos is called here,
// rewrites such commands accordingly, and quotes their arguments for the user's shell.
import { existsSync, realpathSync } from "node:fs";
import { delimiter, join, relative } from "node:path";
import { fromExtensions, packageInfo, upwards } from "../common/index.js";

/** Where a command will be typed. */
export interface Surroundings {
  readonly directory: string;
  readonly environment: NodeJS.ProcessEnv;
}

/**
 * Calls an installed Minos through npx. People also copy commands to places where Minos is not installed, and without
 * `--no-install` npx would fetch an unrelated package named "minos" there.
 */
export const throughNpx = "npx --no-install minos";

const currentSurroundings = (): Surroundings => ({ directory: process.cwd(), environment: process.env });

const isSameFile = (path: string, otherPath: string): boolean =>
  existsSync(path) && realpathSync(path) === realpathSync(otherPath);

/** Whether `import "minos-suite/…"` and npx find this very Minos from the directory. */
export function isInstalledFor(directory: string): boolean {
  const { root } = packageInfo();
  return [...upwards(directory)].some((folder) => isSameFile(join(folder, "node_modules", "minos-suite"), root));
}

/** Matches the folders that npx and npm put on the PATH only while their command runs. A user's shell lacks them. */
const npmBinFolder = /node_modules[/\\]\.bin[/\\]?$/;

/**
 * The command that starts this Minos: `throughNpx`, `minos`, or `node path/to/main.js`. `MINOS_COMMAND` overrides it.
 */
export function minosCommand({ directory, environment }: Surroundings = currentSurroundings()): string {
  const override = environment["MINOS_COMMAND"];
  if (override !== undefined && override !== "") return override;

  const program = join(packageInfo().root, "dist", "cli", "main.js");
  const installedLink = [...upwards(directory)]
    .map((folder) => join(folder, "node_modules", ".bin", "minos"))
    .find((path) => existsSync(path));
  if (installedLink !== undefined && isSameFile(installedLink, program)) return throughNpx;

  const onPath = (environment["PATH"] ?? "")
    .split(delimiter)
    .filter((folder) => !npmBinFolder.test(folder))
    .map((folder) => join(folder, "minos"))
    .find((path) => existsSync(path));
  if (onPath !== undefined && isSameFile(onPath, program)) return "minos";

  const relativePath = relative(directory, program);
  const path = relativePath.startsWith("..") ? program : relativePath;
  // If the directory has a file node.js, cmd.exe would open that for a bare `node`. So the extension is spelled out.
  const node = process.platform === "win32" ? "node.exe" : "node";
  return `${node} ${quoted(path)}`;
}

/** What this file reads of the member `commands`, which cli/extension.ts declares. */
interface WithCommands {
  readonly commands?: readonly { readonly name: string }[];
}

const subcommands =
  "run|campaign|hunt|replay|shrink|check-system|check|report|trace|logs|systems|init|doctor|kv|merge|ci|clean|--help|COMMAND";
/** Matches a text in the quotes of JSON, as which Minos prints the keys and values of a history. */
export const quotedValue = /(?<![\w"])"(?:[^"\\\n]|\\.)*"/g;
/**
 * Matches a quoted value, or else `minos ` before a subcommand, unless npx already precedes it, or it is the end of a longer word or path.
 * The "m" that ends a terminal's colour code does not count as part of a word.
 */
const bareCommand = fromExtensions((extensions: readonly WithCommands[]) => {
  const added = extensions.flatMap(({ commands = [] }) => commands.map(({ name }) => name));
  const names = [subcommands, ...added].join("|");
  return new RegExp(
    `${quotedValue.source}|(?<![\\w./-](?<!\\x1b\\[[\\d;]*m)|npx |--no-install )minos (?=(?:${names})\\b)`,
    "g",
  );
});

/** Rewrites each `minos …` command in the text so that it works here. A quoted value is data, and stays as it is. */
export function asTyped(text: string, commandOf: () => string = minosCommand): string {
  // The replacement is a function, because `replaceAll` would treat a `$` in a replacement string as a pattern, and the
  // command may contain a path with a `$`.
  const rewrite = (match: string): string => (match === "minos " ? `${commandOf()} ` : match);
  return text.includes("minos ") ? text.replaceAll(bareCommand(), rewrite) : text;
}

/** Quotes an argument for the user's shell. */
export const quoted = (arg: string): string =>
  process.platform === "win32" ? quotedForWindows(arg) : quotedForPosix(arg);

/**
 * Quotes an argument so that cmd.exe, PowerShell and Git Bash all read it alike. It uses double quotes, because cmd.exe
 * knows no others. Commas and backslashes need them too: PowerShell splits at a bare comma, and Git Bash drops a bare
 * backslash.
 */
export function quotedForWindows(arg: string): string {
  if (/^[\w./:=+-]+$/.test(arg)) return arg;
  // Backslashes are escapes only in front of a quote, so they are doubled there, and before the closing quote.
  return `"${arg.replaceAll(/\\+(?="|$)/g, "$&$&").replaceAll('"', '""')}"`;
}

export function quotedForPosix(arg: string): string {
  return /^[\w./:=@%+,-]+$/.test(arg) ? arg : `'${arg.replaceAll("'", "'\\''")}'`;
}
