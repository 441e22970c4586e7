// A driver with one register stands for the system, so that a test sees what is stored, and can damage it.
import { expect, test } from "vitest";
import type { JsonValue } from "../../history/index.js";
import type { Driver } from "../driver.js";
import type { NodeName } from "../names.js";
import { largeValue, withLargeValues } from "./large-values.js";

function register() {
  const system = { stored: null as JsonValue };
  const invoke: Driver["invoke"] = ({ function: name, input }, { done }) => {
    if (name === "put") system.stored = input;
    done({ outcome: "ok", output: name === "get" ? system.stored : null, error: null, attempts: 1, systemIndex: null });
  };
  const driver = withLargeValues({ invoke } as Driver);

  function call(name: string, input: JsonValue = null): JsonValue {
    const outputs: JsonValue[] = [];
    const hooks = { called: () => undefined, returned: () => undefined };
    const request = { thread: 0, node: "n1" as NodeName, function: name, key: "k", input, timeoutMs: 1 };
    driver.invoke(request, { ...hooks, done: (reply) => void outputs.push(reply.output) });
    return outputs[0] ?? null;
  }
  return { system, call };
}

test.each([64, 4_096, 200_000])("the system stores %i bytes, and the caller sees only the label", (bytes) => {
  const { system, call } = register();

  call("put", largeValue(17, bytes));

  expect(system.stored).toHaveLength(bytes);
  expect(call("get")).toBe(`17 padded to ${bytes} bytes`);
});

test("labels within lists and objects are replaced too, and other values stay", () => {
  const { system, call } = register();
  const value = { events: [[3, "e1", largeValue("m2", 500)]], expected: "A" };

  call("put", value);

  expect(JSON.stringify(system.stored).length).toBeGreaterThan(500);
  expect(call("get")).toEqual(value);
});

test.each([
  ["one changed byte", (text: string) => `${text.slice(0, 300)}!${text.slice(301)}`, 300],
  ["a missing end", (text: string) => text.slice(0, 999), 999],
  ["a further byte", (text: string) => `${text}a`, 1_000],
  ["nothing but its label", () => "17 padded to 1000 bytes", 23],
])("a value with %s is not the value that was written", (_, damage, firstWrongByte) => {
  const { system, call } = register();
  call("put", largeValue(17, 1_000));

  system.stored = damage(system.stored as string);

  expect(call("get")).toBe(`17 padded to 1000 bytes, damaged from byte ${firstWrongByte} on`);
});

test("the start of one value with the end of another is damaged", () => {
  const { system, call } = register();
  call("put", largeValue(17, 1_000));
  const older = system.stored as string;
  call("put", largeValue(18, 1_000));

  system.stored = (system.stored as string).slice(0, 512) + older.slice(512);

  expect(call("get")).toMatch(/^18 padded to 1000 bytes, damaged/);
});
