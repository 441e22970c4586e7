// An effect that is only overdue is no violation, and yet it takes the same way from a run to a regression.
import { expect, test } from "vitest";
import { onLocalNode, projectOf } from "./project.js";

test("an overdue effect has a story, and can be shrunk and kept as a regression", { timeout: 600_000 }, async () => {
  const project = projectOf("local");
  const broken = { BOUND: "none", VARIANT: "dead-letter" };
  const check = ["ci", "--only", "overdue-effect-seed-1"];

  const run = await project.minos(onLocalNode("run", "job_queue", "--plan refuse.yaml"), broken);
  expect(run, run.out).toMatchObject({
    code: 2,
    out: expect.stringMatching(/overdue effect[^]*was\s+submitted[^]*minos shrink/),
  });

  for (const command of [
    ["shrink", "--budget", "5m"],
    ["ci", "add"],
  ]) {
    const ended = await project.minos([...command, "results/latest", "--allow-code"], broken);
    expect(ended.code, ended.out + ended.err).toBe(0);
  }

  const withBug = await project.minos(check, broken);
  const fixed = await project.minos(check, { BOUND: "none" });

  expect(withBug, withBug.out).toMatchObject({ code: 2, out: expect.stringContaining("suspect") });
  expect(fixed.code, fixed.out).toBe(0);
});
