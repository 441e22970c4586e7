// How long a process may have waited, on a machine whose counter the test moves.
import { expect, test } from "vitest";
import { UnseenWaits } from "./unseen-waits.js";

test("only the machine's waits during the life of a process count", () => {
  const counts = [0, 5_000, 5_700];
  const waits = new UnseenWaits(() => counts.shift() ?? NaN);
  waits.sample(1_000);
  waits.sample(2_000);

  expect(waits.maxSince(2_100)).toBe(700);
});

test("a process may have waited for long if the kernel counts no waits", () => {
  const waits = new UnseenWaits(() => NaN);
  waits.sample(1_000);

  expect(waits.maxSince(2_000)).toBe(30_000);
});
