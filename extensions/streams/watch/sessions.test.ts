// Shows which client may fetch the events of a watcher after the session that opened it has ended.
import { expect, test } from "vitest";
import { judge } from "../../../checker/index.js";
import type { HistoryEvent, JsonValue } from "../../../history/index.js";
import { orderedWatches } from "./checker.js";

type Client = { readonly process: number; readonly session?: number };

/** Process 0 opens a watcher, process 1 puts an entry, and then `fetcher` gets its event. */
function verdictIfFetchedBy(fetcher: Client) {
  const calls: readonly (readonly [Client, string, input: JsonValue, output: JsonValue])[] = [
    [{ process: 0 }, "watch", { watcher: 1, from: 1 }, null],
    [{ process: 1 }, "put-entry", { name: "a", value: 7 }, 1],
    [fetcher, "events", { watcher: 1 }, { events: [[1, "a", 7]] }],
  ];
  const events = calls.flatMap(([client, name, input, output], index): HistoryEvent[] => [
    { type: "invoke", time: 2 * index, ...client, thread: client.process, node: null, function: name, key: "k", input },
    { type: "ok", time: 2 * index + 1, process: client.process, function: name, key: "k", output },
  ]);
  return judge({ mode: "history", events, checker: orderedWatches, initial: null });
}

test("a client may still fetch the events that it had received when its node ended its session", () => {
  expect(verdictIfFetchedBy({ process: 0, session: 9 }).valid).toBe(true);
});

test("another client cannot fetch them", () => {
  expect(verdictIfFetchedBy({ process: 2 }).unknown).toMatchObject([{ code: "malformed" }]);
});
