// The code in the checker's pages compiles with the project's settings, and its assertions pass.
import { execFileSync } from "node:child_process";
import { mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import "../../extensions/list.js";

const root = join(import.meta.dirname, "../..");
const folder = join(root, ".cache", `guide-${process.pid}`);
const guide = ["docs/checker.md", "docs/transactions.md"]
  .map((page) => readFileSync(join(root, page), "utf8"))
  .join("");
const pieces = [...guide.matchAll(/^## (?:<a[^>]*><\/a>)?(.*)$|^```ts\n([\s\S]*?)^```$/gm)];

/** Each piece with the heading that it stands under. */
const named: { readonly name: string; readonly code: string }[] = [];
let heading = "";
for (const [, title, code] of pieces) {
  heading = title ?? heading;
  if (code !== undefined) named.push({ name: `${named.length + 1} (${heading})`, code });
}

const fileOf = (place: number): string => join(folder, `piece-${place + 1}.ts`);

describe("the guide to the checker", () => {
  beforeAll(() => {
    mkdirSync(folder, { recursive: true });
    for (const [place, { code }] of named.entries()) {
      const own = code.replaceAll('"minos-checker"', '"../../library/checker.js"');
      writeFileSync(fileOf(place), `${own}\nexport {};\n`);
    }
    const settings = {
      extends: "../../tsconfig.json",
      compilerOptions: { rootDir: "../../..", noUnusedLocals: false },
    };
    writeFileSync(join(folder, "tsconfig.json"), JSON.stringify({ ...settings, include: ["*.ts"], exclude: [] }));
  });
  afterAll(() => rmSync(folder, { recursive: true, force: true }));

  test("holds the code that this test is about", () => {
    expect(named.length).toBe([...guide.matchAll(/^```ts$/gm)].length);
    expect(named.length).toBeGreaterThanOrEqual(5);
    expect(named.filter(({ code }) => code.includes("minos-suite"))).toEqual([]);
  });

  test("all of it compiles", () => {
    const compiler = join(root, "node_modules/typescript/bin/tsc");
    const compile = (): string => execFileSync(process.execPath, [compiler, "-p", folder], { encoding: "utf8" });
    expect(compile).not.toThrow();
  });

  test.each(named.map(({ name }, place) => [name, place] as const))("piece %s runs", async (_, place) => {
    await import(fileOf(place));
  });
});
