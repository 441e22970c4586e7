// What a valid run says if the workload `models` has judged none of its answers.
import { assert, expect, test } from "vitest";
import { findingsOf, resultsIn } from "../../checker/index.js";
import { judged, simple } from "../../checker/testing/judged.js";
import { meaningOf } from "../../reports/index.js";
import type { SystemWithParts } from "../../run/index.js";
import { withObjectModels } from "./system.js";
import { beginRun, listModel } from "./testing/lists.js";
import { workloadName, workloadOfSystem } from "./workload.js";

test("neither the verdict nor a later check of its history calls the operations of the load consistent", () => {
  const system = withObjectModels({ functions: Object.keys(listModel.operations) }, [listModel]);
  const workload = workloadOfSystem(system as unknown as SystemWithParts);
  assert(workload !== null);

  const verdict = judged(simple, { checker: workload.checker });

  expect(verdict.summary).toBe("Valid: 2 operations on 1 key were only load, and were not judged.");
  expect(meaningOf(verdict)).toBe("2 operations were only load, and were not judged.");

  const findings = findingsOf(verdict, [], { onlyLeaderServes: false, interrupted: null });
  expect(judged(simple, { recorded: resultsIn(findings, []) ?? [] }).summary).toBe(verdict.summary);
});

test("the model says instead how many answers it has judged", async () => {
  const run = beginRun({}, { workload: workloadName });
  await run.trial();

  const result = await run.end();

  expect(result?.message).toBe(`The model list has judged ${run.requests.length} answers of its own objects.`);
});
