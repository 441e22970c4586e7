// Finds and reads the files that a run needs: those that its plan names, and those that these name in turn.
//
// The search parses no language. It looks for import statements and for words that look like file names, and follows
// each that exists on the disk. So it may pack a file that is not needed, or miss one whose name a program computes.
import { isUtf8 } from "node:buffer";
import { existsSync, readdirSync, readFileSync, statSync } from "node:fs";
import { basename, dirname, extname, join, sep } from "node:path";
import { messageOf } from "../../../common/index.js";

/** A file or a folder that a run needs. */
export interface Input {
  /** A string for a text, which is searched for secrets. Absent for a folder, and for a file that is left out. */
  readonly content?: Buffer | string;
  /** The Unix permission bits. Absent if the input gets no entry in the archive. */
  readonly mode?: number;
  /** Why the file, or everything in the folder, is not packed. It continues "left out, because". */
  readonly leftOut?: string;
}

/** A folder with more files than this is packed empty. */
const maxFilesInFolder = 200;
/** A larger file is left out, because GitHub takes attachments of only up to 25 MB. */
const maxFileBytes = 20 * 2 ** 20;

/** Matches hidden files other than `.dockerignore`, and the folders of installed packages and of build output. */
const ignoredName = /^(?:\.(?!dockerignore$).*|node_modules|__pycache__|venv|target)$/;
/** Captures the module in `from "./a.js"`, `require("./a")`, `new URL("a.json"` or Python's `import a.b`. */
const importedName = /(?:(?:from|import|require|URL|dirname,) ?\(?["']|^\s*(?:from|import) (?!.*["']))([\w./-]*\w)/gm;
const lineComment = /(?:^|\s)(?:#|\/\/) .*/g;
/** Matches a word with a dot or a slash in it, and any word after the `env_file:` of a compose file. */
const fileName = /(?<![\w./-])[\w./-]*[./][\w-]+|(?<=env_file: )[\w-]+/g;
/** The files that list the packages of a program. */
const manifests = ["package.json", "requirements.txt", "go.mod", "go.sum"];

const isCode = (path: string): boolean => /\.(?:[cm]?[jt]s|py|go|java|rb|rs|clj|kt|cs|php|c|cpp)$/.test(path);
const isYamlOrShell = (path: string): boolean => /\.(?:ya?ml|sh)$/.test(path);
const isText = (content: Buffer): boolean => isUtf8(content) && !content.includes(0);
const isFile = (path: string): boolean => existsSync(path) && statSync(path).isFile();

/**
 * Whether a file may hold settings, and so passwords. Such a file is searched for secrets more eagerly than code: if it
 * has only a single word, that may be a password. A manifest is exempt, because its single word names a package.
 */
export const isConfiguration = (path: string): boolean =>
  !isCode(path) && ![...manifests, ".dockerignore"].includes(basename(path));

/**
 * The files that a program, a shell script or a YAML file names, and the modules and folders that a program imports.
 */
function pathsNamedIn(path: string, text: string): readonly string[] {
  if (!isCode(path) && !isYamlOrShell(path)) return [];
  const folder = dirname(path);
  const extension = extname(path);

  const imported = isCode(path) ? [...text.matchAll(importedName)].map(([, name = ""]) => name) : [];
  // The files that an imported name may mean: the name as it is, with the importing file's extension, as the TypeScript
  // source of a `.js` file, and as a dotted name of Python or Java.
  const spellingsOf = (name: string): readonly string[] => [
    name,
    name + extension,
    name.replace(/js$/, "ts"),
    name.replaceAll(".", "/") + extension,
  ];
  const modules = imported.flatMap(spellingsOf).map((name) => join(folder, name));

  const words = [...(isCode(path) ? manifests : []), ...(text.replaceAll(lineComment, "").match(fileName) ?? [])];
  const files = [...new Set(words)].flatMap((word) => [join(folder, word), join(process.cwd(), word)]);
  return [...modules.filter(existsSync), ...files.filter(isFile)];
}

/**
 * Reads the paths and everything that they lead to. Returns the inputs by their absolute paths.
 *
 * @param writable The folders that nodes write to. One that holds binary files is packed empty.
 * @param resultFile A file of the run. The folder that contains it is skipped.
 * @param isHistory The paths are a recorded history, which is needed even if it is large or binary.
 */
export function readInputs(
  paths: readonly string[],
  writable: readonly string[],
  resultFile: string,
  isHistory = false,
): Map<string, Input> {
  // Reading an input may add to this set. The loop at the end also visits the additions.
  const queue = new Set(paths);

  const filesBelow = (folder: string): readonly string[] =>
    readdirSync(folder, { withFileTypes: true }).flatMap((entry) => {
      const path = join(folder, entry.name);
      if (ignoredName.test(entry.name) || resultFile.startsWith(path + sep)) return [];
      if (entry.isDirectory()) return filesBelow(path);
      // A link may lead anywhere, so it is not followed.
      return entry.isFile() ? [path] : [];
    });

  const readFolder = (path: string): Input => {
    const files = filesBelow(path);
    if (files.length > maxFilesInFolder) return { mode: 0o777, leftOut: `it has ${files.length} files` };

    // A binary file is not packed, unless it is a program. So of a data folder only the text files would arrive, and a
    // database may refuse to start on such a remnant. Therefore a data folder is packed empty.
    const holdsData = writable.includes(path) && files.some((file) => !isText(readFileSync(file)));
    if (holdsData) return { mode: 0o777, leftOut: "it holds data" };
    for (const file of files) queue.add(file);
    return { mode: 0o777 };
  };

  const readInput = (path: string): Input => {
    const stats = statSync(path);
    if (stats.isDirectory()) return readFolder(path);
    const isLarge = stats.size > maxFileBytes;
    if (!stats.isFile() || (isLarge && !isHistory)) return { leftOut: "it is too large, or no regular file" };

    const content = readFileSync(path);
    const isExecutable = (stats.mode & 0o111) !== 0;
    const mode = isExecutable ? 0o755 : 0o644;
    // Compiled programs are packed although they are binary. An executable of Linux has "ELF" after its first byte.
    const isProgram = content.toString("latin1", 1, 4) === "ELF" || /\.(?:jar|class|wasm)$/.test(path);
    if (isProgram || (isHistory && (isLarge || !isText(content)))) return { content, mode };
    if (!isText(content)) return { leftOut: "it is not text, and may be a key" };

    for (const named of pathsNamedIn(path, content.toString())) queue.add(named);
    return { content: content.toString(), mode };
  };

  const inputs = new Map<string, Input>();
  for (const path of queue) {
    try {
      inputs.set(path, readInput(path));
    } catch (error) {
      inputs.set(path, { leftOut: messageOf(error) });
    }
  }
  return inputs;
}
