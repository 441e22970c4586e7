// Tests how shards are parsed and described.
import { expect, test } from "vitest";
import { describeMissingShards, parseShard } from "./shards.js";

test.each([
  [[], ""],
  [[3], "Missing shards: 3."],
  [[1, 2, 3, 5, 7, 8], "Missing shards: 1..3, 5, 7..8."],
])("the missing shards %j are named as ranges", (missing, message) => {
  expect(describeMissingShards(missing)).toBe(message);
});

test.each(["0/2", "3/2", "1", "1/5"])("%s is not a shard of four runs", (text) => {
  expect(() => parseShard(text, 4)).toThrow("--shard");
});
