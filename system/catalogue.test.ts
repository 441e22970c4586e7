// What every entry of the catalogue must satisfy before anything runs.
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { describe, expect, test } from "vitest";
import { catalogue } from "./catalogue.js";
import "../extensions/objects/extension.js";
import "../extensions/transactions/extension.js";

const entries = await catalogue();
const manifest = JSON.parse(readFileSync("package.json", "utf8")) as Record<string, Record<string, unknown>>;

test.each(["errors", "conformance"])("exactly the systems of the catalogue have a test of their %s", (subject) => {
  const folders = readdirSync("system").filter((name) =>
    existsSync(`system/${name}/${subject}.systems.nightly.test.ts`),
  );
  expect(entries.map(({ name }) => name).toSorted()).toEqual(folders.toSorted());
});

describe.each(entries)("$name", (entry) => {
  test("has optional peers as its client", () => {
    const settings = Object.entries(entry.settings);
    const defaults = Object.fromEntries(settings.map(([name, { values }]) => [name, values[0]]));
    const choices = settings.flatMap(([name, { values }]) => values.map((value) => ({ ...defaults, [name]: value })));
    for (const name of [...entry.packages, ...choices.flatMap((chosen) => entry.packagesFor?.(chosen) ?? [])]) {
      expect(manifest["peerDependenciesMeta"]?.[name], name).toEqual({ optional: true });
      expect(manifest["devDependencies"]?.[name], name).toMatch(/^\d/);
    }
  });

  test("names its Debian packages in one line, which docker/prepare.sh can read", () => {
    const line = `debianPackages: [${entry.server.debianPackages.map((name) => `"${name}"`).join(", ")}],\n`;
    expect(readFileSync(`system/${entry.name}/index.ts`, "utf8")).toContain(line);
  });

  if (entry.server.isOutsideDebian)
    test("has an installer, because Debian lacks it", () => {
      expect(entry.server.installer).toBeDefined();
    });

  test("gives each error its own name", () => {
    expect(new Set(entry.errors.map(({ name }) => name)).size).toBe(entry.errors.length);
  });
});
