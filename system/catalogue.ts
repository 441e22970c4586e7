// The catalogue lists the real systems that `--system NAME` knows. Each has a folder whose index.ts exports a
// `CatalogueEntry` (common/entry.ts). To add a system, write its folder and add its line here.
import type { CatalogueEntry } from "./common/entry.js";

/** Each key is the name of its entry. */
const folders: Readonly<Record<string, () => Promise<{ readonly entry: CatalogueEntry }>>> = {
  etcd: () => import("./etcd/index.js"),
  galera: () => import("./galera/index.js"),
  kafka: () => import("./kafka/index.js"),
  mongodb: () => import("./mongodb/index.js"),
  nats: () => import("./nats/index.js"),
  patroni: () => import("./patroni/index.js"),
  postgresql: () => import("./postgresql/index.js"),
  rabbitmq: () => import("./rabbitmq/index.js"),
  redis: () => import("./redis/index.js"),
  zookeeper: () => import("./zookeeper/index.js"),
};

export const catalogueNames: readonly string[] = Object.keys(folders);

/** Loads all entries, but none of their client libraries, which need not be installed. */
export function catalogue(): Promise<readonly CatalogueEntry[]> {
  return Promise.all(Object.values(folders).map(async (load) => (await load()).entry));
}
