// A queue loses messages at a restart, but only until its first dequeue. Any fault after a warm-up would miss that.
import { expect, test } from "vitest";
import type { Summary } from "../../campaign/index.js";
import { documentOf } from "../testing/minos.js";
import { onLocalNode, projectOf } from "./project.js";

const hunt = [...onLocalNode("hunt", "forgets_position", "--parallel 1 --speed 1 --runs 2 --time-limit 6s"), "--json"];

test("a plain hunt finds the loss, and the find shrinks to the early restart", { timeout: 300_000 }, async () => {
  const project = projectOf("local");

  const hunted = await project.minos(hunt);
  const { finds } = documentOf(hunted) as unknown as Summary;
  expect(hunted.code).toBe(1);
  expect(finds).toHaveLength(1);

  const shrunk = await project.minos([
    "shrink",
    finds?.[0]?.directory ?? "",
    "--allow-code",
    "--budget",
    "60s",
    "--json",
  ]);
  expect(documentOf(shrunk)).toMatchObject({
    reproduced: true,
    faults: [{ fault: { before_first: expect.arrayContaining(["dequeue"]) as unknown } }],
  });
});

test("the early restart loses messages with the bug, and none with the fix", async () => {
  const run = onLocalNode("run", "forgets_position", "--workload queue --plan early-restart.yaml");

  const withBug = await projectOf("local").minos(run);
  const withFix = await projectOf("local").minos(run, { VARIANT: "fixed" });

  expect(withBug.code, withBug.out).toBe(1);
  expect(withFix.code, withFix.out).toBe(0);
});

// A drawn kill may take the answer of a dequeue with it. Its run is rightly unknown then, so this hunt need not be green.
test("the same hunt neither accuses nor suspects the fixed queue", { timeout: 120_000 }, async () => {
  const hunted = await projectOf("local").minos(hunt, { VARIANT: "fixed" });

  expect(documentOf(hunted)).toMatchObject({ finds: [], suspects: { runs: 0 } });
});
