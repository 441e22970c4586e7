import { expect, test } from "vitest";
import "../../extensions/install.js";
import type { OptionValues } from "../../run/index.js";
import { canShareProcess } from "./hosted-run.js";

test.for<readonly [OptionValues, boolean]>([
  [{}, true],
  [{ workload: "register", rate_per_s: 200, on_violation: "continue" }, true],
  [{ client: "python3 client.py" }, true],
  [{ system: "./system.mjs" }, false],
  [{ system: "./system.mjs", client: "python3 client.py" }, false],
  [{ workload: "register,./workload.mjs" }, false],
  [{ rate_per_s: "max" }, false],
  [{ rate_per_s: 5_000 }, false],
  [{ on_violation: "freeze" }, false],
])("whether a run with %j shares the process of a host is %s", ([flags, shares]) => {
  expect(canShareProcess({ flags, file: null })).toBe(shares);
});
