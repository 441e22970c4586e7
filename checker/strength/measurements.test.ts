// Which moments of a fault a load of bursts has to meet. The load of these runs lasts for less than 100 s.
import { expect, test } from "vitest";
import { faultSpans, type FaultSpan } from "../common/faults.js";
import { steadyRun } from "../testing/steady-run.js";
import { loadedStepShare } from "./measurements.js";
import { History } from "../../history/index.js";

const { events } = steadyRun({
  faults: [{ kind: "kill", targets: ["n1"], fromS: 4, untilS: 12 }],
  outcomeOf: () => "ok",
});
const history = History.of(events);
const afterLoad = { requested: 100e9, healRequested: 101e9 };

test.each<[string, readonly Partial<FaultSpan>[], number]>([
  ["a fault under load has both of its moments met", [{}], 1],
  ["a heal without any operation near it counts against the run", [{ healRequested: 100e9 }], 0.5],
  ["a fault without any operation near it counts against the run", [afterLoad], 0],
  ["a fault that is meant to meet an idle system is left out", [{}, { ...afterLoad, followsRest: true }], 1],
  ["a fault within a pause of the load is left out", [{}, afterLoad, { ...afterLoad, kind: "load-pause" }], 1],
])("%s", (_, changes, share) => {
  const faults = faultSpans(history.others).flatMap((kill) => changes.map((change) => ({ ...kill, ...change })));

  expect(loadedStepShare({ history, faults, nodes: [] })).toBe(share);
});
