import { expect, test } from "vitest";
import type { JsonValue } from "../../../history/index.js";
import { Outputs } from "./outputs.js";

test("a damaged value goes to the checker once the client has read one back, and an undecoded value never does", () => {
  const outputs = new Outputs(null);
  const transactionOf = (step: JsonValue) => outputs.expect({ function: "transaction", key: null, input: [step] });
  const problemOfRead = (value: JsonValue) => transactionOf(["r", "k0", null])?.([["r", "k0", value]]);
  transactionOf(["w", "k0", 7]);

  expect(problemOfRead("no JSON: b'7'")).not.toBeNull();
  expect(problemOfRead(7)).toBeNull();
  expect(problemOfRead("no JSON: ''")).toBeNull();
  expect(problemOfRead("7")).not.toBeNull();
});
