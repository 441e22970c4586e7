// The proxies between nodes, through which Minos cuts and slows their links. The folder has four parts:
// - `server/` is the built-in proxy server, which has the HTTP API of Toxiproxy. `main.ts` runs it as a process.
// - `start.ts` starts that server or a real Toxiproxy.
// - `mesh.ts` turns a request such as "cut n1>n2" into calls of that API.
// - The `counters-*.ts` files count the bytes of each directed link, which confirms the faults.
export { bundleProxyServer } from "./build.js";
export { builtinCounters } from "./counters-builtin.js";
export { kernelCounters, runSsLocally, type SsReading } from "./counters-kernel.js";
export { LinkMesh } from "./mesh.js";
export { TcpForwarder } from "./server/forwarder.js";
export type { Ends } from "./server/router.js";
export type { RouterChannel, RunningProxyServer } from "./running-server.js";
export { keepBuiltinServers } from "./builtin-servers.js";
export { startProxyServer } from "./start.js";
export type * from "./types.js";
