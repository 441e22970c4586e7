// Tests that builds of mutants do not stay in the temporary folder.
import { tmpdir } from "node:os";
import { expect, test, vi } from "vitest";
import { isolateCleaning, minos, startMinos, temporaryFolder } from "./testing/minos.js";
import { entriesBelow } from "../common/index.js";

const hunt = ["hunt", "--mutant", "C1", "--seed", "1", "--parallel", "1", "--time-limit", "1s", "--budget", "5m"];
const filesIn = (folder: string): readonly string[] =>
  entriesBelow(folder).flatMap((entry) => (entry.isFile() ? [entry.name] : []));

test("a hunt and its threads leave no file", async () => {
  const cwd = temporaryFolder();
  const TMPDIR = temporaryFolder();
  expect((await minos([...hunt, "--runs", "1"], { cwd, environment: { TMPDIR } })).code).toBe(0);
  expect(filesIn(TMPDIR)).toEqual([]);
});

test("minos clean removes the files of a killed hunt", async () => {
  const cwd = temporaryFolder();
  isolateCleaning();
  const { child, ended } = startMinos(hunt, { cwd });
  await vi.waitFor(() => expect(filesIn(tmpdir())).toContain("core.js"), { timeout: 60_000, interval: 200 });
  child.kill("SIGKILL");
  await ended;
  expect((await minos(["clean"], { cwd })).out).toContain("removed  temporary folder");
  expect(filesIn(tmpdir())).toEqual([]);
});
