// Which modules of Node.js a guest gets as they are, and which are simulated. Each function of any
// other module ends the incarnation as "not simulated".
import { fileURLToPath } from "node:url";
import { parseArgs, type ParseArgsConfig } from "node:util";
import { deserialize } from "node:v8";
import { callbackCalls, promiseCalls } from "./fs-async.js";
import { syncCalls } from "./fs-sync.js";
import { partly, refuse, refusing } from "../incarnation/not-simulated.js";
import { asHost, running } from "../incarnation/turn.js";
import { createPerformance, machineNs } from "./clocks.js";
import { cryptoModule } from "./crypto.js";
import { createConsole } from "./stdio.js";
import { timerPromises, timers } from "./timers.js";

/** These know neither time nor the world outside. */
const passed =
  /^(assert|buffer|constants|events|path|punycode|querystring|readline|stream|string_decoder|url)\b|^util\//;

/** Merely loading these changes the real process, or fails in a thread. */
const unloadable = /^(domain|repl|trace_events)$/;

const real = (name: string): object => process.getBuiltinModule(`node:${name}`) ?? {};
const part = (name: string, own?: object, harmless?: RegExp): object => partly(name, real(name), own, harmless);

const processor = { model: "virtual", speed: 1000, times: { user: 0, nice: 0, sys: 0, idle: 0, irq: 0 } };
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

/** Loggers and caches open channels for tools. A real channel would join all nodes. */
const silentChannel = (): object => ({
  hasSubscribers: false,
  publish: () => undefined,
  ...Object.fromEntries(
    ["subscribe", "traceSync", "tracePromise", "traceCallback"].map((name) => [name, refusing(`Channel.${name}`)]),
  ),
});

/** A thread makes each of these once. An incarnation gets a copy, because programs replace members. */
const simulated: Readonly<Record<string, () => object>> = {
  timers: () => part("timers", { ...timers, promises: timerPromises }),
  "timers/promises": () => timerPromises,
  crypto: cryptoModule,
  fs: () => part("fs", { ...syncCalls, ...callbackCalls }, /^(Stats|Dirent)$/),
  "fs/promises": () => part("fs/promises", promiseCalls),
  os: () => part("os", machine, /^(arch|endianness|homedir|machine|platform|release|tmpdir|type|userInfo|version)$/),
  module: () => part("module", { createRequire }, /^isBuiltin$/),
  diagnostics_channel: () => part("diagnostics_channel", { channel: silentChannel, tracingChannel: silentChannel }),
  tty: () => part("tty", { isatty: () => false }),
  net: () => part("net", {}, /^isIP/),
  zlib: () => part("zlib", {}, /Sync$|^crc32$/),
  v8: () => part("v8", { deserialize: (bytes: Buffer) => running().realm.adopt(deserialize(bytes)) }, /^serialize$/),
  worker_threads: () => part("worker_threads", { isMainThread: true, threadId: 0, parentPort: null, workerData: null }),
  util: () => ({
    ...real("util"),
    log: refusing("util.log"),
    parseArgs: (config?: ParseArgsConfig) => parseArgs({ args: running().process.object.argv.slice(2), ...config }),
  }),
};

const originals: Record<string, object> = {};

/** Makes a module for the running incarnation. `name` has no `node:`. */
export function createBuiltin(name: string): object {
  if (name === "process") return running().process.object;
  if (name === "console") return createConsole();
  if (unloadable.test(name)) refuse(`it uses node:${name}`);
  if (passed.test(name)) return (originals[name] ??= asHost(() => real(name)));
  const original = (originals[name] ??= asHost(simulated[name] ?? (() => part(name))));
  if (name === "perf_hooks") return { ...original, performance: createPerformance() };
  if (name === "fs") return { ...original, promises: running().builtin("fs/promises") };
  return { ...original };
}
