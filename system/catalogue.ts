// The catalogue lists the real systems that `--system NAME` knows. Each has a folder whose index.ts exports a
// `CatalogueEntry` (common/entry.ts). To add a system, write its folder and add its line here.
import type { CatalogueEntry } from "./common/entry.js";

const folders: readonly (() => Promise<{ readonly entry: CatalogueEntry }>)[] = [
  () => import("./etcd/index.js"),
  () => import("./galera/index.js"),
  () => import("./kafka/index.js"),
  () => import("./mongodb/index.js"),
  () => import("./nats/index.js"),
  () => import("./patroni/index.js"),
  () => import("./postgresql/index.js"),
  () => import("./rabbitmq/index.js"),
  () => import("./redis/index.js"),
  () => import("./zookeeper/index.js"),
];

/** Loads all entries, but none of their client libraries, which need not be installed. */
export function catalogue(): Promise<readonly CatalogueEntry[]> {
  return Promise.all(folders.map(async (load) => (await load()).entry));
}
