// A recorded set or counter may be linearizable, or may only converge. So `minos check` asks which model is meant.
import { expect, test } from "vitest";
import { edn, judged, optionsOf } from "../../formats/testing/judged-document.js";

const ofSet = ["--model set", "--model eventual-set", "--model set-full"];

test.each([
  ["a set", ["0 add 1 -> 1", "1 read nil -> #{1}"], /of a set/, ofSet],
  ["a set read as a list", ["0 add 1 -> 1", "1 read nil -> [1]"], /of a set/, ofSet],
  ["a counter", ["0 add 1 -> 1", "1 read nil -> 1"], /of a counter/, ["--model counter", "--model eventual-counter"]],
])("without a model, %s is unknown, and the advice includes the eventual model", (_, steps, found, options) => {
  const answer = judged(edn(...steps));

  expect(answer.verdict).toMatchObject({ valid: "unknown", violations: [] });
  expect(answer.verdict.summary).toMatch(found);
  expect(optionsOf(answer)).toEqual(options);
  expect(answer.assumed).toMatchObject({ model: null, operations: { judged: 0 } });
});
