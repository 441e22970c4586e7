// In each case, a compaction is seen to have had no effect between the times 100 and 200.
import { expect, test } from "vitest";
import type { FaultSpan } from "../../../checker/index.js";
import { nodeName } from "../../../cluster/index.js";
import type { HistoryEvent } from "../../../history/index.js";
import { judgeMissingEffects } from "./missing-effects.js";

const compaction = { name: "compact", node: nodeName("n1"), seen: "revision 7 is readable", fromNs: 100, toNs: 200 };

const fault = (kind: string, requested: number, confirmedOff: number | null, fields: Partial<FaultSpan> = {}) =>
  ({ fault: 1, kind, targets: ["n1"], requested, confirmedOff, trouble: null, ...fields }) as FaultSpan;
const request = fault("operation", 99, 300, { fault: 0 });
const exitAt = (time: number) => ({ type: "node", what: "exited", node: "n2", time }) as HistoryEvent;

test("an action without effect is a violation that says what was seen", () => {
  expect(judgeMissingEffects([compaction], [request], [])).toMatchObject({
    violations: [
      {
        fingerprint: "admin action without effect/admin actions/compact",
        message: "n1 acknowledged the admin action compact, but revision 7 is readable.",
      },
    ],
    warnings: [],
  });
});

test("faults and exits before or after the action, and skipped faults, excuse nothing", () => {
  const skipped = fault("pause", 50, null, { trouble: { stage: "void", why: "there was no leader" } });
  const faults = [fault("kill", 10, 90), skipped, request, fault("damage-file", 210, 400)];

  expect(judgeMissingEffects([compaction], faults, [exitAt(20), exitAt(220)]).violations).toHaveLength(1);
});

test("held threads and a pause of the load excuse nothing", () => {
  const faults = [fault("hold-threads", 10, 400), fault("load-pause", 10, 400), request];

  expect(judgeMissingEffects([compaction], faults, []).violations).toHaveLength(1);
});

test.each([
  ["a fault that begins during it", [request, fault("pause", 150, 400)], [], "fault 1 (pause) was on meanwhile"],
  ["a fault that never ended", [fault("partition", 10, null), request], [], "fault 1 (partition) was on meanwhile"],
  ["another admin action", [fault("operation", 10, 120), request], [], "fault 1 (operation) was on meanwhile"],
  [
    "the same action at another node",
    [fault("operation", 99, 300, { targets: ["n1", "n2"] })],
    [],
    "fault 1 (operation) was on meanwhile",
  ],
  ["an earlier damage", [fault("damage-file", 10, 20), request], [], "a fault had damaged a disk"],
  ["the end of a node", [request], [exitAt(150)], "n2 ended meanwhile"],
])("%s turns the violation into a warning", (_, faults, events, excuse) => {
  expect(judgeMissingEffects([compaction], faults, events)).toEqual({
    violations: [],
    warnings: [
      `n1 acknowledged the admin action compact, but revision 7 is readable; that is no violation, because ${excuse}`,
    ],
  });
});
