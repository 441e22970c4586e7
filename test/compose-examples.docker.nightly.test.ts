// Runs the commands in the README of each compose example with the packed Minos, and stand-ins for the images.
// The first tutorial, which uses one of them, is in only-docker.docker.nightly.test.ts.
import { execFile } from "node:child_process";
import { cpSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { beforeAll, expect, onTestFinished, test, vi } from "vitest";
import { parse } from "yaml";
import { describeWithCompose } from "../docker/compose/testing/tiny-project.js";
import { minos, lenientRequirements, lenientPlan } from "./testing/minos.js";
import { usePackedProject } from "./testing/packed-project.js";
import { runAction, type Workflow } from "./testing/run-action.js";

const inProject = usePackedProject();
const execute = promisify(execFile);
const environment = { IMAGE_PREFIX: "minos.local/stand-in/" };
const seed = 3;

/** Drawn faults may miss Valkey's primaries. The first node begins as one, so Minos cuts it off and later kills it. */
const faultsOfValkey = [
  {
    kind: "partition",
    shape: "custom",
    mode: "drop",
    links: [2, 3, 4, 5, 6].flatMap((peer) => [`valkey-1>valkey-${peer}`, `valkey-${peer}>valkey-1`]),
    at_ms: 3_000,
    for_ms: 5_000,
  },
  { kind: "kill", target: { by: "name", nodes: ["valkey-1"] }, at_ms: 12_000, for_ms: 1_000, glitch: true },
];

/** The arguments of `minos` in a line of a README. */
const argsOf = (line = ""): string[] =>
  [...line.replace(/^npx --no-install minos | +#.*/g, "").matchAll(/"([^"]*)"|\S+/g)].map(
    ([arg, quoted]) => quoted ?? arg,
  );

/** Builds the client of the example, and returns its two runs. */
async function prepared(example: string) {
  const cwd = inProject("examples/compose", example);
  const program = inProject("node_modules/.bin/minos");
  const lines = /```sh\n([^]*?)\n```/.exec(readFileSync(join(cwd, "README.md"), "utf8"))?.[1]?.split("\n") ?? [];
  await execute("bash", ["-ec", lines.slice(0, -2).join("\n")], { cwd });
  const [correct, wrong] = lines.slice(-2);
  // Valkey's client chooses its nodes, so no minimum can count by node.
  const requirements = { ...lenientRequirements, operations_per_node: 0 };
  // A cut-off primary accepts writes for only half a second, and a low rate could miss that time.
  const load = example === "valkey" ? { faults: faultsOfValkey } : { rate_per_s: 50 };
  // Only some of the provider's five faults show the double charge, so that run needs the time for all of them.
  const timeLimitMs = example === "payments" ? 30_000 : 15_000;
  const plan = lenientPlan({ seed, requirements, time_limit_ms: timeLimitMs, ...load });

  const run = (line?: string) => minos([...argsOf(line), ...plan], { cwd, environment, program });
  return { correct: () => run(correct), wrong: () => run(wrong) };
}

await describeWithCompose("the compose examples", () => {
  beforeAll(async () => {
    await execute("bash", [inProject("examples/compose/build-images.sh")]);
  });

  test.each(["consul", "valkey", "garage", "app-postgres"])(
    "%s is valid, and its wrong setting is found",
    async (example) => {
      const runs = await prepared(example);
      const correct = await runs.correct();
      expect(correct.code, correct.out + correct.err).toBe(0);
      const wrong = await runs.wrong();
      expect(wrong.code, wrong.out + wrong.err).toBe(1);
      expect(wrong.out).toMatch(/VIOLATION +\[(linearizable|regular)\] (stale read|lost write)/);
    },
  );

  test("bookings is valid, and the rule of its client finds a missing ticket", async () => {
    const runs = await prepared("bookings");

    const correct = await runs.correct();
    const wrong = await runs.wrong();

    expect(correct.code, correct.out + correct.err).toBe(0);
    expect(wrong.out, wrong.err).toMatch(/VIOLATION .*missing ticket/);
  });

  test("payments is valid, and its double charge is found", async () => {
    const runs = await prepared("payments");

    const correct = await runs.correct();
    const wrong = await runs.wrong();

    expect(correct.code, correct.out + correct.err).toBe(0);
    expect(wrong.out, wrong.err).toMatch(/VIOLATION .*duplicate effect/);
  });

  test("the Action of the example workflow tests a project's compose file", () => {
    cpSync(inProject("examples/compose/app-postgres"), inProject(), { recursive: true });
    cpSync(inProject("compose.yaml"), inProject("docker-compose.yml"));
    const { jobs } = parse(readFileSync(inProject("examples/workflows/pull-request.yml"), "utf8")) as Workflow;
    const step = jobs["minos"]?.steps.find(({ uses }) => uses === "./node_modules/minos-suite");
    vi.stubEnv("IMAGE_PREFIX", environment.IMAGE_PREFIX);
    onTestFinished(() => void vi.unstubAllEnvs());
    const shorter = { seeds: String(seed), run: `--time-limit 3s --keys 1 --nemesis none ${lenientPlan().join(" ")}` };
    const { code, out, err, summary } = runAction(
      { ...(step?.with as Record<string, string>), ...shorter },
      inProject(),
    );
    expect([code, summary], out + err).toEqual([0, expect.stringContaining("✓ valid")]);
  });
});
