import { expect, test } from "vitest";
import { commandOnFile } from "../foreign-plan.js";
import { buildOf } from "../systems.js";
import { sourceOf } from "./index.js";
import "../../extensions/maelstrom/extension.js";

test.each([
  [{}, []],
  [{ system: "etcd" }, []],
  [{ system: "./mine.mjs" }, ["./mine.mjs"]],
  [{ client: "python3 c.py" }, ["python3 c.py"]],
  [{ system: "node.js", program: "src/node.js" }, ["src/node.js"]],
])("the source of %j names the code %j", (choice, code) => {
  const { commands, paths } = sourceOf(choice);
  expect([...commands, ...Object.values(paths)]).toEqual(code);
  expect(commandOnFile("minos replay", "a", choice)).toBe(`minos replay a${code.length === 0 ? "" : " --allow-code"}`);
});

test("a source makes its own paths relative, and leaves names alone", () => {
  const relocated = (choice: object) => sourceOf(choice).relocate("/repo");
  expect(relocated({ system: "etcd", client: "/repo/c" })).toEqual({});
  expect(relocated({ system: "/repo/a.mjs" })).toEqual({
    system: "./a.mjs",
  });
  expect(relocated({ system: "n.js", program: "node /repo/src/n.js" })).toEqual({ program: "node ./src/n.js" });
});

test("a client alone means a system that already runs, and never the store", () => {
  expect(sourceOf({ client: "./c" }).hasLogs).toBe(false);
  expect(sourceOf({ client: "./c", system: "store" }).hasLogs).toBeUndefined();
});

test("the plans of a program share one build whatever their settings, and those of the store do not", () => {
  const plan = { workload: { name: "echo", options: {} }, settings: "loss=0" };
  expect(buildOf({ ...plan, system: "n.js", program: "n.js" })).toEqual({
    system: "n.js",
    program: "n.js",
    workload: "echo",
  });
  expect(buildOf({ ...plan, system: "store" })).toEqual({ system: "store", settings: "loss=0" });
});
