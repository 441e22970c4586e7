import { expect, test } from "vitest";
import { nodeName, type ClockReading, type ClockTolerance, type Cluster } from "../../cluster/index.js";
import { createRandom } from "../../common/index.js";
import { type JsonValue } from "../../history/index.js";
import { parseBuiltIn, planFault } from "../testing/schedule-limits.js";
import type { Baseline } from "./actions.js";
import type { NodeControl } from "./node-control.js";
import type { Sample } from "./observe.js";

const n1 = nodeName("n1");
const view = {
  nodes: [n1],
  groups: [{ group: 0, members: [n1] }],
  leaders: new Map(),
  processes: new Map([[n1, "running" as const]]),
  busyLinks: new Set<string>(),
};

/** What the last of the readings makes of the start of a fault. They are 300 ms apart. */
async function seen(fields: Record<string, JsonValue>, readings: Partial<ClockReading>[], tolerance?: ClockTolerance) {
  const [fault = expect.fail()] = parseBuiltIn([{ ...fields, at_ms: 0, for_ms: 1, target: { by: "all" } }]);
  const planned = planFault(fault, view, createRandom(1));
  const action = planned.type === "void" ? expect.fail() : planned.action;
  await action.begin({ clocks: { tolerance, set: async () => undefined } } as unknown as Cluster, {} as NodeControl);
  const confirmation = action.confirmOn({} as Baseline);
  return readings
    .map((reading, at) => ({ machineMs: 300 * at, wallAheadMs: 0, monotonicAheadMs: 0, isOwn: true, ...reading }))
    .map((reading) =>
      confirmation.evaluate({ clocks: new Map([[n1, reading]]), ready: new Map() } as unknown as Sample),
    )
    .at(-1);
}

const jump = { kind: "clock-jump", offset_ms: 500 };
const slow = { kind: "clock-rate", rate: 0.9 };
const moved = [{ wallAheadMs: 500 }];
const slowed = [{}, { monotonicAheadMs: -30 }];

test("only a reading of the node itself confirms a fault", async () => {
  expect(await seen(jump, moved)).toMatchObject({ confirmed: true });
  expect(await seen(jump, [{ wallAheadMs: 500, isOwn: false }])).toMatchObject({ confirmed: false });
});

test("a rate is confirmed by what the clock loses, not by what it has lost before", async () => {
  expect(await seen(slow, slowed)).toMatchObject({ confirmed: true });
  expect(await seen(slow, [{ monotonicAheadMs: -30 }, { monotonicAheadMs: -30 }])).toMatchObject({ confirmed: false });
});

test.for([
  [jump, undefined, true],
  [jump, { offsetMs: 499 }, false],
  [slow, undefined, false],
  [slow, { drift: 0.1 }, true],
  [slow, { drift: 0.05 }, false],
] as const)("the evidence says whether a system must tolerate the fault: %j", async ([fault, tolerance, tolerated]) => {
  expect((await seen(fault, fault === jump ? moved : slowed, tolerance))?.evidence).toMatchObject({
    nodes: { n1: { clock_is_tolerated: tolerated } },
  });
});
