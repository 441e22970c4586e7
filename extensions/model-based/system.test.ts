import { expect, test } from "vitest";
import type { System } from "../../cluster/index.js";
import { modelsOf, withObjectModels, withOnlyWrites } from "./system.js";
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

test("a function of the settings gets the models on each system that it makes, also if it is asynchronous", async () => {
  const create = ({ name }: { readonly name: string }) => ({ name, functions: Object.keys(listOperations) });

  const made = withObjectModels(create, [listModel])({ name: "now" });
  const promised = await withObjectModels(async (name: string) => create({ name }), [listModel])("later");

  expect([made.name, promised.name]).toEqual(["now", "later"]);
  expect([made, promised].map(modelsIn)).toEqual([[listModel], [listModel]]);
});

test("the option model_writes lets the other writes of its model rest, and leaves other models alone", () => {
  const wider = { ...listModel, operations: { add, append: add, list } };

  const [narrowed, other] = withOnlyWrites([wider, { ...wider, name: "other" }], "list.append");

  expect(narrowed?.operations).toEqual({ add: { ...add, weight: 0 }, append: add, list });
  expect(other?.operations).toEqual(wider.operations);
});

test("the option model_writes refuses a name that is no write", () => {
  expect(() => withOnlyWrites([listModel], "list.list")).toThrow(/^--model-writes: .*list\.list/);
});
