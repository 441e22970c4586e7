// Finds the files that a command, a program or a shell script leads to.
//
// The search parses no language. It looks for import statements, for calls that open a file, and for words that look
// like file names, and keeps each that exists on the disk. So it misses a file whose name a program computes.
import { existsSync, statSync } from "node:fs";
import { basename, dirname, extname, isAbsolute, join, relative, resolve } from "node:path";
import { findProgram } from "../real/programs.js";

/** The files that list the packages of a program. */
const manifests = ["package.json", "requirements.txt", "go.mod", "go.sum"];
/** Matches the names of further files that tell a tool how to build a program. */
const buildFile =
  /^(?:package-lock\.json|pnpm-lock\.yaml|tsconfig.*\.json|pyproject\.toml|Cargo\.toml|pom\.xml|deps\.edn|Gemfile|Makefile|CMakeLists\.txt|.*\.(?:lock|gradle|kts|csproj|proto))$/;

export const isCode = (path: string): boolean =>
  /\.(?:[cm]?[jt]sx?|py|go|java|rb|rs|clj|kt|scala|cs|php|pl|lua|erl|exs?|zig|[ch](?:pp)?|cc)$/.test(path);
const isShellScript = (path: string): boolean => /\.(?:ba)?sh$/.test(path);
export const isManifest = (path: string): boolean =>
  manifests.includes(basename(path)) || buildFile.test(basename(path));
/** Whether a file is source code, a script or a compiled library, going by its name. */
export const isProgramFile = (path: string): boolean =>
  isCode(path) || isShellScript(path) || /\.(?:jar|class|wasm)$/.test(path);

/**
 * Whether a file may hold settings, and so passwords. Such a file is searched for secrets more eagerly than code: if it
 * has only a single word, that may be a password. A manifest is exempt, because its single word names a package.
 */
export const isConfiguration = (path: string): boolean =>
  !isCode(path) && !isManifest(path) && basename(path) !== ".dockerignore";

/** Whether a path is a folder of version control, of installed packages or of build output. */
export const isGenerated = (path: string): boolean =>
  /^(?:\.git|\.venv|node_modules|__pycache__|venv|target)$/.test(basename(path));
export const isEnvFile = (path: string): boolean => /^\.env(?:\.|$)|\.env$/.test(basename(path));

const isFile = (path: string): boolean => existsSync(path) && statSync(path).isFile();

/** Matches each word of a text that could be a path. */
export const pathLikeWord = /[\w.@+/-]+/g;
/** Matches paths below /usr/bin, /dev and /etc, and the interpreters of Python, Java and Node.js. */
const systemPath = /^\/(?:usr\/bin|dev|etc)\/|\/bin\/(?:python|java$|node$)/;

/** Whether a path is part of any machine, such as an interpreter or the folder /tmp. */
function belongsToMachine(path: string): boolean {
  if (systemPath.test(path) || findProgram(basename(path)) === path) return true;
  const isOutsideProject = isAbsolute(path) && relative(".", path).startsWith("..");
  return isOutsideProject && statSync(path).isDirectory();
}

/** The existing files and folders that a shell command names, also as a module of Python or a class of Java. */
export function pathsInCommand(command: string): readonly string[] {
  const words = [command, ...command.split(/["']/), ...(command.match(pathLikeWord) ?? [])];
  const candidates = words.flatMap((word) => [word, `${word.replaceAll(".", "/")}.py`, `${word}.java`]);
  return candidates.filter((path) => existsSync(path) && !belongsToMachine(path)).map((path) => resolve(path));
}

/** Captures the module in `from "./a.js"`, `require("./a")` or Python's `import a.b`. */
const importedName = /(?:(?:from|import|require|#include) ?\(?["']|^\s*(?:from|import) (?!.*["']))([\w./-]*\w)/gm;
/** Captures the path in a call such as `open("a.json")`, `readFileSync("a")` or `new URL("a", import.meta.url)`. */
const openedName = /(?:(?:open|read\w*|load\w*|path|file\w*|URL)\(|dirname, ?|\.parent \/ )["']([\w./-]*\w)["']/gi;
/** Matches a comment to the end of a line, a block comment, and a docstring of Python. */
const comment = /(?:^|\s)(?:#|\/\/)(?!include).*|^\s*\/\*[^]*?\*\/|^\s*"""[^]*?"""/gm;
/** Matches a word with a dot or a slash in it. */
const fileName = /(?<![\w./-])[\w./-]*[./][\w-]+/g;

export const withoutComments = (text: string): string => text.replaceAll(comment, "");

export interface References {
  /** The files that the program imports, opens or starts, and the folders from which it takes code. */
  readonly used: readonly string[];
  /** The other files whose names occur in the program. */
  readonly mentioned: readonly string[];
}

/** The paths that a program or a shell script names. Any other file names none. */
export function referencesIn(path: string, source: string): References {
  if (!isCode(path) && !isShellScript(path)) return { used: [], mentioned: [] };
  const folder = dirname(path);
  const extension = extname(path);
  const text = withoutComments(source);

  const locationsOf = (name: string): readonly string[] => [join(folder, name), join(process.cwd(), name)];
  const named = [...new Set(text.match(fileName))].flatMap(locationsOf).filter(isFile);
  // A word in a shell script is an argument of a command, and not prose.
  if (isShellScript(path)) return { used: named, mentioned: [] };

  // The files that an imported name may mean: the name as it is, with the importing file's extension, as the TypeScript
  // source of a `.js` file, and as a dotted name of Python or Java.
  const spellingsOf = (name: string): readonly string[] => [
    name,
    name + extension,
    name.replace(/js$/, "ts"),
    name.replaceAll(".", "/") + extension,
  ];
  const isModule = (file: string): boolean => !isFile(file) || isCode(file) || file.endsWith(".json");
  const imported = [...text.matchAll(importedName)].flatMap(([, name = ""]) => spellingsOf(name));
  const modules = imported.map((name) => join(folder, name)).filter(isModule);
  const opened = [...text.matchAll(openedName)].flatMap(([, name = ""]) => locationsOf(name));

  const used = [...modules, ...opened, ...manifests.flatMap(locationsOf), ...named.filter(isProgramFile)];
  return { used: used.filter(existsSync), mentioned: named.filter((file) => !used.includes(file)) };
}
