// A regression is measured with the calls that its seed draws, so those must be the same in every version.
import { expect, test } from "vitest";
import { beginRun, listOperations, type List } from "./testing/lists.js";
import type { ModelOperation } from "./model.js";

test("a seed draws the same calls in every version", async () => {
  const add: ModelOperation<List> = {
    ...listOperations.add,
    draw: ({ random }) => random.integer(1, 9_999),
    audit: ({ random }) => [random.integer(1, 9_999)],
  };
  const run = beginRun({ operations: { ...listOperations, add } });

  await run.trial();
  await run.trial();

  const inputs = run.requests.flatMap(({ function: name, input }) => (name === "add" ? [input] : []));
  // How many calls surround this series depends on the pace of the writers.
  expect(inputs.join()).toContain([9281, 253, 9273, 5279, 7439, 4958, 5971, 6177, 8873, 9759].join());
});
