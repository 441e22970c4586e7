// Every registered workload on the simulated store, by the plan that `minos run` makes of its name:
// under the standard faults it is valid and not vacuous, its own judge had something to judge, and
// clients that roam do.
import { describe, expect, test } from "vitest";
import { runWorkload } from "./testing/workload-runs.js";
import { store } from "../library/index.js";
import { cases } from "../test/testing/cases.js";
import { allWorkloads } from "../workloads/index.js";
import "../extensions/simulation/extension.js";
import "../system/extension.js";

// The store lacks the functions of some workloads, such as those of a queue.
const system = await store();
const names = [...allWorkloads().values()]
  .filter(({ functions }) => functions.every((name) => system.functions.includes(name)))
  .map(({ name }) => name);

describe.each(names.slice(0, cases(names.length, 3)))("%s", (name) => {
  test("is valid under the standard faults, and its own judge had something to judge", async () => {
    const { verdict, own, run, plan } = await runWorkload(name, { seed: 3, time_limit_ms: 8_000 });
    expect(verdict.violations.map(({ message }) => message)).toEqual([]);
    expect(verdict).toMatchObject({ valid: true, unknown: [] });
    expect(plan.on).toBe("simulation");

    if (own !== null) expect(own).toMatchObject({ valid: true, unknown: [] });
    const threads = new Map<number, Set<string | null>>();
    for (const event of run.events)
      if (event.type === "invoke" && event.phase === "load")
        threads.set(event.thread, (threads.get(event.thread) ?? new Set()).add(event.node));
    const roamed = [...threads.values()].some((nodes) => nodes.size > 1);
    expect(roamed).toBe(name === "failover");
  });
});
