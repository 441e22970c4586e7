// Runs the tests that tools/mutation.ts lists in MUTATION_TESTS, separated by commas.
import { defineConfig } from "vitest/config";
import { patternsOf } from "./tests/kinds.js";

const include = (process.env["MUTATION_TESTS"] ?? "").split(",").filter(Boolean);

export default defineConfig({
  test: { ...patternsOf("unit", false), include, setupFiles: ["test/testing/still-world.ts"], testTimeout: 30_000 },
});
