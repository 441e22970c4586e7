// The neighbours are those that Maelstrom offers.
import { expect, test } from "vitest";
import { neighboursIn } from "./topologies.js";

test.each([
  ["grid", "bd ace b ae bd"],
  ["line", "b ac bd ce d"],
  ["tree2", "bc ade a b b"],
  ["tree4", "bcde a a a a"],
  ["total", "bcde acde abde abce abcd"],
] as const)("five nodes in a %s have the neighbours %s", (topology, expected) => {
  const lists = Object.values(neighboursIn(topology, ["a", "b", "c", "d", "e"]));
  expect(lists.map((names) => names.join("")).join(" ")).toBe(expected);
});
