import { expect, test } from "vitest";
import type { JsonValue } from "../../../history/index.js";
import { Outputs } from "../../../cluster/clients/command/outputs.js";
import { builtInSignatures } from "../../../workloads/index.js";

function problemOf(name: string, output: JsonValue) {
  const outputs = new Outputs(null, builtInSignatures());
  outputs.expect({ function: "put-entry", key: "k0", input: { name: "e1", value: 7 } });
  outputs.expect({ function: "watch", key: "k0", input: { watcher: 1, from: 1 } });
  return outputs.expect({ function: name, key: "k0", input: null })?.(output);
}

const ofEvent = (name: string, value: JsonValue) => problemOf("events", { events: [[1, name, value]] });

test("an event that the client has not decoded is its mistake, and a wrong event is not", () => {
  expect(ofEvent("e1", "Nw==")).toMatch(/decode it/);
  expect(ofEvent("k0/e1", 7)).toMatch(/must not contain the key/);
  expect([ofEvent("e1", 7), ofEvent("e1", null), ofEvent("e2", 8)]).toEqual([null, null, null]);
});
