import { expect, test } from "vitest";
import type { FaultStage, HistoryEvent } from "../../../history/index.js";
import { nodeEvent } from "../../../history/testing/node-events.js";
import { StoppedLoad } from "./stopped-load.js";

function kill(stage: FaultStage, stopsLoad = true): HistoryEvent {
  const spec = { kind: "kill", stops_load: stopsLoad };
  return { type: "fault", time: 0, fault: 0, stage, kind: "kill", spec, targets: ["n1", "n2"], evidence: {} };
}

const exitOf = (node: string): HistoryEvent => nodeEvent("exited", node, 0);

/** The events come one nanosecond apart, from 0. */
function after(events: readonly HistoryEvent[]) {
  const state = { pauses: 0, nowNs: 0 };
  const pause = () => {
    state.pauses += 1;
    return () => {
      state.pauses -= 1;
    };
  };
  const load = new StoppedLoad(pause, { nowNs: () => state.nowNs });

  for (const event of events) {
    load.see(event);
    state.nowNs += 1;
  }
  return { load, state };
}

test.each<[claim: string, events: readonly HistoryEvent[], pauses: number]>([
  ["the load goes on until the fault has taken effect", [kill("requested"), exitOf("n1"), exitOf("n3")], 0],
  ["the load stops at the exit of the last target", [kill("requested"), exitOf("n1"), exitOf("n2")], 1],
  ["the load stays off after the fault", [kill("requested"), kill("confirmed-on"), kill("confirmed-off")], 1],
  ["a fault that has missed stops nothing", [kill("requested"), kill("unconfirmed"), exitOf("n1"), exitOf("n2")], 0],
  ["any other fault stops nothing", [kill("requested", false), kill("confirmed-on", false)], 0],
  ["the end of the run gets its load", [kill("confirmed-on"), { type: "phase", time: 0, phase: "heal" }], 0],
])("%s", (_, events, pauses) => {
  expect(after(events).state.pauses).toBe(pauses);
});

test("the load goes on only after the wait, which learns when it has stopped", async () => {
  const { load, state } = after([kill("requested"), exitOf("n1"), exitOf("n2"), kill("confirmed-on")]);
  const seen: object[] = [];

  await load.resumeAfter(async (stoppedNs) => void seen.push({ stoppedNs, pauses: state.pauses }));

  expect(seen).toEqual([{ stoppedNs: 2, pauses: 1 }]);
  expect(state.pauses).toBe(0);
});
