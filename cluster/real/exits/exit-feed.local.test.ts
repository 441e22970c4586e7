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

test("a feed whose program cannot start says that it sees nothing", async () => {
  const feed = new ExitFeed();
  await feed.open(exitsProgram("none"));

  expect(feed.whyUnseen).toContain("only Linux");
});
