// The workload `effects` and the outside service, with a real application on this machine.
import { expect, test } from "vitest";
import { minos } from "../testing/minos.js";
import { runMailer } from "./mailer.js";
import { serviceTroubles } from "../../extensions/applications/effects/events.js";

test("an application that tries again with the same key is valid under each fault of the service", async () => {
  const { code, document } = await runMailer("same-key", serviceTroubles);

  expect(code, JSON.stringify(document)).toBe(0);
});

test("without a key, a lost answer causes a duplicate, and the stored history shows it too", async () => {
  const { code, document, cwd } = await runMailer("no-key", ["lose-answer"]);

  expect(code).toBe(1);
  expect(JSON.stringify(document)).toMatch(/duplicate effect.*exactly once needs an idempotency key/);
  const checked = await minos(["check", "results/latest/history.jsonl"], { cwd });
  expect(checked).toMatchObject({ code: 1, out: expect.stringContaining("duplicate effect") as string });
});

test("an application that gives up after a refusal loses an effect", async () => {
  const { code, document } = await runMailer("give-up", ["refuse"]);

  expect(code).toBe(1);
  expect(JSON.stringify(document)).toMatch(/lost effect.*which Minos refused/);
});
