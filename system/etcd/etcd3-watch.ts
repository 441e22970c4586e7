// The workload `watch` with the npm package etcd3. Unlike Minos' own client (watch.ts), this library resumes a watcher
// by itself after a broken connection, so the run also tests whether it then skips or repeats events.
import { Etcd3, type IOptions, type IWatchResponse } from "etcd3";
import { prefixOf } from "./watch.js";
import { eventOf, type EventSink, type Directories } from "../../extensions/streams/index.js";

/**
 * A back-off policy with which the library reconnects a watcher after a constant `duration` in ms. By default it would
 * wait for up to 30 s.
 */
const backOff = { duration: 200, next: () => backOff };

export const etcd3Directories = ({ kv }: Etcd3, options: IOptions): Directories => ({
  async change(directory, { name, value }, timeoutMs) {
    const key = Buffer.from(prefixOf(directory) + name);
    const limit = { deadline: Date.now() + timeoutMs + 100 };
    if (value !== undefined)
      return Number((await kv.put({ key, value: Buffer.from(JSON.stringify(value)) }, limit)).header.revision);

    const { deleted, header } = await kv.deleteRange({ key }, limit);
    return Number(deleted) === 0 ? null : Number(header.revision);
  },
  watch(key, from, sink) {
    const etcd = new Etcd3({ ...options, faultHandling: { ...options.faultHandling, watchBackoff: backOff } });
    superviseStreams(etcd, sink);

    const prefix = prefixOf(key);
    const watcher = etcd.watch().prefix(prefix).startRevision(String(from)).watcher();
    watcher.on("data", ({ events }) => {
      for (const { type, kv: pair } of events) {
        const json = type === "Delete" ? null : String(pair.value);
        sink.event(eventOf(Number(pair.mod_revision), String(pair.key), prefix, json));
      }
    });

    return new Promise((resolve, reject) => {
      watcher.on("connected", () => resolve()).on("disconnected", reject);
      watcher.on("error", (error) => {
        reject(error);
        sink.end(error);
      });
    });
  },
});

/**
 * Intercepts the gRPC streams that the library opens for watchers, for two things that its API lacks: to cancel a
 * watcher without waiting for the member, and to learn the oldest revision after a compaction.
 */
function superviseStreams(etcd: Etcd3, sink: EventSink): void {
  const open = etcd.watchClient.watch.bind(etcd.watchClient);
  const never = new Promise<never>(() => undefined);
  let cancel = (): void => undefined;

  sink.closed.addEventListener("abort", () => {
    cancel();
    etcd.close();
  });

  etcd.watchClient.watch = async () => {
    // After the watcher is closed, the library's attempt to reconnect is left waiting for ever.
    const stream = await (sink.closed.aborted ? never : open());
    cancel = () => stream.cancel();
    stream.on("data", ({ compact_revision: oldest }: IWatchResponse) => {
      if (Number(oldest) > 0) sink.end({ oldest: Number(oldest) });
    });
    if (sink.closed.aborted) cancel();
    return stream;
  };
}
