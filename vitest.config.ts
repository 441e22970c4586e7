// One project for each kind of test.
import { setFlagsFromString } from "node:v8";
import { defineConfig } from "vitest/config";
import { BaseSequencer, type TestSpecification } from "vitest/node";
import { isNightly } from "./test/testing/cases.js";
import { kinds, patternsOf, type Kind } from "./tools/tests/kinds.js";

/** A real cluster beside other work is starved, so it shares the machine with no other file or kind. */
function filesAtOnce(kind: Kind): number | string {
  if (kind === "unit") return "100%";
  // The night's real systems are the exception. They get little load, and mostly wait for their elections.
  return kind === "systems" && isNightly ? 3 : 1;
}

/**
 * Most code is hot for only one file of tests, and optimizing it took a third of a worker's CPU time.
 * Later versions of Node.js refuse the flag for the budget.
 */
const compilerFlags = process.version.startsWith("v20.") ? ["--interrupt-budget=500000", "--no-turbo-inlining"] : [];
// This process transforms the sources.
for (const flag of compilerFlags) setFlagsFromString(flag);

const unitFlags = [
  // Simulated runs make many short-lived objects, which a larger young generation never copies.
  "--max-semi-space-size=64",
  // All cores are busy, so more threads for the collector only add work, and so does compiling a function again.
  "--single-threaded-gc",
  "--no-flush-bytecode",
  ...compilerFlags,
];

function projectOf(kind: Kind, place: number) {
  const isReal = kind !== "unit";
  return {
    test: {
      name: kind,
      ...patternsOf(kind, isNightly),
      maxWorkers: filesAtOnce(kind),
      sequence: { groupOrder: place },
      // Loading the sources again for each file costs more than most files' tests.
      isolate: false,
      execArgv: isReal ? [] : unitFlags,
      globalSetup: isReal ? ["test/testing/build.ts"] : [],
      setupFiles: ["test/testing/environment.ts", ...(isReal ? [] : ["test/testing/still-world.ts"])],
      // These limits only end a test that hangs.
      testTimeout: 300_000,
      hookTimeout: 300_000,
      expect: { poll: { timeout: 60_000 } },
    },
  };
}

/** Without the times of an earlier run, vitest begins with the largest files. The night's longest file is a small one. */
class LongestFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const rank = ({ moduleId }: TestSpecification): number => (moduleId.includes("/check-system.systems.") ? 0 : 1);
    return (await super.sort(files)).toSorted((one, other) => rank(one) - rank(other));
  }
}

export default defineConfig({ test: { projects: kinds.map(projectOf), sequence: { sequencer: LongestFirst } } });
