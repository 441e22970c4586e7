// Compares the reader of histories with the published schema of their events.
import { readFileSync } from "node:fs";
import { Ajv2020 } from "ajv/dist/2020.js";
import { expect } from "vitest";
import { MalformedHistory, type HistoryEvent } from "../index.js";
import { readOwnHistory } from "../read-own-history.js";

export const header = {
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

export const put = [
  { type: "invoke", time: 0, process: 0, thread: 0, node: "n1", function: "put", key: "k", input: 1 },
  { type: "ok", time: 1, process: 0, function: "put", key: "k", output: null },
];

export function read(version: number, events: readonly unknown[]) {
  const lines = [{ ...header, version }, ...put, ...events].map((event) => `${JSON.stringify(event)}\n`);
  return readOwnHistory(lines.join(""));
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

export const nameOf = (event: HistoryEvent): string => ("what" in event ? `${event.type} ${event.what}` : event.type);
const schema = JSON.parse(
  readFileSync(new URL("../../docs/schemas/event.schema.json", import.meta.url), "utf8"),
) as object;
const fitsSchema = new Ajv2020({ strict: false }).compile(schema);

/** Both must accept the event, and refuse the same changes of it. */
export function expectReaderAndSchemaAgree(event: HistoryEvent): void {
  expect([isRead(event), fitsSchema(event)]).toEqual([true, true]);

  const changed = [...withOneFieldBroken(event)].map((broken): unknown => JSON.parse(JSON.stringify(broken)));
  expect(changed.filter((broken) => isRead(broken) !== fitsSchema(broken))).toEqual([]);
}
