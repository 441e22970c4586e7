import { expect, test } from "vitest";
import { prepareRun } from "../../plan/index.js";
import type { OptionValues } from "../index.js";

test.each<[OptionValues, string]>([
  [{ on: "simulation" }, "does not work on simulation"],
  [{ on: "docker" }, "does not work on docker"],
  [{ nemesis: "kill" }, "needs a run without faults"],
  [{ rate_per_s: "max" }, "could fill the disk"],
])("--synced-copies refuses %j", async (flags, why) => {
  await expect(prepareRun({ flags: { ...flags, synced_copies: "on" }, file: null })).rejects.toThrow(why);
});
