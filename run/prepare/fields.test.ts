import { expect, test } from "vitest";
import { workloads } from "../../workloads/index.js";
import { assertFields, assertSpelling } from "./fields.js";

const checker = { name: "mine", check: () => ({ valid: false }) };

test.each([
  ["system", "cheker", "checker"],
  ["system", "Checker", "checker"],
  ["system", "initial_value", "initialValue"],
  ["system", "onlyLeadersServe", "onlyLeaderServes"],
  ["system", "electLeaders", "electsLeaders"],
  ["system", "confine", "confined"],
  ["system", "unsuportedFaults", "unsupportedFaults"],
  ["system", "canotTake", "unsupportedFaults"],
  ["system", "owesRecovery", "guaranteesRecovery"],
  ["workload", "followAnswers", "dependsOnAnswers"],
  ["workload", "dependOnAnswers", "dependsOnAnswers"],
  ["workload", "chekcer", "checker"],
  ["workload", "checkers", "checker"],
])("%s.%s is refused, and the error names %s", (part, field, meant) => {
  expect(() => assertSpelling({ [part]: { [field]: null } })).toThrow(
    expect.objectContaining({ message: `test.${part}.${field}: unknown field`, hint: `write "${meant}"` }),
  );
});

test.each(["system", "workload", "on", "nemesis"])("a checker in another field of %s is refused", (part) => {
  for (const verify of [checker, [checker]])
    expect(() => assertSpelling({ [part]: { verify } })).toThrow("no run calls a checker in this field");
});

test("a part may have fields of its own", () => {
  const own = { state: 1, port: 2, connection: null, checker };
  expect(() => assertSpelling({ system: own, workload: own })).not.toThrow();
});

test("every included workload fits the schema", () => {
  for (const workload of workloads.values()) expect(() => assertFields({ workload })).not.toThrow();
});

test.each([
  [{ problems: undefined }, "test.workload lacks problems"],
  [{ dependsOnAnswers: "no" }, "test.workload.dependsOnAnswers: expected true or false"],
])("a workload with %o is refused", (change, message) => {
  expect(() => assertFields({ workload: { ...workloads.get("register"), ...change } })).toThrow(message);
});
