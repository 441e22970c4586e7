// Shows on local nodes that no death adds up to green, that a known bug explains only its own failure, and that a
// command stays a command under faults.
import { expect, test } from "vitest";
import { onLocalStore, projectOf } from "./project.js";

test("a command that a pause has stretched may still answer with an exception", async () => {
  const project = projectOf("stores");

  await project.minos(onLocalStore("run", "runs_probe", "--plan pauses.yaml"));

  const { valid, summary, warnings } = project.verdict();
  expect(valid, summary).toBe(true);
  expect(warnings).toContainEqual(expect.stringContaining("there is no new configuration"));
});
