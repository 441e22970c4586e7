// The module system of a simulated program (a "guest"): `require`, `import` and their caches. Each "incarnation", that
// is, each start of a node, runs all modules anew in its own realm. So no state survives a kill, or is shared between
// nodes. The files are found and translated only once, by `GuestProgram`.
import { isBuiltin } from "node:module";
import { dirname, isAbsolute, resolve as resolvePath } from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";
import { compileFunction } from "node:vm";
import { refuse } from "../incarnation/not-simulated.js";
import type { Realm } from "../incarnation/realm.js";
import { running } from "../incarnation/turn.js";
import { hook } from "./es-module.js";
import { EsModule, RequiredModule, type LinkedModule } from "./linked.js";
import type { GuestProgram } from "./program.js";
import type { Request } from "./resolve.js";
import { isTypeScript, parameters, type Source } from "./source.js";

/** The object that a CommonJS file knows as `module`. */
interface CommonModule {
  readonly id: string;
  readonly filename: string;
  readonly path: string;
  readonly parent: CommonModule | null;
  readonly paths: string[];
  readonly children: CommonModule[];
  require?: unknown;
  exports: unknown;
  loaded: boolean;
}

/**
 * Matches the modules that teach Node.js to run TypeScript or to use source maps. Minos already does both for a guest,
 * so these modules load as empty objects.
 */
const needlessHooks = /^((ts-node|source-map-support|tsconfig-paths)\/register|tsx\/(cjs|esm)$)/;
/** The imports of Deno and Bun, and others that name no file. */
const foreignScheme = /^(https?|npm|jsr|bun|data):/;

const isFileless = (name: string): boolean => isBuiltin(name) || needlessHooks.test(name);

/**
 * Ends the incarnation as "not simulated" if it loads a file that it has written. Modules come from the real disk, so a
 * program that loads its saved state with `require` would seem to have lost it.
 */
function assertNotWritten({ name, from }: Request): void {
  const specifier = name.startsWith("file:") ? fileURLToPath(name) : name;
  if (!specifier.startsWith(".") && !isAbsolute(specifier)) return;

  const path = resolvePath(dirname(from), specifier);
  const written = [path, `${path}.js`, `${path}.json`].find((candidate) => running().files.disk.hasWritten(candidate));
  if (written === undefined) return;

  running().files.disk.filesRead.add(written);
  refuse(`it writes the file ${written}, and then loads that file as a module`);
}

export class Modules {
  /** The cache of `require`, by file. */
  readonly #required: Record<string, CommonModule> = Object.create(null);
  /** The cache of `import`, by file. */
  readonly #linked = new Map<string, LinkedModule>();

  constructor(
    private readonly program: GuestProgram,
    private readonly realm: Realm,
  ) {}

  runMain(): void {
    const { file } = this.program;
    const { process } = running();
    if (this.program.sourceOf(file).format !== "module") return void this.#require(file, null);

    process.isLoading = true;
    void this.#import(file, file)
      .catch((error: unknown) => process.uncaught(error, "unhandledRejection"))
      .then(() => {
        process.isLoading = false;
      });
  }

  /** Creates the function `require` for a file. */
  requireFrom(from: string): unknown {
    const resolve = (name: string): string => this.#resolve({ name, from, by: "require" });
    const require = (name: string): unknown => this.#require(resolve(name), from);
    const cache = this.#required;
    return Object.assign(require, { resolve, cache, main: cache[this.program.file], extensions: {} });
  }

  #resolve(request: Request): string {
    const { name, from, by } = request;
    if (isFileless(name)) return name;
    if (foreignScheme.test(name)) refuse(`it imports ${name}`);
    assertNotWritten(request);

    const file = this.program.resolve(request);
    if (file?.endsWith(".node") === true) refuse(`it loads the native addon ${file}`);
    if (file !== null) return file;

    const error = new this.realm.global.Error(`Cannot find module '${name}' from ${from}`);
    throw Object.assign(error, { code: by === "import" ? "ERR_MODULE_NOT_FOUND" : "MODULE_NOT_FOUND" });
  }

  #require(file: string, from: string | null): unknown {
    if (isFileless(file)) return isBuiltin(file) ? running().builtin(file.replace("node:", "")) : {};
    const known = this.#required[file];
    if (known !== undefined) return known.exports;

    const source = this.program.sourceOf(file);
    const module = this.#newModule(file, from);
    // The module is cached before it runs, so that a cycle of `require` finds its exports so far.
    this.#required[file] = module;
    if (file === this.program.file) Object.assign(running().process.object, { mainModule: module });

    try {
      if (source.format === "json") module.exports = this.realm.global.JSON.parse(source.body);
      else if (source.format === "module") module.exports = this.#requireEsModule(file);
      else this.#runCode(source, module, {});
    } catch (error) {
      delete this.#required[file];
      throw error;
    }
    module.loaded = true;
    return module.exports;
  }

  #newModule(filename: string, from: string | null): CommonModule {
    const id = filename === this.program.file ? "." : filename;
    const parent = from === null ? null : (this.#required[from] ?? null);
    const exports = new this.realm.global.Object();
    return { id, filename, path: dirname(filename), parent, paths: [], children: [], exports, loaded: false };
  }

  /** Follows the rules that Node.js has for `require` of an ES module. */
  #requireEsModule(file: string): unknown {
    const module = this.#link(file);
    if (module.evaluate() !== undefined) refuse(`it requires ${file}, which has an await at its top level`);

    const { namespace } = module;
    if ("module.exports" in namespace) return namespace["module.exports"];
    if (!("default" in namespace)) return namespace;
    return Object.create(null, { __esModule: { value: true }, ...Object.getOwnPropertyDescriptors(namespace) });
  }

  async #import(name: string, from: string): Promise<object> {
    const module = this.#link(this.#resolve({ name, from, by: "import" }));
    // A module with a top-level `await` is an asynchronous generator. Its first step, which `#link` has started, only
    // ends in a later microtask, so wait for that before the second step.
    await Promise.resolve();
    await module.evaluate();
    return module.namespace;
  }

  #link(file: string): LinkedModule {
    const known = this.#linked.get(file);
    if (known !== undefined) return known;

    const source = isFileless(file) ? null : this.program.sourceOf(file);
    if (source?.format !== "module") {
      const required = new RequiredModule(() => this.#require(file, null), isTypeScript(file));
      this.#linked.set(file, required);
      return required;
    }

    const module = new EsModule();
    this.#linked.set(file, module);
    const find = (name: string): LinkedModule => this.#link(this.#resolve({ name, from: file, by: "import" }));
    const start = (members: object): Generator => {
      const createSteps = this.#runCode(source, this.#newModule(file, null), { ...members, meta: this.#metaOf(file) });
      return (createSteps as () => Generator)();
    };
    try {
      module.link(source, find, start);
    } catch (error) {
      this.#linked.delete(file);
      throw error;
    }
    return module;
  }

  /** The object that a file knows as `import.meta`. */
  #metaOf(from: string): object {
    const url = pathToFileURL(from).href;
    const resolve = (name: string): string => {
      if (isBuiltin(name)) return name.replace(/^(node:)?/, "node:");
      const isPath = /^[./]/.test(name);
      const resolved = isPath ? new URL(name, url) : pathToFileURL(this.#resolve({ name, from, by: "import" }));
      return resolved.href;
    };
    return { url, filename: from, dirname: dirname(from), main: from === this.program.file, resolve };
  }

  /**
   * Compiles a file into a function, once for each realm, and calls it. The function's first parameter is the hook
   * `$mport` (es-module.ts), which serves as `import()` and has the given `members`.
   */
  #runCode(source: Source, module: CommonModule, members: object): unknown {
    const { filename, path, exports } = module;
    const { compiled, global } = this.realm;
    const isModule = source.format === "module";
    // tsx and ts-node let a TypeScript file mix ES modules and CommonJS. So such a file also gets the parameters of
    // CommonJS, such as `require` and `module`.
    const names = isModule && !isTypeScript(filename) ? [hook] : parameters;
    const options = { filename, parsingContext: global, columnOffset: isModule ? -source.prefixLength : 0 };

    const run = compiled.get(source) ?? compileFunction(source.body, names, options);
    compiled.set(source, run);

    // This is the program's `import()`. It loads the module in a later task of the program's event loop.
    const importLater = (name: unknown): Promise<unknown> =>
      new global.Promise((resolve) => running().loop.request(0, () => resolve(this.#import(String(name), filename))));
    module.require = this.requireFrom(filename);
    return run.call(exports, Object.assign(importLater, members), exports, module.require, module, filename, path);
  }
}
