// Finds and reads the files that a run needs: those that its plan names, and those that these name in turn.
import { isUtf8 } from "node:buffer";
import { existsSync, readdirSync, readFileSync, statSync } from "node:fs";
import { basename, dirname, extname, join, sep } from "node:path";
import { messageOf } from "../../../common/index.js";

/** A folder has no content. `leftOut` says why a file, or all in a folder, is missing. */
export type Input = { readonly content?: Buffer | string; readonly mode?: number; readonly leftOut?: string };

const maxFilesInFolder = 200;
/** GitHub takes attachments of 25 MB. */
const maxFileBytes = 20 * 2 ** 20;
const notInputs = /^(?:\.(?!dockerignore$).*|node_modules|__pycache__|venv|target)$/;
const imports = /(?:(?:from|import|require|URL|dirname,) ?\(?["']|^\s*(?:from|import) (?!.*["']))([\w./-]*\w)/gm;
const comment = /(?:^|\s)(?:#|\/\/) .*/g;
const fileName = /(?<![\w./-])[\w./-]*[./][\w-]+|(?<=env_file: )[\w-]+/g;
const manifests = ["package.json", "requirements.txt", "go.mod", "go.sum"];

const isCode = (path: string): boolean => /\.(?:[cm]?[jt]s|py|go|java|rb|rs|clj|kt|cs|php|c|cpp)$/.test(path);
/** A manifest may be a single word too, but that is no password. */
export const isConfiguration = (path: string): boolean =>
  !isCode(path) && ![...manifests, ".dockerignore"].includes(basename(path));
const isText = (content: Buffer): boolean => isUtf8(content) && !content.includes(0);

/** The files that a program or a YAML file names, and the modules and folders that a program imports. */
function namedIn(path: string, text: string): readonly string[] {
  if (!isCode(path) && !/\.(?:ya?ml|sh)$/.test(path)) return [];
  const folder = dirname(path);
  const type = extname(path);
  const names = isCode(path) ? [...text.matchAll(imports)].map(([, name = ""]) => name) : [];
  const modules = names.flatMap((one) => [one, one + type, one.replace(/js$/, "ts"), one.replaceAll(".", "/") + type]);
  const words = [...(isCode(path) ? manifests : []), ...(text.replaceAll(comment, "").match(fileName) ?? [])];
  const files = [...new Set(words)].flatMap((word) => [join(folder, word), join(process.cwd(), word)]);
  const isFile = (one: string): boolean => existsSync(one) && statSync(one).isFile();
  return [...modules.map((one) => join(folder, one)).filter(existsSync), ...files.filter(isFile)];
}

/**
 * Reads the paths and all that they lead to. Nodes write to those in `writable`. `result` is a file of the run, whose
 * folder stays out. A recorded history is needed whatever its size and its form.
 */
export function readInputs(paths: readonly string[], writable: readonly string[], result: string, isHistory = false) {
  const queue = new Set(paths);
  const inputs = new Map<string, Input>();
  // A link may lead anywhere, so it is not followed.
  const filesBelow = (folder: string): readonly string[] =>
    readdirSync(folder, { withFileTypes: true }).flatMap((entry) => {
      const path = join(folder, entry.name);
      if (notInputs.test(entry.name) || result.startsWith(path + sep)) return [];
      return entry.isDirectory() ? filesBelow(path) : entry.isFile() ? path : [];
    });
  const read = (path: string): Input => {
    const stats = statSync(path);
    if (stats.isDirectory()) {
      const files = filesBelow(path);
      if (files.length > maxFilesInFolder) return { mode: 0o777, leftOut: `it has ${files.length} files` };
      // A part of a database could keep it from starting.
      const isData = writable.includes(path) && files.some((file) => !isText(readFileSync(file)));
      for (const file of isData ? [] : files) queue.add(file);
      return { mode: 0o777, ...(isData && { leftOut: "it holds data" }) };
    }
    const isLarge = stats.size > maxFileBytes;
    if (!stats.isFile() || (isLarge && !isHistory)) return { leftOut: "it is too large, or no regular file" };
    const content = readFileSync(path);
    const mode = (stats.mode & 0o111) === 0 ? 0o644 : 0o755;
    const isProgram = content.toString("latin1", 1, 4) === "ELF" || /\.(?:jar|class|wasm)$/.test(path);
    if (isProgram || (isHistory && (isLarge || !isText(content)))) return { content, mode };
    if (!isText(content)) return { leftOut: "it is not text, and may be a key" };
    for (const other of namedIn(path, content.toString())) queue.add(other);
    return { content: content.toString(), mode };
  };
  for (const path of queue)
    try {
      inputs.set(path, read(path));
    } catch (error) {
      inputs.set(path, { leftOut: messageOf(error) });
    }
  return inputs;
}
