import { expect, test } from "vitest";
import { allWorkloads } from "../../workloads/index.js";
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
  ["system", "initalValue", "initialValue"],
  ["system", "stopSignl", "stopSignal"],
  ["system", "crashPattern", "crashPatterns"],
  ["system", "groupOfKeys", "groupOfKey"],
  ["system", "refuse", "refuses"],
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
    expect(() => assertSpelling({ [part]: { verify } })).toThrow("would never call a checker in this field");
});

test("a field that looks like `ports` in name and value is refused", () => {
  const system = { port: { client: 1, peer: 2, admin: 3 } };
  expect(() => assertSpelling({ system })).toThrow("test.system.port: unknown field");
});

test("a misspelt time is refused, because it would take its default", () => {
  const system = { timing: { electionTimeoutMs: 500, bootTimeout: 120_000 } };
  expect(() => assertSpelling({ system })).toThrow("test.system.timing.bootTimeout: unknown field");
});

test("a misspelt method that a system inherits from its class is refused", () => {
  class Description {
    groupOfkey(): number {
      return 1;
    }
  }
  expect(() => assertSpelling({ system: new Description() })).toThrow("test.system.groupOfkey: unknown field");
});

test("a part may have fields of its own", () => {
  const own = { state: 1, port: 2, parts: {}, connection: null, checker };
  expect(() => assertSpelling({ system: own, workload: own })).not.toThrow();
});

test("every included workload fits the schema", () => {
  for (const workload of allWorkloads().values()) expect(() => assertFields({ workload })).not.toThrow();
});

test.each([
  [{ problems: undefined }, "test.workload lacks problems"],
  [{ dependsOnAnswers: "no" }, "test.workload.dependsOnAnswers: expected true or false"],
])("a workload with %o is refused", (change, message) => {
  expect(() => assertFields({ workload: { ...allWorkloads().get("register"), ...change } })).toThrow(message);
});
