// Fills the global object (the realm) of a simulated program with what Node.js adds to the language, such as
// `setTimeout`, `process` and `URL`. As with modules (builtins.ts), each global is the real one, a simulated one, or a
// stand-in that ends the program's process as "not simulated". index.ts in the folder above defines "guest", "host" and
// "incarnation".
import { refusing } from "../incarnation/not-simulated.js";
import { Realm, type Global } from "../incarnation/realm.js";
import { asHost, checkCallback, callGuestCode, running } from "../incarnation/turn.js";
import { replaceClocks, uptimeMs } from "./clocks.js";
import { mathRandom, webCrypto } from "./crypto.js";
import { timers } from "./timers.js";

/** The names in a list that this version of Node.js has as globals. */
const existingGlobals = (names: string): string[] => names.split(/\s+/).filter((name) => name in globalThis);

/** The globals that depend on neither time nor the outside world. Node.js loads many of them on demand. */
const realGlobals =
  existingGlobals(`URL URLSearchParams URLPattern TextEncoder TextDecoder AbortController EventTarget DOMException
  atob btoa Headers navigator ReadableStream WritableStream TransformStream TextEncoderStream TextDecoderStream
  ReadableStreamDefaultReader ByteLengthQueuingStrategy CountQueuingStrategy`);
/** The globals that are not simulated. */
const refusedGlobals =
  existingGlobals(`fetch Request Response FormData WebSocket EventSource Blob File MessageChannel MessagePort
  MessageEvent BroadcastChannel CompressionStream DecompressionStream PerformanceObserver`);

/** Replaces `AbortSignal.timeout`, which would use a real timer. */
function timeoutSignal(delayMs: number): AbortSignal {
  const controller = new AbortController();
  const abort = () => controller.abort(new DOMException("The operation was aborted due to timeout", "TimeoutError"));
  timers.setTimeout(abort, delayMs).unref();
  return controller.signal;
}

const withVirtualTimeStamp = (eventClass: Function): Function =>
  new Proxy(eventClass, {
    construct: (real, values, newTarget) =>
      Object.defineProperty(Reflect.construct(real, values, newTarget) as object, "timeStamp", { value: uptimeMs() }),
  });

/** The garbage collector runs at unpredictable times, so for a guest it seems never to collect anything. */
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
  // All realms share the real `EventEmitter`, which calls its listeners with `apply`. If each realm had its own
  // `apply`, V8 would optimize `emit` again and again. So all realms get the `apply` of the host.
  global.Function.prototype.apply = Function.prototype.apply;
  global.Math.random = mathRandom;

  for (const name of ["wait", "waitAsync"]) Reflect.set(global.Atomics, name, refusing(`Atomics.${name}`));
  for (const name of ["compile", "instantiate"])
    Reflect.set(global["WebAssembly"] ?? {}, name, refusing(`WebAssembly.${name}`));
  for (const name of refusedGlobals) global[name] = refusing(name);
  for (const name of existingGlobals("Event CustomEvent"))
    global[name] = withVirtualTimeStamp(Reflect.get(globalThis, name));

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
      void Promise.resolve(callback).then(callGuestCode);
    },
  });
}

function lazyHostGlobal(name: string): () => unknown {
  let value: unknown;
  return () => {
    value ??= asHost((): unknown => Reflect.get(globalThis, name));
    return value;
  };
}

/** The globals that are looked up on each use, because they load on demand or belong to the running incarnation. */
const getters = {
  ...Object.fromEntries(realGlobals.map((name) => [name, lazyHostGlobal(name)])),
  process: () => running().process.object,
  console: () => running().builtin("console"),
  performance: () => (running().builtin("perf_hooks") as { performance: unknown }).performance,
};

export const createRealm = (): Realm => new Realm(installGlobals, getters);
