import { expect, test } from "vitest";
import type { ClientControl } from "./client-control.js";
import { fourStages, n1, n2, never, setUp, timed } from "../testing/fake-executor.js";

async function inject(result: () => Promise<number>, counts = { open: 0 }) {
  const pauses: string[] = [];
  const pause = (of: string) => {
    pauses.push(of);
    return { counts, end: () => pauses.pop() };
  };
  const clients = { load: { pause }, writesThrough: () => 0 } as unknown as ClientControl;
  const fault = { kind: "kill-after", operation: "compact", target: { by: "name", nodes: [n2] }, ...timed } as const;
  const { cluster, nemesis, time, stages } = setUp([fault], { clients });
  const asked: unknown[] = [];
  const perform = async (_: string, node: string): Promise<number> => {
    asked.push(node, pauses.includes("writes"), (await cluster.processes.observe(n2)).state);
    return result();
  };
  Object.assign(cluster, { adminActions: { offered: [{ name: "compact", on: "any" }], perform } });
  await time.drive(nemesis.run(never));
  return { asked, stages: stages(), writesRest: pauses.includes("writes") };
}

test("the leader operates while the writes rest and the target still runs", async () => {
  expect(await inject(async () => 7)).toEqual({ asked: [n1, true, "running"], stages: fourStages, writesRest: false });
});

test("after a failed admin action, the fault is not confirmed and the writes go on", async () => {
  const { stages, writesRest } = await inject(() => Promise.reject(new Error("busy")));
  expect([stages.includes("0 confirmed-on"), writesRest]).toEqual([false, false]);
});

test("the admin action waits for the answer to a slow write", async () => {
  let pollsUntilAnswer = 20;
  const counts = {
    get open() {
      pollsUntilAnswer -= 1;
      return pollsUntilAnswer > 0 ? 1 : 0;
    },
  };

  await inject(async () => 7, counts);

  expect(pollsUntilAnswer).toBeLessThanOrEqual(0);
});
