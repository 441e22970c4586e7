// Lists the imports of a source file.
import { dirname, join, sep } from "node:path";
import { Visitor, type ParseResult } from "oxc-parser";

export interface ImportFound {
  readonly specifier: string;
  readonly typeOnly: boolean;
  readonly line: number;
}

export function lineAt(source: string, offset: number): number {
  return source.slice(0, offset).split("\n").length;
}

/** Every static import, re-export, literal dynamic import and `import("…")` type of a source file. */
export function importsOf(parsed: ParseResult, source: string): readonly ImportFound[] {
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

  // The parser's list of a module's imports lacks those that stand inside a type.
  const importTypes = new Visitor({
    TSImportType(node) {
      found.push({ specifier: node.source.value, typeOnly: true, line: lineAt(source, node.start) });
    },
  });
  if (source.includes("import(")) importTypes.visit(parsed.program);
  return found;
}

/** The file that a relative import names, from the root of the repository. */
export const targetOf = (path: string, { specifier }: ImportFound): string =>
  join(dirname(path), specifier).split(sep).join("/");
