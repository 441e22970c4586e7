import { expect, test } from "vitest";
import { nodeNames, type ClientReply, type Driver, type JsonValue } from "../../cluster/index.js";
import { Tags, tagsIn } from "./tags.js";

const nothing = (): void => undefined;

/** Sends one request. Returns what the system got, and what the history gets of its `output`. */
function send(tags: Tags, name: string, input: JsonValue, output: JsonValue = null) {
  const seen: { sent: JsonValue; reply?: ClientReply } = { sent: null };
  const invoke: Driver["invoke"] = (invocation, events) => {
    seen.sent = invocation.input;
    events.done({ outcome: "ok", output, error: null, attempts: 1, systemIndex: null });
  };
  const driver = tags.around({ invoke, now: () => 0, at: () => nothing, retire: nothing });
  const events = {
    called: nothing,
    returned: nothing,
    done: (reply: ClientReply) => {
      seen.reply = reply;
    },
  };
  for (const node of nodeNames(1))
    driver.invoke({ function: name, key: "k", input, thread: 0, node, timeoutMs: 1 }, events);
  return seen;
}

test("the system gets one text for each value, and the history gets the value back", () => {
  const tags = new Tags(0);
  const { sent: text } = send(tags, "put", 7);
  expect(tagsIn(JSON.stringify(text))).toHaveLength(3);
  const cas = send(tags, "cas", { expected: 0, new: 7 }, { status: "mismatch", observed: text });
  expect(cas).toMatchObject({ sent: { expected: 0, new: text }, reply: { output: { observed: 7 } } });
  expect(send(tags, "dequeue", null, text).reply?.output).toBe(7);
  expect(send(tags, "transaction", [["r", "k", null]], [["r", "k", [text]]]).reply?.output).toEqual([["r", "k", [7]]]);
  expect(tags.writes).toHaveLength(1);
});

test("a write has no tag if a refused cas has carried its value before", () => {
  const tags = new Tags(null);
  send(tags, "cas", { expected: 1, new: 2 }, { status: "not-found" });
  for (const value of [1, 2, 3]) send(tags, "put", value);
  expect(tags.writes.map(({ tag }) => tag !== null)).toEqual([false, false, true]);
});

test("a system that shortens a text gets an indeterminate outcome, not a wrong value", () => {
  const tags = new Tags(null);
  expect(send(tags, "get", null, "mQz0").reply).toMatchObject({ outcome: "info", output: null });
  expect(tags.foreign).toBe('"mQz0"');
});
