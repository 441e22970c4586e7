// Mutation testing of the checker with Stryker: `npm run mutation [-- verifier consistency]`. Each part
// runs only against its own tests, so that a mutant costs a second or two.
// Property tests try the same sample of cases as in `npm test`. A surviving
// mutant of `corruptions` still costs several seconds. checker/testing is left out.
import { spawn } from "node:child_process";

interface Part {
  /** Files, folders without their tests, and exceptions with a `!`. */
  readonly mutate: readonly string[];
  readonly tests: readonly string[];
}

/** Quick brute-force tests, instead of the engines' long fuzz tests. */
const engineTests = [
  "checker/engines/corner-cases.test.ts",
  "checker/engines/engines.property.test.ts",
  "checker/engines/engines-work.test.ts",
];

const parts: Readonly<Record<string, Part>> = {
  verifier: {
    mutate: ["checker/verifier/verifier.ts", "checker/verifier/verifier-core.ts"],
    tests: ["checker/verifier/verifier.test.ts", "checker/verifier/verifier.property.test.ts"],
  },
  consistency: { mutate: ["extensions/weaker-models/checker/"], tests: ["extensions/weaker-models/checker/*.test.ts"] },
  checkers: { mutate: ["checker/checkers/"], tests: ["checker/checkers/*.test.ts"] },
  models: {
    mutate: ["checker/models/", "checker/common/model.ts"],
    tests: ["checker/models/*.test.ts", "checker/check.test.ts", "checker/check-user-model.test.ts"],
  },
  explain: {
    mutate: ["checker/explain/", "checker/common/certificate.ts"],
    tests: ["checker/explain/*.test.ts"],
  },
  pipeline: {
    mutate: [
      "checker/check.ts",
      "checker/linearizability/linearizability.ts",
      "checker/common/keys.ts",
      "checker/linearizability/one-key.ts",
      "checker/engines/engine.ts",
      "checker/common/values.ts",
      "checker/common/verdict.ts",
      "checker/common/budget.ts",
      "checker/common/scratch.ts",
      "checker/common/sort-by-time.ts",
      "checker/decide.ts",
    ],
    tests: [
      "checker/check.test.ts",
      "checker/check-user-model.test.ts",
      "checker/common/keys.test.ts",
      "checker/common/budget.test.ts",
      "checker/common/scratch.test.ts",
      "checker/decide.test.ts",
      "checker/engines/corner-cases.test.ts",
      "checker/linearizability/linearizability.test.ts",
      "checker/linearizability/one-key.test.ts",
      "checker/common/values.test.ts",
      "checker/common/sort-by-time.test.ts",
    ],
  },
  judge: {
    mutate: [
      "checker/judge.ts",
      "checker/downgrade.ts",
      "checker/interruptions.ts",
      "checker/replica-checkers.ts",
      "checker/verdict-text.ts",
      "checker/strength/vacuity.ts",
      "checker/common/faults.ts",
      "checker/strength/test-strength.ts",
    ],
    tests: [
      "checker/judge.test.ts",
      "checker/judge-composition.test.ts",
      "checker/judge-summary.test.ts",
      "checker/strength/test-strength.test.ts",
      "checker/strength/vacuity.test.ts",
    ],
  },
  corruptions: { mutate: ["checker/strength/corruptions.ts"], tests: ["checker/strength/corruptions.test.ts"] },
  "no-search": {
    mutate: ["checker/engines/no-search/"],
    tests: [
      ...engineTests,
      "checker/engines/no-search/no-search.test.ts",
      "checker/engines/no-search/order.test.ts",
      "checker/engines/no-search/failed-comparisons.test.ts",
    ],
  },
  register: {
    mutate: ["checker/engines/register/"],
    tests: [...engineTests, "checker/engines/register/*.test.ts"],
  },
  "general-search": {
    mutate: ["checker/engines/general-search/"],
    tests: [...engineTests, "checker/engines/general-search/*.test.ts", "checker/models/*.test.ts"],
  },
};

interface Score {
  readonly killed: number;
  readonly timedOut: number;
  readonly survived: number;
  readonly notCovered: number;
}

/** Parses the "All files" row of Stryker's table; null if it is missing. */
function scoreIn(output: string): Score | null {
  const row = /^All files\s*\|([\d.\s|NaN/]+)$/m.exec(output)?.[1];
  if (row === undefined) return null;
  const [, , killed = 0, timedOut = 0, survived = 0, notCovered = 0] = row.split("|").map(Number);
  return { killed, timedOut, survived, notCovered };
}

function lineOf(name: string, { killed, timedOut, survived, notCovered }: Score): string {
  const caught = killed + timedOut;
  const all = caught + survived + notCovered;
  const share = all === 0 ? "none" : `${((100 * caught) / all).toFixed(1)} %`;
  return `${name.padEnd(12)} killed ${killed}, timed out ${timedOut}, survived ${survived}, no coverage ${notCovered}: ${caught} of ${all}, ${share}`;
}

/** Runs Stryker on a part, and echoes its output. */
function measure({ mutate, tests }: Part): Promise<{ readonly status: number | null; readonly output: string }> {
  const files = mutate.flatMap((one) => (one.endsWith("/") ? [`${one}**/*.ts`, `!${one}**/*.test.ts`] : [one]));
  return new Promise((resolve, reject) => {
    const stryker = spawn("npx", ["stryker", "run", "tools/stryker.json", "--mutate", files.join(",")], {
      stdio: ["inherit", "pipe", "inherit"],
      env: { ...process.env, MUTATION_TESTS: tests.join(",") },
    });
    let output = "";
    stryker.stdout.setEncoding("utf8").on("data", (text: string) => {
      output += text;
      process.stdout.write(text);
    });
    stryker.on("error", reject);
    stryker.on("close", (status) => {
      resolve({ status, output });
    });
  });
}

const asked = process.argv.slice(2);
const unknown = asked.filter((name) => parts[name] === undefined);
if (unknown.length > 0) {
  console.error(`no part is called ${unknown.join(", ")}; there are ${Object.keys(parts).join(", ")}`);
  process.exit(254);
}
const lines: string[] = [];
const total = { killed: 0, timedOut: 0, survived: 0, notCovered: 0 };
for (const name of asked.length > 0 ? asked : Object.keys(parts)) {
  const part = parts[name];
  if (part === undefined) continue;
  console.log(`\n${name}`);
  const { status, output } = await measure(part);
  const score = scoreIn(output);
  if (status !== 0 || score === null) process.exitCode = 1;
  lines.push(score === null ? `${name.padEnd(12)} not measured` : lineOf(name, score));
  if (score === null) continue;
  total.killed += score.killed;
  total.timedOut += score.timedOut;
  total.survived += score.survived;
  total.notCovered += score.notCovered;
}
console.log(`\n${[...lines, lineOf("all", total)].join("\n")}`);
