// A session that outlives its process must come back the same from the recorder, the packed history and the file.
import { describe, expect, test } from "vitest";
import { digestOf } from "./digest.js";
import type { InvokeEvent } from "./event.js";
import { operationsOf } from "./operations.js";
import { Recorder } from "./recorder.js";
import { sessionOf, type InSession } from "./session.js";
import { MemorySink } from "./testing/memory-sink.js";
import { readOwn } from "./testing/read.js";

/** Records one read that times out for each of these clients. */
function recordTimeOuts(clients: readonly InSession[]) {
  const sink = new MemorySink();
  const run = { plan: "test", run: "test-1", build: null, concurrency: 2, startedAt: "2026-01-01T00:00:00.000Z" };
  const header = { model: "register", initial: null, keyed: true, ...run };
  const recorder = new Recorder({ clock: () => 0, sink, header });

  for (const client of clients) {
    recorder.call({ ...client, thread: 0, node: null, function: "get", key: "k", input: null });
    recorder.complete({ type: "info", process: client.process, function: "get", key: "k", output: null });
  }
  recorder.close();
  return { history: recorder.history, text: sink.text() };
}

const callBy = (client: InSession): InvokeEvent => {
  return { type: "invoke", time: 0, thread: 0, node: null, function: "get", key: "k", input: null, ...client };
};

describe("the session of a call", () => {
  const clients = [
    { process: 0 },
    { process: 2, session: 0 },
    { process: 4, session: 0 },
    { process: 6, session: null },
    { process: 8 },
  ];

  test("is its process, unless the call names another one", () => {
    const { history } = recordTimeOuts(clients);

    expect([...history].map(sessionOf)).toEqual([0, 0, 0, expect.any(Number), 8]);
    expect(clients.map((_, index) => history.session(index))).toEqual([...history].map(sessionOf));
  });

  test("is shared with no other operation if it is not known", () => {
    const operations = [{ process: 0 }, { process: 0, session: null }, { process: 0, session: null }];

    const sessions = operations.map((operation, index) => sessionOf({ ...operation, index }));

    expect(new Set(sessions).size).toBe(3);
  });

  test("is the same in the file, in the packed history and in its events", () => {
    const { history, text } = recordTimeOuts(clients);

    expect([...history].map(({ session }) => session)).toEqual([undefined, 0, 0, null, undefined]);
    expect(readOwn(text).operations).toEqual([...history]);
    expect(readOwn(text).warnings).toEqual([]);
    expect(operationsOf(history.eventList())).toEqual([...history]);
  });

  test("is part of the digest, so that an edit of it is noticed", () => {
    const continued = recordTimeOuts([{ process: 0 }, { process: 2, session: 0 }]);
    const separate = recordTimeOuts([{ process: 0 }, { process: 2 }]);

    expect(digestOf(continued.history)).not.toBe(digestOf(separate.history));
  });

  test.each([
    ["the process that began it", { process: 0 }, { process: 2, session: 0 }],
    ["a process that continues it", { process: 2, session: 0 }, { process: 4, session: 0 }],
    ["a process that has joined it first", { process: 2, session: 0 }, { process: 0 }],
  ])("must not have an open call by %s", (_, first, second) => {
    expect(() => operationsOf([callBy(first), callBy(second)])).toThrow("calls in session 0 while the call of event 0");
  });
});
