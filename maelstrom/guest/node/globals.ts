// The globals that Node.js adds to the language.
import { refusing } from "../incarnation/not-simulated.js";
import { Realm, type Global } from "../incarnation/realm.js";
import { asHost, checkCallback, guarded, running } from "../incarnation/turn.js";
import { replaceClocks, uptimeMs } from "./clocks.js";
import { mathRandom, webCrypto } from "./crypto.js";
import { timers } from "./timers.js";

const present = (names: string): string[] => names.split(/\s+/).filter((name) => name in globalThis);

/** These know neither time nor the world outside. Node.js loads many of them on demand. */
const passed = present(`URL URLSearchParams URLPattern TextEncoder TextDecoder AbortController EventTarget DOMException
  atob btoa Headers navigator ReadableStream WritableStream TransformStream TextEncoderStream TextDecoderStream
  ReadableStreamDefaultReader ByteLengthQueuingStrategy CountQueuingStrategy`);
const missing = present(`fetch Request Response FormData WebSocket EventSource Blob File MessageChannel MessagePort
  MessageEvent BroadcastChannel CompressionStream DecompressionStream PerformanceObserver`);

function timeoutSignal(delayMs: number): AbortSignal {
  const controller = new AbortController();
  const abort = () => controller.abort(new DOMException("The operation was aborted due to timeout", "TimeoutError"));
  timers.setTimeout(abort, delayMs).unref();
  return controller.signal;
}

const stamped = (eventClass: Function): Function =>
  new Proxy(eventClass, {
    construct: (real, values, made) =>
      Object.defineProperty(Reflect.construct(real, values, made) as object, "timeStamp", { value: uptimeMs() }),
  });

/** The collector runs at real times, so for a guest it never takes anything. */
const withoutCollector = () => ({
  WeakRef: class {
    readonly deref: () => unknown;
    constructor(target: unknown) {
      this.deref = () => target;
    }
  },
  FinalizationRegistry: class {
    register(): void {}
    unregister(): void {}
  },
});

function installGlobals(global: Global): void {
  replaceClocks(global);
  // Each emitter calls its listeners with `apply`. With one for each realm, V8 compiles `emit` again without end.
  global.Function.prototype.apply = Function.prototype.apply;
  global.Math.random = mathRandom;
  // Node.js 20 adds these only to its own realm.
  for (const name of ["dispose", "asyncDispose"] as const) Reflect.set(global.Symbol, name, Symbol[name]);
  for (const name of ["wait", "waitAsync"]) Reflect.set(global.Atomics, name, refusing(`Atomics.${name}`));
  for (const name of ["compile", "instantiate"])
    Reflect.set(global["WebAssembly"] ?? {}, name, refusing(`WebAssembly.${name}`));
  for (const name of missing) global[name] = refusing(name);
  for (const name of present("Event CustomEvent")) global[name] = stamped(Reflect.get(globalThis, name));
  Object.assign(global, timers, withoutCollector(), {
    global,
    Buffer,
    crypto: { ...webCrypto },
    AbortSignal: new Proxy(AbortSignal, {
      get: (real, key): unknown => (key === "timeout" ? timeoutSignal : Reflect.get(real, key)),
    }),
    structuredClone: (...values: [unknown]) => running().realm.adopt(structuredClone(...values)),
    queueMicrotask(callback: unknown) {
      checkCallback(callback);
      void Promise.resolve(callback).then(guarded);
    },
  });
}

function onDemand(name: string): () => unknown {
  let value: unknown;
  return () => (value ??= asHost((): unknown => Reflect.get(globalThis, name)));
}

const getters = {
  ...Object.fromEntries(passed.map((name) => [name, onDemand(name)])),
  process: () => running().process.object,
  console: () => running().builtin("console"),
  performance: () => (running().builtin("perf_hooks") as { performance: unknown }).performance,
};

export const createRealm = (): Realm => new Realm(installGlobals, getters);
