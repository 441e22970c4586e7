// Follows each function and class that the three entries export to its declaration, and reads the docstring there.
import { expect, test } from "vitest";
import { docstringOfExport } from "../tools/api-document.js";
import * as checkerEntry from "./checker.js";
import * as mainEntry from "./index.js";
import * as vitestEntry from "./vitest/index.js";

test.each<[string, object]>([
  ["library/index.ts", mainEntry],
  ["library/checker.ts", checkerEntry],
  ["library/vitest/index.ts", vitestEntry],
])("each function and class that %s exports has an example in its docstring", (path, entry) => {
  const functions = Object.entries(entry)
    .filter(([, value]) => typeof value === "function")
    .map(([name]) => name);
  const withoutExample = functions.filter((name) => !docstringOfExport(path, name).includes("@example"));

  expect(functions).not.toEqual([]);
  expect(withoutExample).toEqual([]);
});
