// Each test file runs in one command at least, and never in one that it does not belong to.
import { readdirSync } from "node:fs";
import { expect, test } from "vitest";
import { realKinds } from "./kinds.js";

const made = new Set(["node_modules", "dist", "results"]);
const files = readdirSync(".", { withFileTypes: true })
  .filter((entry) => entry.isDirectory() && !entry.name.startsWith(".") && !made.has(entry.name))
  .flatMap(({ name }) => readdirSync(name, { recursive: true, encoding: "utf8" }).map((path) => `${name}/${path}`))
  // The site installs packages of its own, and some of them come with their tests.
  .filter((path) => !path.includes("/node_modules/"))
  .filter((path) => /\.test\.\w+$/.test(path));

test("each test file has a known kind, so a misspelt one cannot put a real test among the unit tests", () => {
  const wellNamed = new RegExp(`/[\\w-]+(\\.(property|rates|${realKinds.join("|")}))?(\\.nightly)?\\.test\\.ts$`);
  expect(files.length).toBeGreaterThan(400);
  expect(files.filter((file) => !wellNamed.test(file))).toEqual([]);
});
