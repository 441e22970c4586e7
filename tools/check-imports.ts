// Checks the import rules of ARCHITECTURE.md. A module is a folder with a row there. It may import only the
// index.ts of the modules in its row, and some only as types. A pure folder imports only itself.
// The stages of a run import only those stages that their row names.
// No files import values from each other in a circle, only some folders compare names,
// and no file decides by the wording of a message of Minos.
// Only a source reads the options that name a program, a compose file or a client.
//   npx tsx tools/check-imports.ts [ROOT]
// Exits with 1 and one line per violation, or with 2 if it found no files to check.
import { readdirSync, readFileSync } from "node:fs";
import { join, relative, resolve } from "node:path";
import { parseSync } from "oxc-parser";
import { comparedNames, sourceOptionsRead, type Names } from "./compared-names.js";
import {
  asksSource,
  extensionOf,
  isEntry,
  isList,
  stillImported,
  isTest,
  knowsNames,
  pureFolders,
  readsOtherPrograms,
  removableFolders,
  modules,
  sharedModule,
  shippedNames,
  stages,
} from "./import-rules.js";
import { matchedMessages } from "./matched-messages.js";
import { importsOf, lineAt, targetOf, type ImportFound } from "./imports-of.js";

/** The viewer is a program of its own, which takes single files from the folders that reports/ may import. */
const isOfViewer = (path: string): boolean => path.startsWith("reports/viewer/");

const innermostFirst = Object.keys(modules).toSorted((one, other) => other.length - one.length);
const moduleOf = (path: string): string =>
  /^extensions\/[^/]+(?=\/)/.exec(path)?.[0] ?? innermostFirst.find((module) => path.startsWith(`${module}/`)) ?? "";

const stageOf = (path: string): string | undefined => Object.keys(stages).find((stage) => path.startsWith(stage));

/** What is wrong with an import from one stage of a run into another, or null. */
function problemBetweenStages(path: string, target: string): string | null {
  const stage = stageOf(path);
  const targetStage = stageOf(target);
  if (stage === undefined || targetStage === undefined || stage === targetStage) return null;

  const isAllowed = stages[stage]?.includes(targetStage) === true;
  return isAllowed ? null : `${stage} may not import ${targetStage}, not even types`;
}

/** What is wrong with one import of the file at `path` (relative to the root), or null. */
function problemWith(path: string, found: ImportFound): string | null {
  const module = moduleOf(path);
  const rule = modules[module];
  if (rule === undefined) return null;
  const pure = pureFolders.find((folder) => path.startsWith(folder));
  if (!found.specifier.startsWith(".")) {
    return pure === undefined ? null : `${pure} is pure and may import no package, not even "${found.specifier}"`;
  }
  const target = targetOf(path, found);
  if (pure !== undefined && !target.startsWith(pure))
    return `${pure} is pure and may import nothing outside itself ("${target}")`;
  if (isList(target))
    return isEntry(path) || module === "bench" ? null : "only an entry may import the lists of extensions";

  const extension = extensionOf(target);
  if (extension !== undefined && extension !== extensionOf(path)) {
    const isAllowed = module === "bench" || extensionOf(path) !== undefined || stillImported.includes(extension);
    return isAllowed ? null : `the base may not import the extension ${extension}`;
  }

  if (extensionOf(path) !== undefined) return null;

  const targetModule = moduleOf(target);
  if (targetModule === module) return problemBetweenStages(path, target);
  if (modules[targetModule] === undefined) return `"${target}" is in no module`;
  const permission = targetModule === sharedModule ? "value" : rule.may[targetModule];
  if (permission === undefined) return `${module} may not import ${targetModule}`;
  if (permission === "type" && !found.typeOnly) return `${module} may import only types of ${targetModule}`;
  if (isOfViewer(path)) return null;
  // A backend has an entry of its own, which loads the rest of its folder only for a run.
  return target === `${targetModule}/index.js` || target === `${targetModule}/backend.js`
    ? null
    : `${targetModule}'s inside ("${target}"): import ${targetModule}/index.js`;
}

function sourceFiles(root: string, folder: string): string[] {
  const skip = new Set(["node_modules", "dist"]);
  return readdirSync(join(root, folder), { withFileTypes: true }).flatMap((entry) => {
    const path = `${folder}/${entry.name}`;
    if (entry.isDirectory()) return skip.has(entry.name) ? [] : sourceFiles(root, path);
    return /\.tsx?$/.test(entry.name) && !isTest(path) ? [path] : [];
  });
}

/** Checks a whole tree. It parses each file once. */
export function checkTree(
  root: string,
  names: Names,
): { readonly files: number; readonly problems: readonly string[] } {
  const present = new Set(readdirSync(root));
  const files = [...Object.keys(modules), "extensions"]
    .filter((module) => present.has(module))
    .flatMap((module) => sourceFiles(root, module));
  const problems: string[] = [];
  const edges: Edge[] = [];
  const entrances = new Map<string, string>();
  for (const path of files) {
    const source = readFileSync(join(root, path), "utf8");
    const parsed = parseSync(path, source);
    if (parsed.errors[0] !== undefined) throw new Error(`${path}: ${parsed.errors[0].message}`);
    for (const found of importsOf(parsed, source)) {
      const place = `${path}:${found.line}`;
      const problem = problemWith(path, found);
      if (problem !== null) problems.push(`${place}: ${problem}`);
      if (!found.specifier.startsWith(".")) continue;
      const entered = removableFolders.find((one) => targetOf(path, found).startsWith(one) && !path.startsWith(one));
      if (entered !== undefined) {
        const first = entrances.get(entered);
        if (first === undefined) entrances.set(entered, place);
        else problems.push(`${place}: only one line may import ${entered}, and ${first} does`);
      }
      if (found.typeOnly) continue;
      edges.push({ from: path.replace(/\.tsx?$/, ""), to: targetOf(path, found).replace(/\.js$/, ""), place });
    }
    for (const start of readsOtherPrograms(path) ? [] : matchedMessages(parsed.program, source))
      problems.push(`${path}:${lineAt(source, start)}: decide by a value, and not by the wording of a message`);
    for (const { start, name } of asksSource(path) ? sourceOptionsRead(parsed.program, source) : [])
      problems.push(`${path}:${lineAt(source, start)}: only a source may read "${name}": ask sourceOf(plan)`);
    if (knowsNames(path)) continue;
    for (const { start, name } of comparedNames(parsed.program, source, names))
      problems.push(`${path}:${lineAt(source, start)}: only plan/ and cli/ may compare the name "${name}"`);
  }
  return { files: files.length, problems: [...problems, ...circlesIn(edges), ...circlesIn(betweenFolders(edges))] };
}

/** An import of values, between files or between folders. */
interface Edge {
  readonly from: string;
  readonly to: string;
  readonly place: string;
}

/** The imports between the folders of one module. The files that these folders share do not count. */
function betweenFolders(edges: readonly Edge[]): readonly Edge[] {
  return edges.flatMap((edge) => {
    if (isOfViewer(edge.from) || edge.from.startsWith("extensions/")) return [];
    const module = moduleOf(edge.from);
    if (module !== moduleOf(edge.to)) return [];
    const [from, to] = [edge.from, edge.to].map((path) => new RegExp(`^${module}/[^/]+(?=/)`).exec(path)?.[0]);
    return from && to && from !== to ? [{ ...edge, from, to }] : [];
  });
}

/** One line for each import that closes a circle, in a depth-first search. */
function circlesIn(edges: readonly Edge[]): readonly string[] {
  const leaving = new Map<string, Edge[]>();
  for (const edge of edges) leaving.set(edge.from, [...(leaving.get(edge.from) ?? []), edge]);
  const seen = new Set<string>();
  const search = (from: string, before: readonly string[]): readonly string[] => {
    if (seen.has(from)) return [];
    seen.add(from);
    const path = [...before, from];
    return (leaving.get(from) ?? []).flatMap(({ to, place }) =>
      path.includes(to)
        ? [`${place}: values are imported in a circle: ${[...path.slice(path.indexOf(to)), to].join(" > ")}`]
        : search(to, path),
    );
  };
  return [...leaving.keys()].flatMap((from) => search(from, []));
}

const invoked = process.argv[1];
if (invoked !== undefined && relative(resolve(invoked), resolve("tools/check-imports.ts")) === "") {
  const { files, problems } = checkTree(process.argv[2] ?? ".", await shippedNames());
  for (const problem of problems) console.error(problem);
  console.log(`import rules: ${files} files, ${problems.length} violations`);
  process.exitCode = files === 0 ? 2 : problems.length > 0 ? 1 : 0;
}
