// Decides what a simulated program (a "guest") gets when it loads a module of Node.js. A module that depends on neither
// time nor the outside world, such as `path`, is the real one. Others, such as `fs`, are simulated in whole or in part.
// In all remaining modules, each function ends the guest's process (its "incarnation") as "not simulated"
// (incarnation/not-simulated.ts).
import { fileURLToPath } from "node:url";
import { parseArgs, type ParseArgsConfig } from "node:util";
import { deserialize } from "node:v8";
import { callbackCalls, promiseCalls } from "./fs-async.js";
import { syncCalls } from "./fs-sync.js";
import { partlySimulated, refuse, refusing } from "../incarnation/not-simulated.js";
import { asHost, running } from "../incarnation/turn.js";
import { createPerformance, machineNs } from "./clocks.js";
import { cryptoModule } from "./crypto.js";
import { createConsole } from "./stdio.js";
import { timerPromises, timers } from "./timers.js";

/** The modules that depend on neither time nor the outside world. */
const realModules =
  /^(assert|buffer|constants|events|path|punycode|querystring|readline|stream|string_decoder|url)\b|^util\//;

/** Merely loading one of these modules changes the real process, or fails in a worker thread. */
const unloadable = /^(domain|repl|trace_events)$/;

const loadReal = (name: string): object => process.getBuiltinModule(`node:${name}`) ?? {};
/** Returns the real module with the simulated `members`. Its other functions refuse, unless `harmless` matches. */
const partOf = (name: string, members?: object, harmless?: RegExp): object =>
  partlySimulated(name, loadReal(name), members, harmless);

const processor = { model: "virtual", speed: 1000, times: { user: 0, nice: 0, sys: 0, idle: 0, irq: 0 } };
/** What the module `os` says about the machine. */
const machine = {
  hostname: () => "localhost",
  uptime: () => machineNs() / 1e9,
  loadavg: () => [0, 0, 0],
  totalmem: () => 8e9,
  freemem: () => 4e9,
  cpus: () => [structuredClone(processor)],
  availableParallelism: () => 1,
  networkInterfaces: () => ({}),
};

const createRequire = (from: string | URL): unknown =>
  running().modules.requireFrom(String(from).startsWith("file:") ? fileURLToPath(from) : String(from));

/** A stand-in for the diagnostics channels that loggers and caches open. A real channel would connect all nodes. */
const silentChannel = (): object => ({
  hasSubscribers: false,
  publish: () => undefined,
  ...Object.fromEntries(
    ["subscribe", "traceSync", "tracePromise", "traceCallback"].map((name) => [name, refusing(`Channel.${name}`)]),
  ),
});

/** Creates each simulated module. The last argument of `partOf` matches the real functions that are harmless. */
const simulated: Readonly<Record<string, () => object>> = {
  timers: () => partOf("timers", { ...timers, promises: timerPromises }),
  "timers/promises": () => timerPromises,
  crypto: cryptoModule,
  fs: () => partOf("fs", { ...syncCalls, ...callbackCalls }, /^(Stats|Dirent)$/),
  "fs/promises": () => partOf("fs/promises", promiseCalls),
  os: () => partOf("os", machine, /^(arch|endianness|homedir|machine|platform|release|tmpdir|type|userInfo|version)$/),
  module: () => partOf("module", { createRequire }, /^isBuiltin$/),
  diagnostics_channel: () => partOf("diagnostics_channel", { channel: silentChannel, tracingChannel: silentChannel }),
  tty: () => partOf("tty", { isatty: () => false }),
  net: () => partOf("net", {}, /^isIP/),
  zlib: () => partOf("zlib", {}, /Sync$|^crc32$/),
  v8: () => partOf("v8", { deserialize: (bytes: Buffer) => running().realm.adopt(deserialize(bytes)) }, /^serialize$/),
  worker_threads: () =>
    partOf("worker_threads", { isMainThread: true, threadId: 0, parentPort: null, workerData: null }),
  util: () => ({
    ...loadReal("util"),
    log: refusing("util.log"),
    parseArgs: (config?: ParseArgsConfig) => parseArgs({ args: running().process.object.argv.slice(2), ...config }),
  }),
};

/** The modules that this thread has created, by name. An incarnation gets a copy of each one that is simulated. */
const templates: Record<string, object> = {};

/** Creates a module for the running incarnation. `name` is without the prefix `node:`. */
export function createBuiltin(name: string): object {
  if (name === "process") return running().process.object;
  if (name === "console") return createConsole();
  if (unloadable.test(name)) refuse(`it uses node:${name}`);

  if (realModules.test(name)) {
    templates[name] ??= asHost(() => loadReal(name));
    return templates[name];
  }

  // Each incarnation gets a copy, because programs replace the members of modules.
  templates[name] ??= asHost(simulated[name] ?? (() => partOf(name)));
  const template = templates[name];
  if (name === "perf_hooks") return { ...template, performance: createPerformance() };
  if (name === "fs") return { ...template, promises: running().builtin("fs/promises") };
  return { ...template };
}
