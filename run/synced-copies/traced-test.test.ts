import { expect, test } from "vitest";
import { prepareRun, type KnobValues } from "../../plan/index.js";

test.each<[KnobValues, string]>([
  [{ on: "simulation" }, "cannot trace nodes on simulation"],
  [{ on: "docker" }, "cannot trace nodes on docker"],
  [{ nemesis: "kill" }, "needs a run without faults"],
  [{ rate_per_s: "max" }, "could fill the disk"],
])("--synced-copies refuses %j", async (flags, why) => {
  await expect(prepareRun({ flags: { ...flags, synced_copies: "on" }, file: null })).rejects.toThrow(why);
});
