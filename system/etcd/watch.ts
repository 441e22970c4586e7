// The workload `watch` (extensions/streams/watch/watching.ts) with Minos' own client of etcd, called "lean". A directory of that
// workload is a prefix of etcd's keys, and an entry is one key below it.
import { storedValue, type Address, type JsonValue } from "../../cluster/index.js";
import { Channel } from "./grpc/channel.js";
import { deletion, event, header, pair, put, watchRequest, watchResponse, headerOf } from "./grpc/fields.js";
import { eachMessage } from "./grpc/messages.js";
import { Message, type Fields } from "./grpc/protobuf.js";
import { eventOf, type WatchEvent, type EventSink, type Directories } from "../../extensions/streams/index.js";

export const prefixOf = (key: JsonValue): string => `${JSON.stringify(key)}/`;

/** With `asksForProgress`, each new watcher asks how far it has got, as the cache of Kubernetes does. */
export const leanDirectories = (channel: Channel, address: Address, asksForProgress: boolean): Directories => ({
  async change(key, { name, value }) {
    const path: Fields = [[put.key, prefixOf(key) + name]];
    const answer = await (value === undefined
      ? channel.call("/etcdserverpb.KV/DeleteRange", path)
      : channel.call("/etcdserverpb.KV/Put", [...path, [put.value, JSON.stringify(value)]]));
    if (value === undefined && answer.integer(deletion.count) === 0) return null;
    return headerOf(answer).integer(header.revision);
  },
  watch: (key, from, sink) => watch(address, prefixOf(key), from, sink, asksForProgress),
});

/**
 * A member that is told to stop waits up to 7 s for its open watches. A watcher reads on for only this long, so that it
 * sees the start of the shutdown, and does not make each orderly stop take all that time.
 */
const afterGoAwayMs = 300;

/** A watcher has a connection of its own, and ends by closing it. */
async function watch(
  address: Address,
  prefix: string,
  from: number,
  sink: EventSink,
  asksForProgress: boolean,
): Promise<void> {
  const channel = await Channel.open(address, sink.closed);
  const close = (): void => void channel.socket.destroy();
  sink.closed.addEventListener("abort", close);
  if (sink.closed.aborted) close();
  channel.onGoAway = () => void setTimeout(close, afterGoAwayMs).unref();

  // etcd watches a prefix as a range of keys. "0" is the character after "/", so the range from `a/` up to `a0` holds
  // exactly the keys that begin with `a/`.
  const range: Fields = [
    [watchRequest.key, prefix],
    [watchRequest.end, `${prefix.slice(0, -1)}0`],
    [watchRequest.from, from],
    [watchRequest.progress, 1],
    [watchRequest.previous, 1],
  ];

  await new Promise<void>((resolve, reject) => {
    const fail = (error: Error): void => {
      reject(error);
      sink.end(error);
    };
    const receive = eachMessage((message) => {
      resolve();
      const events = message.all(watchResponse.events);
      for (const bytes of events) sink.event(eventIn(new Message(bytes), prefix));

      // A response without events is a progress notification, unless it confirms or ends the watch.
      const oldest = message.integer(watchResponse.oldest);
      if (oldest > 0) sink.end({ oldest });
      else if (message.integer(watchResponse.canceled) === 1)
        fail(new Error(`canceled: ${message.text(watchResponse.reason)}`));
      else if (events.length === 0 && message.integer(watchResponse.created) === 0)
        sink.progress(message.message(header.field)?.integer(header.revision) ?? 0);
    });

    const followUp: Fields | undefined = asksForProgress ? [[watchRequest.askForProgress, []]] : undefined;
    channel
      .call("/etcdserverpb.Watch/Watch", [[watchRequest.create, range]], receive, followUp)
      .then(() => fail(new Error("etcd has ended the watch")), fail);
  });
}

function eventIn(message: Message, prefix: string): WatchEvent {
  const entry = message.message(event.pair);
  if (entry === null) throw new Error("etcd's event has no key");
  const text = message.integer(event.isDelete) === 1 ? null : entry.text(pair.value);
  const revision = entry.integer(pair.revision);
  const previous = message.message(event.previous);

  // The event lacks the previous value if the entry is new, or if a compaction has removed that value.
  const before = {
    created: entry.integer(pair.creation) === revision,
    ...(previous === null
      ? {}
      : { previous: [previous.integer(pair.revision), storedValue(previous.text(pair.value))] as const }),
  };
  return eventOf(revision, entry.text(pair.key), prefix, text, before);
}
