// A seed repeats a simulated run of the store only if its core asks the machine for nothing.
import { expect, test } from "vitest";
import { impuritiesOf, sourcesIn } from "../../test/testing/purity.js";

test("no source of the core uses the machine's time, chance, timers or files", () => {
  const files = sourcesIn("system/store/core");

  expect(files.length).toBeGreaterThan(26);
  expect(impuritiesOf(files)).toEqual([]);
});
