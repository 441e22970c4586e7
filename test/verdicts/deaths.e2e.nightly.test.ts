// Shows on local nodes that no death adds up to green, that a known bug explains only its own failure, and that a
// command stays a command under faults.
import { appendFileSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import type { Summary } from "../../campaign/index.js";
import { documentOf } from "../testing/minos.js";
import { onLocalStore, projectOf } from "./project.js";

/** Hunts in a store whose second cluster is unlucky. */
async function huntIn(name: string, more = ""): Promise<Summary> {
  const options = "--parallel 1 --speed 1 --nodes 1 --workload read-write --runs 2 --time-limit 6s --nemesis restarts";
  const ended = await projectOf("stores").minos(onLocalStore("hunt", name, `${options} --json ${more}`));
  return documentOf(ended) as unknown as Summary;
}

test.for([
  ["a recovery that asks for too much memory", "huge_length", "Cannot allocate memory"],
  ["a mistake in the first start", "first_start_fails", "AttributeError"],
  ["a mistake in the first start that a supervisor hides", "first_start_retried", "AttributeError"],
] as const)("%s makes a suspect", async ([, name, words]) => {
  const { exit_code: exitCode, suspects } = await huntIn(name);

  expect(suspects.groups).toMatchObject([
    { cause: "unexplained-end", runs: [2], summary: expect.stringContaining(words) },
  ]);
  expect(exitCode).toBe(2);
});

test("a port that is taken in the first start makes no suspect", async () => {
  const { suspects, reached } = await huntIn("port_is_taken");

  expect(reached?.failed_boots).toMatchObject([{ runs: [2] }]);
  expect(suspects.runs).toBe(0);
});

test("a known exception that was handled does not explain the crash of its handler", async () => {
  const { exit_code: exitCode, finds, known_bugs: knownBugs } = await huntIn("bad_handler", "--known-bugs known.yaml");

  expect(finds).toMatchObject([{ classes: ["crash"], summary: expect.stringContaining("NameError") }]);
  expect([exitCode, knownBugs]).toEqual([1, []]);
});

test("a stall is explained by its own known error, and not by that of an earlier life", async () => {
  const project = projectOf("stores");
  const list = join(project.folder, "known.yaml");
  const warmUp =
    readFileSync(list, "utf8")
      .split(/^(?=- )/m)
      .at(-1) ?? "";
  // The first entry that fits is taken, so this one is named only if the entry of the warm-up does not fit.
  appendFileSync(list, warmUp.replace(/title: .*/, "title: The allocator hangs").replace("warming up", "deadlock"));

  await project.minos(onLocalStore("run", "stalls_later", "--plan kills.yaml --known-bugs known.yaml"));

  const { valid, owner, unknown, summary } = project.verdict();
  expect([valid, owner], summary).toEqual(["unknown", "system"]);
  expect(unknown[0]?.known?.title, summary).toBe("The allocator hangs");
});

test("a command that a pause has stretched may still answer with an exception", async () => {
  const project = projectOf("stores");

  await project.minos(onLocalStore("run", "runs_probe", "--plan pauses.yaml"));

  const { valid, summary, warnings } = project.verdict();
  expect(valid, summary).toBe(true);
  expect(warnings).toContainEqual(expect.stringContaining("there is no new configuration"));
});
