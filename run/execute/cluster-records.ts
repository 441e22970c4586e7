// Converts cluster events and statuses for the history and the checker.
import type { ClusterEvent, LeaderChange } from "../../cluster/index.js";
import type { HeaderRecord, OtherRecord } from "../../history/index.js";
import type { PreparedTest } from "../prepare/test.js";

/** The model in the header of a history that a user's code has judged. No checker of Minos has this name. */
export const ownChecker = "own-checker";

/** The header of a run's history. */
export function historyHeader(test: PreparedTest, run: string, startedAt: Date): HeaderRecord {
  const { plan, system } = test;
  return {
    model: test.workload.checker.model ?? ownChecker,
    ...(system.checker === undefined ? {} : { systemChecker: system.checker.name }),
    ...(plan.consistency === undefined ? {} : { consistency: plan.consistency }),
    initial: system.initialValue,
    keyed: true,
    plan: plan.name,
    run,
    build: system.buildHash,
    concurrency: plan.concurrency,
    startedAt: startedAt.toISOString(),
  };
}

/** Lines of a dead node's log that the history keeps; the whole log is in the results folder. */
const tailLines = 20;

export function recordOfClusterEvent(event: ClusterEvent): OtherRecord {
  switch (event.type) {
    case "started": {
      const { node, pid, incarnation } = event;
      return { type: "node", node, what: "started", expected: true, detail: { pid, incarnation } };
    }
    case "exited": {
      const { node, code, signal, expected, logTail, panic, unknown } = event;
      const line = panic?.isCertain === true && !expected && { panic: panic.line };
      const tail = expected ? [] : logTail.slice(-tailLines);
      const detail = { code, signal, log_tail: tail, ...line, ...(unknown && { unknown }) };
      return { type: "node", node, what: "exited", expected, detail };
    }
    case "panic": {
      const { node, line, unknown } = event;
      return { type: "node", node, what: "panic", expected: false, detail: { line, ...(unknown && { unknown }) } };
    }
    case "protocol-error": {
      const { node, mistake, message, thread } = event;
      return { type: "node", node, what: "protocol-error", expected: false, detail: { mistake, message, thread } };
    }
    case "assertion":
      return { type: "node", node: event.node, what: "assertion", expected: event.state !== "failed", detail: event };
    case "output":
      return { type: "runner", what: "note", detail: event.line };
    case "server-replaced":
      return { type: "runner", what: "note", detail: { replaced: event.server, node: event.node } };
    case "proxy-died":
      return { type: "runner", what: "proxy-died", detail: event.detail };
    case "notice": {
      const { detail: why, cause } = event;
      return { type: "runner", what: "note", detail: cause === undefined ? why : { unknown: { cause, why } } };
    }
    case "error":
      return { type: "runner", what: "cluster-error", detail: event.detail };
  }
}

/** The record of a leader change; null for a group's first leader. */
export function recordOfLeaderChange({ group, leader, ballot, previous }: LeaderChange): OtherRecord | null {
  if (previous === null) return null;
  const ballots = ballot === undefined ? {} : { from_ballot: previous.ballot ?? null, to_ballot: ballot };
  const detail = { group, from: previous.leader, to: leader, ...ballots };
  return { type: "node", node: leader, what: "leader-change", expected: true, detail };
}
