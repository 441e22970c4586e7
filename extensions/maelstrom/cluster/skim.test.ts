// Skimming may give up on any line, but it must never differ from parsing.
import { expect, test } from "vitest";
import { createRandom } from "../../../common/index.js";
import { cases } from "../../../test/testing/cases.js";
import type { Message } from "./protocol.js";
import { skimMessage } from "./skim.js";

const typical =
  '{"src":"n0","dest":"n1","body":{"type":"a b","at":-10.5,"log":[{"x":[0,true],"type":"c"},{},[]],"y":null}}';
const pieces = [
  ...'{}[],:"\\01-.e \t'.split(""),
  "",
  "null",
  ',"type":"d"',
  ',"typ\\u0065":"d"',
  ',"dest":"n2"',
  ',"z":1',
];

test("a typical line gives its names and its type", () => {
  expect(skimMessage(typical)).toEqual({ src: "n0", dest: "n1", body: { type: "a b" } });
});

test("a damaged line that passes is JSON, with the same envelope and type", () => {
  const random = createRandom(1);
  const damaged = (line: string): string => {
    const at = random.integer(0, line.length);
    return line.slice(0, at) + random.pick(pieces) + line.slice(at + random.integer(0, 2));
  };
  const lines = Array.from({ length: cases(100_000) }, () => damaged(random.chance(0.7) ? typical : damaged(typical)));
  const passed = [...new Set(lines)].filter((line) => skimMessage(line) !== null);
  const parsed = passed.map((line) => JSON.parse(line) as Message);
  expect(passed.length).toBeGreaterThan(100);
  expect(passed.map(skimMessage)).toEqual(parsed.map((one) => ({ ...one, body: { type: one.body["type"] } })));
});
