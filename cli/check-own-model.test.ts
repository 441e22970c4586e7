// `minos check --model ./model.mjs` and `minos report`, with small models as users write them.
import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { folderWith } from "./testing/perform.js";
import { unwrapped } from "../test/testing/unwrapped.js";
// Some cases are files of other tools, which this extension reads.
import "../extensions/formats/extension.js";

const account = readFileSync("examples/account-model.mjs", "utf8");
const overdraft = readFileSync("examples/histories/overdraft.edn", "utf8");

/** A history of one process. Each step is a function, the value of its call, and the value of its completion. */
const edn = (...steps: readonly (readonly [string, string, string])[]): string =>
  steps
    .map(
      ([name, input, output]) => `{:type :invoke, :process 0, :f :${name}, :value ${input}}
{:type :ok, :process 0, :f :${name}, :value ${output}}
`,
    )
    .join("");

const check = (model: string, history: string, ...options: readonly string[]) =>
  folderWith({ "model.mjs": model, "history.edn": history }).minos(
    "check",
    "history.edn",
    "--model",
    "./model.mjs",
    ...options,
  );

test("a history that the model forbids is a violation, explained by the model's own states", async () => {
  const { code, out } = await check(account, overdraft, "--explain");

  expect(code).toBe(1);
  expect(unwrapped(out)).toContain("model account");
  expect(unwrapped(out)).toContain("40 on the account");
  expect(unwrapped(out)).toContain("minos report history.edn --model ./model.mjs");
});

test("the model begins with the value of --initial", async () => {
  expect((await check(account, overdraft, "--initial", "20")).code).toBe(0);
});

test("a report is written with the model too", async () => {
  const { minos } = folderWith({ "my model.mjs": account, "history.edn": overdraft });

  const { out } = await minos("report", "history.edn", "--model", "my model.mjs", "--json");

  expect(JSON.parse(out)).toMatchObject({ valid: false });
});

test("an operation that the model does not know makes the verdict unknown, and its line is named", async () => {
  const { code, out } = await check(account, edn(["deposit", "5", "5"], ["close", "nil", "nil"]));

  expect(code).toBe(2);
  expect(unwrapped(out)).toMatch(/line 3, column 1: model account: .* an account has no close/);
});

test("--function may give an operation the name of one of the model's functions", async () => {
  const history = edn(["pay-in", "5", "5"], ["read", "nil", "5"]);

  const { code } = await check(account, history, "--function", "pay-in=deposit", "--function", "read=balance");

  expect(code).toBe(0);
});

const adder = `export default {
  name: "adder",
  initial: () => 0,
  step: (sum, { input, output }) => (output === sum + input ? { state: output } : "illegal"),
};`;

test("an answer that happens to equal the input reaches the model", async () => {
  expect((await check(adder, edn(["increase", "1", "1"], ["increase", "1", "2"]))).code).toBe(0);
});

const registerWith = (read: string, write: string): string => `export default {
  name: "cell",
  initial: (value) => value,
  step(value, operation) {
    if (operation.function === "${write}") return { state: operation.input };
    return operation.function === "${read}" && operation.output === value ? { state: value } : "illegal";
  },
};`;

test("a model that expects Jepsen's names of reads and writes accuses nobody, and is told the names of Minos", async () => {
  const { code, out } = await check(registerWith("read", "write"), edn(["write", "1", "1"], ["read", "nil", "1"]));

  expect(code).toBe(2);
  expect(unwrapped(out)).toContain("rename them in the model");
});

test("a model of gets and puts finds a wrong read in Jepsen's file", async () => {
  expect((await check(registerWith("get", "put"), edn(["write", "1", "1"], ["read", "nil", "2"]))).code).toBe(1);
});

test.each([
  ["has no default export", "export const model = {};", "it has no default export"],
  ["has no step", 'export default { name: "a", initial: () => 0 };', "lacks the function step"],
  ["misspells a field", 'export default { name: "a", initial() {}, step() {}, isread() {} };', 'no field "isread"'],
])("a module that %s is refused", async (_, model, message) => {
  const { code, err } = await check(model, overdraft);

  expect(code).toBe(254);
  expect(err).toContain(message);
});

test.each(["step", "validate"])(
  "if the model's %s throws, the verdict is unknown and shows the error",
  async (name) => {
    const model = `export default { name: "a", initial: () => 0, step: () => "illegal", ${name}() { throw new Error("not written yet"); } };`;

    const { code, out, err } = await check(model, overdraft);

    expect(code).toBe(2);
    expect(unwrapped(out) + err).toContain("not written yet");
  },
);

test("a model that changes its state in place accuses nobody", async () => {
  const model = `export default {
    name: "stack",
    initial: () => [],
    step(items, { function: name, input, output }) {
      if (name === "size") return output === items.length ? { state: items } : "illegal";
      items.push(input);
      return { state: items };
    },
  };`;
  const history = `{:type :invoke, :process 0, :f :push, :value 7}
{:type :invoke, :process 1, :f :size, :value nil}
{:type :ok, :process 0, :f :push, :value 7}
{:type :ok, :process 1, :f :size, :value 0}
`;

  const { code, out } = await check(model, history);

  expect(code).toBe(2);
  expect(unwrapped(out)).toContain("step changed its state in place for push");
});

test.each(["() => {}", "(state) => state", "() => false", 'async () => "illegal"'])(
  "the step %s is told what it must return",
  async (step) => {
    const { code, out } = await check(`export default { name: "wrong", initial: () => 0, step: ${step} };`, overdraft);

    expect(code).toBe(2);
    expect(unwrapped(out)).toContain('step must return {state} or "illegal"');
  },
);
