// Checks that no term is defined twice. Two definitions drift apart, or give one word two meanings.
//
// A comment defines a term by putting it between asterisks. The glossary does so too, and also by its headings. The
// check sees only these marks, so it cannot find a second explanation that has none.
//   npx tsx tools/check-terms.ts [--list] [ROOT]
// Exits with 1 and one line for each such term, or with 2 if it found no definitions in comments.
import { readdirSync, readFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { parseArgs } from "node:util";
import { parseSync } from "oxc-parser";

export interface Definition {
  /** The term, in lower case and with single spaces. */
  readonly term: string;
  /** The file and the line, as in `history/sink.ts:1`. */
  readonly place: string;
}

const glossaryPath = "docs/glossary.md";

/** Matches the folders without sources of Minos: hidden ones, packages, the build, and the results folder. */
const foreignFolders = /(^|\/)(\.[^/]+|node_modules|dist)$|^results$/;

/** Matches words between asterisks. A product such as `a*b*c` and bold text do not match. */
const markedTerm = /(?<=[\s("])\*([a-z][a-z'-]*(?:\s+[a-z'-]+)*)\*(?![\w*/])/gi;

/** Replaces a text by spaces, and keeps its line breaks, so that the rest of a file stays on its lines. */
const blanked = (text: string): string => text.replaceAll(/[^\n]/g, " ");

function definitionsIn(path: string, prose: string): readonly Definition[] {
  const withoutCode = prose.replaceAll(/`[^`\n]*`/g, blanked);

  return [...withoutCode.matchAll(markedTerm)].map(({ 1: term = "", index }) => ({
    term: term.toLowerCase().replaceAll(/\s+/g, " "),
    place: `${path}:${withoutCode.slice(0, index).split("\n").length}`,
  }));
}

/** The terms that the comments of a TypeScript file define. A term may go on in the next line. */
export function definitionsInSource(path: string, source: string): readonly Definition[] {
  // Most files define nothing, and need not be parsed.
  if (!/\*[a-z]/i.test(source)) return [];

  let prose = "";
  let offset = 0;
  for (const { start, end, value } of parseSync(path, source).comments) {
    const withoutMargin = value.replaceAll(/^ *\*(?=\s)/gm, " ");
    prose += blanked(source.slice(offset, start)) + withoutMargin;
    offset = end;
  }
  return definitionsIn(path, prose);
}

/** The terms that the glossary defines. */
export const definitionsInGlossary = (page: string): readonly Definition[] =>
  definitionsIn(glossaryPath, page.replaceAll(/^### (.+)$/gm, " *$1*"));

/** Gives a term and its regular plural the same spelling, which need not be a word. */
const stemOf = (term: string): string =>
  term
    .replace(/ies$/, "y")
    .replace(/(?<=ch|sh|ss|x)es?$/, "")
    .replace(/(?<!s)s$/, "");

const byTerm = (definitions: readonly Definition[]) => Map.groupBy(definitions, ({ term }) => stemOf(term));

/** One line for each term that has several definitions. */
export function repeatedTerms(definitions: readonly Definition[]): readonly string[] {
  const repeated = [...byTerm(definitions).values()].filter((alike) => alike.length > 1);

  return repeated.map((alike) => {
    const places = alike.map(({ place }) => place).join(", ");
    return `"${alike[0]?.term}" is defined in ${places}: keep one definition, or give each meaning its own word`;
  });
}

function sourceFiles(root: string, folder = ""): readonly string[] {
  return readdirSync(join(root, folder), { withFileTypes: true }).flatMap((entry) => {
    const path = join(folder, entry.name);
    if (entry.isDirectory()) return foreignFolders.test(path) ? [] : sourceFiles(root, path);
    return /\.tsx?$/.test(path) ? [path] : [];
  });
}

function main(): number {
  const { values, positionals } = parseArgs({ options: { list: { type: "boolean" } }, allowPositionals: true });
  const [root = "."] = positionals;
  const read = (path: string): string => readFileSync(join(root, path), "utf8");

  const inComments = sourceFiles(root).flatMap((path) => definitionsInSource(path, read(path)));
  const inGlossary = definitionsInGlossary(read(glossaryPath));
  const definitions = [...inGlossary, ...inComments].toSorted((left, right) => left.term.localeCompare(right.term));
  if (values.list === true) for (const { term, place } of definitions) console.log(`${term}: ${place}`);

  const problems = repeatedTerms(definitions);
  for (const problem of problems) console.error(problem);
  console.log(
    `terms: ${inComments.length} definitions of ${byTerm(inComments).size} terms in comments, ` +
      `${inGlossary.length} in the glossary, ${problems.length} defined more than once`,
  );

  if (inComments.length === 0) return 2;
  return problems.length > 0 ? 1 : 0;
}

if (resolve(process.argv[1] ?? "") === import.meta.filename) process.exitCode = main();
