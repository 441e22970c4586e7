// Tests the example of docs/own-system.md, where one file describes a user's system. Minos finds
// its bug on processes and in containers, and finds the fixed system valid.
import { readFileSync } from "node:fs";
import { resolve } from "node:path";
import { expect, test } from "vitest";
import { describeAtNight } from "../docker/testing/require-docker.js";
import { documentOf, minos, temporaryFolder } from "./testing/minos.js";
import { isNightly } from "./testing/cases.js";

const example = (file: string): string => resolve("examples/own-system", file);

async function run(file: string, on: string, limit: string): Promise<Readonly<Record<string, unknown>>> {
  const words = ["run", "--system", example(file), "--on", on, "--nodes", "3", "--replication", "3", "--rate", "60"];
  const ended = await minos([...words, "--time-limit", limit, "--seed", "2", "--json"], { cwd: temporaryFolder() });
  const document = documentOf(ended);
  expect(ended.code, ended.err).toBe(document["valid"] === true ? 0 : 1);
  return document;
}

const classesOf = (document: Readonly<Record<string, unknown>>): readonly string[] =>
  (document["violations"] as readonly { readonly class: string }[]).map((violation) => violation.class);

test("the example's description has fewer than 150 lines", () => {
  expect(readFileSync(example("shelf.js"), "utf8").split("\n").length).toBeLessThan(150);
});

if (isNightly)
  test("local: its followers' stale reads are found", async () => {
    expect(classesOf(await run("shelf.js", "local", "20s"))).toContain("stale read");
  });

if (isNightly)
  test("local: without them it is valid", async () => {
    expect(await run("shelf-fixed.js", "local", "8s")).toMatchObject({ valid: true, violations: [], unknown: [] });
  });

await describeAtNight("docker", () => {
  test("docker: its followers' stale reads are found", async () => {
    expect(classesOf(await run("shelf.js", "docker", "20s"))).toContain("stale read");
  });
});
