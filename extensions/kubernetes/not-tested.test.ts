// Checks which faults of pods are witnesses, on small made-up records.
import { expect, test } from "vitest";
import { nodeEvent } from "../../history/testing/node-events.js";
import { limitsOf, unable } from "../../nemesis/testing/schedule-limits.js";
import { listedSchedule } from "../../test/testing/schedules.js";
import { withAdvice } from "../../run/judge/not-tested/advice.js";
import { notTested as entriesOfPods } from "./not-tested.js";
import {
  fault,
  get,
  idle,
  judgeRecord,
  put,
  type EventMaker,
  type Setup,
} from "../../run/judge/not-tested/testing/records.js";

const onKubernetes = { platform: { hasOperator: true } };
const newPod = { off: { nodes: { n1: { has_new_pod: true } } } };
const newLeader: EventMaker = (timeNs) => [nodeEvent("leader-change", "n1", timeNs)];
const lostMachine = (wasMissed: boolean) =>
  fault("isolate-machine", { off: { machine: { name: "worker", was_missed: wasMissed } } });
const operatorKill = (lackedLeader: boolean, during: EventMaker) =>
  fault("kill-operator", { targets: [], on: { during_failover: lackedLeader }, during });

test.each<[claim: string, step: EventMaker, ids: readonly string[]]>([
  ["a deletion tests replaced pods", fault("delete-pod", newPod), ["replaced-pods"]],
  ["a deletion without a new pod tests nothing", fault("delete-pod"), []],
  ["a rolling restart also replaces pods", fault("rolling-restart", newPod), ["replaced-pods", "rolling-restarts"]],
  [
    "a cut tests only its service",
    fault("cut-off", { spec: { from: "dns" }, on: { nodes: { n1: {} } } }),
    ["lost-dns"],
  ],
  ["a machine that Kubernetes has missed counts as lost", lostMachine(true), ["lost-machines"]],
  ["a shorter cut of a machine does not count", lostMachine(false), []],
  ["a kill of the operator between two leaders counts", operatorKill(true, newLeader), ["killed-operators"]],
  ["a kill of the operator while a leader serves does not count", operatorKill(false, newLeader), []],
  ["a kill of the operator does not count if the old leader returns", operatorKill(true, idle), []],
])("%s", (_, step, ids) => {
  expect(judgeRecord([put, step, get], onKubernetes).tested).toEqual(ids);
});

test("a run lists the entries of pods and of an operator only if it has them", () => {
  const ids = Object.keys(entriesOfPods);
  const listedIn = (setup: Setup) => ids.filter((id) => judgeRecord([put, get], setup).listed(id) !== undefined);

  expect(listedIn(onKubernetes)).toEqual(ids);
  expect(listedIn({ platform: { hasOperator: false } })).toEqual(ids.filter((id) => id !== "killed-operators"));
  expect(listedIn({})).toEqual([]);
});

test("the advice names a consent that is missing", () => {
  const plan = { nemesis: listedSchedule([]), time_limit_ms: 60_000, operation_timeout_ms: 500 };
  const situation = { ...limitsOf(3, 3), plan, capabilities: unable("cut-off-machines"), isOpaque: false };

  const [first, second] = withAdvice(judgeRecord([put, newLeader, get], onKubernetes).notTested, situation);

  expect(first?.advice).toBe("--nemesis lost-machines --allow machines");
  expect(second?.advice).toBe("--nemesis killed-operators");
});
