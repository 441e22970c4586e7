// Separates errors of a user's module from errors of Minos. All code of a module, including
// promises and timers, runs in its async context. Its uncaught errors end the run without a
// verdict. Errors of Minos are crashes.
import { AsyncLocalStorage } from "node:async_hooks";
import { basename, dirname, relative } from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";
import { packageInfo } from "../common/index.js";
import { type Client, type ClientHooks, type System } from "../cluster/index.js";
import { defineWorkload, type Workload, type WorkloadDefinition, type WorkloadRun } from "../workloads/index.js";

/** A user's module failed. The run that it belongs to is unknown: exit code 2. */
export class ModuleError extends Error {
  constructor(
    /** The module's path. */
    readonly module: string,
    thrown: unknown,
  ) {
    super(`${basename(module)} failed: ${textOf(thrown)}${placeOf(module, thrown)}`, { cause: thrown });
    this.name = "ModuleError";
  }
}

const acting = new AsyncLocalStorage<string | null>();
const loaded = new Set<string>();

/** Runs `work` in the module's async context. */
export function actAs<T>(module: string | null, work: () => T): T {
  if (module !== null) loaded.add(module);
  return acting.run(module, work);
}

/** Whether Minos has loaded a user's module from this path. */
export const isLoadedModule = (path: string): boolean => loaded.has(path);

/** Attributes an uncaught error to a module; null: to Minos. Call it where the error arrives. */
export function moduleErrorOf(thrown: unknown): ModuleError | null {
  if (thrown instanceof ModuleError) return thrown;
  const module = acting.getStore() ?? moduleInStackOf(thrown);
  return module === null ? null : new ModuleError(module, thrown);
}

type Listener = (error: ModuleError) => void;
const listeners = new Set<Listener>();

/** Subscribes to uncaught errors of modules. Returns a function that unsubscribes. */
export function onModuleError(listener: Listener): () => void {
  listeners.add(listener);
  return () => void listeners.delete(listener);
}

/** Reports the error to the current runs. Returns false if there is none. */
export function reportModuleError(error: ModuleError): boolean {
  for (const listener of listeners) listener(error);
  return listeners.size > 0;
}

/** Wraps a module's system. Rejections of clients and `status` pass through to the run. */
export function systemOf(module: string, system: System): System {
  const adminActions = Object.entries(system.adminActions ?? {}).map(
    ([name, action]) => [name, replaceCalls(action, (_, call) => named(module, call))] as const,
  );
  const wrapped = replaceCalls(system, (name, call) => {
    if (name === "connect")
      return async (...given) => clientOf(module, (await actAs(module, () => call(...given))) as Client);
    return mustNotThrow.has(name) ? blamed(module, call) : named(module, call);
  });
  return adminActions.length === 0 ? wrapped : { ...wrapped, adminActions: Object.fromEntries(adminActions) };
}

const mustNotThrow: ReadonlySet<string> = new Set(["refuses", "launch", "setUp", "groupOfKey"]);

function clientOf(module: string, client: Client): Client {
  return replaceCalls(client, (name, call) => {
    if (name !== "invoke") return named(module, call);
    // The hooks are code of Minos.
    const asMinos = (hooks: ClientHooks): ClientHooks => ({
      called: () => actAs(null, () => hooks.called()),
      returned: () => actAs(null, () => hooks.returned()),
      repeated: (what) => actAs(null, () => hooks.repeated?.(what)),
    });
    return (invocation, hooks) => actAs(module, () => call(invocation, asMinos(hooks as ClientHooks)));
  });
}

/** Wraps a module's workload, or its definition of one. The judge handles errors of its checker. */
export function workloadOf(module: string, given: Workload | WorkloadDefinition): Workload {
  const workload = "create" in given ? given : defineWorkload(given);
  const create = (...settings: Parameters<Workload["create"]>): WorkloadRun => {
    const run = blamed(module, () => workload.create(...settings))() as WorkloadRun;
    // The run's `keys` may be a getter, so it is not copied.
    return Object.assign(Object.create(run) as WorkloadRun, {
      load: replaceCalls(run.load, (_, call) => blamed(module, call)),
    });
  };
  return { ...workload, create };
}

type Call = (...given: readonly unknown[]) => unknown;

const named =
  (module: string | null, call: Call): Call =>
  (...given) =>
    actAs(module, () => call(...given));

/** Wraps a call to report its errors at once, because the caller may wrap or swallow them. */
const blamed =
  (module: string, call: Call): Call =>
  (...given) => {
    const raise = (error: unknown): never => {
      const wrapped = new ModuleError(module, error);
      reportModuleError(wrapped);
      throw wrapped;
    };
    try {
      const result = actAs(module, () => call(...given));
      return result instanceof Promise ? result.catch(raise) : result;
    } catch (error) {
      return raise(error);
    }
  };

/** Copies an object, including inherited methods, and wraps each function. They keep `this`. */
function replaceCalls<T extends object>(from: T, replace: (name: string, call: Call) => Call): T {
  const entries = new Map<string, unknown>();
  for (let level: object | null = from; level && level !== Object.prototype; level = Reflect.getPrototypeOf(level))
    for (const name of Object.getOwnPropertyNames(level)) {
      if (entries.has(name) || name === "constructor") continue;
      const value: unknown = Reflect.get(from, name);
      entries.set(
        name,
        typeof value === "function" ? replace(name, (...given) => Reflect.apply(value, from, given) as unknown) : value,
      );
    }
  return Object.fromEntries(entries) as T;
}

function textOf(thrown: unknown): string {
  if (!(thrown instanceof Error)) return `it threw ${JSON.stringify(thrown) ?? String(thrown)}`;
  // Node.js wraps a rejection with a non-error value in a long message.
  const reason = /The promise rejected with the reason "(.*)"\.$/s.exec(thrown.message)?.[1];
  if (reason !== undefined) return `a promise was rejected with ${reason}`;
  return thrown.message === "" ? thrown.name : thrown.message;
}

/** Whether the module's code threw this, as opposed to failing to load. */
export function wasThrownBy(module: string, thrown: unknown): boolean {
  return !(thrown instanceof Error) || filesOf(thrown).some(({ path }) => isBeside(module, path));
}

/** Reports uncaught errors and `process.exit` calls instead of exiting. Returns the real exit. */
export function catchAll(report: (thrown: unknown) => void): (code: number) => never {
  process.on("uncaughtException", report);
  const exit = process.exit.bind(process);
  process.exit = (code) => {
    const error = new Error(`process.exit(${code ?? ""}) was called`);
    report(error);
    throw error;
  };
  return exit;
}

/** Catches module errors in a thread. Without a current run, the returned function gets them. */
export function keepModuleErrors(): () => ModuleError | null {
  let kept: ModuleError | null = null;
  catchAll((thrown) => {
    const error = moduleErrorOf(thrown);
    if (error === null) throw thrown;
    if (!reportModuleError(error)) kept ??= error;
  });
  return () => {
    const error = kept;
    kept = null;
    return error;
  };
}

/** The files in an error's stack, innermost first, without those of Node.js. */
function filesOf(thrown: unknown): readonly { readonly path: string; readonly line: string }[] {
  const stack = thrown instanceof Error ? (thrown.stack ?? "") : "";
  return [...stack.matchAll(/(?:file:\/\/|[\s(])(\/[^\n():]+):(\d+):\d+/g)].map(([, path = "", line = ""]) => ({
    path,
    line,
  }));
}

/** The error's location in the module, such as ` (client.mts:12)`. */
function placeOf(module: string, thrown: unknown): string {
  const [first] = filesOf(thrown).filter(({ path }) => isBeside(module, path));
  return first === undefined ? "" : ` (${relative(dirname(module), first.path)}:${first.line})`;
}

/** The file and line that threw, if they belong neither to Minos nor to a package. */
export function foreignPlaceOf(thrown: unknown): string | null {
  const [first] = filesOf(thrown);
  if (first === undefined || first.path.includes("/node_modules/")) return null;
  // A stack has the paths of modules as URLs.
  const { root } = packageInfo();
  const isOwn = [root, pathToFileURL(root).pathname].some((folder) => first.path.startsWith(`${folder}/`));
  return isOwn ? null : `${first.path}:${first.line}`;
}

const ownFolder = fileURLToPath(new URL("..", import.meta.url));

function isBeside(module: string, path: string): boolean {
  if (path === module) return true;
  return path.startsWith(`${dirname(module)}/`) && !path.includes("/node_modules/") && !path.startsWith(ownFolder);
}

/** Finds the module in the stack, because an error in a microtask loses its async context. */
function moduleInStackOf(thrown: unknown): string | null {
  const [first] = filesOf(thrown);
  if (first === undefined) return null;
  return [...loaded].find((module) => isBeside(module, first.path)) ?? null;
}
