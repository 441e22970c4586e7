import { expect, test } from "vitest";
import { endNs, judged, run } from "../../checker/testing/changed-runs.js";
import { operatorCall, operatorCallChecker } from "./operator-calls.js";

test("a verdict stays valid, and names each host that the resources tell an operator outside the run", () => {
  const call = operatorCall.of({ resource: "Base db", host: "vault.corp.example:8200" });
  const others = [operatorCallChecker];

  const { valid, warnings } = judged({ events: [...run.events, { ...call, time: endNs }], others });

  expect(valid).toBe(true);
  expect(warnings).toContainEqual(expect.stringContaining("vault.corp.example:8200 (Base db)"));
  expect(judged({ others }).warnings).toEqual(judged({}).warnings);
});
