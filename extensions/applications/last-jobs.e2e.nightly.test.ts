// Minos' load must not rescue an application on one local node, and a retry that HTTP allows is no duplicate.
import { expect, test } from "vitest";
import { onLocalNode, projectOf } from "../../test/verdicts/project.js";

const lastJobs = onLocalNode("run", "waits_for_bell", "--nemesis last-jobs --time-limit 20s --recovery-bound 4s");

test("a job that only the next submit would wake is lost", async () => {
  const project = projectOf("local");

  const ended = await project.minos(lastJobs);

  expect(ended.code, ended.out + ended.err).toBe(1);
  expect(project.verdict().violations[0]).toMatchObject({
    class: "lost effect",
    trial: { family: "last-jobs" },
    message: expect.stringContaining("It had no effect while the load was off"),
  });
});

test("a worker that also polls, though seldom, is valid", async () => {
  const ended = await projectOf("local").minos(lastJobs, { VARIANT: "fixed" });

  expect(ended.code, ended.out + ended.err).toBe(0);
});

test("the retry of a PUT after a lost answer is no duplicate", async () => {
  const ended = await projectOf("local").minos(onLocalNode("run", "puts_by_id", "--plan lose-answer.yaml"));

  expect(ended.code, ended.out + ended.err).toBe(0);
});
