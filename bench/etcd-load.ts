// A load on one etcd member over gRPC, which is several times faster than its JSON gateway.
import type { Address } from "../cluster/index.js";
import { EtcdChannel, etcdFields } from "../system/index.js";
import { load, type LoadOptions, type LoadResult } from "./load.js";

const connectTimeoutMs = 10_000;

/** Loads etcd over one HTTP/2 connection, which was faster than several. */
export async function loadEtcd(address: Address, options: LoadOptions): Promise<LoadResult> {
  const channel = await EtcdChannel.open(address, AbortSignal.timeout(connectTimeoutMs));
  channel.gathersCalls = true;
  const { put, range } = etcdFields;
  // A range is linearizable unless it says otherwise.
  const call = (key: string, value: string | null) =>
    value === null
      ? channel.call("/etcdserverpb.KV/Range", [[range.key, key]])
      : channel.call("/etcdserverpb.KV/Put", [
          [put.key, key],
          [put.value, value],
        ]);
  try {
    return await load(options, async () => (key, value, onAnswer) => {
      call(key, value).then(
        () => onAnswer(true),
        () => onAnswer(false),
      );
    });
  } finally {
    channel.socket.destroy();
  }
}
