// A shop whose calls name other things than their own ids, and whose provider forgives less than a plain mock.
import { expect, test } from "vitest";
import { anyLag, lenientPlan } from "../../../test/testing/minos.js";
import { onLocalNode, projectOf } from "../../../test/verdicts/project.js";
import type { RouteRules } from "../outside-service/routes.js";
import type { ServiceTrouble } from "./events.js";

async function verdictOf(variant: string, how: ServiceTrouble, routes: RouteRules = {}) {
  const project = projectOf("local");
  const faults = [{ kind: "outside-service", how, target: { by: "all" }, at_ms: 1_000, for_ms: 2_500 }];
  const plan = lenientPlan({ faults, time_limit_ms: 5_000, requirements: anyLag });

  const args = [...onLocalNode("run", "shop", "--recovery-bound 4s"), ...plan];
  await project.minos(args, { VARIANT: variant, ROUTES: JSON.stringify(routes) });
  return project.verdict();
}

test("a shop that captures each charge once is valid, and the verdict names the key on which that rests", async () => {
  const { valid, warnings, notTested, summary } = await verdictOf("captures", "lose-answer");

  expect(valid, summary).toBe(true);
  expect(warnings).toContainEqual(expect.stringContaining("the header idempotency-key"));
  expect(notTested?.map(({ id }) => id)).toContain("stored-errors");
});

test("a shop that captures each charge twice has duplicates", async () => {
  const { violations, summary } = await verdictOf("captures-twice", "refuse");

  expect(violations[0]?.message, summary).toMatch(/carried it out twice: for POST \/charges\/call_\d+\/capture/);
});

test("a shop that names the order before is not accused, and is valid once that field is ignored", async () => {
  const asked = await verdictOf("names-previous", "refuse");
  const stated = await verdictOf("names-previous", "refuse", { "POST /charges": { ignore_ids_in: ["follows"] } });

  expect(asked.unknown[0]?.advice, asked.summary).toContain('{"POST /charges":{"ignore_ids_in":["follows"]}}');
  expect(asked.valid).toBe("unknown");
  expect(stated.valid, stated.summary).toBe(true);
});

test("a shop that takes a new key after stored errors charges twice", async () => {
  const { violations, summary } = await verdictOf("new-key", "fail-after", { "*": { stores_errors: true } });

  expect(violations[0]?.class, summary).toBe("duplicate effect");
});

test("a shop that takes a new key after a conflict charges twice", async () => {
  const { violations, summary } = await verdictOf("impatient", "hold");

  expect(violations[0]?.message, summary).toContain("Minos answered a repeat with 409");
});

test("a shop that begins with orders from before the run is valid, and the verdict says that those were not judged", async () => {
  const { valid, warnings, summary } = await verdictOf("old-orders", "refuse");

  expect(valid, summary).toBe(true);
  expect(warnings).toContainEqual(expect.stringContaining("called POST /charges before Minos had submitted anything"));
});

test("an order that is refused for good is excused, but the orders that wait behind it are lost", async () => {
  const [goesOn, insists] = await Promise.all([
    verdictOf("captures", "refuse-id-for-good"),
    verdictOf("insists", "refuse-id-for-good"),
  ]);

  expect(goesOn.valid, goesOn.summary).toBe(true);
  expect(goesOn.notTested?.map(({ id }) => id)).not.toContain("refused-ids");
  expect(insists.violations[0], insists.summary).toMatchObject({
    class: "lost effect",
    message: expect.stringContaining("which Minos refused for good"),
  });
});
