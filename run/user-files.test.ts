import { expect, test } from "vitest";
import { parseYaml } from "./user-files.js";

const aliases = (name: string, count: number): string => Array.from({ length: count }, () => `*${name}`).join(", ");

test("a part may be repeated by hundreds of aliases", () => {
  expect(parseYaml(`[&trial { kind: kill }, ${aliases("trial", 300)}]`, "plan.yaml")).toHaveLength(301);
});

test("aliases of aliases that would unfold beyond the limit are refused, with the limit and with `loop`", () => {
  const text = `[&a [1], &b [${aliases("a", 200)}], [${aliases("b", 200)}]]`;

  expect(() => parseYaml(text, "plan.yaml")).toThrow(
    expect.objectContaining({ message: expect.stringContaining("10000"), hint: expect.stringContaining("loop") }),
  );
});

test.for(["*nowhere", "a: [1"])("%s is no YAML", (text) => {
  expect(() => parseYaml(text, "plan.yaml")).toThrow("plan.yaml is neither YAML nor JSON");
});
