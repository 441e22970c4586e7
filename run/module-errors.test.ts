// Uncaught errors are attributed correctly to a module or to Minos.
import { EventEmitter } from "node:events";
import { expect, onTestFinished, test, vi } from "vitest";
import { testOptions } from "../workloads/testing/options.js";
import type { Client, ClientHooks, System } from "../cluster/index.js";
import type { WorkloadDefinition } from "../workloads/index.js";
import {
  actAs,
  keepModuleErrors,
  ModuleError,
  moduleErrorOf,
  onModuleError,
  systemOf,
  workloadOf,
} from "./module-errors.js";

const module = "/somewhere/system.mts";

function errorAt(file: string): Error {
  const error = new Error("boom");
  error.stack = `Error: boom\n    at invoke (file://${file}:12:9)\n    at Timeout._onTimeout (node:internal/timers:581:17)`;
  return error;
}

test.each<readonly [string, (act: () => void) => void]>([
  ["after an await", (act) => void Promise.resolve().then(act)],
  ["in a timer", (act) => void setTimeout(act, 1)],
  ["in an event's handler", (act) => void setImmediate(() => new EventEmitter().on("x", act).emit("x"))],
])("what a module does %s is its own; what Minos does there is not", async (_, later) => {
  // Only Node's own timers carry the context of their caller.
  vi.useRealTimers();
  const report = (): Promise<string | null> =>
    new Promise((resolve) => later(() => resolve(moduleErrorOf(new Error("boom"))?.module ?? null)));
  expect(await Promise.all([actAs(module, report), report()])).toEqual([module, null]);
});

test("without a context the stack decides, and a dependency does not count as the module", () => {
  actAs(module, () => undefined);
  expect(moduleErrorOf(errorAt("/somewhere/client.mts"))?.message).toBe("system.mts failed: boom (client.mts:12)");
  expect(moduleErrorOf(errorAt("/somewhere/node_modules/minos-suite/dist/cli/cli.js"))).toBeNull();
  expect(moduleErrorOf(errorAt("/elsewhere/client.mts"))).toBeNull();
});

test.each([
  ["text", 'it threw "text"'],
  [undefined, "it threw undefined"],
  [new TypeError(""), "TypeError"],
  [new Error('This error … The promise rejected with the reason "null".'), "a promise was rejected with null"],
])("%j gets a readable message", (thrown, message) => {
  expect(new ModuleError(module, thrown).message).toBe(`system.mts failed: ${message}`);
});

const boom = (): never => {
  throw new Error("boom");
};

test("a description's error reaches the run at once; a client's rejection stays an answer", async () => {
  const report = vi.fn();
  onTestFinished(onModuleError(report));
  class Description {
    readonly name = "kept";
    launch = boom;
    groupOfKey(): number {
      return this.name.length;
    }
    connect(): Promise<Partial<Client>> {
      return Promise.resolve({
        invoke: (_, hooks) => {
          hooks.called();
          return Promise.reject(new Error("refused"));
        },
      });
    }
  }
  const system = systemOf(module, new Description() as unknown as System);
  expect([system.name, system.groupOfKey("k", [])]).toEqual(["kept", 4]);
  expect(() => system.launch({} as Parameters<System["launch"]>[0])).toThrow("system.mts failed: boom");
  expect(report).toHaveBeenCalledOnce();
  const client = await system.connect({ host: "", port: 0 }, new AbortController().signal);
  const seen: unknown[] = [];
  const hooks: ClientHooks = { called: () => seen.push(moduleErrorOf(new Error("ours"))), returned: () => undefined };
  const invocation = { function: "get", key: "k", input: null, timeoutMs: 1 };
  await expect(client.invoke(invocation, hooks)).rejects.toThrow(/^refused$/);
  expect(seen).toEqual([null]);
  expect(report).toHaveBeenCalledOnce();
});

test("a thread reports a module's error to the current run, or keeps it once", () => {
  const listeners: ((thrown: unknown) => void)[] = [];
  const on = vi.spyOn(process, "on").mockImplementation((_, listener) => {
    listeners.push(listener as (thrown: unknown) => void);
    return process;
  });
  const { exit } = process;
  const left = keepModuleErrors();
  on.mockRestore();
  process.exit = exit;
  const error = new ModuleError(module, new Error("boom"));
  const [caught] = listeners;
  caught?.(error);
  expect([left(), left()]).toEqual([error, null]);
  const report = vi.fn();
  onTestFinished(onModuleError(report));
  caught?.(error);
  expect([left(), report.mock.calls]).toEqual([null, [[error]]]);
  expect(() => caught?.(new Error("ours"))).toThrow("ours");
});

test("a workload that throws is its module's error", () => {
  const definition: WorkloadDefinition = {
    name: "odd",
    description: "odd",
    functions: ["get"],
    begin: () => ({ next: boom }),
  };
  const load = workloadOf(module, definition).create(testOptions, 1).load;
  expect(() => load.next({ nowMs: 900, freeThreads: [0] })).toThrow(ModuleError);
});
