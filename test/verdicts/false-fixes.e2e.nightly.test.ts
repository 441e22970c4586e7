// No regression and no replay calls a bug fixed while one of its runs may have hidden the bug.
import { expect, test } from "vitest";
import { documentOf } from "../testing/minos.js";
import { onLocalNode, onLocalStore, projectOf } from "./project.js";

/** Keeps the double charge that this plan shows as a regression. Returns the function that checks it on a variant. */
async function regressionOfDoubleCharge(plan: string) {
  const project = projectOf("local");
  const run = await project.minos(onLocalNode("run", "double_charge", `--plan ${plan}`));
  expect(run.code, run.out + run.err).toBe(1);

  const added = await project.minos(["ci", "add", "store/latest", "--allow-code"]);
  expect(added.code, added.out + added.err).toBe(0);

  return (variant: string) => project.minos(["ci", "--only", "duplicate-effect-seed-1"], { VARIANT: variant });
}

test("a longer backoff is no fix of a double charge", async () => {
  const check = await regressionOfDoubleCharge("lose-answer.yaml");

  const { code, out } = await check("backoff");

  expect(code, out).toBe(1);
});

test(
  "a regression is ineffective if the caller outlasts its fault, but not if fixed",
  { timeout: 600_000 },
  async () => {
    const check = await regressionOfDoubleCharge("hold.yaml");

    const patient = await check("patient");
    const fixed = await check("fixed");

    expect(patient, patient.out).toMatchObject({ code: 2, out: expect.stringMatching(/ineffective.*abandoned call/) });
    expect(fixed.code, fixed.out).toBe(0);
  },
);

test("a regression does not pass if the rule throws in some of its runs", async () => {
  const { code, out } = await projectOf("local").minos(["ci"], { VARIANT: "blank" });

  expect(code, out).toBe(2);
  expect(out).toContain("judge failed");
});

test("a replay does not call a bug fixed that has only changed its symptom", async () => {
  const project = projectOf("local");
  const run = await project.minos(onLocalNode("run", "tickets", "--plan kill.yaml --recovery-bound 4s --json"));
  const replay = ["replay", String(documentOf(run)["directory"]), "--allow-code", "--json"];
  for (let count = 0; count < 5; count += 1) await project.minos([...replay, "--budget", "12s"]);

  const replayed = await project.minos(replay, { VARIANT: "stuck" });

  expect(documentOf(replayed), replayed.err).toMatchObject({ fixed: false, reproduced: false });
  expect(replayed.code).toBe(1);
});

/** Keeps the bug that this plan shows in one of the stores as a regression. Returns the function that checks a variant. */
async function regressionOfStore(name: string, plan: string) {
  const project = projectOf("stores");
  const run = await project.minos(onLocalStore("run", name, `--plan ${plan}`));
  expect(run.code, run.out + run.err).toBe(1);

  const added = await project.minos(["ci", "add", "store/latest", "--allow-code", "--budget", "90s"]);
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
