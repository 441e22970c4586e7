import { expect, test } from "vitest";
import type { ClientControl } from "./client-control.js";
import { n2, never, setUp, timed } from "../testing/fake-executor.js";
import { limitsOf, problemsOf, unable } from "../testing/schedule-limits.js";

test.each([
  [0, true],
  [9_000, true],
  [Infinity, false],
])("a node is left behind only if the others write, here from %d ms on", async (fromMs, isConfirmed) => {
  let writes = 0;
  const clients = {
    writesThrough: (): number => {
      if (time.nowMs() >= fromMs) writes += 1;
      return writes;
    },
  } as unknown as ClientControl;
  const { nemesis, time, stages } = setUp(
    [{ kind: "left-behind", writes: 3, target: { by: "name", nodes: [n2] }, ...timed }],
    { clients },
  );
  await time.drive(nemesis.run(never));
  expect(stages().includes("0 confirmed-on")).toBe(isConfirmed);
});

test("it is refused for two nodes, and for a system that needs survivors", () => {
  const fault = { kind: "left-behind", writes: 3, target: { by: "name", nodes: [n2] }, ...timed } as const;
  expect(problemsOf([fault], limitsOf(2, 2)).join()).toContain("three nodes");
  expect(problemsOf([fault], { ...limitsOf(), capabilities: unable("lose-majority") }).join()).toContain("cannot do");
});
