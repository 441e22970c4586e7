// Shows where the rows of extensions land in an ordered table of the base.
import { expect, test } from "vitest";
import { withAddedRows } from "./installed-extensions.js";

const standard = Object.entries({ kill: 1, pause: 2 });

test("an added row stands before the row that it names, which may be another added one", () => {
  const added = [
    { name: "drain", value: 3, comesBefore: "pause" },
    { name: "evict", value: 4, comesBefore: "drain" },
  ];

  expect([...withAddedRows("families", standard, added).keys()]).toEqual(["kill", "evict", "drain", "pause"]);
});

test("an added row comes last if it names no row, or one that is not installed", () => {
  const added = [
    { name: "drain", value: 3 },
    { name: "evict", value: 4, comesBefore: "scale" },
  ];

  expect([...withAddedRows("families", standard, added).keys()]).toEqual(["kill", "pause", "drain", "evict"]);
});

test("a row may not take the name of another", () => {
  expect(() => withAddedRows("families", standard, [{ name: "kill", value: 3 }])).toThrow(
    "two families are named kill; rename yours",
  );
});
