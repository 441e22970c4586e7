// The fault `webhooks` under a steady load, with a real application on this machine (local/server.mjs).
import { resolve } from "node:path";
import { expect, test } from "vitest";
import { webhookTroubles } from "../../extensions/applications/webhooks/events.js";
import { lenientPlan, lenientRequirements, minos, temporaryFolder } from "../testing/minos.js";

function runWith(flaw: string, troubles: readonly string[], cwd = temporaryFolder()) {
  const faults = troubles.map((how) => {
    return { kind: "webhooks", how, target: { by: "all" }, at_ms: 0, for_ms: 200, glitch: true, paced: true };
  });
  const plan = lenientPlan({ faults, requirements: { ...lenientRequirements, confirmed_faults: faults.length } });
  const system = ["--system", resolve("test/webhooks/local/system.mjs"), "--set", `flaw=${flaw}`, "--on", "local"];
  return minos(["run", ...system, "--time-limit", "1s", "--keys", "1", "--operation-timeout", "10s", ...plan], { cwd });
}

test("an application that books each charge once is valid however its webhooks come", async () => {
  const { code, out, err } = await runWith("none", webhookTroubles);

  expect(code, out + err).toBe(0);
});

test("a webhook that is booked twice is a duplicate, and the stored history shows it too", async () => {
  const cwd = temporaryFolder();
  const { code, out, err } = await runWith("no-dedup", ["twice"], cwd);

  expect(code, out + err).toBe(1);
  const checked = await minos(["check", "results/latest/history.jsonl"], { cwd });
  expect(checked).toMatchObject({ code: 1, out: expect.stringContaining("duplicate effect") as string });
});
