import { expect, test } from "vitest";
import { catalogue } from "../../system/index.js";
import { experimentsOf } from "./experiments.js";

test.each(await catalogue())("$name has experiments with settings that exist", (entry) => {
  const known = Object.entries(entry.settings).flatMap(([name, { values }]) => values.map((one) => `${name}=${one}`));
  const { experiments, durability } = experimentsOf(entry);
  for (const { settings } of [...experiments, ...durability])
    for (const pair of settings.split(",").filter(Boolean)) expect(known).toContain(pair);
});
