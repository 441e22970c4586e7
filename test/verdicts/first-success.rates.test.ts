// Measures how often a plain hunt finds the loss of first-success.e2e.nightly.test.ts, and passes the fixed queue.
import { expect } from "vitest";
import type { Summary } from "../../campaign/index.js";
import { documentOf } from "../testing/minos.js";
import { measureRate } from "../testing/rates.js";
import { onLocalNode, projectOf } from "./project.js";

const huntWith = (seed: string) =>
  onLocalNode("hunt", "forgets_position", `--parallel 1 --speed 1 --runs 2 --time-limit 6s --seed ${seed} --json`);

measureRate("a plain hunt finds the loss before a queue's first dequeue", async (seed) => {
  const project = projectOf("local");

  const hunted = await project.minos(huntWith(seed));
  if (hunted.code !== 1) return false;

  const { finds } = documentOf(hunted) as unknown as Summary;
  expect(finds).toHaveLength(1);
  const shrunk = await project.minos([
    "shrink",
    finds[0]?.directory ?? "",
    "--allow-code",
    "--budget",
    "60s",
    "--json",
  ]);
  expect(documentOf(shrunk)).toMatchObject({
    reproduced: true,
    faults: [{ fault: { before_first: expect.arrayContaining(["dequeue"]) as unknown } }],
  });
  return true;
});

// A drawn kill may take the answer of a dequeue with it. Its run is rightly unknown then, so this hunt need not be green.
measureRate("a plain hunt passes the queue that keeps its position", async (seed) => {
  const hunted = await projectOf("local").minos(huntWith(seed), { VARIANT: "fixed" });

  expect(documentOf(hunted)).toMatchObject({ finds: [], suspects: { runs: 0 } });
  return hunted.code === 0;
});
