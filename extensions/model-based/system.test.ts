import { expect, test } from "vitest";
import type { System } from "../../cluster/index.js";
import { modelsOf, withObjectModels } from "./system.js";
import { listModel, listOperations } from "./testing/lists.js";

const { add, list } = listOperations;
const modelsIn = (system: object) => modelsOf(system as System, { nodes: [] });

test.each<[string, object, string]>([
  ["a misspelt field", { excuses: () => null }, "models.0.excuses: unknown field"],
  ["an operation without a step", { operations: { add: { kind: "write" }, list } }, "add.step: missing field"],
  ["no read", { operations: { add } }, "needs at least one write and one read"],
])("a model with %s is refused", (_, changes, message) => {
  expect(() => withObjectModels({}, [{ ...listModel, ...changes }])).toThrow(message);
});

test("a model is refused if the client lacks one of its operations", () => {
  const system = withObjectModels({ functions: ["add", "list"] }, [listModel]);

  expect(() => modelsIn(system)).toThrow("the model list calls copy, which the client does not have");
});

test("further models do not replace those that a system has", () => {
  const first = withObjectModels({ functions: Object.keys(listOperations) }, [listModel]);
  const second = withObjectModels(first, () => [{ ...listModel, name: "other" }]);

  expect(modelsIn(second).map(({ name }) => name)).toEqual(["list", "other"]);
});
