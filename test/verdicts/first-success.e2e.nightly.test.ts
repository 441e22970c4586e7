// A queue loses messages at a restart, but only until its first dequeue. Any fault after a warm-up would miss that.
import { expect, test } from "vitest";
import { onLocalNode, projectOf } from "./project.js";

test("the early restart loses messages with the bug, and none with the fix", async () => {
  const run = onLocalNode("run", "forgets_position", "--workload queue --plan early-restart.yaml");

  const withBug = await projectOf("local").minos(run);
  const withFix = await projectOf("local").minos(run, { VARIANT: "fixed" });

  expect(withBug.code, withBug.out).toBe(1);
  expect(withFix.code, withFix.out).toBe(0);
});
