// Finds out how to start a user's program.
import { closeSync, openSync, readSync, statSync } from "node:fs";
import { extname, resolve } from "node:path";
import { findProgram, isProgram } from "../cluster/index.js";

export type Command = readonly [file: string, ...words: string[]];

export const isWindows = process.platform === "win32";

/** By extension, for a script that the operating system cannot start by itself. */
const interpreters: Readonly<Record<string, Command>> = {
  ...Object.fromEntries([".js", ".mjs", ".cjs"].map((extension) => [extension, [process.execPath]])),
  ".py": [isWindows ? "python" : "python3"],
  ".rb": ["ruby"],
  ".jar": ["java", "-jar"],
};

const isFile = (path: string): boolean => statSync(path, { throwIfNoEntry: false })?.isFile() === true;

function hasShebang(path: string): boolean {
  const [file, head] = [openSync(path, "r"), Buffer.alloc(2)];
  try {
    readSync(file, head);
  } finally {
    closeSync(file);
  }
  return head.toString() === "#!";
}

/** Splits at spaces outside of quotes. A backslash has no meaning, because Windows has it in paths. */
const wordsOf = (text: string): readonly string[] =>
  (text.match(/(?:[^\s"']+|"[^"]*"|'[^']*')+/g) ?? []).map((word) => word.replaceAll(/"([^"]*)"|'([^']*)'/g, "$1$2"));

/** Joins words into a text that `commandOf` splits again. */
export const commandText = (words: readonly string[]): string =>
  words.map((word) => (/^[^\s"']+$/.test(word) ? word : `"${word.replaceAll('"', `"'"'"`)}"`)).join(" ");

/**
 * The command for a file's path, or for words such as `python3 node.py`. Each node runs in a folder
 * of its own, so words that name files become absolute. Throws an Error that says what is wrong.
 */
export function commandOf(text: string): Command {
  const [first = "", ...rest] = isFile(text) ? [text] : wordsOf(text);
  const words = rest.map((word) => (isFile(word) ? resolve(word) : word));
  const path = [first, ...(isWindows ? [`${first}.exe`] : [])].find(isFile);
  if (path === undefined) {
    // Windows finds a program by its own rules, when it starts.
    if (/[/\\]/.test(first) || (!isWindows && findProgram(first) === null))
      throw new Error(`there is no program ${first}`);
    return [first, ...words];
  }
  const interpreter = interpreters[extname(path)];
  const startsItself = !isWindows && isProgram(path) && (interpreter === undefined || hasShebang(path));
  if (startsItself || (isWindows && interpreter === undefined)) return [resolve(path), ...words];
  if (interpreter === undefined) throw new Error(`${path} may not be run; allow it with: chmod +x ${path}`);
  return [...interpreter, resolve(path), ...words];
}
