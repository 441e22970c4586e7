// Runs the tests that tools/mutation.ts lists in MUTATION_TESTS, separated by commas.
import { defineConfig } from "vitest/config";

const include = (process.env["MUTATION_TESTS"] ?? "").split(",").filter(Boolean);

export default defineConfig({
  test: { include, exclude: ["**/*.local.test.ts", "**/node_modules/**"], testTimeout: 30_000 },
});
