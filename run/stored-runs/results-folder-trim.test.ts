import { mkdirSync, readdirSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { temporaryFolder } from "../../test/testing/minos.js";
import { trimData } from "./results-folder.js";

test("only a node's log and the files to collect stay", async () => {
  const run = temporaryFolder();
  const node = join(run, "nodes", "n1");
  for (const folder of ["data/wal", "data/etc"]) mkdirSync(join(node, folder), { recursive: true });
  for (const file of ["log.txt", "data/wal/0", "data/etc/a.conf"]) writeFileSync(join(node, file), "");
  await trimData(run, ["./etc/a.conf"]);
  const left = readdirSync(node, { recursive: true, encoding: "utf8" });
  expect(left.toSorted()).toEqual(["data", "data/etc", "data/etc/a.conf", "log.txt"]);
});

test("a folder of the user keeps its files if a node's data folder is a link to it", async () => {
  const run = temporaryFolder();
  const usersFolder = temporaryFolder();
  writeFileSync(join(usersFolder, "notes"), "");
  mkdirSync(join(run, "nodes", "n1"), { recursive: true });
  symlinkSync(usersFolder, join(run, "nodes", "n1", "data"));

  await trimData(run, []);

  expect(readdirSync(usersFolder)).toEqual(["notes"]);
});
