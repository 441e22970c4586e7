// With --json every command prints exactly one document, however it ends.
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { commandsOfExtensions } from "./extension.js";
import { expectOneDocument, helpTextOf } from "./testing/one-document.js";
import { perform } from "./testing/perform.js";
import "../docker/compose/extension.js";

let folder = "";
beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), "minos-cli-"));
  writeFileSync(join(folder, "system.mts"), "");
});
afterAll(() => rmSync(folder, { recursive: true }));

/** Arguments that parse, but that the command must refuse. */
const refused: Readonly<Record<string, readonly string[]>> = {
  run: ["--plan", "missing.yaml"],
  campaign: ["missing.yaml"],
  hunt: ["--system", "missing"],
  replay: ["missing.json"],
  shrink: ["missing"],
  check: ["missing.edn"],
  report: ["missing"],
  logs: ["missing"],
  init: ["FOLDER"],
  doctor: ["too many"],
  merge: ["missing.json"],
  ci: ["--regressions", "missing"],
  clean: ["--older", "never"],
};

test("every command of the base is in the table of this file", async () => {
  const { out, code } = await perform(["--help", "--json"]);
  const names = [...helpTextOf(out).matchAll(/^ {2}([a-z]+) /gm)].map(([, name]) => name);
  const added = commandsOfExtensions().map(({ name }) => name);
  expect(new Set(names)).toEqual(new Set([...Object.keys(refused), ...added, "help"]));
  expect(code).toBe(0);
});

test.each(Object.entries(refused))("minos %s %j --json: bad usage is its one document", async (command, rest) => {
  const args = rest.map((arg) => arg.replace("FOLDER", folder));
  await expectOneDocument(command, args);
});

test("minos alone shows its help on standard error and says what is missing", async () => {
  const { code, out, err } = await perform(["--json"]);
  expect([code, JSON.parse(out)]).toEqual([254, { error: expect.objectContaining({ message: "name a command" }) }]);
  expect(err).toContain("Exit codes: 0 valid, 1 violation, 2 unknown, 254 bad usage, 255 crash.");
});

test("help names a misspelt command, and suggests the right one", async () => {
  const { code, err } = await perform(["help", "shrnk"]);
  expect([code, err]).toEqual([254, expect.stringMatching(/unknown command 'shrnk'\s+\(Did you mean shrink\?\)/)]);
});

test("without --json standard output stays empty when a command fails", async () => {
  expect(await perform(["report", "missing"])).toMatchObject({ code: 254, out: "" });
});
