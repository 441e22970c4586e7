// No regression of a store calls a bug fixed while one of its runs may have hidden the bug.
import { expect, test } from "vitest";
import { onLocalStore, projectOf } from "./project.js";

/** Keeps the bug that this plan shows in one of the stores as a regression. Returns the function that checks a variant. */
async function regressionOfStore(name: string, plan: string) {
  const project = projectOf("stores");
  const run = await project.minos(onLocalStore("run", name, `--plan ${plan}`));
  expect(run.code, run.out + run.err).toBe(1);

  const added = await project.minos(["ci", "add", "results/latest", "--allow-code", "--budget", "90s"]);
  expect(added.code, added.out + added.err).toBe(0);

  return async (variant: string) => {
    const { code, out } = await project.minos(["ci"], { VARIANT: variant });
    return { code, text: out.replaceAll(/\s+/g, " ") };
  };
}

test("a regression is ineffective if no node gives a digest any more", { timeout: 600_000 }, async () => {
  const check = await regressionOfStore("wrong_index", "kill-n2.yaml");

  expect(await check("moved")).toEqual({ code: 2, text: expect.stringMatching(/ineffective.*check digests/) });
  expect(await check("")).toEqual({ code: 1, text: expect.stringContaining("Replicas differ") });
});

test(
  "a regression goes through all reads of its crash point, and through their retries",
  { timeout: 600_000 },
  async () => {
    const check = await regressionOfStore("error_is_empty", "failed-read.yaml");

    expect(await check("header")).toEqual({ code: 1, text: expect.stringContaining('with call 2 at "read log"') });
    expect(await check("retries")).toEqual({ code: 1, text: expect.stringContaining("with a lasting error") });
    expect(await check("fixed")).toEqual({ code: 0, text: expect.stringContaining("fixed with 95 % confidence") });
  },
);
