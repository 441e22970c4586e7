// Finds out how to start a user's program.
import { existsSync, statSync } from "node:fs";
import { delimiter, extname, resolve } from "node:path";
import { findProgram, headOf, isProgram } from "../../cluster/index.js";
import { typeScriptRunner } from "../guest/code/typescript-runner.js";

export type Command = readonly [file: string, ...args: string[]];

export const isWindows = process.platform === "win32";

/** By extension, for a script that the operating system cannot start by itself. */
const interpreters: Readonly<Record<string, Command>> = {
  ...Object.fromEntries([".js", ".mjs", ".cjs"].map((extension) => [extension, [process.execPath]])),
  ".py": [isWindows ? "python" : "python3"],
  ".rb": ["ruby"],
  ".jar": ["java", "-jar"],
};

const interpreterOf = (file: string, ending: string): Command | undefined =>
  /^\.[cm]?ts$/.test(ending) ? typeScriptRunner(resolve(file)) : interpreters[ending];

/** Any argument may be asked about, and `statSync` throws for one that is too long for a name. */
const isFile = (path: string): boolean => existsSync(path) && statSync(path).isFile();

/** The program that a script's first line (#!) names. */
const shebangOf = (path: string): string | undefined => /^#![ \t]*([^ \t\n]*)/.exec(headOf(path))?.[1];

/** A first line with only the path of Node.js, which differs from machine to machine. */
const namesOnlyNode = (path: string): boolean => /^#![ \t]*\S*\/node(?:js)?[ \t]*\n/.test(headOf(path));

/** A bare word such as `run` may be a subcommand, so only a path counts as a folder. */
const namesPath = (arg: string): boolean => isFile(arg) || (/^\.\.?$|\//.test(arg) && existsSync(arg));

/** Splits at spaces outside of quotes. A backslash has no meaning, because Windows has it in paths. */
const argsOf = (text: string): readonly string[] =>
  (text.match(/(?:[^\s"']+|"[^"]*"|'[^']*')+/g) ?? []).map((arg) => arg.replaceAll(/"([^"]*)"|'([^']*)'/g, "$1$2"));

/** Joins arguments into a text that `commandOf` splits again. */
export const commandText = (args: readonly string[]): string =>
  args.map((arg) => (/^[^\s"']+$/.test(arg) ? arg : `"${arg.replaceAll('"', `"'"'"`)}"`)).join(" ");

const isBatchFile = (path: string): boolean => /\.(?:cmd|bat)$/i.test(path);
const windowsEndings = [".com", ".exe", ".bat", ".cmd"];

/**
 * The command for a file's path, or for a command line such as `python3 node.py`. Each node runs in a folder
 * of its own, so arguments that name files become absolute. Throws an Error that says what is wrong.
 */
export function commandOf(text: string): Command {
  const [first = "", ...rest] = isFile(text) ? [text] : argsOf(text);
  const args = rest.map((arg) => (namesPath(arg) ? resolve(arg) : arg));
  if (isWindows) return windowsCommandOf(first, args);
  if (!isFile(first)) {
    if (/[/\\]/.test(first) || findProgram(first) === null) throw new Error(`there is no program ${first}`);
    return [first, ...args];
  }
  const interpreter = interpreterOf(first, extname(first));
  const named = isProgram(first) ? shebangOf(first) : undefined;
  if (named?.endsWith("\r") === true)
    throw new Error(`${first} has the line ends of Windows; save it with those of Unix`);
  if (named !== undefined && !isFile(named)) {
    if (namesOnlyNode(first)) return [...(interpreter ?? [process.execPath]), resolve(first), ...args];
    throw new Error(`the first line of ${first} names ${named}, which does not exist`);
  }
  if (isProgram(first) && (interpreter === undefined || named !== undefined)) return [resolve(first), ...args];
  if (interpreter === undefined) throw new Error(`${first} may not be run; allow it with: chmod +x ${first}`);
  return [...interpreter, resolve(first), ...args];
}

/** On Windows, only the ending of a file says how it starts. A user may leave that ending out. */
export function windowsCommandOf(first: string, args: readonly string[]): Command {
  const ending = extname(first).toLowerCase();
  const interpreter = interpreterOf(first, ending);
  if (interpreter !== undefined && isFile(first)) return [...interpreter, resolve(first), ...args];
  const names = windowsEndings.includes(ending) ? [first] : windowsEndings.map((one) => first + one);
  const isPath = /[/\\]/.test(first);
  const folders = isPath ? [] : (process.env["PATH"] ?? "").split(delimiter).filter(Boolean);
  const own = names.find(isFile);
  const found = own ?? folders.flatMap((folder) => names.map((name) => resolve(folder, name))).find(existsSync);
  if (own === undefined && isFile(first))
    throw new Error(`Windows cannot start ${first}; name its interpreter first, or give a program the ending .exe`);
  if (found === undefined && (isPath || interpreter !== undefined)) throw new Error(`there is no program ${first}`);
  // Windows finds a plain program by its own rules, also an alias of its store.
  if (found === undefined || (own === undefined && !isBatchFile(found))) return [first, ...args];
  const command = [resolve(found), ...args] as const;
  const unsafe = isBatchFile(found) ? command.find((arg) => /["%\r\n]/.test(arg)) : undefined;
  if (unsafe !== undefined) throw new Error(`cmd.exe would change ${unsafe}: a batch file can get no " and no %`);
  return command;
}

/** What to spawn. Only cmd.exe can run a batch file, and it has its own rules for quotes. */
export function launchOf(command: Command): { readonly command: Command; readonly isVerbatim: boolean } {
  if (!isWindows || !isBatchFile(command[0])) return { command, isVerbatim: false };
  // A script that compares %1 with a word would see needless quotes.
  const line = command.map((arg) => (/^[\w.:\\/-]+$/.test(arg) ? arg : `"${arg.replace(/\\+$/, "$&$&")}"`));
  return { command: [process.env["ComSpec"] ?? "cmd.exe", "/d", "/s", "/c", `"${line.join(" ")}"`], isVerbatim: true };
}
