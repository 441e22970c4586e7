// A fault tests the recovery of an application only if some id was still waiting for its effect.
import { describe, expect, test } from "vitest";
import { fault, judgeRecord, operation, type EventMaker } from "../../../run/judge/not-tested/testing/records.js";
import { functionsOfRun } from "../../../workloads/index.js";
import { effects } from "./workload.js";
import { serviceCalled } from "./events.js";

describe("an application whose effects arrive at the outside service", () => {
  const declared = { functions: ["submit"], reads: [], finalReads: [] };
  const workload = functionsOfRun(effects, { keys: ["k"], options: {}, declared });
  const submit = (id: number) => operation("submit", { value: id });
  const effect =
    (id: number): EventMaker =>
    (time) => [
      { time, ...serviceCalled.of({ caller: "n1", method: "POST", path: "/", ids: [id], result: "carried-out" }) },
    ];

  test("is tested by a kill that comes between a submit and its effect, although no client reads", () => {
    const steps = [submit(1), fault("kill"), effect(1), submit(2)];

    expect(judgeRecord(steps, { workload })).toMatchObject({ tested: ["recovery-from-disk"], whyUnknown: null });
  });

  test("shows no recovery from disk if each id had its effect before the kill", () => {
    const steps = [submit(1), effect(1), fault("kill"), submit(2)];

    expect(judgeRecord(steps, { workload })).toMatchObject({ tested: [], whyUnknown: null });
  });
});
