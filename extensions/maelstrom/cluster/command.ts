// Finds out how to start a user's program. The value of `--program` may be an executable, a script without the right to
// be executed, or a whole command line such as `python3 node.py`. Each becomes a `Command` that works from any folder,
// or an error that says what to fix. Windows has rules of its own, which are at the end of this file.
import { existsSync, statSync } from "node:fs";
import { delimiter, extname, resolve } from "node:path";
import { findProgram, headOf, isProgram } from "../../../cluster/index.js";
import { typeScriptRunner } from "../guest/code/typescript-runner.js";

export type Command = readonly [file: string, ...args: string[]];

export const isWindows = process.platform === "win32";

/** The interpreter for each file ending, for a script that the operating system cannot start by itself. */
const interpreters: Readonly<Record<string, Command>> = {
  ...Object.fromEntries([".js", ".mjs", ".cjs"].map((extension) => [extension, [process.execPath]])),
  ".py": [isWindows ? "python" : "python3"],
  ".rb": ["ruby"],
  ".jar": ["java", "-jar"],
};

const typeScriptEnding = /^\.[cm]?ts$/;

const interpreterOf = (file: string, ending: string): Command | undefined =>
  typeScriptEnding.test(ending) ? typeScriptRunner(resolve(file)) : interpreters[ending];

/**
 * Whether a path names a file. `path` may be any argument of a command, and `statSync` throws for one that is too long
 * for a path. So `existsSync` is asked first.
 */
const isFile = (path: string): boolean => existsSync(path) && statSync(path).isFile();

const hasSeparator = (path: string): boolean => /[/\\]/.test(path);

const shebangProgram = /^#![ \t]*([^ \t\n]*)/;
/** A first line with only the path of Node.js, such as `#!/usr/local/bin/node`. That path differs between machines. */
const shebangOfNodeAlone = /^#![ \t]*\S*\/node(?:js)?[ \t]*\n/;

/** The program that a script's first line (#!) names. */
const shebangOf = (path: string): string | undefined => shebangProgram.exec(headOf(path))?.[1];

/**
 * Whether an argument names an existing file or folder. A word without a slash, such as `run`, may be a subcommand, so
 * it counts only if it names a file.
 */
function namesPath(arg: string): boolean {
  const looksLikePath = arg === "." || arg === ".." || arg.includes("/");
  return isFile(arg) || (looksLikePath && existsSync(arg));
}

/** One argument: plain characters and quoted parts, without a space between them. */
const argumentPattern = /(?:[^\s"']+|"[^"]*"|'[^']*')+/g;
const quotedPart = /"([^"]*)"|'([^']*)'/g;
const needsNoQuotes = /^[^\s"']+$/;

/** Splits at spaces outside of quotes. A backslash has no meaning, because Windows has it in paths. */
const argsOf = (text: string): readonly string[] =>
  (text.match(argumentPattern) ?? []).map((arg) => arg.replaceAll(quotedPart, "$1$2"));

/** Puts an argument in double quotes if it needs them. A double quote inside of it goes in single quotes. */
function quoteArgument(arg: string): string {
  if (needsNoQuotes.test(arg)) return arg;
  const escaped = arg.replaceAll('"', `"'"'"`);
  return `"${escaped}"`;
}

/** Joins arguments into a text that `commandOf` splits again. */
export const commandText = (args: readonly string[]): string => args.map(quoteArgument).join(" ");

/**
 * The command for a file's path, or for a command line such as `python3 node.py`. Each node runs in a folder
 * of its own, so arguments that name files become absolute. Throws an Error that says what is wrong.
 */
export function commandOf(text: string): Command {
  const [first = "", ...rest] = isFile(text) ? [text] : argsOf(text);
  const args = rest.map((arg) => (namesPath(arg) ? resolve(arg) : arg));
  if (isWindows) return windowsCommandOf(first, args);

  if (!isFile(first)) {
    if (hasSeparator(first) || findProgram(first) === null) throw new Error(`there is no program ${first}`);
    return [first, ...args];
  }

  const interpreter = interpreterOf(first, extname(first));
  const isExecutable = isProgram(first);
  const shebang = isExecutable ? shebangOf(first) : undefined;
  if (shebang?.endsWith("\r") === true)
    throw new Error(`${first} has Windows line endings (CRLF); save it with Unix line endings (LF)`);
  if (shebang !== undefined && !isFile(shebang)) {
    // The script names a Node.js that this machine lacks, so the one that runs Minos takes its place.
    if (shebangOfNodeAlone.test(headOf(first)))
      return [...(interpreter ?? [process.execPath]), resolve(first), ...args];
    throw new Error(`the first line of ${first} names ${shebang}, which does not exist`);
  }

  const startsByItself = isExecutable && (interpreter === undefined || shebang !== undefined);
  if (startsByItself) return [resolve(first), ...args];
  if (interpreter === undefined) throw new Error(`${first} is not executable; allow it with: chmod +x ${first}`);
  return [...interpreter, resolve(first), ...args];
}

const isBatchFile = (path: string): boolean => /\.(?:cmd|bat)$/i.test(path);
const windowsEndings = [".com", ".exe", ".bat", ".cmd"];
/** No quoting protects these characters from cmd.exe. */
const unsafeInBatchArgument = /["%\r\n]/;

/** On Windows, only the ending of a file says how it starts. A user may leave that ending out. */
export function windowsCommandOf(first: string, args: readonly string[]): Command {
  const ending = extname(first).toLowerCase();
  const interpreter = interpreterOf(first, ending);
  if (interpreter !== undefined && isFile(first)) return [...interpreter, resolve(first), ...args];

  // The names that the file may have, and the folders of PATH in which to look if the current folder has none of them.
  const names = windowsEndings.includes(ending) ? [first] : windowsEndings.map((added) => first + added);
  const isPath = hasSeparator(first);
  const folders = isPath ? [] : (process.env["PATH"] ?? "").split(delimiter).filter(Boolean);
  const local = names.find(isFile);
  const found = local ?? folders.flatMap((folder) => names.map((name) => resolve(folder, name))).find(existsSync);
  if (local === undefined && isFile(first))
    throw new Error(
      `Windows cannot start ${first}; name its interpreter first, as in "python node.py", or use a program whose name ends in .exe`,
    );
  if (found === undefined && (isPath || interpreter !== undefined)) throw new Error(`there is no program ${first}`);

  // Unless the program is in the current folder or is a batch file, its name is left for Windows to look up. Windows
  // also knows the aliases of the Microsoft Store, which the search above misses.
  if (found === undefined || (local === undefined && !isBatchFile(found))) return [first, ...args];

  const command = [resolve(found), ...args] as const;
  const unsafe = isBatchFile(found) ? command.find((arg) => unsafeInBatchArgument.test(arg)) : undefined;
  if (unsafe !== undefined)
    throw new Error(`cmd.exe would change ${unsafe}: the arguments of a batch file must not contain " or %`);
  return command;
}

const plainBatchArgument = /^[\w.:\\/-]+$/;
const trailingBackslashes = /\\+$/;

function quoteForBatchFile(arg: string): string {
  // A plain argument gets no quotes, because a batch file that compares %1 with a word would see them as a part of it.
  if (plainBatchArgument.test(arg)) return arg;
  // Backslashes at the end are doubled, or they would escape the closing quote.
  const escaped = arg.replace(trailingBackslashes, "$&$&");
  return `"${escaped}"`;
}

/**
 * Returns what to spawn for a command. Only cmd.exe can run a batch file, and it has its own rules for quotes.
 * `isVerbatim` then says that Node.js must not quote the arguments again.
 */
export function launchOf(command: Command): { readonly command: Command; readonly isVerbatim: boolean } {
  if (!isWindows || !isBatchFile(command[0])) return { command, isVerbatim: false };

  const line = command.map(quoteForBatchFile).join(" ");
  return { command: [process.env["ComSpec"] ?? "cmd.exe", "/d", "/s", "/c", `"${line}"`], isVerbatim: true };
}
