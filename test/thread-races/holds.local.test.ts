// A program whose threads cannot be held is left alone. holds.local.nightly.test.ts has the cases that need compilers.
import { copyFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { temporaryFolder } from "../testing/minos.js";
import { withHolds } from "./programs.js";

test("a virtual machine runs on without a tracer, and the reason names it", async () => {
  const script = `
    const isTraced = /TracerPid:\\s[1-9]/.test(fs.readFileSync("/proc/self/status", "utf8"));
    process.on("SIGTERM", () => process.exit(Number(isTraced)));
    setInterval(console.log, 10);`;
  const { threads, errors, run } = await withHolds({ holdMs: 2, seed: 1 });
  const { stop } = await run(process.execPath, "-e", script);

  await expect.poll(() => threads.whyImpossible).toMatch(/^node is an interpreter or a virtual machine/);

  expect(await stop()).toBe(0);
  expect(errors).toEqual([]);
});

test.for([
  [
    "an interpreter is recognised under another name",
    "/usr/bin/perl",
    "server",
    ["-e", "$| = 1; print qq(up\\n); sleep 60"],
    "server is an interpreter",
  ],
  [
    "a program is not taken for an interpreter because of its name",
    "/bin/sh",
    "node",
    ["-c", "echo up; while :; do :; done"],
    "node has neither symbols",
  ],
] as const)("%s", async ([, original, name, args, reason]) => {
  const program = join(temporaryFolder(), name);
  copyFileSync(original, program);
  const { threads, run } = await withHolds({ holdMs: 2, seed: 1 });

  const { stop } = await run(program, ...args);

  await expect.poll(() => threads.whyImpossible).toContain(reason);
  await stop();
});
