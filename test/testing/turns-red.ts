// Tests that `minos ci` fails when a change reintroduces a mutant's bug. One bug is tried by day, and
// another at night.
import { cpSync, existsSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { expect, test } from "vitest";
import { mutants } from "../../system/store/mutants/index.js";
import { buildSystem } from "../../system/index.js";
import { minos, temporaryFolder } from "./minos.js";
import { unwrapped } from "./unwrapped.js";

/** A copy of the package with a deliberate bug in the source of its store. `fix` takes that bug out again. */
export async function packageWithBug(id: string): Promise<{ readonly root: string; fix(this: void): Promise<void> }> {
  const root = temporaryFolder();
  for (const name of ["package.json", "dist", "system", "cluster/scripts", "run/scripts"])
    cpSync(resolve(name), join(root, name), { recursive: true });
  symlinkSync(resolve("node_modules"), join(root, "node_modules"));
  const mutant = mutants.get(id);
  if (mutant === undefined) throw new Error(`there is no mutant ${id}`);
  const { file, find, replace } = mutant.patch;
  const path = join(root, "system", "store", file);
  const source = readFileSync(path, "utf8");
  expect(source.split(find)).toHaveLength(2);

  const build = async (text: string): Promise<void> => {
    writeFileSync(path, text);
    const outDirectory = join(root, "dist", "build", "store");
    await buildSystem({ sourceDirectory: join(root, "system", "store"), outDirectory });
  };
  await build(source.replace(find, () => replace));
  return { root, fix: () => build(source) };
}

export function turnsRed(bugs: readonly (readonly [id: string, violationClass: string])[]): void {
  test.each(bugs)(
    "a change that brings %s back turns it red: class, sentence, fault, replay, report, in every form of output; the replay fails the same",
    async (id, violationClass) => {
      const { root: cwd } = await packageWithBug(id);
      const name = id.toLowerCase();
      const program = join(cwd, "dist", "cli", "main.js");
      const args = [
        "ci",
        "--regressions",
        "system/store/regressions",
        "--only",
        name,
        "--junit",
        "j.xml",
        "--sarif",
        "s.json",
      ];
      const environment = { GITHUB_ACTIONS: "true", GITHUB_STEP_SUMMARY: join(cwd, "summary.md") };
      const ended = await minos(args, { cwd, environment, program });
      expect(ended.code, ended.err).toBe(1);
      const [first, message, faults, system, , page, report, replay] = unwrapped(ended.out).split("\n");
      expect(first).toMatch(new RegExp(`^VIOLATION +${violationClass} in ${name}(?:: .*\\.)?$`));
      expect(message).toMatch(/\w+ .*\./);
      expect(faults).toMatch(/^faults +.+; the schedule: \d+ operations? on \d nodes?/);
      expect(system).toBe("system       the included store");
      expect(page).toBe("all checks   results/ci/summary.html");
      expect(replay).toBe(`replay       minos replay results/ci/${name}.replay.json`);
      expect(existsSync(join(cwd, report?.replace(/^report +/, "") ?? ""))).toBe(true);
      const annotation = `^::error file=system/store/regressions/${name}/regression.json,title=${name}%3A ${violationClass}::.*%0Aminos replay results`;
      expect(ended.err).toMatch(new RegExp(annotation, "m"));
      expect(readFileSync(join(cwd, "j.xml"), "utf8")).toMatch(/failures="1" errors="0" skipped="0"/);
      expect(readFileSync(join(cwd, "summary.md"), "utf8")).toMatch(/VIOLATION[^]*What to do/);
      const again = await minos(["replay", `results/ci/${name}.replay.json`], { cwd, program });
      expect([again.code, again.out]).toEqual([1, expect.stringContaining("identical, byte for byte")]);
    },
  );
}
