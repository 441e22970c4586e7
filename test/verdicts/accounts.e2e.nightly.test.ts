// No command is green while one of its runs may have hidden the bug.
import { appendFileSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { documentOf } from "../testing/minos.js";
import { onLocalNode, projectOf } from "./project.js";

const restarts = "--parallel 1 --speed 1 --time-limit 7s --nemesis restarts";
const endOfFirstRun = /1\/\d valid/;

/** Keeps the double charge that this plan shows as a regression. Returns the function that checks it on a variant. */
async function regressionOfDoubleCharge(plan: string) {
  const project = projectOf("local");
  await project.minos(onLocalNode("run", "double_charge", `--plan ${plan}`));
  const added = await project.minos(["ci", "add", "store/latest", "--allow-code"]);
  expect(added.code, added.out + added.err).toBe(0);

  return (variant: string) => project.minos(["ci", "--only", "duplicate-effect-seed-1"], { VARIANT: variant });
}

test("a longer backoff is no fix of a double charge", async () => {
  const check = await regressionOfDoubleCharge("lose-answer.yaml");

  const { code, out } = await check("backoff");

  expect(code, out).toBe(1);
});

test("a regression is ineffective if the caller now outlasts its fault, and passes with the real fix", async () => {
  const check = await regressionOfDoubleCharge("hold.yaml");

  const patient = await check("patient");
  const fixed = await check("fixed");

  expect(patient).toMatchObject({ code: 2, out: expect.stringMatching(/ineffective.*abandoned call/) });
  expect(fixed.code, fixed.out).toBe(0);
});

test("a regression does not pass if the rule throws in some of its runs", async () => {
  const { code, out } = await projectOf("local").minos(["ci"], { VARIANT: "blank" });

  expect(code, out).toBe(2);
  expect(out).toContain("judge failed");
});

test("a hunt does not pass if the rule throws in one of its runs", async () => {
  const hunt = await projectOf("local").minos(onLocalNode("hunt", "tickets", `--runs 3 ${restarts} --json`), {
    VARIANT: "blank",
  });

  expect(documentOf(hunt)).toMatchObject({ exit_code: 2, counts: { valid: 2 }, unjudged: 1 });
});

test("a hunt does not pass if damaged data makes an answer malformed in one of its runs", async () => {
  const hunt = await projectOf("local").minos(
    onLocalNode("hunt", "damaged_listing", `--runs 3 ${restarts} --recovery-bound 4s --json`),
  );

  expect(documentOf(hunt)).toMatchObject({ exit_code: 2, counts: { valid: 2 } });
});

test("a replay does not call a bug fixed that has only changed its symptom", async () => {
  const project = projectOf("local");
  const run = await project.minos(onLocalNode("run", "tickets", "--plan kill.yaml --recovery-bound 4s --json"));
  const replay = ["replay", String(documentOf(run)["directory"]), "--allow-code", "--json"];
  for (let count = 0; count < 5; count += 1) await project.minos([...replay, "--budget", "12s"]);

  const replayed = await project.minos(replay, { VARIANT: "stuck" });

  expect(documentOf(replayed)).toMatchObject({ fixed: false, reproduced: false });
  expect(replayed.code).toBe(1);
});

test("an interrupted hunt is unknown, and cannot be resumed after a change of the code", async () => {
  const project = projectOf("local");
  const hunt = project.start(onLocalNode("hunt", "tickets", `--runs 2 ${restarts} --junit j.xml`), {
    VARIANT: "fixed",
  });
  await hunt.errMatches(endOfFirstRun);

  hunt.child.kill("SIGTERM");
  expect((await hunt.ended).code).toBe(2);
  expect(readFileSync(join(project.folder, "j.xml"), "utf8")).toContain("<error");

  appendFileSync(join(project.folder, "tickets.py"), "# A change.\n");
  const resumed = await project.minos(["hunt", "--resume", "latest"], { VARIANT: "fixed" });
  expect(resumed).toMatchObject({ code: 254, err: expect.stringContaining("another build") });
});

test("a hunt stops if a library of the application changes while it runs", async () => {
  const project = projectOf("local");
  const hunt = project.start(onLocalNode("hunt", "tickets", `--runs 3 ${restarts} --json`), { VARIANT: "fixed" });
  await hunt.errMatches(endOfFirstRun);

  appendFileSync(join(project.folder, "kit.py"), "# A change.\n");

  expect(documentOf(await hunt.ended)).toMatchObject({
    exit_code: 2,
    runs: 1,
    stopped: expect.stringContaining("changed"),
  });
});
