import { expect, test } from "vitest";
import { commandsInJson, commandsInText, kindOf } from "./printed.js";

test.each([
  ["next         minos ci add", ["minos ci add"]],
  ["next         minos ci add results/latest --allow-code", ["minos ci add results/latest --allow-code"]],
  ["all checks   x\n             minos ci --only a    # a comment", ["minos ci --only a"]],
  ["shrink it first: minos shrink results/a/1", ["minos shrink results/a/1"]],
  ["Use `minos trace` for that.", ["minos trace"]],
  ["if not, minos logs --errors shows why", ["minos logs --errors"]],
  ["until it is fixed, minos ci is red", []],
  ["note         minos ci is green from the start", []],
])("%j holds the commands %j", (text, commands) => {
  expect(commandsInText(text)).toEqual(commands);
  expect(commandsInJson({ any: [{ field: text }] })).toEqual(commands);
});

test("a command with options in the middle of a sentence is an error", () => {
  const sentence = "go on with minos hunt --resume latest and wait";
  const unclear: string[] = [];

  commandsInText(sentence, (text) => void unclear.push(text));

  expect(unclear).toEqual([sentence]);
});

test("commands are of one kind unless their options or the types of their files differ", () => {
  expect(kindOf("minos replay results/a/1 --seed 1")).toBe(kindOf("minos replay /tmp/x/results/b/2 --seed 22"));
  expect(kindOf("minos replay results/a/1")).not.toBe(kindOf("minos replay results/a/1/run.replay.json"));
  expect(kindOf("minos replay results/a/1")).not.toBe(kindOf("minos replay results/a/1 --allow-code"));
});
