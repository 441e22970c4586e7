// Each test has one catch-up of n3 from n1, which lasts from 100 to 200 ms, and one fault.
import { expect, test } from "vitest";
import type { FaultEvent, FaultStage, HistoryEvent } from "../../history/index.js";
import { countTransitions } from "./counts.js";

const catchUp: HistoryEvent = {
  type: "runner",
  time: 500e6,
  what: "transition",
  detail: {
    kind: "catch-up",
    node: "n3",
    peers: ["n1"],
    began_ns: 100e6,
    ended_ns: 200e6,
    completed: true,
    seen_by: "traffic",
  },
};

interface Injected {
  readonly kind: string;
  readonly target: string;
  readonly atMs: number;
  readonly outcome?: FaultStage;
  readonly fields?: object;
  readonly evidence?: FaultEvent["evidence"];
}

function interruptedBy({ kind, target, atMs, outcome = "confirmed-on", fields, evidence = {} }: Injected): number {
  const fault = { type: "fault", fault: 0, kind, spec: { kind, ...fields }, targets: [target] } as const;
  const events: HistoryEvent[] = [
    { ...fault, time: atMs * 1e6, stage: "requested", evidence: {} },
    { ...fault, time: 400e6, stage: outcome, evidence },
    catchUp,
  ];
  return countTransitions(events)["catch-up"].interrupted;
}

test("each kind of transition is counted by itself", () => {
  const counts = countTransitions([catchUp, catchUp]);

  expect(counts["catch-up"]).toEqual({ seen: 2, interrupted: 0 });
  expect(counts.election).toEqual({ seen: 0, interrupted: 0 });
});

test.each<[string, Injected]>([
  ["a kill of the node", { kind: "kill", target: "n3", atMs: 150 }],
  ["a pause of its source", { kind: "pause", target: "n1", atMs: 150 }],
  ["a cut of the link between the two", { kind: "partition", target: "n1>n3", atMs: 150 }],
])("%s interrupts a catch-up", (_, fault) => {
  expect(interruptedBy(fault)).toBe(1);
});

test.each<[string, Injected]>([
  ["a fault that began before it", { kind: "partition", target: "n1>n3", atMs: 50 }],
  ["a fault that began after it", { kind: "kill", target: "n3", atMs: 201 }],
  ["an unconfirmed fault", { kind: "kill", target: "n3", atMs: 150, outcome: "unconfirmed" }],
  ["a kill of another node", { kind: "kill", target: "n2", atMs: 150 }],
  ["a cut of another link", { kind: "partition", target: "n2>n3", atMs: 150 }],
  ["a slow link", { kind: "link-latency", target: "n1>n3", atMs: 150 }],
  ["a fault of the node's clients", { kind: "lost-answers", target: "n3", atMs: 150 }],
  ["a power cut that comes too late", { kind: "power-cut", target: "n3", atMs: 150, fields: { behind_ms: 100 } }],
  [
    "a crash point that came only afterwards",
    { kind: "crash-point", target: "n3", atMs: 150, evidence: { nodes: { n3: { crash_point: "sync wal" } } } },
  ],
])("%s does not interrupt a catch-up", (_, fault) => {
  expect(interruptedBy(fault)).toBe(0);
});
