// Shows what the verdict says if the first id of a run has never arrived.
import { expect, test } from "vitest";
import type { HistoryEvent } from "../../../history/index.js";
import { whyNoFaultBegan } from "./first-id.js";

const exit = { type: "node", time: 1e9, node: "worker", what: "exited", expected: true };
const stall = { type: "runner", time: 5e9, what: "stalled", detail: { of: "first-id", bound_ms: 5_000 } };
const messageAfter = (...events: readonly object[]) => whyNoFaultBegan(events as HistoryEvent[], null)?.message;

test("a worker that exits again and again is named, and one that has exited once is not", () => {
  expect(messageAfter(exit, exit, exit, stall)).toMatch(/no fault began: worker has exited 3 times$/);
  expect(messageAfter(exit, stall)).toMatch(/no fault began$/);
});
