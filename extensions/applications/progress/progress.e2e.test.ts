// One short run shows the whole way from the wait between trials to the story. The night has the other cases.
import { expect, test } from "vitest";
import { lenientPlan } from "../../../test/testing/minos.js";
import { onLocalNode, projectOf } from "../../../test/verdicts/project.js";

test("a loss is judged after its own trial, and the next fault never begins", async () => {
  const project = projectOf("local");
  const ofAll = { target: { by: "all" }, for_ms: 500, glitch: true };
  const faults = [
    { ...ofAll, kind: "outside-service", how: "refuse", at_ms: 1_000 },
    { ...ofAll, kind: "kill", at_ms: 50_000 },
  ];

  const run = onLocalNode("run", "job_queue", "--time-limit 60s");
  const ended = await project.minos([...run, ...lenientPlan({ faults })], { VARIANT: "drops" });

  expect(ended.code, ended.out + ended.err).toBe(1);
  expect(project.verdict().violations[0]).toMatchObject({ class: "lost effect", window: { trials: [{ trial: 1 }] } });
  expect(project.verdict().strength).toContainEqual(expect.objectContaining({ id: "confirmed_faults", value: 1 }));
});
