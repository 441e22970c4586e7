// The parser and the JSON Schema both accept the faults of pods.
import { readFileSync } from "node:fs";
import { Ajv2020 } from "ajv/dist/2020.js";
import { expect, test } from "vitest";
import { parseBuiltIn } from "../../../nemesis/testing/schedule-limits.js";

const schema = readFileSync(new URL("../../../docs/schemas/fault.schema.json", import.meta.url), "utf8");
const validate = new Ajv2020({ strict: true }).compile(JSON.parse(schema) as object);

const timed = { at_ms: 0, for_ms: 1_500 };

test.each([
  { kind: "delete-pod", ...timed, target: { by: "leader", group: 0 }, how: "force" },
  { kind: "rolling-restart", ...timed, target: { by: "all" } },
  { kind: "cut-off", ...timed, target: { by: "leader", group: 0 }, from: "dns" },
  { kind: "isolate-machine", ...timed, target: { by: "leader", group: 0 } },
  { kind: "kill-operator", ...timed, target: { by: "all" } },
])("the parser and the schema take $kind", (fault) => {
  expect(parseBuiltIn([fault])).toEqual([fault]);
  expect(validate(fault)).toBe(true);
});
