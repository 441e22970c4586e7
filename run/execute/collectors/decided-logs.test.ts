import { expect, test } from "vitest";
import type { NodeName } from "../../../cluster/index.js";
import { DecisionArchive } from "./decided-logs.js";

/** Reads a node that has the decisions from `first` to `last`, two at a time. */
function read(archive: DecisionArchive, incarnation: number, first: number, last: number) {
  const held = Array.from({ length: last - first + 1 }, (_, at) => ({
    group: 0,
    index: first + at,
    hash: `start ${incarnation}`,
  }));
  const reader = archive.reader("n1" as NodeName, 0, incarnation);
  while (reader.take(held.filter(({ index }) => index > reader.from()).slice(0, 2)));
  return reader;
}

test("what a node has trimmed is kept, and what it never had is a gap", () => {
  const archive = new DecisionArchive();
  read(archive, 1, 1, 3);
  read(archive, 1, 3, 4);
  read(archive, 1, 7, 8).finish();
  expect(archive.logs.map(({ decisions }) => decisions.map(({ index }) => index))).toEqual([[1, 2, 3, 4, 7, 8]]);
  expect(archive.logs[0]?.isPartial).toBeUndefined();
});

test("after a restart what the node reports replaces the end of its log", () => {
  const archive = new DecisionArchive();
  read(archive, 1, 1, 5);
  read(archive, 2, 3, 4);
  expect(archive.logs).toMatchObject([
    { isPartial: true, decisions: [1, 1, 2, 2].map((n) => ({ hash: `start ${n}` })) },
  ]);
});
