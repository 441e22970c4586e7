// One project for each kind of test.
import { getPriority } from "node:os";
import { defineConfig } from "vitest/config";
import { isNightly } from "./test/testing/cases.js";
import { patternsOf, projects, type Project } from "./tools/tests/kinds.js";

const unitFlags = [
  // Simulated runs make many short-lived objects, which a larger young generation never copies.
  "--max-semi-space-size=64",
  // All cores are busy, so more threads for the collector only add work, and so does compiling a function again.
  "--single-threaded-gc",
  "--no-flush-bytecode",
];

/** A long series takes many minutes, and at low priority a sound test may get no processor for as long. */
const isSlow = process.env["MINOS_CASES"] !== undefined || getPriority() > 0;
/** The time-out only ends a test that hangs. */
const timeoutMs = isSlow ? 3_600_000 : 300_000;

function projectOf(kind: Project, place: number) {
  const isReal = kind !== "unit";
  return {
    test: {
      name: kind,
      ...patternsOf(kind, isNightly),
      // Only our own runner starts real files side by side, because it watches the load (tools/tests/side-by-side.ts).
      maxWorkers: isReal ? 1 : "100%",
      sequence: { groupOrder: place },
      // Loading the sources again for each file costs more than most files' tests.
      isolate: false,
      // The cache spares each further vitest the work of transforming the same sources.
      fsModuleCache: true,
      execArgv: isReal ? [] : unitFlags,
      globalSetup: isReal ? ["test/testing/build.ts", "test/testing/direct-python.ts"] : [],
      setupFiles: ["test/testing/environment.ts", ...(isReal ? [] : ["test/testing/still-world.ts"])],
      testTimeout: timeoutMs,
      hookTimeout: timeoutMs,
      expect: { poll: { timeout: timeoutMs / 5 } },
    },
  };
}

export default defineConfig({ test: { projects: projects.map(projectOf) } });
