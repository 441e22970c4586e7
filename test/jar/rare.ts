// Gives a test a project with a failed run of a variant in `rare/`.
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { minos, temporaryFolder } from "../testing/minos.js";
import { jarModule, jarProgram } from "./jar.js";

/** A plan whose trials each have one fault of the given kind. */
const planOf = (kinds: readonly string[]) => ({
  faults: kinds.map((kind, index) => {
    return { kind, target: { by: "all" }, at_ms: 0, for_ms: 100, glitch: true, paced: true, trial: index + 1 };
  }),
});

/** Repeats a plan on a variant until a run fails, and returns a function that calls Minos in that project. */
export async function projectWithFind(variant: string, kinds: readonly string[]) {
  const cwd = temporaryFolder();
  jarProgram("plain");
  const environment = { JARS: join(jarProgram(variant), "..") };
  const call = (...args: readonly string[]) => minos(args, { cwd, environment });
  writeFileSync(join(cwd, "plan.yaml"), JSON.stringify(planOf(kinds)));

  for (let tries = 0; tries < 20; tries += 1) {
    const ended = await call("run", ...jarModule, "--set", `variant=${variant}`, "--plan", "plan.yaml");
    if (ended.code === 1) return { cwd, call, find: /^next +.* shrink (\S+)/m.exec(ended.out)?.[1] ?? "" };
  }
  throw new Error(`${variant} did not fail in 20 runs`);
}

export const repeated = (count: number, kinds: readonly string[]): readonly string[] =>
  Array.from({ length: count }, () => kinds).flat();
