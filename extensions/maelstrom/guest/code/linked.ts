// Modules as an `import` sees them. As in the language's specification, loading has two phases. Linking connects each
// imported name with the export behind it, without running any code. Evaluation then runs each module once, after the
// modules that it needs. es-module.ts explains how the code of an ES module is rewritten for this.
import { types } from "node:util";
import type { Binding, ModuleSource } from "./es-module.js";

export abstract class LinkedModule {
  #namespace: object | undefined;

  /**
   * Runs the module once. Returns a promise only while the module, or one that it needs, waits at a top-level `await`.
   */
  abstract evaluate(): Promise<unknown> | undefined;
  /** The names of all exports. `seen` has the modules that were already asked, and so ends a cycle of `export *`. */
  abstract names(seen: Set<LinkedModule>): string[];
  /** The current value of an export. */
  abstract get(name: string): unknown;

  /** The object that `import * as` gives. */
  get namespace(): object {
    if (this.#namespace !== undefined) return this.#namespace;

    const namespace = Object.create(null, { [Symbol.toStringTag]: { value: "Module" } }) as object;
    for (const name of new Set(this.names(new Set()).sort()))
      Object.defineProperty(namespace, name, { enumerable: true, get: () => this.get(name) });
    this.#namespace = namespace;
    return namespace;
  }
}

/** A module that `require` loads: CommonJS, JSON or a module of Node.js. */
export class RequiredModule extends LinkedModule {
  #exports: Record<string, unknown> | undefined;

  constructor(
    private readonly require: () => unknown,
    /** Whether the file is TypeScript, which may have been an ES module before it was translated to CommonJS. */
    private readonly isTranslated: boolean,
  ) {
    super();
  }

  get #loaded(): Record<string, unknown> {
    this.#exports ??= this.require() as Record<string, unknown>;
    return this.#exports;
  }

  evaluate(): undefined {
    // oxlint-disable-next-line typescript/no-meaningless-void-operator -- the getter does the work
    void this.#loaded;
  }

  names(): string[] {
    const names = ["default"];
    for (const name in this.#loaded) names.push(name);
    return names;
  }

  get(name: string): unknown {
    const exports = this.#loaded;
    if (name !== "default") return exports[name];

    const wasEsModule = this.isTranslated && exports["__esModule"] === true;
    return wasEsModule ? exports[name] : exports;
  }
}

/** The generator that a rewritten module returns. */
type Steps = Generator | AsyncGenerator;

export class EsModule extends LinkedModule {
  /** By the name of each export. */
  readonly #getters = new Map<string, () => unknown>();
  /** The modules that must run before this one. */
  #needed: readonly LinkedModule[] = [];
  /** The modules of `export * from`. */
  #stars: readonly LinkedModule[] = [];
  /** Set from the linking until the evaluation begins. */
  #steps: Steps | undefined;
  /** Set while the evaluation waits at an `await`. */
  #waiting: Promise<unknown> | undefined;
  /** What the evaluation threw. Each later import throws it again. */
  #failure: { readonly error: unknown } | undefined;

  /**
   * Connects this module's imports and exports. `find` returns the module for a name in an import. `start` calls the
   * rewritten module's function, in which `members` become the members of `$mport`, and returns its generator.
   */
  link(source: ModuleSource, find: (name: string) => LinkedModule, start: (members: object) => Steps): void {
    this.#needed = source.requests.map(find);
    this.#stars = source.stars.map(find);

    const getterOf = ({ from, name }: Binding): (() => unknown) => {
      const module = find(from);
      return name === null ? () => module.namespace : () => module.get(name);
    };

    const scope = Object.create(null) as object;
    for (const binding of source.imports) Object.defineProperty(scope, binding.as, { get: getterOf(binding) });
    for (const binding of source.reexports) this.#getters.set(binding.as, getterOf(binding));

    const addExports = (getters: [string, () => unknown][]): void =>
      getters.forEach(([name, get]) => this.#getters.set(name, get));
    this.#steps = start({ scope, export: addExports });
    // The generator's first step only hands over the module's exports, and runs none of the module's own code.
    void this.#steps.next();
  }

  evaluate(): Promise<unknown> | undefined {
    if (this.#failure !== undefined) throw this.#failure.error;
    const steps = this.#steps;
    if (steps === undefined) return this.#waiting;
    this.#steps = undefined;

    try {
      const waits = this.#needed.map((module) => module.evaluate()).filter((wait) => wait !== undefined);
      const result: unknown = waits.length === 0 ? steps.next() : Promise.all(waits).then((): unknown => steps.next());
      if (types.isPromise(result)) {
        this.#waiting = result.then(() => {
          this.#waiting = undefined;
        });
      }
      return this.#waiting;
    } catch (error) {
      this.#failure = { error };
      throw error;
    }
  }

  names(seen: Set<LinkedModule>): string[] {
    if (seen.has(this)) return [];
    seen.add(this);
    const starred = this.#stars.flatMap((module) => module.names(seen));
    return [...this.#getters.keys(), ...starred.filter((name) => name !== "default")];
  }

  get(name: string): unknown {
    if (!this.#getters.has(name)) {
      const owner = this.#stars.find((module) => module.names(new Set([this])).includes(name));
      if (owner !== undefined) this.#getters.set(name, () => owner.get(name));
    }
    return this.#getters.get(name)?.();
  }
}
