// On each backend, a fault of clocks is confirmed and harms no correct node, or it is refused before the load.
import { expect, test } from "vitest";
import { UsageError } from "../../common/index.js";
import { docker } from "../../docker/backend.js";
import { describeWithDocker } from "../../docker/testing/require-docker.js";
import { local } from "../../cluster/local/backend.js";
import { changeClock, python, validAndConfirmed, traced, wrapped } from "./one-node.js";

for (const on of [local(), docker()])
  await describeWithDocker(`clocks on ${on.name}`, () => {
    test.for([
      { kind: "clock-jump", offset_ms: -86_400_000 },
      { kind: "clock-rate", rate: 0.5 },
    ] as const)("a node behind a shell without an environment takes $kind, and a pause", async (fault) => {
      expect(await changeClock(wrapped(python(), 'env -i "$@"; exit'), on, fault)).toEqual(validAndConfirmed);
    });
  });

await describeWithDocker("wrappers", () => {
  const jump = { kind: "clock-jump", offset_ms: 1_000 } as const;

  test("a node under a tracer is refused, not accused", async () => {
    const running = changeClock(traced(python()), local(), jump);
    await expect(running).rejects.toThrow("faults of clocks are refused: on n1, tracer.py starts a tracer");
    await expect(running).rejects.toBeInstanceOf(UsageError);
  });

  test("a node that never boots is not blamed on its clock", async () => {
    await expect(changeClock(wrapped(python(), "exit 1"), local(), jump)).rejects.toThrow(/^n1 ended while it booted/);
  });
});
