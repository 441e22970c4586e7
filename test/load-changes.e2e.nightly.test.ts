// The changes of the load, on the real store. A wrapper around its clients sees what really goes to the nodes.
import { expect, test } from "vitest";
import type { JsonValue } from "../history/index.js";
import { local, run, schedule, store, workloads, type System } from "../library/index.js";
import { lenientRequirements, temporaryFolder } from "./testing/minos.js";
import "../system/extension.js";

const paced = { at_ms: 0, glitch: true, paced: true };
const background = { ...paced, for_ms: 1_000, background: true, target: { by: "all" } };
const killOfLeader = { ...paced, kind: "kill", for_ms: 1, target: { by: "leader", group: 0 } };
const largeValues = { ...background, kind: "large-values", bytes: 8_192, trial: 1 };

async function verdictOf(system: System, faults: Parameters<typeof schedule>[0]) {
  const size = { nodes: 3, seed: 1, load: { keys: 2 }, requirements: lenientRequirements };
  const test = { system, on: local(), workload: workloads.readWrite, nemesis: schedule(faults), ...size };
  const { verdict } = await run(test, { results: temporaryFolder() });
  return verdict;
}

/** The store with clients whose reads of the workload's keys pass through `change`. */
async function withAnswers(change: (output: JsonValue) => JsonValue): Promise<System> {
  const system = await store();
  return {
    ...system,
    async connect(address, signal) {
      const client = await system.connect(address, signal);
      return {
        close: () => client.close(),
        async invoke(invocation, hooks) {
          const answer = await client.invoke(invocation, hooks);
          const isOfWorkload = typeof invocation.key === "string" && invocation.key.startsWith("k");
          return invocation.function === "get" && isOfWorkload
            ? { ...answer, output: change(answer.output ?? null) }
            : answer;
        },
      };
    },
  };
}

const isLarge = (value: JsonValue): value is string => typeof value === "string" && value.length >= 1_000;

test("a correct store is valid with large values, slow clients, and elections during a pause", async () => {
  let largeAnswers = 0;
  const system = await withAnswers((output) => {
    if (isLarge(output)) largeAnswers += 1;
    return output;
  });

  const verdict = await verdictOf(system, [
    largeValues,
    { ...background, kind: "slow-clients", bytes_per_s: 200, trial: 1 },
    { ...killOfLeader, trial: 1 },
    { ...background, kind: "load-pause", of: "all", trial: 2 },
    { ...killOfLeader, trial: 2 },
    { ...killOfLeader, trial: 2 },
  ]);

  expect(verdict.valid, verdict.summary).toBe(true);
  expect(largeAnswers).toBeGreaterThan(0);
});

test("one wrong byte in a large value is a violation", async () => {
  const system = await withAnswers((output) =>
    isLarge(output) ? `${output.slice(0, 900)}!${output.slice(901)}` : output,
  );

  const verdict = await verdictOf(system, [largeValues, { ...killOfLeader, trial: 1 }]);

  expect(verdict.valid).toBe(false);
  expect(verdict.summary).toContain("damaged from byte 900 on");
});
