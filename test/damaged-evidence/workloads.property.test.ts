// Minos must not say "valid" when it did not look. This test takes a correct run of each workload, damages its evidence in
// general ways (damages.ts), and expects a violation, an unknown verdict or a warning that the correct run did not have.
// By day, the seed picks one damage for each workload. The night tries all, and MINOS_CASES asks for more seeds.
// The workloads that need the outside service, and the models of objects, have such a test in their own folders.
import { expect, test } from "vitest";
import "../../extensions/install.js";
import { createRandom } from "../../common/index.js";
import { ruleWorkload } from "../../extensions/applications/rule/workload.js";
import { allWorkloads } from "../../workloads/index.js";
import { isNightly, longCases } from "../testing/cases.js";
import { runWith } from "./damaged-run.js";
import { damagesOf } from "./damages.js";

const rule = ruleWorkload(["put", "get"], { reads: ["get"], draws: false, settles: false });

const forms = [...allWorkloads().values()]
  .filter(({ awaitsEffects, awaitsTicks, asksRule }) => !awaitsEffects && !awaitsTicks && !asksRule)
  .concat(rule)
  // The fixed scripts need six nodes and take ten times as long.
  .filter(({ ownFaults }) => isNightly || ownFaults === null)
  .flatMap((workload) => [
    { name: workload.name, workload },
    ...(workload.native ? [{ name: `${workload.name} in its native form`, workload: workload.native }] : []),
  ]);

test.each(forms)("no run of $name with damaged evidence is plainly valid", async ({ name, workload }) => {
  for (let seed = 1; seed <= longCases(1, 1); seed++) {
    const correct = await runWith(workload, seed, { name: "none" });
    expect(correct.verdict.summary, `the correct run with seed ${seed}`).toMatch(/^Valid/);

    const all = damagesOf(correct.history);
    const unnoticed: string[] = [];
    for (const damage of isNightly ? all : [createRandom(seed, name).pick(all)]) {
      const { valid, warnings } = (await runWith(workload, seed, damage)).verdict;
      const hasNewWarning = warnings.some((warning) => !correct.verdict.warnings.includes(warning));
      if (valid === true && !hasNewWarning) unnoticed.push(damage.name);
    }
    expect(unnoticed, `seed ${seed}`).toEqual([]);
  }
});

test.each([
  ["register", "no cas is sent", "cas was not tested: it was never sent"],
  ["lifecycle", "no bucket-clear is sent", "bucket-clear was not tested: it was never sent"],
  ["queue", "the replica of n2 stays different", "n2 may have a queue of its own"],
  ["bank", "the replica of n2 stays different", "these nodes may not have the same transfers"],
])("the verdict of %s warns if %s, although its model allows that", async (name, damageName, warning) => {
  const workload = allWorkloads().get(name) ?? expect.fail(`no workload ${name}`);
  const correct = await runWith(workload, 1, { name: "none" });
  const damage = damagesOf(correct.history).find((listed) => listed.name === damageName) ?? expect.fail(damageName);

  const { verdict } = await runWith(workload, 1, damage);

  expect(verdict.warnings).toContainEqual(expect.stringContaining(warning));
  expect(correct.verdict.warnings).not.toContainEqual(expect.stringContaining(warning));
});
