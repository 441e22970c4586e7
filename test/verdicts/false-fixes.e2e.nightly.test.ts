// No regression and no replay calls a bug fixed while one of its runs may have hidden the bug.
import { expect, test } from "vitest";
import { documentOf } from "../testing/minos.js";
import { onLocalNode, projectOf } from "./project.js";
import { unwrapped } from "../testing/unwrapped.js";

/** Keeps the double charge that this plan shows as a regression. Returns the function that checks it on a variant. */
async function regressionOfDoubleCharge(plan: string) {
  const project = projectOf("local");
  const run = await project.minos(onLocalNode("run", "double_charge", `--plan ${plan}`));
  expect(run.code, run.out + run.err).toBe(1);

  const added = await project.minos(["ci", "add", "results/latest", "--allow-code"]);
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

    expect([patient.code, unwrapped(patient.out)]).toEqual([2, expect.stringMatching(/ineffective.*abandoned call/)]);
    expect(fixed.code, fixed.out).toBe(0);
  },
);

test("a regression does not pass if the rule throws in some of its runs", async () => {
  const { code, out } = await projectOf("local").minos(["ci"], { VARIANT: "blank" });

  expect(code, out).toBe(2);
  expect(unwrapped(out)).toContain("judge failed");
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
