import { expect, test } from "vitest";
import { refuseMisspelt } from "./misspelt.js";

const checker = { name: "mine", check: () => ({ valid: false }) };

test.each([
  ["system", "cheker", "checker"],
  ["system", "Checker", "checker"],
  ["system", "initial_value", "initialValue"],
  ["system", "onlyLeadersServe", "onlyLeaderServes"],
  ["workload", "chekcer", "checker"],
  ["workload", "checkers", "checker"],
])("%s.%s is refused, and the error names %s", (part, field, meant) => {
  expect(() => refuseMisspelt({ [part]: { [field]: null } })).toThrow(
    expect.objectContaining({ message: `test.${part}.${field}: unknown field`, hint: `write "${meant}"` }),
  );
});

test.each(["system", "workload", "on", "nemesis"])("a checker in another field of %s is refused", (part) => {
  for (const verify of [checker, [checker]])
    expect(() => refuseMisspelt({ [part]: { verify } })).toThrow("no run calls a checker in this field");
});

test("a part may have fields of its own", () => {
  const own = { state: 1, port: 2, connection: null, checker };
  expect(() => refuseMisspelt({ system: own, workload: own })).not.toThrow();
});
