// Breakpoints harm no program, however it was linked and whatever else happens to it. It needs Go and gcc.
import { renameSync } from "node:fs";
import { dirname, join } from "node:path";
import { setTimeout as elapse } from "node:timers/promises";
import { expect, test } from "vitest";
import { runtimeOfFile } from "../../cluster/real/exits/runtimes.js";
import { build, withHolds } from "./programs.js";

test("a program that forks, executes and gets signals is held in its threads and its children, and stays right", async () => {
  const { held, errors, run } = await withHolds({ holdMs: 2, seed: 1 });
  const { stop } = await run("sh", "-c", `exec ${build("busy.c", "-pie", "-fpie")}`);

  await expect.poll(() => held).toEqual(expect.arrayContaining(["triple", "on_signal", "only_in_child"]));

  expect(await stop()).toBe(0);
  expect(errors).toEqual([]);
});

test("a server in Go whose file is called node is held, and is not taken for Node.js", async () => {
  const built = build("busy.go", "-ldflags=-s -w");
  const program = join(dirname(built), "node");
  renameSync(built, program);
  const { held, run } = await withHolds({ holdMs: 2, seed: 1, functions: ["main.triple"] });
  const { stop } = await run(program);

  await expect.poll(() => held).toContain("main.triple");

  expect(await stop()).toBe(0);
  expect(runtimeOfFile(program)).toBe("go");
});

test("a stripped program runs on, and the reason names it", async () => {
  const { threads, run } = await withHolds({ holdMs: 2, seed: 1 });
  const { stop } = await run(build("busy.c", "-s"));

  await expect.poll(() => threads.whyImpossible).toMatch(/^program has neither symbols nor/);

  expect(await stop()).toBe(0);
});

test.for([
  ["main.triple", "busy.go", "-ldflags=-s -w"],
  ["main.triple", "busy.go", "-ldflags=-s -w", "-buildmode=pie"],
  ["main.triple", "busy.go", "-ldflags=-s -w -linkmode=external", "-buildmode=pie"],
  ["triple", "busy.c", "-static"],
] as const)("%s of %s with %s is held across pauses and a restart (%#)", async ([name, source, ...flags]) => {
  const program = build(source, ...flags);
  const { held, errors, run } = await withHolds({ holdMs: 3, seed: 1, functions: [name] }, "clock-rate");

  for (const life of [1, 2]) {
    const { pid, stop } = await run(program);
    async function pauseAndCount(): Promise<number> {
      process.kill(-pid, "SIGSTOP");
      await elapse(5);
      process.kill(-pid, "SIGCONT");
      return held.filter((heldName) => heldName === name).length;
    }

    await expect.poll(pauseAndCount).toBeGreaterThan(life * 20);
    expect(await stop()).toBe(0);
  }
  expect(errors).toEqual([]);
});

test("without a seed only the named functions are held, even one that runs once, during the stop", async () => {
  const { held, run } = await withHolds({ holdMs: 2, functions: ["only_in_child", "only_at_stop"] });
  const { stop } = await run(build("busy.c"));
  await expect.poll(() => held).not.toEqual([]);

  expect(await stop()).toBe(0);

  await expect.poll(() => new Set(held)).toEqual(new Set(["only_in_child", "only_at_stop"]));
});

test("a program that handles its own traps keeps them", async () => {
  const { threads, held, run } = await withHolds({ holdMs: 2, seed: 1 });
  const { stop } = await run(build("busy.c"), "traps");

  await expect.poll(() => threads.whyImpossible).toBe("program uses the signal SIGTRAP itself");

  expect(await stop()).toBe(0);
  expect(held).toEqual([]);
});

test("a program with a sanitizer can check for leaks at its end", async () => {
  const { threads, run } = await withHolds({ holdMs: 2, seed: 1 });
  const { stop } = await run(build("busy.c", "-fsanitize=leak"));

  await expect.poll(() => threads.whyImpossible).toMatch(/was built with a sanitizer/);

  expect(await stop()).toBe(0);
});
