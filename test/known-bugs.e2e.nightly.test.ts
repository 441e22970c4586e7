// Follows a known crash of a program through a run on real processes, a campaign and a simulated hunt.
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { documentOf, minos, temporaryFolder } from "./testing/minos.js";
import { unwrapped } from "./testing/unwrapped.js";

const link = "https://example.org/7";
const program = ["--program", "echo.cjs", "--workload", "echo", "--time-limit", "3s"];
const listed = [...program, "--known-bugs", "bugs.json"];
const timeout = 240_000;

/** Each node of the program crashes with this chance. The list has one entry, with the line `log`. */
function projectWith(chance: number, log = "the cache has no entry") {
  const cwd = temporaryFolder();
  const source = `const isDoomed = Math.random() < ${chance};
    require("node:readline").createInterface({ input: process.stdin }).on("line", (line) => {
      const { src, dest, body } = JSON.parse(line);
      if (isDoomed && body.type === "echo") throw new Error("the cache has no entry " + body.msg_id);
      const answer = { ...body, type: body.type + "_ok", in_reply_to: body.msg_id };
      console.log(JSON.stringify({ src: dest, dest: src, body: answer }));
    });`;
  writeFileSync(join(cwd, "echo.cjs"), source);
  const bug = { title: "No entry", link, system: "echo.cjs", versions: ["unversioned"], log };
  writeFileSync(join(cwd, "bugs.json"), JSON.stringify([bug]));
  return (...args: readonly string[]) => minos(args, { cwd });
}

test(
  "a run with a known bug ends with 1 and names it, and a campaign of such runs is unknown",
  { timeout },
  async () => {
    const perform = projectWith(1);
    const run = await perform("run", ...listed, "--nodes", "1");
    expect([run.code, unwrapped(run.out)]).toEqual([1, expect.stringContaining(`Known bug: No entry (${link}).`)]);
    const campaign = await perform("campaign", ...listed, "--nodes", "1", "--seed", "1..1", "--json");
    expect(documentOf(campaign)).toMatchObject({ exit_code: 2, accepted: 1 });
  },
);

test("a simulated hunt goes on after a known crash, and ends at another", { timeout }, async () => {
  const options = [...listed, ..."--nodes 2 --nemesis none --seed 1 --runs 12 --budget 4m --json".split(" ")];
  const known = documentOf(await projectWith(0.1)("hunt", ...options, "--parallel", "1"));
  expect(known).toMatchObject({ exit_code: 0, runs: 12, replay: null });
  expect(known["accepted"]).toBeGreaterThan(0);
  const other = await projectWith(0.1, "the index has no entry")("hunt", ...options, "--shrink-budget", "0s");
  expect(documentOf(other)).toMatchObject({ exit_code: 1, accepted: 0 });
});
