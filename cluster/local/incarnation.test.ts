// Which exits of a local node Minos has caused itself.
import { expect, test } from "vitest";
import { classifyExit, type Incarnation } from "./incarnation.js";

test("a node that ends by itself just before a kill has crashed, unless it had been asked to stop", () => {
  const killed = { endRequested: "SIGKILL", exit: { code: 0, signal: null, atMs: 0 } } as const;
  const isExpected = (wasAskedToStop: boolean) => classifyExit({ ...killed, wasAskedToStop } as Incarnation).expected;

  expect(isExpected(false)).toBe(false);
  expect(isExpected(true)).toBe(true);
});
