import { expect, test } from "vitest";
import { withWatches, type EventSink } from "./watching.js";

function scene() {
  const sinks: EventSink[] = [];
  const connection = withWatches(
    { perform: async () => null, close: () => undefined },
    { change: async () => 1, watch: async (_key, _from, sink) => void sinks.push(sink) },
  );
  const call = (name: string, watcher: number) =>
    connection.perform(
      { function: name, key: "k", input: { watcher, from: 1 }, timeoutMs: 1 },
      new AbortController().signal,
    );
  return { sinks, call };
}

test("a watcher gives the events before its error, and none after it", async () => {
  const { sinks, call } = scene();
  await call("watch", 1);
  sinks[0]?.event([1, "a", 1]);
  sinks[0]?.end(new Error("lost"));
  sinks[0]?.event([3, "a", 3]);
  expect(await call("events", 1)).toEqual({ events: [[1, "a", 1]] });
  await expect(call("events", 1)).rejects.toThrow("lost");
});

test.each([
  ["notifications that fit their neighbours give way to the last one", [1, "2", 2, 2, "5", 7], ["2", "5"], 7],
  ["a notification stays if a later event contradicts it", [1, "2", 4, "3", 7], ["2"], 4],
  ["a notification stays if the next one is lower", [5, 4, 7], [], 5],
  ["a notification stays if it is below an event before it", ["5", 4, 7], ["5"], 4],
])("%s", async (_, stream, revisions, progress) => {
  const { call, sinks } = scene();
  await call("watch", 1);
  // A text stands for an event with that revision, and a number for a notification.
  for (const item of stream) {
    if (typeof item === "number") sinks[0]?.progress(item);
    else sinks[0]?.event([Number(item), "a", 1]);
  }

  const events = revisions.map((revision) => [Number(revision), "a", 1]);
  expect(await call("events", 1)).toEqual({ events, progress });
});

test("an answer ends at a progress notification, so that later events stay behind it", async () => {
  const { sinks, call } = scene();
  await call("watch", 1);
  sinks[0]?.event([1, "a", 1]);
  sinks[0]?.progress(2);
  sinks[0]?.event([2, "a", 2]);
  expect(await call("events", 1)).toEqual({ events: [[1, "a", 1]], progress: 2 });
  expect(await call("events", 1)).toEqual({ events: [[2, "a", 2]] });
});

test("a new watcher closes the old one, and gets none of its events", async () => {
  const { sinks, call } = scene();
  await call("watch", 1);
  await call("watch", 2);
  sinks[0]?.event([1, "a", 1]);
  expect(sinks.map(({ closed }) => closed.aborted)).toEqual([true, false]);
  expect(await call("events", 2)).toEqual({ events: [] });
  await expect(call("events", 1)).rejects.toThrow("has ended");
});
