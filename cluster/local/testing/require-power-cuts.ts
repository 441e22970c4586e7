// Whether the tests of local power cuts can run here.
import { describe, test } from "vitest";
import { whyNoPowerCuts } from "../private-disk.js";

/**
 * Runs `define` as `describe` does, or leaves a skipped test that says why not.
 * For root with MINOS_REQUIRE_DOCKER=1, that is a failure.
 */
export function describeWithPowerCuts(name: string, define: () => void): void {
  const reason = whyNoPowerCuts();
  const isRequired = process.env["MINOS_REQUIRE_DOCKER"] === "1" && process.getuid?.() === 0;
  if (reason === null || isRequired) {
    describe(name, define);
    return;
  }
  console.warn(`skipped: ${name}: ${reason}`);
  test.skip(`${name} (skipped: ${reason})`, () => undefined);
}
