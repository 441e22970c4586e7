// The store that comes with Minos: a partitioned, replicated key-value store on Sequence Paxos. `core/` is the
// protocol, `runtime/` adds sockets and a disk, and `client/` is its client. Other folders use these three only through
// a build (`build.ts`) and its description (`description.ts`).
export { buildSystem, copyCodec, hashSources, readBuild, shippedBuild, shippedSources } from "./build.js";
export type { SystemBuild } from "./build.js";
export { loadClient, storeSystem } from "./description.js";
export { findMutant, store, type StoreOptions } from "./store.js";
