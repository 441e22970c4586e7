// The proxies between the nodes:
// - a TCP fault proxy with Toxiproxy's HTTP API (`main.ts` runs it as a process);
// - functions that start it or a real Toxiproxy;
// - the mesh, which turns "cut n1>n2" into toxics on either server, through toxiproxy-node-client;
// - byte counts per directed link, from the built-in server or from the kernel.
export { buildProxyServer, bundleProxyServer } from "./build.js";
export type { CounterSource, MeshView } from "./counter-source.js";
export { builtinCounters } from "./counters-builtin.js";
export { kernelCounters, runSsLocally, type SsReading } from "./counters-kernel.js";
export type { KernelCountersOptions } from "./counters-kernel.js";
export { LinkMesh } from "./mesh.js";
export type { LinkMeshOptions } from "./mesh.js";
export { ProxyServerError } from "./remote.js";
export { startProxyServer } from "./start.js";
export type { ProxyServerChoice, ProxyServerOptions, RunningProxyServer } from "./start.js";
export type * from "./types.js";
export { ProxyServer } from "./server/api.js";
export type { ProxyServerSettings } from "./server/api.js";
export type { ProxyServerLimits } from "./server/limits.js";
