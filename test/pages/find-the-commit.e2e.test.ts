// Runs the script and the commands of "Find the commit" in docs/debug.md on a small repository with a Maelstrom program.
import { copyFileSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test, vi } from "vitest";
import { temporaryFolder } from "../testing/minos.js";
import { linkCommand, shell } from "./project.js";

const section = /^## Find the commit$[^]*?^## /m.exec(readFileSync("docs/debug.md", "utf8"))?.[0] ?? "";
const [script = "", commands = ""] = [...section.matchAll(/^```sh\n([^]*?)^```$/gm)].map(([, block]) => block);

const buggy = readFileSync("examples/maelstrom/mistakes/echo.mjs", "utf8");
const correct = buggy.replace("isFixed ?", "true ?");
/** The build accepts this program, but its nodes end before their first message, so the verdict is unknown. */
const incomplete = `import "./missing.mjs";\n${correct}`;

const commits = [
  { subject: "Answer each echo", program: correct },
  { subject: "Break the build", program: `${correct} }` },
  { subject: "Forget a file", program: incomplete },
  { subject: "Answer again", program: correct },
  { subject: "Answer with the previous text", program: buggy },
];

test("git bisect names the commit of a bug, and skips a broken build and an unknown verdict", async () => {
  const cwd = temporaryFolder();
  const run = async (command: string, code = 0): Promise<string> => {
    const ended = await shell(command, cwd);
    expect(ended.code, ended.text).toBe(code);
    return ended.text;
  };
  vi.stubEnv("GIT_CONFIG_GLOBAL", "/dev/null");
  linkCommand(cwd);
  writeFileSync(join(cwd, "bisect.sh"), script);
  writeFileSync(join(cwd, "package.json"), JSON.stringify({ scripts: { build: "node --check echo.mjs" } }));
  copyFileSync("examples/maelstrom/mistakes/runtime.mjs", join(cwd, "runtime.mjs"));

  await run("git init && git config user.name Tester && git config user.email tester@example.org");
  for (const { subject, program } of commits) {
    writeFileSync(join(cwd, "echo.mjs"), program);
    await run(`git add echo.mjs && git commit --allow-empty --message "${subject}"`);
  }
  await run(`git tag v1.2 HEAD~${commits.length - 1}`);
  await run("minos hunt --program echo.mjs --workload echo --seed 1 --parallel 1", 1);
  await run("mv results/hunt/*.replay.json results/hunt/seed-1.replay.json");

  const [start, search = "", reset] = commands.trim().split("\n");
  const log = await run(`${start} && ${search} >&2 && git bisect log && ${reset} >&2`);

  expect(log).toMatch(/^# first bad commit: \S+ Answer with the previous text$/m);

  // After a skip, git is free in its choice of the next commit. So both commits that must be skipped are tried here.
  for (const subject of ["Break the build", "Forget a file"]) {
    await run(`git checkout ":/${subject}"`);
    await run(search.replace("git bisect run ", ""), 125);
  }
});
