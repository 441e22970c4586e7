// Drives the lives of buckets by hand, so that replies can come in any order.
import { expect, test } from "vitest";
import type { ClientReply, ClientRequest } from "../../../../cluster/index.js";
import { createRandom } from "../../../../common/index.js";
import type { LoadContext } from "../../../../workloads/generated-workload.js";
import type { Task } from "../../../../workloads/task-load.js";
import { testOptions } from "../../../../workloads/testing/options.js";
import { BucketLives } from "./load.js";

const ok: ClientReply = { outcome: "ok", output: null, error: null, attempts: 1, systemIndex: null };

/** Acknowledges each request of the task, and returns them. */
function finish(task: Task | null): readonly ClientRequest[] {
  if (task === null) return [];

  const requests: ClientRequest[] = [];
  for (let step: ClientRequest | null = task.first; step !== null; step = task.after(ok, step, 0)) requests.push(step);
  return requests;
}

test("a late reply from an earlier bucket of its name makes no final read wait for a shrunk bucket", () => {
  const options = { ...testOptions, functions: ["bucket-resize"] };
  const context = { keys: ["k0", "k1"], options, numberOption: () => 1 } as unknown as LoadContext;
  const readKeys = new Set<string>();
  const lives = new BucketLives(context, createRandom(1, "lives"), readKeys);

  const turns = Array.from({ length: 300 }, (_, nowMs) => ({ write: lives.write(), change: finish(lives.due(nowMs)) }));
  for (const { write } of turns.toReversed()) finish(write);

  const resizes = turns.flatMap(({ change }) => change).filter(({ function: name }) => name === "bucket-resize");
  expect(resizes).not.toEqual([]);
  expect(resizes.filter(({ key }) => readKeys.has(key as string))).toEqual([]);
});
