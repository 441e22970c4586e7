// Rewrites an ES module into the body of a plain function. A simulated program runs in a realm (a global object) of its
// own, and Node.js can run an ES module there only with an experimental flag. The function returns a generator, whose
// first step hands over the exports, and whose second step runs the module's code:
//
//   import { a } from "./a.js";        with ($mport.scope) return function* () { yield $mport.export([["b", () => b]]); ;
//   export const b = a + 1;            ;      const b = a + 1;
//                                      }
//
// Imported names are getters on `scope`, so they stay live bindings. Spaces take the place of the keywords `import` and
// `export`, so all other code keeps its line and column. linked.ts connects and runs the rewritten modules.
import type { AnyNode, ExportDefaultDeclaration, ExportNamedDeclaration, Identifier, Literal } from "acorn";
import { messageOf } from "../../../../common/index.js";
import { acorn } from "./tools.js";

/**
 * The name of the "hook": the parameter through which a rewritten module reaches Minos. It replaces the word `import`
 * in `import()` and `import.meta`, and has the same length, so that all other code keeps its column.
 */
export const hook = "$mport";

/** One name that a module imports, or exports again. */
export interface Binding {
  /** The name in this module. */
  readonly as: string;
  /** The module that it comes from. */
  readonly from: string;
  /** The name of the export there, or null for that module's whole namespace. */
  readonly name: string | null;
}

export interface ModuleSource {
  readonly format: "module";
  /** The rewritten code. */
  readonly body: string;
  /** How many characters the rewriting has put before the code in its first line. */
  readonly prefixLength: number;
  /** The modules that must run first, in order. */
  readonly requests: readonly string[];
  readonly imports: readonly Binding[];
  readonly reexports: readonly Binding[];
  /** The modules of `export * from`. */
  readonly stars: readonly string[];
}

const isNode = (value: unknown): value is AnyNode => typeof value === "object" && value !== null && "type" in value;
const childrenOf = (node: AnyNode): AnyNode[] => Object.values(node).flat().filter(isNode);
const nameOf = (node: Identifier | Literal): string => (node.type === "Identifier" ? node.name : String(node.value));

/** Whether the code has an `await` outside of any function. */
function hasAwait(node: AnyNode): boolean {
  if (node.type === "AwaitExpression" || (node.type === "ForOfStatement" && node.await)) return true;
  if (node.type === "VariableDeclaration" && node.kind === "await using") return true;
  return !node.type.includes("Function") && childrenOf(node).some(hasAwait);
}

/** The names of the variables that a declaration or a destructuring pattern introduces. */
function declaredBy(node: AnyNode): string[] {
  if (node.type === "Identifier") return [node.name];
  if (node.type === "Property") return declaredBy(node.value);
  if (node.type === "AssignmentPattern") return declaredBy(node.left);
  return "id" in node && node.id ? declaredBy(node.id) : childrenOf(node).flatMap(declaredBy);
}

/** Blanks out the imports and exports of one file, and collects what they said. */
class Rewriter {
  readonly requests: string[] = [];
  readonly imports: Binding[] = [];
  readonly reexports: Binding[] = [];
  readonly stars: string[] = [];
  /** The variable behind each export. */
  readonly variables = new Map<string, string>();
  readonly #characters: string[];

  constructor(private readonly code: string) {
    this.#characters = code.split("");
  }

  get text(): string {
    return this.#characters.join("");
  }

  /** Replaces `import()` and `import.meta` with the hook, anywhere below this node. */
  hookImports(node: AnyNode): void {
    if (node.type === "ImportExpression" || (node.type === "MetaProperty" && node.meta.name === "import"))
      this.#replace(node.start, node.start + hook.length, hook);
    for (const child of childrenOf(node)) this.hookImports(child);
  }

  rewriteStatement(node: AnyNode): void {
    const from = "source" in node && node.source?.type === "Literal" ? nameOf(node.source) : null;
    if (from !== null) this.requests.push(from);

    if (node.type === "ExportDefaultDeclaration") return this.#exportDefault(node);
    if (node.type === "ExportNamedDeclaration") return this.#exportNamed(node, from);
    if (from === null) return;

    this.#replace(node.start, node.end);
    if (node.type === "ExportAllDeclaration") {
      if (node.exported) this.reexports.push({ as: nameOf(node.exported), from, name: null });
      else this.stars.push(from);
    }
    if (node.type !== "ImportDeclaration") return;

    for (const specifier of node.specifiers) {
      const importedName = specifier.type === "ImportSpecifier" ? nameOf(specifier.imported) : "default";
      const name = specifier.type === "ImportNamespaceSpecifier" ? null : importedName;
      this.imports.push({ as: specifier.local.name, from, name });
    }
  }

  #exportNamed({ start, end, declaration, specifiers }: ExportNamedDeclaration, from: string | null): void {
    this.#replace(start, declaration?.start ?? end);
    for (const name of declaration ? declaredBy(declaration) : []) this.variables.set(name, name);
    for (const { local, exported } of specifiers) {
      if (from === null) this.variables.set(nameOf(exported), nameOf(local));
      else this.reexports.push({ as: nameOf(exported), from, name: nameOf(local) });
    }
  }

  #exportDefault({ start, end, declaration }: ExportDefaultDeclaration): void {
    const isDeclaration = declaration.type === "FunctionDeclaration" || declaration.type === "ClassDeclaration";
    const name = isDeclaration ? declaration.id?.name : undefined;
    this.variables.set("default", name ?? "$default");

    if (name !== undefined) return this.#replace(start, declaration.start);
    this.#replace(start, this.code.indexOf("default", start) + "default".length, "let $default =");
    // An anonymous function or class has become the value of a `let` statement, which needs a semicolon.
    if (isDeclaration) this.#characters[end - 1] += ";";
  }

  /**
   * Overwrites a range with `text` and fills the rest with spaces, but keeps its line breaks. The default, a semicolon,
   * keeps the statements before and after the range apart.
   */
  #replace(start: number, end: number, text = ";"): void {
    for (let index = start; index < end; index += 1) {
      const blank = this.code[index] === "\n" ? "\n" : " ";
      this.#characters[index] = text[index - start] ?? blank;
    }
  }
}

/** Rewrites a CommonJS module, in which only `import()` needs the hook. */
export function rewriteScript(code: string): string {
  if (!/\bimport\s*\(/.test(code)) return code;
  const rewriter = new Rewriter(code);
  rewriter.hookImports(acorn().parse(code, { ecmaVersion: "latest", sourceType: "commonjs" }));
  return rewriter.text;
}

function parseModule(code: string, file: string) {
  try {
    return acorn().parse(code, { ecmaVersion: "latest", sourceType: "module" });
  } catch (error) {
    throw new SyntaxError(`${file}: ${messageOf(error)}`, { cause: error });
  }
}

export function rewriteModule(code: string, file: string): ModuleSource {
  const tree = parseModule(code, file);
  const rewriter = new Rewriter(code);
  rewriter.hookImports(tree);
  for (const node of tree.body) rewriter.rewriteStatement(node);

  const { requests, imports, reexports, stars, variables, text } = rewriter;

  const getters = [...variables].map(([name, variable]) => `[${JSON.stringify(name)}, () => ${variable}]`);
  const scope = imports.length > 0 ? `with (${hook}.scope) ` : "";
  const keyword = hasAwait(tree) ? "async function*" : "function*";
  const head = `${scope}return ${keyword} () {`;
  const prefix = `${head} "use strict"; yield ${hook}.export([${getters.join(", ")}]);`;
  const body = `${prefix}${text}\n}`;
  return { format: "module", body, prefixLength: prefix.length, requests, imports, reexports, stars };
}
