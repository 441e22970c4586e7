// Shows that the built command finds the healthy store valid on real processes.
// campaign.e2e.nightly.test.ts covers a mutant and the scenarios.
import { test } from "vitest";
import { minos, temporaryFolder } from "./testing/minos.js";
import { defaultCampaign, defaultFaults, expectValid } from "./testing/verdicts.js";

test("local: a campaign finds the store valid, with its faults confirmed", async () => {
  expectValid(await minos([...defaultCampaign(), "--seed", "20"], { cwd: temporaryFolder() }), defaultFaults);
});
