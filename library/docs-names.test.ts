// Keeps the docs from naming what a user cannot import.
import { globSync, readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { isExportedBy } from "../tools/api-document.js";

const entries = new Map([
  ["minos-suite", "library/index.ts"],
  ["minos-suite/checker", "library/checker.ts"],
  ["minos-suite/extension", "library/extension.ts"],
  ["minos-suite/vitest", "library/vitest/index.ts"],
  ["minos-checker", "library/checker.ts"],
]);

const textOf = (...patterns: readonly string[]): string =>
  globSync(patterns, { exclude: ["**/node_modules", "**/testing", "**/*.test.ts"] })
    .map((path) => readFileSync(path, "utf8"))
    .join("\n");
const docs = textOf("README.md", "docs/*.md", "library/*.md");

test("each name that the docs import is exported by that entry", () => {
  const imports = [...docs.matchAll(/import (?:type )?\{([^}]+)\} from "(minos-[\w/]+)"/g)].flatMap(
    ([, names = "", entry = ""]) => (names.match(/\w+(?=\s*(?:,|$| as ))/g) ?? []).map((name) => ({ name, entry })),
  );

  expect(imports).not.toEqual([]);
  expect(imports.filter(({ name, entry }) => !isExportedBy(entries.get(entry) ?? entry, name))).toEqual([]);
});

test("each type and class of Minos that the docs name is exported by some entry", () => {
  const code = textOf(
    "{campaign,checker,cluster,common,docker,extensions,history,library,nemesis,plan,run,workloads}/**/*.ts",
  );
  const declared = new Set(code.match(/(?<=^export (?:interface|type|class) )\w+/gm));
  // A single word with a capital letter may be anything, so it counts only if it is called a type, or heads a part of the reference.
  const named = new Set([
    ...(docs.match(/\b(?:[A-Z][a-z]+){2,}\b|(?<=(?:type|class) `)[A-Z]\w+/g) ?? []),
    ...(textOf("docs/api.md").match(/(?<=^### )[A-Z]\w+$/gm) ?? []),
  ]).intersection(declared);

  expect(named).toContain("UsageError");
  expect([...named].filter((name) => !entries.values().some((entry) => isExportedBy(entry, name)))).toEqual([]);
});
