import { expect, test } from "vitest";
import { faults } from "../../../nemesis/index.js";
import { prepareRun, storedTest } from "../../../plan/prepare.js";
import { prepare } from "../../../run/index.js";
// The tests prepare runs of the simulated store.
import "../../simulation/extension.js";
import "../../../system/extension.js";

test("a test and its stored plan get the same form of their workload", async () => {
  const plain = await prepareRun({ flags: { workload: "set", on: "simulation" }, file: null });
  const system = { ...plain.system, functions: [...plain.system.functions, "set-add", "set-get"] };
  for (const [form, first] of [
    ["auto", "set-add"],
    ["cas", "get"],
  ] as const) {
    const { plan, workload } = await prepare({
      system,
      on: plain.on,
      workload: plain.workload,
      load: { options: { form } },
    });
    expect([workload.functions[0], storedTest(plan, system).workload.functions[0]]).toEqual([first, first]);
  }
});

test("deep takes a native form without reads, and asks for none", async () => {
  const plain = await prepareRun({ flags: { workload: "unique-ids" }, file: null });
  const system = { ...plain.system, functions: ["generate"] };
  const { plan } = await prepare({ system, on: plain.on, workload: plain.workload, nemesis: faults("deep") });
  expect(plan.requirements).not.toHaveProperty("reads_after_fault");
});
