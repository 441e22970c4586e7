// Checks the import rules of ARCHITECTURE.md. A room is a top-level folder. It may import only the
// index.ts of the rooms in its row, and some only as types. A pure folder imports only itself.
//   npx tsx tools/check-imports.ts [ROOT]
// Exits with 1 and one line per violation, or with 2 if it found no files to check.
import { readdirSync, readFileSync } from "node:fs";
import { dirname, join, relative, resolve, sep } from "node:path";
import { parseSync } from "oxc-parser";
import { isTest, partsOfCampaign, pureFolders, rooms } from "./import-rules.js";

export interface ImportFound {
  readonly specifier: string;
  readonly typeOnly: boolean;
  readonly line: number;
}

function lineAt(source: string, offset: number): number {
  return source.slice(0, offset).split("\n").length;
}

/** Every static import, re-export and literal dynamic import of a source file. */
function importsOf(path: string, source: string): readonly ImportFound[] {
  const parsed = parseSync(path, source);
  const [problem] = parsed.errors;
  if (problem !== undefined) throw new Error(`${path}: ${problem.message}`);
  const found: ImportFound[] = [];
  for (const statement of parsed.module.staticImports) {
    const typeOnly = statement.entries.length > 0 && statement.entries.every((entry) => entry.isType);
    found.push({ specifier: statement.moduleRequest.value, typeOnly, line: lineAt(source, statement.start) });
  }
  for (const statement of parsed.module.staticExports) {
    const sources = new Set(
      statement.entries.flatMap((entry) => (entry.moduleRequest ? [entry.moduleRequest.value] : [])),
    );
    const typeOnly = statement.entries.every((entry) => entry.isType);
    for (const specifier of sources) found.push({ specifier, typeOnly, line: lineAt(source, statement.start) });
  }
  for (const expression of parsed.module.dynamicImports) {
    const text = source.slice(expression.moduleRequest.start, expression.moduleRequest.end);
    const literal = /^["'`]([^"'`$]+)["'`]$/.exec(text);
    if (literal?.[1] !== undefined) {
      found.push({ specifier: literal[1], typeOnly: false, line: lineAt(source, expression.start) });
    }
  }
  return found;
}

function roomOf(path: string): string {
  const [folder = ""] = path.split("/");
  return partsOfCampaign.includes(folder) ? "campaign" : folder;
}

/** What is wrong with one import of the file at `path` (relative to the root), or null. */
function problemWith(path: string, found: ImportFound): string | null {
  const room = roomOf(path);
  const rule = rooms[room];
  if (rule === undefined || isTest(path)) return null;
  const pure = pureFolders.find((folder) => path.startsWith(folder));
  if (!found.specifier.startsWith(".")) {
    return pure === undefined ? null : `${pure} is pure and may import no package, not even "${found.specifier}"`;
  }
  const target = join(dirname(path), found.specifier).split(sep).join("/");
  if (pure !== undefined && !target.startsWith(pure))
    return `${pure} is pure and may import nothing outside itself ("${target}")`;
  const targetRoom = roomOf(target);
  if (targetRoom === room) return null;
  if (rooms[targetRoom] === undefined) return `"${target}" lies in no room`;
  const permission = rule.may[targetRoom];
  if (permission === undefined) return `${room} may not import ${targetRoom}`;
  if (partsOfCampaign.includes(target.split("/")[0] ?? "")) return null;
  if (permission === "type" && !found.typeOnly) return `${room} may import only types of ${targetRoom}`;
  return target === `${targetRoom}/index.js`
    ? null
    : `${targetRoom}'s inside ("${target}"): import ${targetRoom}/index.js`;
}

function sourceFiles(root: string, folder: string): string[] {
  const skip = new Set(["node_modules", "dist", "viewer"]);
  return readdirSync(join(root, folder), { withFileTypes: true }).flatMap((entry) => {
    const path = `${folder}/${entry.name}`;
    if (entry.isDirectory()) return skip.has(entry.name) ? [] : sourceFiles(root, path);
    return /\.tsx?$/.test(entry.name) ? [path] : [];
  });
}

/** Checks a whole tree. */
export function checkTree(root: string): { readonly files: number; readonly problems: readonly string[] } {
  const present = new Set(readdirSync(root));
  const files = [...Object.keys(rooms), ...partsOfCampaign]
    .filter((room) => present.has(room))
    .flatMap((room) => sourceFiles(root, room));
  const imports = files.flatMap((path) =>
    importsOf(path, readFileSync(join(root, path), "utf8")).map((found) => ({ path, found })),
  );
  const problems = imports.flatMap(({ path, found }) => {
    const problem = problemWith(path, found);
    return problem === null ? [] : [`${path}:${found.line}: ${problem}`];
  });
  return { files: files.length, problems: [...problems, ...circlesIn(imports)] };
}

/** `room/folder`, or null for the files that a room's folders share. */
function folderOf(path: string): string | null {
  const [room = "", folder = "", ...rest] = path.split("/");
  return rest.length === 0 ? null : `${room}/${folder}`;
}

/** Finds cycles of value imports between the folders of one room. */
function circlesIn(imports: readonly { readonly path: string; readonly found: ImportFound }[]): readonly string[] {
  const edges = imports.flatMap(({ path, found: { specifier, typeOnly, line } }) => {
    if (typeOnly || isTest(path) || !specifier.startsWith(".")) return [];
    const [from, to] = [folderOf(path), folderOf(join(dirname(path), specifier).split(sep).join("/"))];
    const [room = ""] = path.split("/");
    if (from === null || to === null || from === to || !to.startsWith(`${room}/`)) return [];
    return [{ from, to, place: `${path}:${line}` }];
  });
  const reached = (start: string): ReadonlySet<string> => {
    const all = new Set([start]);
    for (const folder of all) for (const { from, to } of edges) if (from === folder) all.add(to);
    return all;
  };
  return edges.flatMap(({ from, to, place }) =>
    reached(to).has(from) ? [`${place}: ${from} and ${to} import values from each other`] : [],
  );
}

const invoked = process.argv[1];
if (invoked !== undefined && relative(resolve(invoked), resolve("tools/check-imports.ts")) === "") {
  const { files, problems } = checkTree(process.argv[2] ?? ".");
  for (const problem of problems) console.error(problem);
  console.log(`import rules: ${files} files, ${problems.length} violations`);
  process.exitCode = files === 0 ? 2 : problems.length > 0 ? 1 : 0;
}
