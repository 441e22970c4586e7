// docs/system-module.md says that one short file describes a system. freeze.e2e.nightly.test.ts finds
// the example's bug, and package.e2e.test.ts finds the fixed example valid.
import { readFileSync } from "node:fs";
import { expect, test } from "vitest";

test("the example's description has fewer than 150 lines", () => {
  expect(readFileSync("examples/own-system/shelf.js", "utf8").split("\n").length).toBeLessThan(150);
});
