// Shows that directed faults survive being written and read, and target the node of the event they
// wait for.
import { expect, test } from "vitest";
import { createRandom } from "../../../common/index.js";
import { huntPlan } from "../hunt/hunt-plan.js";
import { simulateAndJudge } from "./simulate-and-judge.js";
import { systemNamed } from "../../../plan/systems.js";
import { drawTriggers } from "../nemesis/triggers.js";
import { parseTriggers, type Trigger } from "../../../nemesis/index.js";
import { deterministicOf } from "../systems.js";
import "../../../system/extension.js";

const names = ["Prepare", "Promise", "Accept"];
const draw = (seed: number): readonly Trigger[] => drawTriggers(createRandom(seed, "test"), names, 10_000, 500);

test("triggers come back from a plan as they were, and what is wrong is named", () => {
  const [triggers = []] = Array.from({ length: 50 }, (_, seed) => draw(seed)).filter((drawn) => drawn.length > 0);
  const text = JSON.parse(JSON.stringify(triggers));
  expect(parseTriggers(text)).toEqual(triggers);
  expect(parseTriggers(undefined)).toEqual([]);
  expect(() => parseTriggers([{ ...triggers[0], do: "melt" }])).toThrow(
    "triggers[0].do: expected one of kill, pause, cut, fail-fsync, disk-full, slow-call",
  );
  expect(() => parseTriggers([{ ...triggers[0], for_ms: -1 }])).toThrow("triggers[0].for_ms: expected a number");
  expect(() => parseTriggers("all")).toThrow("triggers: expected a list");
});

test("an acceptor is killed the moment that its promise leaves, and the run goes on to be valid", async () => {
  const system = await systemNamed("store");
  const deterministic = await deterministicOf(system);
  const drawn = huntPlan(4, { system, deterministic, timeLimitMs: 5_000, ratePerS: 40 });
  const condition = { on: "Promise", what: "sent", target: "sender", from_ms: 0, skips: 0, delay_ms: 0 } as const;
  const trigger = { ...condition, do: "kill", mode: "drop", for_ms: 300, times: 2 } as const;
  const kill = { kind: "kill", target: { by: "leader", group: 0 }, at_ms: 500, for_ms: 1_500, glitch: true } as const;
  const nemesis = { ...drawn.nemesis, faults: [kill], options: { triggers: [trigger] } };
  const { run, verdict } = await simulateAndJudge({ ...drawn, nemesis }, system, deterministic);
  const injected = run.events.flatMap((event) =>
    event.type === "fault" && event.stage === "requested" && event.evidence.extra !== undefined
      ? [event.evidence.extra]
      : [],
  );
  expect(injected.length).toBeGreaterThan(0);
  expect(injected[0]).toEqual({ triggered_by: "Promise sent, 0 ms before; aims at its sender" });
  expect(verdict.valid).toBe(true);
});

test.each(["fail-fsync", "disk-full", "slow-call"] as const)(
  "%s at a follower that has just heard an Accept: it stops or waits, comes back, and the run is valid",
  async (how) => {
    const system = await systemNamed("store");
    const deterministic = await deterministicOf(system);
    const drawn = huntPlan(4, { system, deterministic, timeLimitMs: 5_000, ratePerS: 40 });
    const condition = {
      on: "Accept",
      what: "received",
      target: "receiver",
      from_ms: 500,
      skips: 20,
      delay_ms: 0,
    } as const;
    const trigger = { ...condition, do: how, mode: "drop", for_ms: 400, times: 3 } as const;
    const nemesis = { ...drawn.nemesis, faults: [], options: { triggers: [trigger] } };
    const { run, verdict } = await simulateAndJudge({ ...drawn, nemesis }, system, deterministic);
    const stages = run.events.flatMap((event) => (event.type === "fault" && event.kind === how ? [event.stage] : []));
    expect(stages.filter((stage) => stage === "confirmed-off").length).toBeGreaterThanOrEqual(2);
    const exits = run.events.filter((event) => event.type === "node" && event.what === "exited");
    expect(exits.length > 0).toBe(how !== "slow-call");
    expect(verdict.violations).toEqual([]);
    expect(verdict.valid).toBe(true);
  },
);
