// Checks the import rules of ARCHITECTURE.md. A module is a folder with a row there. It may import only the
// index.ts of the modules in its row, and some only as types. A pure folder imports only itself.
// The base imports no extension, and an extension imports only those that it declares.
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
import { extensionOf, folderOfExtension } from "./extension-folders.js";
import {
  asksSource,
  isEntry,
  isList,
  declaredNeeds,
  isOpenToExtensions,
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
const isOfViewer = (path: string): boolean => /^(?:reports|extensions\/[^/]+)\/viewer\//.test(path);

const innermostFirst = Object.keys(modules).toSorted((one, other) => other.length - one.length);
const moduleOf = (path: string): string =>
  folderOfExtension(path) ?? innermostFirst.find((module) => path.startsWith(`${module}/`)) ?? "";

const stageOf = (path: string): string | undefined => Object.keys(stages).find((stage) => path.startsWith(stage));

/** What is wrong with an import from one stage of a run into another, or null. */
function problemBetweenStages(path: string, target: string): string | null {
  const stage = stageOf(path);
  const targetStage = stageOf(target);
  if (stage === undefined || targetStage === undefined || stage === targetStage) return null;

  const isAllowed = stages[stage]?.includes(targetStage) === true;
  return isAllowed ? null : `${stage} may not import ${targetStage}, not even types`;
}

/** The names of the extensions that each extension may import. */
type Needs = ReadonlyMap<string, readonly string[]>;

/** A module is entered through its index.ts. A backend has an entry of its own, which loads the rest only for a run. */
function problemOfEntrance(target: string): string | null {
  const module = moduleOf(target);
  const isEntrance = target === `${module}/index.js` || target === `${module}/backend.js`;
  return isEntrance ? null : `${module}'s inside ("${target}"): import ${module}/index.js`;
}

/** What is wrong with an import in a file of the extension `name`, or null. */
function problemOfExtension(name: string, path: string, found: ImportFound, needs: Needs): string | null {
  const target = targetOf(path, found);
  const other = extensionOf(target);
  if (other === name) return null;
  if (other !== undefined)
    return needs.get(name)?.includes(other) ? null : `${name} imports ${other}, so it must list that under "needs"`;

  // The public entry installs all extensions, so one of them may take only its types.
  if (target === "library/extension.js" && found.typeOnly) return null;
  if (modules[moduleOf(target)] === undefined || ["library", "bench"].includes(moduleOf(target)))
    return `an extension may not import "${target}"`;
  return isOfViewer(path) || isOpenToExtensions(target) ? null : problemOfEntrance(target);
}

/** What is wrong with one import of the file at `path` (relative to the root), or null. */
function problemWith(path: string, found: ImportFound, needs: Needs): string | null {
  if (isList(path)) return null;
  const pure = pureFolders.find((folder) => path.startsWith(folder));
  if (!found.specifier.startsWith(".")) {
    return pure === undefined ? null : `${pure} is pure and may import no package, not even "${found.specifier}"`;
  }
  const target = targetOf(path, found);
  if (pure !== undefined && !target.startsWith(pure))
    return `${pure} is pure and may import nothing outside itself ("${target}")`;

  const ownExtension = extensionOf(path);
  if (ownExtension !== undefined) return problemOfExtension(ownExtension, path, found, needs);

  // The benchmarks are not part of the product, and measure extensions too.
  const module = moduleOf(path);
  if (isList(target))
    return isEntry(path) || module === "bench" ? null : "only an entry may import the lists of extensions";
  const extension = extensionOf(target);
  if (extension !== undefined) return module === "bench" ? null : `the base may not import the extension ${extension}`;

  const targetModule = moduleOf(target);
  if (targetModule === module) return problemBetweenStages(path, target);
  if (modules[targetModule] === undefined) return `"${target}" is in no module`;
  const permission = targetModule === sharedModule ? "value" : modules[module]?.may[targetModule];
  if (permission === undefined) return `${module} may not import ${targetModule}`;
  if (permission === "type" && !found.typeOnly) return `${module} may import only types of ${targetModule}`;
  return isOfViewer(path) ? null : problemOfEntrance(target);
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
  needs: Needs = new Map(),
): { readonly files: number; readonly problems: readonly string[] } {
  const topFolders = new Set([...Object.keys(modules), "extensions", "system"]);
  const files = readdirSync(root)
    .filter((name) => topFolders.has(name))
    .flatMap((folder) => sourceFiles(root, folder));
  const problems: string[] = [];
  const edges: Edge[] = [];
  const entrances = new Map<string, string>();
  for (const path of files) {
    const source = readFileSync(join(root, path), "utf8");
    const parsed = parseSync(path, source);
    if (parsed.errors[0] !== undefined) throw new Error(`${path}: ${parsed.errors[0].message}`);
    for (const found of importsOf(parsed, source)) {
      const place = `${path}:${found.line}`;
      const problem = problemWith(path, found, needs);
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
    if (isOfViewer(edge.from) || extensionOf(edge.from) !== undefined) return [];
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
  const { files, problems } = checkTree(process.argv[2] ?? ".", await shippedNames(), await declaredNeeds());
  for (const problem of problems) console.error(problem);
  console.log(`import rules: ${files} files, ${problems.length} violations`);
  process.exitCode = files === 0 ? 2 : problems.length > 0 ? 1 : 0;
}
