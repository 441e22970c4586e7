// Node.js runs an ES module in another realm only with a flag. So this turns the module into a generator:
// its first step hands over the exports, and its second runs the code. Imports are getters in a `with`,
// so they stay live. Spaces take the place of `import` and `export`, so all code keeps its position.
import type { AnyNode, ExportDefaultDeclaration, ExportNamedDeclaration, Identifier, Literal } from "acorn";
import { messageOf } from "../../../common/index.js";
import { acorn } from "./tools.js";

/** Stands for `import` in `import()` and `import.meta`, and is as long. */
export const hook = "$mport";

/** The export `name` of the module `from`, under another name. Null means its whole namespace. */
export interface Binding {
  readonly as: string;
  readonly from: string;
  readonly name: string | null;
}

export interface ModuleSource {
  readonly format: "module";
  readonly body: string;
  /** How many characters stand before the code in its first line. */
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

function hasAwait(node: AnyNode): boolean {
  if (node.type === "AwaitExpression" || (node.type === "ForOfStatement" && node.await)) return true;
  if (node.type === "VariableDeclaration" && node.kind === "await using") return true;
  return !node.type.includes("Function") && childrenOf(node).some(hasAwait);
}

function declaredBy(node: AnyNode): string[] {
  if (node.type === "Identifier") return [node.name];
  if (node.type === "Property") return declaredBy(node.value);
  if (node.type === "AssignmentPattern") return declaredBy(node.left);
  return "id" in node && node.id ? declaredBy(node.id) : childrenOf(node).flatMap(declaredBy);
}

class Rewriting {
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

  hookImports(node: AnyNode): void {
    if (node.type === "ImportExpression" || (node.type === "MetaProperty" && node.meta.name === "import"))
      this.#replace(node.start, node.start + hook.length, hook);
    for (const child of childrenOf(node)) this.hookImports(child);
  }

  statement(node: AnyNode): void {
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
    for (const one of node.type === "ImportDeclaration" ? node.specifiers : []) {
      const name = one.type === "ImportSpecifier" ? nameOf(one.imported) : "default";
      this.imports.push({ as: one.local.name, from, name: one.type === "ImportNamespaceSpecifier" ? null : name });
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
    if (isDeclaration) this.#characters[end - 1] += ";";
  }

  /** The semicolon keeps the statements before and after apart. */
  #replace(start: number, end: number, text = ";"): void {
    for (let at = start; at < end; at += 1)
      this.#characters[at] = text[at - start] ?? (this.code[at] === "\n" ? "\n" : " ");
  }
}

/** CommonJS may have `import()`. */
export function rewriteScript(code: string): string {
  if (!/\bimport\s*\(/.test(code)) return code;
  const rewriting = new Rewriting(code);
  rewriting.hookImports(acorn().parse(code, { ecmaVersion: "latest", sourceType: "commonjs" }));
  return rewriting.text;
}

function parseModule(code: string, file: string) {
  try {
    return acorn().parse(code, { ecmaVersion: "latest", sourceType: "module" });
  } catch (error) {
    throw new SyntaxError(`${file}: ${messageOf(error)}`, { cause: error });
  }
}

/** Node.js 20 still takes `assert` in the place of `with`. */
const oldAttribute = /(?<=\.json["']\s*)assert(?=\s*\{)/g;

export function rewriteModule(code: string, file: string): ModuleSource {
  const tree = parseModule(code.replaceAll(oldAttribute, "with  "), file);
  const rewriting = new Rewriting(code);
  rewriting.hookImports(tree);
  for (const node of tree.body) rewriting.statement(node);
  const { requests, imports, reexports, stars, variables, text } = rewriting;
  const getters = [...variables].map(([name, variable]) => `[${JSON.stringify(name)}, () => ${variable}]`);
  const scope = imports.length > 0 ? `with (${hook}.scope) ` : "";
  const head = `${scope}return ${hasAwait(tree) ? "async " : ""}function* () {`;
  const prefix = `${head} "use strict"; yield ${hook}.export([${getters.join(", ")}]);`;
  const body = `${prefix}${text}\n}`;
  return { format: "module", body, prefixLength: prefix.length, requests, imports, reexports, stars };
}
