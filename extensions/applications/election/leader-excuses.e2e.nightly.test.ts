// Tests that only a measured pause excuses an old leader, and that a violation tells the truth about that pause.
import { expect, test } from "vitest";
import { onLocalNode, projectOf } from "../../../test/verdicts/project.js";

async function verdictOf(name: string, options: string) {
  const project = projectOf("local");
  await project.minos(onLocalNode("run", name, `--concurrency 3 --rate 60 ${options}`));
  return project.verdict();
}

test("a leader that waits for its own mutex is not excused", async () => {
  const { valid, summary } = await verdictOf("leader_with_mutex", "--time-limit 20s");

  expect(valid, summary).not.toBe(true);
  expect(summary).toContain("both led at once");
});

test("a leader that renews its lease on the thread that answers is not excused", async () => {
  const { valid, summary } = await verdictOf("leader_on_one_thread", "--time-limit 20s");

  expect(valid, summary).not.toBe(true);
  expect(summary).toContain("both led at once");
});

test("a leader that leads on long after its pause is a violation that names the pause", async () => {
  const { violations, summary } = await verdictOf("deaf_leader", "--plan pause-leader.yaml --time-limit 16s");

  expect(violations[0]?.message, summary).toMatch(/while it was paused.*, but still led more than two leases later/);
});
