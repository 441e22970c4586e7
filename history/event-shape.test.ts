// Shows that the events of a run are checked in depth where a file enters Minos, and that files of version 1 are read
// only if they have nothing but operations.
import { expect, test } from "vitest";
import { everyEventOfRun } from "./testing/every-event.js";
import { expectReaderAndSchemaAgree, header, nameOf, put, read } from "./testing/event-schema.js";
import { readOwnHistory } from "./read-own-history.js";

test.each(everyEventOfRun.map((event) => [nameOf(event), event] as const))(
  "the reader and the published schema refuse the same changes of an event: %s",
  (_name, event) => expectReaderAndSchemaAgree(event),
);

test("an error names the field of the evidence that is wrong", () => {
  const [fault] = everyEventOfRun;
  const wrong = { ...fault, evidence: { links: { "n1>n2": { offered_bytes: "many" } } } };

  expect(read(2, [wrong])).toHaveProperty(
    "message",
    expect.stringContaining('needs a number as "evidence.links.n1>n2.offered_bytes", found "many"'),
  );
});

test("a file of version 1 that has only operations is read", () => {
  expect(read(1, [])).toMatchObject({ kind: "history", operations: [{ function: "put", outcome: "ok" }] });
});

test("a file of version 1 keeps the consistency model that its header calls isolation", () => {
  const lines = [{ ...header, version: 1, isolation: "read-committed" }, ...put].map((event) => JSON.stringify(event));

  expect(readOwnHistory(lines.join("\n"))).toMatchObject({ header: { consistency: "read-committed" } });
});

test.each([
  ["an event of the runner", { type: "runner", time: 2, what: "note", detail: { used_links: [] } }],
  ["findings", { type: "phase", time: 2, phase: "end", findings: {} }],
])("a run of version 1 with %s is refused, with the advice to run it again", (_name, event) => {
  expect(read(1, [event])).toHaveProperty(
    "message",
    expect.stringMatching(/an earlier version of Minos recorded this run .* run the test again/),
  );
});
