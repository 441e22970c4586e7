// `minos init` writes the scaffold, names the next steps, and overwrites nothing.
// test/init.e2e.nightly.test.ts runs the scaffold.
import { readdirSync, readFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { expect, test } from "vitest";
import { documentOf } from "../test/testing/minos.js";
import { folderWith } from "./testing/perform.js";

test("a new folder gets the whole scaffold, and the steps that run it", async () => {
  const { cwd, minos } = folderWith({});
  const written = documentOf(await minos("init", "my system", "--json"));
  expect(written["next"]).toEqual(["cd 'my system'", "npm install", "npx --no-install minos run"]);
  const names = ["client.mts", "minos.yaml", "package.json", "server", "system.mts", "tsconfig.json", "workload.mts"];
  expect(new Set(readdirSync(join(cwd, "my system")))).toEqual(new Set(names));
});

test("in a project of the user's own, package.json stays and Minos is added to it", async () => {
  const { cwd, minos } = folderWith({ "package.json": "{}" });
  const written = documentOf(await minos("init", "--json"));
  expect(written["next"]).toEqual([`npm install --save-dev ${resolve(".")}`, "npx --no-install minos run"]);
  expect(readFileSync(join(cwd, "package.json"), "utf8")).toBe("{}");
});

test("where one of its files exists nothing is written, and the file stays", async () => {
  const { cwd, minos } = folderWith({ "mine/client.mts": "mine" });
  const ended = await minos("init", "mine");
  expect(ended.code).toBe(254);
  expect(ended.err).toContain("mine has client.mts already; nothing was written");
  expect(readdirSync(join(cwd, "mine"))).toEqual(["client.mts"]);
  expect(readFileSync(join(cwd, "mine", "client.mts"), "utf8")).toBe("mine");
});
