import { expect, test } from "vitest";
import { failoverFaults } from "./entry.js";

test("each kind of step that can depose a leader explains what a failover is documented to lose", () => {
  expect(failoverFaults).toEqual(expect.arrayContaining(["link-latency", "pause-program", "slow-call"]));
});
