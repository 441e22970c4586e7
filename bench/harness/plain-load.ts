// What `npm run bench -- store` gets without Minos and without proxies, with 50 outstanding puts.
import { shippedBuild, storeSystem } from "../../system/index.js";
import { DirectCluster } from "../direct-cluster.js";
import { EtcdCluster } from "../etcd-cluster.js";
import { loadEtcd } from "../etcd-load.js";
import { loadOf, warmUp, type LoadOptions, type LoadResult } from "../load.js";
import { loadStore } from "../store-load.js";

export interface PlainLoad {
  readonly operationsPerSecond: number;
}

async function warmedUp(load: (options: LoadOptions) => Promise<LoadResult>, isQuick: boolean): Promise<PlainLoad> {
  if (!isQuick) await load(warmUp);
  const { operationsPerSecond } = await load(loadOf(50, 0, isQuick ? 500 : 2_000));
  return { operationsPerSecond };
}

export async function plainStore(isQuick: boolean): Promise<PlainLoad> {
  const build = await shippedBuild();
  const cluster = await DirectCluster.create(await storeSystem(build), 3, 3);
  try {
    await cluster.boot();
    return await warmedUp(async (options) => loadStore(cluster.address(await cluster.leader()), options), isQuick);
  } finally {
    await cluster.teardown();
  }
}

export async function plainEtcd(isQuick: boolean): Promise<PlainLoad> {
  const cluster = await EtcdCluster.boot();
  try {
    return await warmedUp(async (options) => loadEtcd(await cluster.leader(), options), isQuick);
  } finally {
    await cluster.teardown();
  }
}
