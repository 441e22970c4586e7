// Runs the built command on real clusters. The default plan finds the healthy store valid, and
// reports a planted bug with the right class. campaign.nightly.test.ts covers the other bugs and
// scenarios.
import { test } from "vitest";
import { minos, temporaryFolder, unstarvedRun } from "./testing/minos.js";
import { defaultCampaign, expectConvicted, expectScenario, expectValid } from "./testing/verdicts.js";
import { isNightly } from "./testing/cases.js";

test("local: the default plan finds the store valid, with every fault confirmed", async () => {
  const words = [...defaultCampaign, "--seed", "20"];
  expectValid(await unstarvedRun(words, { cwd: temporaryFolder() }), 4);
});

if (isNightly)
  test("local: the real Toxiproxy in the proxy's place gives the same verdict", async () => {
    const words = ["run", "--nodes", "3", "--time-limit", "8s", "--rate", "60", "--seed", "21", "--toxiproxy", "PATH"];
    expectValid(await minos([...words, "--json"], { cwd: temporaryFolder() }), 2);
  });

test("local: the default plan finds the planted bug M14", async () => {
  const words = ["run", "--mutant", "M14", "--nodes", "3", "--time-limit", "40s", "--seed", "22", "--json"];
  expectConvicted(await minos(words, { cwd: temporaryFolder() }), "M14");
});

if (isNightly)
  test("local: the scenario that kills a node holds on six nodes, and the death is on record", async () => {
    const words = ["run", "--workload", "scenario-3", "--seed", "23", "--json"];
    expectScenario(await minos(words, { cwd: temporaryFolder() }), "scenario-3");
  });
