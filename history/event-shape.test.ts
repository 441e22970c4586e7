// Shows that the events of a run are checked in depth where a file enters Minos, and that files of version 1 are read
// only if they have nothing but operations.
import { readFileSync } from "node:fs";
import { Ajv2020 } from "ajv/dist/2020.js";
import { expect, test } from "vitest";
import { MalformedHistory, type HistoryEvent } from "./index.js";
import { readHistory } from "../extensions/formats/read-history.js";
import { everyEventOfRun } from "./testing/every-event.js";

const header = {
  type: "header",
  format: "minos-history",
  model: "register",
  initial: null,
  keyed: true,
  clock: { unit: "ns", origin: "run-start" },
  plan: "test",
  run: "test",
  build: null,
  concurrency: 1,
  startedAt: "2026-01-01T00:00:00.000Z",
};

const put = [
  { type: "invoke", time: 0, process: 0, thread: 0, node: "n1", function: "put", key: "k", input: 1 },
  { type: "ok", time: 1, process: 0, function: "put", key: "k", output: null },
];

function read(version: number, events: readonly unknown[]) {
  const lines = [{ ...header, version }, ...put, ...events].map((event) => `${JSON.stringify(event)}\n`);
  return readHistory(lines.join(""));
}

const isRead = (event: unknown): boolean => !(read(2, [event]) instanceof MalformedHistory);

/** Copies of a value in which one field, at any depth, is missing or has another type. */
function* withOneFieldBroken(value: unknown): Generator {
  if (typeof value !== "object" || value === null) return;

  for (const [name, field] of Object.entries(value)) {
    for (const broken of [undefined, 0.5, "strange", [0.5], ...withOneFieldBroken(field)])
      yield Array.isArray(value) ? value.with(Number(name), broken) : { ...value, [name]: broken };
  }
}

const nameOf = (event: HistoryEvent): string => ("what" in event ? `${event.type} ${event.what}` : event.type);
const schema = JSON.parse(
  readFileSync(new URL("../docs/schemas/event.schema.json", import.meta.url), "utf8"),
) as object;
const fitsSchema = new Ajv2020({ strict: false }).compile(schema);

test.each(everyEventOfRun.map((event) => [nameOf(event), event] as const))(
  "the reader and the published schema refuse the same changes of an event: %s",
  (_name, event) => {
    expect([isRead(event), fitsSchema(event)]).toEqual([true, true]);

    const changed = [...withOneFieldBroken(event)].map((broken): unknown => JSON.parse(JSON.stringify(broken)));
    expect(changed.filter((broken) => isRead(broken) !== fitsSchema(broken))).toEqual([]);
  },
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

  expect(readHistory(lines.join("\n"))).toMatchObject({ header: { consistency: "read-committed" } });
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
