// Measures how often the default faults show that the store in this folder is not causal if each key has its own log.
import { join } from "node:path";
import { expect } from "vitest";
import { documentOf, minos, temporaryFolder } from "../testing/minos.js";
import { measureRate } from "../testing/rates.js";

measureRate("30 s of the default faults show that a store with a log for each key is not causal", async (seed) => {
  const system = ["--system", join(import.meta.dirname, "system.mjs"), "--set", "logs=per-key"];
  const options = ["--consistency", "causal", "--time-limit", "30s", "--seed", seed, "--json"];

  const ended = await minos(["run", ...system, ...options], { cwd: temporaryFolder() });

  if (ended.code === 1) expect(documentOf(ended)).toHaveProperty("violations.0.checker", "consistency");
  return ended.code === 1;
});
