// Tests that replay files and stored plans run code only with --allow-code.
import { existsSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { expect, test } from "vitest";
import { readReplayFile } from "../extensions/simulation/replay/replay-file.js";
import { writeJson } from "../run/index.js";
import { mutants } from "../system/store/mutants/index.js";
import { cases, isNightly } from "./testing/cases.js";
import { documentOf, minos, temporaryFolder } from "./testing/minos.js";

const replay = readReplayFile("system/store/regressions/m14/replay.json");
const refused = { code: 254, err: expect.stringContaining("add --allow-code") as unknown };

/** A folder whose plan and replay file name a module. The module only says that it was loaded. */
function foreignRun(): string {
  const cwd = temporaryFolder();
  const plan = { ...replay.plan, system: "./hello.mjs", settings: undefined };
  writeFileSync(join(cwd, "hello.mjs"), 'console.error("the module ran");');
  writeJson(join(cwd, "replay.json"), { ...replay, plan });
  writeJson(join(cwd, "plan.json"), plan);
  return cwd;
}

test.each([
  "replay replay.json",
  "run --plan plan.json",
  "campaign --plan plan.json --seed 1,2",
  "ci add . --known-bad M14",
])("minos %s loads the file's module only with --allow-code", async (line) => {
  const cwd = foreignRun();
  const ended = await minos(line.split(" "), { cwd });
  expect(ended.err).not.toContain("the module ran");
  expect(ended).toMatchObject(refused);
  expect((await minos([...line.split(" "), "--allow-code"], { cwd })).err).toContain("the module ran");
});

const withCode = [
  ["--program", "examples/maelstrom/mistakes/g-set.mjs", "--workload g-set --time-limit 3s"],
  ["--system", "examples/primary-backup.mjs", "--nodes 3 --time-limit 5s"],
] as const;

test.each(withCode.slice(0, cases(withCode.length)))(
  "the command `rerun` in the report of a folder shows the violation of a %s again",
  async (flag, path, more) => {
    const cwd = temporaryFolder();
    const first = await minos(["run", flag, resolve(path), ...`${more} --on simulation --seed 1`.split(" ")], { cwd });
    expect(first.code, first.out + first.err).toBe(1);
    const { out } = await minos(["report", "results", "--json"], { cwd });
    const again = await minos(/"rerun": ?"minos (run --plan [^"]+)"/.exec(out)?.[1]?.split(" ") ?? [], { cwd });
    expect(again.code, out + again.err).toBe(1);
  },
);

if (isNightly)
  test("a replay file carries the user's patch to a replay and into a regression", async () => {
    const cwd = temporaryFolder();
    const run = (line: string) => minos(line.split(" "), { cwd });
    const patch = mutants.get("M14")?.patch;
    writeJson(join(cwd, "mine.json"), patch);
    const hunted = await run(
      "hunt --mutant ./mine.json --seed 9 --parallel 1 --time-limit 3s --budget 2m --shrink-budget 0s",
    );
    const file = /minos replay (\S+)/.exec(hunted.out)?.[1] ?? "";
    rmSync(join(cwd, "mine.json"));
    expect(JSON.parse(readFileSync(join(cwd, file), "utf8"))).toMatchObject({
      patch,
      plan: { settings: expect.stringContaining("bug=mine.json") as string },
    });
    expect(hunted.out).toContain(`${file} --allow-code`);

    expect(await run(`replay ${file}`)).toMatchObject(refused);
    expect(documentOf(await run(`replay ${file} --allow-code --json`))).toMatchObject({
      valid: false,
      identical: true,
    });
    expect(await run("ci add results/latest")).toMatchObject(refused);
    expect(await run(`ci add ${file} --name mine --allow-code`)).toMatchObject({ code: 0 });
    expect(existsSync(join(cwd, "regressions/mine/mine.json"))).toBe(true);
    expect(await run("ci --only mine --budget 5m")).toMatchObject({ code: 0 });
  }, 300_000);
