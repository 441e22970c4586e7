// The story, shrinking and a replay all point to the fault that has done the damage. blame.rates.test.ts has the hunts.
import { join } from "node:path";
import { expect, test } from "vitest";
import { documentOf } from "../testing/minos.js";
import { onLocalNode, projectOf } from "./project.js";
import { attemptsOfShrink } from "./shrink-attempts.js";

test("a loss that only the final reads show counts for the first kill of a loop", async () => {
  const project = projectOf("local");
  await project.minos(onLocalNode("run", "tickets", "--plan kill.yaml"), { VARIANT: "only-final" });

  await project.minos(["shrink", "results/latest", "--allow-code", "--budget", "4m"], { VARIANT: "only-final" });

  const failed = attemptsOfShrink(join(project.folder, "results/latest")).filter(({ end }) => end === "failed");
  expect(failed.some(({ passes }) => passes > 1)).toBe(true);
  expect(new Set(failed.map(({ trials }) => trials.length))).toEqual(new Set([1]));
});

test("a rule that names only the sale is blamed on the kill after it, which a replay repeats", async () => {
  const project = projectOf("local");

  const run = await project.minos(onLocalNode("run", "tickets", "--plan kill.yaml"), { VARIANT: "only-sale" });
  const replay = await project.minos(["replay", "results/latest", "--allow-code", "--json"], { VARIANT: "only-sale" });

  expect(run.out).toContain("SIGKILL");
  expect(documentOf(replay), replay.err).toMatchObject({ reproduced: true });
});

test("a lost answer whose retry has succeeded is not blamed for what a later restart sends again", async () => {
  const project = projectOf("local");

  await project.minos(onLocalNode("run", "replays", "--plan lose-kill.yaml --recovery-bound 5s"));

  expect(project.verdict().violations[0]).toMatchObject({ class: "duplicate effect", trial: { trial: 2 } });
});
