// The executor of overlapping faults begins and ends faults through their definitions, so it carries out a user's fault
// too.
import { expect, test } from "vitest";
import { huntPlan, defaultLoad } from "../hunt/hunt-plan.js";
import { defineFault, type Active, type ListedFault } from "../../../nemesis/index.js";
import { simulateAndJudge } from "./simulate-and-judge.js";
import { systemNamed } from "../../../plan/systems.js";
import { listedSchedule } from "../../../test/testing/schedules.js";
import { deterministicOf } from "../systems.js";
import "../../../system/extension.js";

const system = await systemNamed("store");
const base = { system, deterministic: await deterministicOf(system), ...defaultLoad };

const atN1 = (kind: string, at_ms: number, for_ms: number): ListedFault => ({
  kind,
  target: { by: "name", nodes: ["n1"] },
  at_ms,
  for_ms,
  glitch: true,
});

/** `stubs` replaces parts of the fault `nap`, which pauses a node. */
async function runWith(faults: readonly ListedFault[], stubs: Partial<Active> = {}) {
  const nap = defineFault({
    kind: "nap",
    async start({ processes }, [node = expect.fail("no target")]) {
      const is = (state: string) => async () => (await processes.observe(node)).state === state;
      await processes.pause(node);
      return { seenOn: is("paused"), heal: () => processes.resume(node), seenOff: is("running"), ...stubs };
    },
  });
  const size = { nodes: 3, replication: 3, settings: "spares=0", concurrency: 3, keys: 1 };
  const load = { time_limit_ms: 1_500, rate_per_s: 30, nemesis: listedSchedule(faults, "overlapping") };
  const plan = { ...huntPlan(4, base), ...size, ...load };
  const { run, verdict } = await simulateAndJudge(plan, { ...system, faults: [nap] }, base.deterministic);
  const events = run.events.flatMap((event) => (event.type === "fault" ? event : []));
  return { valid: verdict.valid, stages: events.map(({ stage }) => stage), events };
}

test("a user's fault is confirmed by its own definition", async () => {
  expect(await runWith([atN1("nap", 200, 100)])).toMatchObject({
    valid: true,
    stages: ["requested", "confirmed-on", "heal-requested", "confirmed-off"],
  });
});

test.each([
  ["is not seen", { seenOn: () => false }, ["requested", "unconfirmed", "heal-requested", "confirmed-off"]],
  ["fails to heal", { heal: () => expect.fail("no") }, ["requested", "confirmed-on", "heal-requested", "unconfirmed"]],
])("a user's fault that %s makes the run unknown", async (_, stubs, stages) => {
  expect(await runWith([atN1("nap", 200, 100)], stubs)).toMatchObject({ valid: "unknown", stages });
});

test("a fault of one millisecond is confirmed by the state of the world", async () => {
  const { stages, events } = await runWith([atN1("kill", 200, 1)]);
  expect(stages).toEqual(["requested", "confirmed-on", "heal-requested", "confirmed-off"]);
  expect(events.map(({ time, evidence }) => [Math.round(time / 1e6), evidence])).toEqual([
    [200, {}],
    [200, { nodes: { n1: { state: "exited", extra: { incarnation: 1 } } } }],
    [201, {}],
    [201, { nodes: { n1: { state: "running", extra: { incarnation: 2 } } } }],
  ]);
});
