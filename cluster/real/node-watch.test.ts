// How the watch treats a node on another machine, which has no pid, and whose exit is reported late.
import { appendFileSync } from "node:fs";
import { expect, onTestFinished, test, vi } from "vitest";
import { temporaryFolder } from "../../test/testing/minos.js";
import type { ClusterEvent } from "../cluster.js";
import { nodeName } from "../names.js";
import { originalLogOf } from "./masked-logs.js";
import { NodeWatch } from "./node-watch.js";

const panic =
  "panic: runtime error: nil pointer dereference\n\ngoroutine 1 [running]:\nmain.main()\n\t/main.go:3 +0x1\n";

/** Lets a remote node log a panic, and half a minute pass. */
async function watchPanic({ hasEnded }: { readonly hasEnded: boolean }) {
  const node = nodeName("db");
  const events: ClusterEvent[] = [];
  const member = { isRemote: true, diskPaths: () => [], pids: async () => [], hasNoProcess: async () => hasEnded };
  const watch = new NodeWatch({
    node,
    directory: temporaryFolder(),
    crashPatterns: [],
    exitFeed: {} as never,
    faultTimes: {} as never,
    member: () => member as never,
    restart: async () => {},
    bytesOfNodes: () => 0,
    emit: (event) => events.push(event),
  });
  onTestFinished(() => watch.close().then(() => watch.closeFiles()));

  watch.see({ type: "started", node, pid: null, incarnation: "first" });
  appendFileSync(originalLogOf(watch.log.path), panic);
  await vi.advanceTimersByTimeAsync(30_000);
  return { watch, events };
}

test("a panic belongs to the exit of its node, however late that is reported", async () => {
  const { watch, events } = await watchPanic({ hasEnded: true });
  const findings: unknown[] = [];

  await watch.log.endLife({ code: 2, signal: null }, (found) => findings.push(found));

  expect(findings).toMatchObject([{ panic: { cause: "mistake", isCertain: true } }]);
  expect(events).toEqual([]);
});

test("a panic in a remote node that lives on is doubtful, because the exits inside it are unseen", async () => {
  const { watch, events } = await watchPanic({ hasEnded: false });

  await watch.reportCrashes();

  expect(events).toMatchObject([{ type: "panic", doubt: expect.any(String) }, { type: "exits-unseen" }]);
});
