// The three test commands. Each goes on after a failure, so that one run shows everything.
import { existsSync } from "node:fs";
import { Command } from "commander";
import { kinds, realKinds, type Kind } from "./kinds.js";
import { baseOwner } from "./owners.js";
import { build, checkSources, forwardSignals, testProject, testReleases } from "./parts.js";
import { testRealKinds } from "./real-jobs.js";
import { isGreen, summaryOf, sumOf, tallyOfPaths, type PartResult, type Tally } from "./tally.js";

type Part = Kind | "checks" | "releases";

const suites = {
  test: { called: "npm test", does: "Checks and tests without a real clock.", parts: ["checks", "unit"] },
  real: { called: "npm run test:real", does: "Tests on real clusters. Run them on an idle machine.", parts: realKinds },
  nightly: {
    called: "npm run nightly",
    does: "All tests, with ten times the generated cases. Run them on an idle machine.",
    parts: [...kinds, "releases"],
  },
} as const satisfies Record<string, { called: string; does: string; parts: readonly Part[] }>;

const [name = "", ...args] = process.argv.slice(2);
if (!Object.hasOwn(suites, name)) throw new Error(`the first argument is one of ${Object.keys(suites).join(", ")}`);
const suite = suites[name as keyof typeof suites];
const isNight = name === "nightly";
const known: readonly Part[] = suite.parts;

const command = new Command(`${suite.called} --`)
  .description(suite.does)
  .argument(
    "[part...|path...]",
    `only these parts (${known.join(", ")}), or the tests in these files and folders; "${baseOwner}" stands for the tests of no extension`,
  )
  .parse(args, { from: "user" });
const named = known.filter((part) => command.args.includes(part));
// `local` and `docker` are parts; `cluster/local/` and `docker/` are folders.
const paths = command.args.filter((arg) => !known.some((part) => part === arg));
for (const path of paths)
  if (path !== baseOwner && !existsSync(path))
    command.error(`"${path}" is neither a part (${known.join(", ")}) nor a file or folder`, { exitCode: 254 });
const isKind = (part: Part): part is Kind => kinds.some((kind) => kind === part);
const wanted = named.length > 0 ? named : known.filter((part) => paths.length === 0 || isKind(part));

async function timed(part: string, perform: () => Promise<Tally>): Promise<PartResult> {
  console.log(`${part} ...`);
  const beganMs = performance.now();
  return { ...(await perform()), part, tookMs: performance.now() - beganMs };
}

async function testInTurn(parts: readonly Part[], hasLowPriority: boolean): Promise<readonly PartResult[]> {
  const ended: PartResult[] = [];
  for (const part of parts) {
    if (isKind(part)) ended.push(await timed(part, () => testProject(part, { paths, hasLowPriority })));
    else if (part === "releases") ended.push(await timed(part, testReleases));
  }
  return ended;
}

/** The real tests run side by side. The others have no clock, so they can use the processor time that is left. */
async function test(parts: readonly Part[]): Promise<readonly PartResult[]> {
  const real = realKinds.filter((kind) => parts.includes(kind));
  const others = parts.filter((part) => !real.some((kind) => kind === part));

  const othersEnded = testInTurn(others, isNight);
  const realEnded = real.length === 0 ? [] : [await timed("real", () => testRealKinds(real, paths, isNight))];
  return [...(await othersEnded), ...realEnded];
}

forwardSignals();
process.env["MINOS_NIGHTLY"] = isNight ? "1" : "0";
const beganMs = performance.now();
// The checks only compute, and so do the unit tests, so they share the machine.
const checked = wanted.includes("checks") ? [timed("checks", checkSources)] : [];
const needsWhole = name !== "test" || !existsSync("dist/cli/main.js");
const built = process.env["MINOS_BUILT"] === "1" ? [] : [await timed("build", () => build(needsWhole))];
const results = built.every(isGreen) ? await test(wanted) : [];
// A good build is not counted, so that a filter which selects no test cannot pass.
const builds = built.map((result) => ({ ...result, passed: 0 }));
const idle = { ...tallyOfPaths(paths, results), part: "paths", tookMs: 0 };
const all = [...builds, ...(await Promise.all(checked)), ...results, ...(idle.failed.length > 0 ? [idle] : [])];
console.log(summaryOf(all, performance.now() - beganMs));
process.exitCode = isGreen(sumOf(all)) ? 0 : 1;
