// The text of docs/api.md, from the docstrings of what the package exports.
import { readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { parseSync, type Comment, type Declaration, type ParamPattern, type Program, type Span } from "oxc-parser";
import { table } from "./table.js";

interface Source {
  readonly path: string;
  readonly text: string;
  readonly program: Program;
  readonly comments: readonly Comment[];
}

interface Declared {
  readonly source: Source;
  readonly statement: Span;
  readonly node: Declaration;
}

const sources = new Map<string, Source>();

const sourceOf = (path: string): Source =>
  sources.getOrInsertComputed(path, () => {
    const text = readFileSync(path, "utf8");
    const { program, comments } = parseSync(path, text);
    return { path, text, program, comments };
  });

const textOf = ({ text }: Source, { start, end }: Span): string => text.slice(start, end);

/** Follows an export to its declaration. Of overloads, it takes the first. */
function findExport(path: string, name: string): Declared | undefined {
  const source = sourceOf(path);
  const behind = (specifier: string): string => join(dirname(path), specifier.replace(/\.js$/, ".ts"));
  for (const statement of source.program.body) {
    if (statement.type !== "ExportNamedDeclaration") continue;
    const { declaration: node, specifiers, source: from } = statement;
    const id = node?.type === "VariableDeclaration" ? node.declarations[0]?.id : node?.id;
    if (node !== null && id?.type === "Identifier" && id.name === name) return { source, statement, node };
    const local = specifiers.find(({ exported }) => textOf(source, exported) === name)?.local;
    if (local !== undefined && from !== null) return findExport(behind(from.value), textOf(source, local));
  }
  return source.program.body.flatMap((one) =>
    one.type === "ExportAllDeclaration" && one.exported === null
      ? (findExport(behind(one.source.value), name) ?? [])
      : [],
  )[0];
}

/** Whether the file exports a value, a type or a namespace under this name. */
export function isExportedBy(path: string, name: string): boolean {
  const source = sourceOf(path);
  const isListed = source.program.body.some((statement) => {
    if (statement.type === "ExportNamedDeclaration")
      return statement.specifiers.some(({ exported }) => textOf(source, exported) === name);
    return (
      statement.type === "ExportAllDeclaration" && statement.exported && textOf(source, statement.exported) === name
    );
  });
  return isListed || findExport(path, name) !== undefined;
}

function declarationOf(entry: string, name: string): Declared {
  const found = findExport(entry, name);
  if (found === undefined) throw new Error(`${entry} does not export ${name}`);
  return found;
}

/** The docstring before a node, as it is written. Throws if there is none. */
function rawDocstringOf({ path, text, comments }: Source, { start }: Span, name: string): string {
  const comment = comments.findLast(({ end }) => end <= start);
  if (comment?.value.startsWith("*") !== true || text.slice(comment.end, start).trim() !== "")
    throw new Error(`${path}: ${name} is in docs/api.md, so it needs a docstring`);
  return comment.value;
}

/** The whole docstring at the declaration of what an entry exports under this name. */
export function docstringOfExport(entry: string, name: string): string {
  const { source, statement } = declarationOf(entry, name);
  return rawDocstringOf(source, statement, name);
}

/** A docstring as Markdown: without its asterisks, and with links to the pages that it names. */
function toMarkdown(docstring: string): string {
  return docstring
    .replaceAll(/^ *\* ?/gm, "")
    .replace(/^@example$/m, "")
    .replaceAll(/\n{3,}/g, "\n\n")
    .replaceAll(/docs\/([\w-]+\.md)(#[\w-]+)?/g, "[$1]($1$2)")
    .trim();
}

/** A docstring as Markdown on one line, for the cell of a table. */
const toCell = (docstring: string): string => toMarkdown(docstring).replaceAll(/\s*\n\s*/g, " ");

/** As in `run(test, options?)`; only the name if it is no function. */
function callOf({ node }: Declared, name: string): string {
  const value = node.type === "VariableDeclaration" ? node.declarations[0]?.init : node;
  if (value === null || value === undefined || !("params" in value)) return name;
  return `${name}(${parametersOf(value.params)})`;
}

function parametersOf(params: readonly ParamPattern[]): string {
  const parameters = params.map((declared) => {
    const target =
      declared.type === "RestElement"
        ? declared.argument
        : declared.type === "AssignmentPattern"
          ? declared.left
          : declared;
    const parameter = target.type === "Identifier" ? target.name : "options";
    if (declared.type === "RestElement") return `...${parameter}`;
    return declared.type === "AssignmentPattern" || ("optional" in declared && declared.optional)
      ? `${parameter}?`
      : parameter;
  });
  return parameters.join(", ");
}

function valuesIn(entry: string): readonly string[] {
  const source = sourceOf(entry);
  return source.program.body.flatMap((one) => {
    if (one.type === "ExportAllDeclaration")
      return valuesIn(join(dirname(entry), one.source.value.replace(/\.js$/, ".ts")));
    if (one.type !== "ExportNamedDeclaration" || one.exportKind === "type") return [];
    return one.specifiers.flatMap(({ exportKind, exported }) =>
      exportKind === "type" ? [] : textOf(source, exported),
    );
  });
}

/** A section for each value that an entry exports, with its docstring and its example. */
function valueSections(entry: string): string {
  const names = valuesIn(entry).toSorted((a, b) => a.localeCompare(b, "en"));
  const sections = names.map((name) => {
    const call = callOf(declarationOf(entry, name), name);
    return `### \`${call}\`\n\n${toMarkdown(docstringOfExport(entry, name))}`;
  });
  return sections.join("\n\n");
}

function fieldSection(entry: string, name: string): string {
  const { source, statement, node } = declarationOf(entry, name);
  const isPlainInterface = node.type === "TSInterfaceDeclaration" && node.extends.length === 0;
  if (!isPlainInterface && node.type !== "ClassDeclaration")
    throw new Error(`${source.path}: ${name} must be a class, or an interface that extends none`);

  const rows = node.body.body.flatMap((member) => {
    if (!("key" in member) || member.key.type !== "Identifier" || member.key.name === "constructor") return [];
    const field = member.key.name;
    const parameters =
      member.type === "MethodDefinition" ? member.value.params : "params" in member ? member.params : null;
    const shown =
      parameters === null ? `${field}${member.optional ? "?" : ""}` : `${field}(${parametersOf(parameters)})`;
    return [[`\`${shown}\``, toCell(rawDocstringOf(source, member, `${name}.${field}`))]];
  });
  return `### ${name}\n\n${toMarkdown(rawDocstringOf(source, statement, name))}\n\n${table(["field", "meaning"], rows)}`;
}

export function apiDocument(): string {
  const main = "library/index.ts";
  const checker = "library/checker.ts";
  const vitest = "library/vitest/index.ts";
  return `# The library

This page lists all that the package exports, each function with an example. If you are new to the library, begin with
[Write a test in code](library.md), which explains this script:

\`\`\`sh
node examples/library/first-test.mjs
\`\`\`

| import from | to |
| --- | --- |
| \`minos-suite\` | run a test, and define your own workloads, faults and systems |
| \`minos-checker\` | judge a recorded history, without a cluster |
| \`minos-suite/extension\` | add a check, a workload or a panel of your own, as [an extension](../CONTRIBUTING.md#write-an-extension). This entry follows the inside of Minos, so any release may change it |
| \`minos-suite/vitest\` | write fault tests in vitest |

A \`?\` marks an argument or a field that is optional. Your editor shows the types.

## minos-suite

${valueSections(main)}

## The arguments and the result of \`run\`

${["Test", "Load", "RunOptions", "Run"].map((name) => fieldSection(main, name)).join("\n\n")}

## minos-checker

These functions judge recorded histories. [Check histories](checker.md#in-code) is the guide.
The suite exports them too, as \`minos-suite/checker\`. Importing \`minos-checker/vitest\` adds the matchers
[\`toBeLinearizable\` and \`toSatisfy\`](library.md#in-vitest).

${valueSections(checker)}

${fieldSection(checker, "CheckOptions")}

## minos-suite/vitest

Importing this entry also adds the matchers [\`toBeValid\`, \`toBeLinearizable\` and \`toSatisfy\`](library.md#in-vitest).

${valueSections(vitest)}

${["ClusterTestOptions", "ClusterFixture", "TestClient"].map((name) => fieldSection(vitest, name)).join("\n\n")}

This page is made from docstrings by \`tools/generated-docs.ts\`.
`;
}
