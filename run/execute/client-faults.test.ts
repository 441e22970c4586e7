// Tests client faults by hand and in simulated runs. Each is confirmed, only a death makes an
// outcome indeterminate, and repeated requests expose a store without deduplication.
import { expect, test } from "vitest";
import { nodeNames, type NodeName } from "../../cluster/index.js";
import type { ListedFault, LoadControl } from "../../nemesis/index.js";
import { ClientFaults } from "./client-faults.js";
import { huntPlan } from "../../extensions/simulation/hunt/hunt-plan.js";
import { simulateAndJudge } from "../../extensions/simulation/run/simulate-and-judge.js";
import { systemNamed } from "../../plan/systems.js";
import { withBug } from "../../plan/index.js";
import { listedSchedule } from "../../test/testing/schedules.js";
import { deterministicOf } from "../../extensions/simulation/index.js";
import "../../system/extension.js";

const [n1, n2]: readonly (NodeName | undefined)[] = nodeNames(2);
if (n1 === undefined || n2 === undefined) throw new Error("two nodes");

function faults() {
  const asked: number[] = [];
  const clients = new ClientFaults({} as LoadControl, (thread) => void asked.push(thread));
  return { clients, asked };
}

test("each client of the target node dies once: those under way at once, the others with their next request", () => {
  const { clients, asked } = faults();
  clients.called(0, n1);
  clients.called(1, n2);
  clients.trouble([n1], { how: "die" });
  clients.called(2, n1);
  expect(asked).toEqual([0, 2]);
  expect([clients.dies(0), clients.dies(1), clients.dies(2)]).toEqual([true, false, true]);
  clients.completed(0, "info");
  clients.completed(2, "info");
  clients.called(0, n1);
  expect(asked).toEqual([0, 2]);
  expect(clients.dies(0)).toBe(false);
  expect(clients.counts(n1)).toMatchObject({ lost: 2, unanswered: 2 });
  clients.called(2, n1);
  clients.completed(0, "ok");
  expect(clients.counts(n1)).toMatchObject({ lost: 2, unanswered: 1 });
  expect(clients.counts(n2)).toMatchObject({ lost: 0, unanswered: 0 });
});

test("a new client that the load has not used is awaited only until another new one has had an answer", () => {
  const { clients } = faults();
  clients.trouble([n1], { how: "die" });
  for (const thread of [0, 2]) {
    clients.called(thread, n1);
    clients.dies(thread);
    clients.completed(thread, "info");
  }
  expect(clients.counts(n1).unanswered).toBe(2);

  clients.called(0, n1);
  clients.completed(0, "ok");

  expect(clients.counts(n1).unanswered).toBe(0);
});

test("with a span of time, clients die at many moments within it, and only in writes", () => {
  const momentsMs: (number | undefined)[] = [];
  const clients = new ClientFaults({} as LoadControl, (_, afterMs) => void momentsMs.push(afterMs));
  clients.trouble([n1], { how: "die", withinMs: 100 });

  clients.called(0, n1, true);
  expect(momentsMs).toEqual([]);

  for (let write = 0; write < 200; write += 1) clients.called(0, n1);
  expect(momentsMs.filter((ms = NaN) => !(ms >= 0 && ms <= 100))).toEqual([]);
  expect(momentsMs).toContain(0);
  expect(new Set(momentsMs).size).toBeGreaterThan(20);
});

test("an operation that was answered before its client died is not lost, nor is one after the heal", () => {
  const { clients } = faults();
  clients.trouble([n1], { how: "die" });
  clients.called(0, n1);
  clients.completed(0, "ok");
  expect(clients.dies(0)).toBe(false);
  clients.called(0, n1);
  clients.trouble([n1], null);
  expect(clients.dies(0)).toBe(false);
  clients.completed(0, "info");
  expect(clients.counts(n1)).toMatchObject({ called: 2, lost: 0, unanswered: 0 });
});

test("reads, mismatches and indeterminate outcomes do not count as acknowledged writes", () => {
  const clients = new ClientFaults({} as LoadControl, () => undefined);
  const cas = { function: "cas", key: "k", input: { expected: 1, new: 2 } };
  clients.answered(n1, { function: "get", key: "k", input: null }, { outcome: "ok", output: 1 });
  clients.answered(n1, cas, { outcome: "ok", output: { status: "mismatch" } });
  clients.answered(n1, cas, { outcome: "info", output: null });
  clients.answered(n2, cas, { outcome: "ok", output: { status: "ok" } });
  expect([clients.writesThrough([n1]), clients.writesThrough([n2])]).toEqual([0, 1]);
});

const timed = { at_ms: 1_000, for_ms: 3_000 };
const duplicates: ListedFault = {
  kind: "duplicate-requests",
  target: { by: "all" },
  copies: 2,
  every_ms: 20,
  ...timed,
};
const clientFaults: readonly ListedFault[] = [
  { kind: "client-death", target: { by: "all" }, ...timed },
  duplicates,
  { kind: "duplicate-requests", target: { by: "all" }, every_ms: 0.2, ...timed },
];

async function simulated(
  faults: readonly ListedFault[],
  mutant: string | null,
  { seed = 7, ms = 6_000, ratePerS = 100 } = {},
) {
  const system = await systemNamed("store", { settings: withBug("", mutant) });
  const deterministic = await deterministicOf(system);
  const plan = huntPlan(seed, { system, deterministic, timeLimitMs: ms, ratePerS });
  const nemesis = listedSchedule(faults);
  return simulateAndJudge({ ...plan, nemesis }, system, deterministic);
}

test.each(clientFaults.map((fault) => [fault.kind, fault] as const))(
  "%s is confirmed on and off in simulation",
  async (_, fault) => {
    const { verdict, run } = await simulated([fault], null);
    const stages = run.events.flatMap((event) => (event.type === "fault" ? [event.stage] : []));
    expect(stages).toEqual(["requested", "confirmed-on", "heal-requested", "confirmed-off"]);
    expect(verdict.violations).toEqual([]);
    const unknown = run.events.filter(({ type }) => type === "info").length;
    expect(unknown > 0).toBe(fault.kind === "client-death");
  },
);

test("repeated requests alone expose a store without deduplication", async () => {
  const { verdict } = await simulated([duplicates], "M33");
  expect(verdict.violations.map((violation) => violation.class)).toContain("resurrected write");
});

test("no copy of an operation that ended as failed is carried out", async () => {
  const copied: ListedFault = { ...duplicates, copies: 12, every_ms: 40, at_ms: 200, for_ms: 1_800 };
  const cut: ListedFault = {
    kind: "partition",
    shape: "isolate-one",
    mode: "stall",
    group: 0,
    scope: "group",
    at_ms: 500,
    for_ms: 900,
    glitch: true,
  };
  const { verdict, run } = await simulated([copied, cut], null, { seed: 66, ms: 2_500, ratePerS: 200 });
  expect(run.events.filter(({ type }) => type === "fail").length).toBeGreaterThan(0);
  expect(verdict.violations).toEqual([]);
});
