// The proxies between the nodes:
// - a TCP fault proxy with Toxiproxy's HTTP API (`main.ts` runs it as a process);
// - functions that start it or a real Toxiproxy;
// - the mesh, which turns "cut n1>n2" into toxics on either server, through toxiproxy-node-client;
// - byte counts per directed link, from the built-in server or from the kernel.
export { bundleProxyServer } from "./build.js";
export { builtinCounters } from "./counters-builtin.js";
export { kernelCounters, runSsLocally, type SsReading } from "./counters-kernel.js";
export { LinkMesh } from "./mesh.js";
export { Relay } from "./server/relay.js";
export type { Ends } from "./server/router.js";
export { startProxyServer, type RunningProxyServer, type RouterLine } from "./start.js";
export type * from "./types.js";
