// Shows what the causal trace of a program reads from its messages and its standard error.
import { expect, test } from "vitest";
import type { TraceEvent } from "../../../cluster/index.js";
import { isHeartbeat } from "./diagram.js";
import {
  chainTo,
  lateSteps,
  logSteps,
  rareMessageSteps,
  describeParticipants,
  withHeartbeats,
} from "./program-steps.js";

/** A message that leaves at `ms`, which is also its id, and mostly takes 10 ms. */
function hop(ms: number, from: string, to: string, kind = "append", tookMs = 10): readonly TraceEvent[] {
  const message = { kind, topic: "agreement", text: JSON.stringify({ type: kind, term: 2, msg_id: ms }) };
  return [
    { time_ns: ms * 1e6, what: "send", node: from, to, id: ms, fate: "sent", message },
    { time_ns: (ms + tookMs) * 1e6, what: "receive", node: to, from, id: ms, message },
  ];
}

const heartbeats = Array.from({ length: 30 }, (_, at) => hop(10 * at, "n0", "n1")).flat();

test("a node takes part in an answer only if it sends after it could know of the request", () => {
  expect(describeParticipants("n0", [...hop(0, "n1", "n0"), ...hop(10, "n0", "n1")])).toContain("answered alone");
  const ring = [...hop(0, "n0", "n1"), ...hop(10, "n1", "n2"), ...hop(20, "n2", "n0")];
  expect(describeParticipants("n0", ring)).toBe("n0 answered after a round trip to n1 and n2.");
  expect(chainTo({ node: "n0", timeNs: 30e6 }, ring).map(({ id }) => id)).toEqual([20, 10, 0]);
  expect(chainTo({ node: "n0", timeNs: 90e6 }, ring)).toEqual([]);
});

test("a request that is passed on was answered alone, unless its receiver made a round trip", () => {
  const told = (middle: readonly TraceEvent[]) => {
    const events = [...hop(0, "n0", "n1"), ...middle, ...hop(30, "n1", "n0")];
    return describeParticipants("n0", events, chainTo({ node: "n0", timeNs: 40e6 }, events)[0]);
  };
  expect(told([...hop(10, "n0", "n2"), ...hop(20, "n2", "n0")])).toContain("turned to n1, which answered alone");
  expect(told([...hop(10, "n1", "n2"), ...hop(20, "n2", "n1")])).not.toContain("alone");
});

test("rare messages are told, and repeated ones hide behind their first", () => {
  const events = [...heartbeats, ...hop(400, "n1", "n0", "vote"), ...hop(500, "n1", "n0", "vote")];
  expect(rareMessageSteps(events, 0).map(({ text }) => text)).toEqual([
    "n1 → n0: vote {term: 2}",
    "n1 → n0, again: vote {term: 2}",
  ]);
  expect(withHeartbeats(events).filter((event) => event.what === "send" && !isHeartbeat(event))).toHaveLength(3);
});

test("the causal trace tells when a slow message arrives behind later ones of its link", () => {
  const told = (from: string, tookMs: number) => {
    const events = [...heartbeats, ...hop(5, from, "n1", "propose", tookMs)].toSorted((a, b) => a.time_ns - b.time_ns);
    return lateSteps(events, new Set([5])).map(({ timeNs, text }) => `${timeNs / 1e6}: ${text}`);
  };
  expect(told("n0", 200)).toEqual(["205: n1 only now gets what n0 sent 200 ms ago: propose {term: 2}"]);
  expect(told("n0", 30)).toEqual([]);
  expect(told("n2", 200)).toEqual([]);
});

test("a line for each message does not push a rare line out of the causal trace", () => {
  const lines = ["leader in term 1", ...heartbeats.map((_, at) => `got {"id":${at}}`)];
  const steps = logSteps(lines.map((text, at) => ({ time_ns: at, node: "n0", what: "log", text })));
  expect(steps.map(({ text }) => text)).toEqual(["n0 logs: leader in term 1"]);
});
