// Runs the commands in the README of each compose example, with the stand-ins for its images.
import { execFile } from "node:child_process";
import { cpSync, readFileSync } from "node:fs";
import { basename, join } from "node:path";
import { promisify } from "node:util";
import { beforeAll, expect, test } from "vitest";
import { describeWithCompose } from "../compose/testing/tiny-project.js";
import { minos, patientFloors, patientPlan, temporaryFolder } from "./testing/minos.js";

const execute = promisify(execFile);
const environment = { IMAGE_PREFIX: "minos.local/stand-in/" };
/** Its first fault cuts off a primary of Valkey for long enough. */
const seed = 3;

/** The arguments of `minos` in a line of a README. */
const wordsOf = (line = ""): string[] =>
  [...line.replace(/^npx minos | +#.*/g, "").matchAll(/"([^"]*)"|\S+/g)].map(([word, quoted]) => quoted ?? word);

/** Copies the example, builds its client, and returns its two runs. */
async function prepared(example: string) {
  const cwd = temporaryFolder();
  const isSource = (path: string): boolean => ![".venv", "client", "store"].includes(basename(path));
  cpSync(join("examples/compose", example), cwd, { recursive: true, filter: isSource });
  const lines = /```sh\n([^]*?)\n```/.exec(readFileSync(join(cwd, "README.md"), "utf8"))?.[1]?.split("\n") ?? [];
  await execute("bash", ["-ec", lines.slice(0, -2).join("\n")], { cwd });
  const [correct, wrong] = lines.slice(-2);
  // Valkey's client chooses its nodes, so no floor can count by node.
  const plan = patientPlan({ seed, floors: { ...patientFloors, operations_per_node: 0 } });
  const run = (line?: string) => minos([...wordsOf(line), ...plan], { cwd, environment });
  return { correct: () => run(correct), wrong: () => run(wrong) };
}

await describeWithCompose("the compose examples", () => {
  beforeAll(async () => {
    await execute("bash", ["examples/compose/build-images.sh"]);
  });

  test.each(["consul", "valkey", "app-postgres"])("%s is valid, and its wrong setting is found", async (example) => {
    const runs = await prepared(example);
    const correct = await runs.correct();
    expect(correct.code, correct.out + correct.err).toBe(0);
    const wrong = await runs.wrong();
    expect(wrong.code, wrong.out + wrong.err).toBe(1);
    expect(wrong.out).toMatch(/VIOLATION +(stale read|lost write)/);
  });
});
