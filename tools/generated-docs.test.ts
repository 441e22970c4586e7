// Shows that the generated pages say what the registries say.
import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { generatedDocs } from "./generated-docs.js";
import "../extensions/list.js";

// The conformance suite compares its own page, so that it runs only once.
const pages = Object.entries(generatedDocs).filter(([path]) => path !== "test/conformance/README.md");

test.each(pages)("%s is up to date (npx tsx tools/generated-docs.ts)", (path, make) => {
  expect(readFileSync(path, "utf8")).toBe(make());
});
