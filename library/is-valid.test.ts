import { expect, test } from "vitest";
import { check, checkSet, checkTransactions } from "./checker.js";

const put = { process: 0, function: "put", input: 1, output: null, callNs: 0, returnNs: 10 };
const getOf = (output: number | null) => ({
  process: 1,
  function: "get",
  input: null,
  output,
  callNs: 20,
  returnNs: 30,
});

test.for([
  ["a valid history", [put, getOf(1)], true, true],
  ["a violation", [put, getOf(null)], false, false],
  ["a history that shows nothing", [], "unknown", false],
] as const)("isValid is safe to test for %s", async ([, history, valid, isValid]) => {
  expect(await check(history, "register")).toMatchObject({ valid, isValid });
});

test("the other checks of the library have the field too", async () => {
  expect(await checkTransactions([])).toMatchObject({ valid: "unknown", isValid: false });
  expect(checkSet([], [])).toMatchObject({ valid: "unknown", isValid: false });
});
