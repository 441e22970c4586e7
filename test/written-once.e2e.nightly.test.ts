// Keys that are written once, on the real store: from the pace of a run to its verdict, and to that of `minos check`.
import { expect, test } from "vitest";
import type { Verdict } from "../checker/index.js";
import { local, run, schedule, store, workloads, type System, type Workload } from "../library/index.js";
import { lenientRequirements, minos, temporaryFolder } from "./testing/minos.js";
import { unwrapped } from "./testing/unwrapped.js";
import "../system/extension.js";
// Some cases name a workload of this extension.
import "../extensions/transactions/extension.js";

const pause = {
  kind: "pause",
  target: { by: "name", nodes: ["n2"] },
  at_ms: 0,
  for_ms: 300,
  glitch: true,
  paced: true,
};

function runOf(system: System, workload: Workload) {
  // On a busy machine, a put takes longer than the default time-out, and only an acknowledged key is ever read.
  const load = { keys: 2, operationTimeoutMs: 3_000 };
  const size = { nodes: 3, seed: 1, load, requirements: lenientRequirements };
  return run({ system, on: local(), workload, nemesis: schedule([pause]), ...size }, { results: temporaryFolder() });
}

const skipped = ({ notTested = [] }: Verdict) => notTested.filter(({ id }) => id === "skipped-writes");

test("the store shows each of them through each node, also beside transactions", async () => {
  const { verdict } = await runOf(await store(), workloads.listAppend);
  expect([verdict.valid, skipped(verdict)], verdict.summary).toEqual([true, []]);
  expect(verdict.checkers.find(({ checker }) => checker === "written-once")?.figures?.[0]?.value).toBeGreaterThan(0);
});

test("a system that loses one of them is detected, although the load sees nothing", async () => {
  const system = await store();
  const outcomesOfLostPut: string[] = [];
  const connect: System["connect"] = async (address, signal) => {
    const client = await system.connect(address, signal);
    return {
      async invoke(request, hooks) {
        if (request.function !== "put" || request.key !== "once3") return client.invoke(request, hooks);

        const answer = await client.invoke({ ...request, key: "elsewhere" }, hooks);
        outcomesOfLostPut.push(answer.outcome);
        return answer;
      },
      close: () => client.close(),
    };
  };
  const { verdict, directory } = await runOf({ ...system, connect }, workloads.register);

  // Without an acknowledgement, nothing has been lost, and "valid" would be the right verdict.
  expect(outcomesOfLostPut).toEqual(["ok"]);
  expect(verdict.summary).toMatch(/lost write\. n\d lacks once3, which was written once/);
  const checked = await minos(["check", directory.path], { cwd: temporaryFolder() });
  expect(checked.code).toBe(1);
  expect(unwrapped(checked.out)).toContain("lacks once3");
});
