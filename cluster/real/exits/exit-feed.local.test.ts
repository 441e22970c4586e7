// Shows with real processes that the kernel tells Minos how a grandchild has ended.
import { spawn } from "node:child_process";
import { expect, onTestFinished, test } from "vitest";
import { ExitFeed, exitsProgram } from "./exit-feed.js";
import type { FailedProcess } from "./process-tree.js";

test("the feed has the code of a grandchild, its signal, and the sender of an abort", async ({ skip }) => {
  const feed = new ExitFeed();
  onTestFinished(() => feed.close());
  await feed.open();
  if (feed.whyUnseen !== undefined) skip(feed.whyUnseen);

  const script = "ulimit -c 0; (exit 3); sh -c 'kill -ABRT $$'; sleep 9 & kill -ABRT $!; wait";
  const { pid = 0 } = spawn("sh", ["-c", script], { stdio: "ignore" });
  const failures: FailedProcess[] = [];
  feed.tree.follow(pid, 0, (failure) => failures.push(failure));

  const senders = process.getuid?.() === 0 ? ["self", "other"] : ["unknown", "unknown"];
  const aborts = senders.map((abortedBy) => ({ signal: "SIGABRT", abortedBy }));
  await expect.poll(() => failures).toMatchObject([{ code: 3 }, ...aborts]);
});

test("the feed tells for how long a failed process has waited for a processor", async ({ skip }) => {
  const feed = new ExitFeed();
  onTestFinished(() => feed.close());
  await feed.open();
  if (feed.whyUnseen !== undefined) skip(feed.whyUnseen);
  if (process.getuid?.() !== 0) skip("the kernel tells such waits only to root");

  // Four loops share one processor for a second, so each waits for most of that time, however idle the machine is.
  const loop = "timeout 1 sh -c 'trap \"exit 3\" TERM; while :; do :; done'";
  const script = `for number in 1 2 3 4; do ${loop} & done; wait`;
  const { pid = 0 } = spawn("taskset", ["--cpu-list", "0", "sh", "-c", script], { stdio: "ignore" });
  const loops: FailedProcess[] = [];
  feed.tree.follow(pid, 0, (failure) => failure.code === 3 && loops.push(failure));

  await expect.poll(() => loops.length).toBeGreaterThan(0);
  for (const { startedMs, endedMs, processorWaitMs } of loops) {
    expect(processorWaitMs).toBeGreaterThan((endedMs - startedMs) / 4);
    expect(processorWaitMs).toBeLessThanOrEqual(endedMs - startedMs + 1);
  }
});

test("a feed whose program cannot start says that it sees nothing", async () => {
  const feed = new ExitFeed();
  await feed.open(exitsProgram("none"));

  expect(feed.whyUnseen).toContain("only Linux");
});
