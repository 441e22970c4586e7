// Converts what a cluster reports, such as the exit of a node or a change of leader, into events of the history.
import { type ClusterEvent, type LastWords, type LeaderChange } from "../../cluster/index.js";
import type { HeaderRecord, HeaderWorkload, NodeDetails, OtherRecord } from "../../history/index.js";
import { consistencyOfPart, keyPrefixOf, type Workload } from "../../workloads/index.js";
import type { Plan } from "../prepare/plan.js";
import { speedOfRun } from "../prepare/speed.js";
import type { PreparedTest } from "../prepare/test.js";

/**
 * The header of a history names the model that the history is checked against. This value stands there instead if the
 * workload has a checker that the user wrote, and no model. No model of Minos has this name.
 */
export const ownChecker = "own-checker";

/** The header of a run's history. */
export function historyHeader(test: PreparedTest, run: string, startedAt: Date): HeaderRecord {
  const { plan, system } = test;
  const speed = speedOfRun(test);
  const { parts } = test.workload;
  return {
    model: test.workload.checker.model ?? ownChecker,
    ...(system.checker === undefined ? {} : { systemChecker: system.checker.name }),
    ...(plan.consistency === undefined ? {} : { consistency: plan.consistency }),
    ...(speed === undefined ? {} : { speed }),
    ...(parts === undefined ? {} : { workloads: parts.map((part, index) => headerOfPart(part, index, plan)) }),
    initial: system.initialValue,
    keyed: true,
    plan: plan.name,
    run,
    build: system.buildHash,
    concurrency: plan.concurrency,
    startedAt: startedAt.toISOString(),
  };
}

function headerOfPart(part: Workload, index: number, plan: Plan): HeaderWorkload {
  const consistency = consistencyOfPart(part, plan.consistency);
  return {
    name: part.name,
    keyPrefix: keyPrefixOf(index),
    model: part.checker.model ?? ownChecker,
    ...(consistency === undefined ? {} : { consistency }),
  };
}

/** The history keeps this many of the last lines of a dead node's log. The whole log is in the run's folder. */
const tailLines = 20;

/** The event of the history for an event of the cluster. The recorder adds the time. */
export function recordOfClusterEvent(event: ClusterEvent): OtherRecord {
  switch (event.type) {
    case "started": {
      const { node, pid, incarnation } = event;
      return { type: "node", node, what: "started", expected: true, detail: { pid, incarnation } };
    }
    case "exited":
      return { type: "node", node: event.node, what: "exited", expected: event.expected, detail: detailOfExit(event) };
    case "panic": {
      const { node, line, process, lastWords, unknown } = event;
      const detail: NodeDetails["panic"] = { line, process, last_words: storedLastWords(lastWords), unknown };
      return { type: "node", node, what: "panic", expected: false, detail };
    }
    case "caught-panic": {
      const detail: NodeDetails["panic"] = { line: event.line, last_words: storedLastWords(event.lastWords) };
      return { type: "node", node: event.node, what: "panic", expected: true, detail };
    }
    case "protocol-error": {
      const { node, mistake, message, thread } = event;
      return { type: "node", node, what: "protocol-error", expected: false, detail: { mistake, message, thread } };
    }
    case "assertion": {
      const { node, id, state, line } = event;
      return { type: "node", node, what: "assertion", expected: state !== "failed", detail: { id, state, line } };
    }
    case "output":
      return { type: "runner", what: "note", detail: event.line };
    case "process-failed":
      return { type: "runner", what: "process-failed", detail: { node: event.node, process: event.process } };
    case "exits-unseen":
      return { type: "runner", what: "exits-unseen", detail: { node: event.node, why: event.why } };
    case "server-replaced":
      return { type: "runner", what: "server-replaced", detail: { node: event.node, program: event.server } };
    case "declared":
      return event.record;
    case "proxy-died":
      return { type: "runner", what: "proxy-died", detail: event.detail };
    case "notice": {
      const { detail: why, cause } = event;
      if (cause === undefined) return { type: "runner", what: "note", detail: why };
      return { type: "runner", what: "outside-cause", detail: { cause, why } };
    }
    case "error":
      return { type: "runner", what: "cluster-error", detail: event.detail };
  }
}

/** The history quotes the log only for an exit that nobody asked for. */
function detailOfExit(event: Extract<ClusterEvent, { type: "exited" }>): NodeDetails["exited"] {
  const { code, signal, expected, logTail, lastWords, unknown } = event;
  if (expected) return { code, signal, log_tail: [], unknown, ...(event.byController && { by_controller: true }) };
  return { code, signal, log_tail: logTail.slice(-tailLines), last_words: storedLastWords(lastWords), unknown };
}

function storedLastWords(words: LastWords | undefined): NodeDetails["exited"]["last_words"] {
  return words && { line: words.line, lines: words.lines, ms_ago: words.ageMs };
}

/** The record of a leader change; null for a group's first leader. */
export function recordOfLeaderChange({ group, leader, ballot, previous }: LeaderChange): OtherRecord | null {
  if (previous === null) return null;

  const detail: NodeDetails["leader-change"] = {
    group,
    from: previous.leader,
    to: leader,
    from_ballot: ballot === undefined ? undefined : (previous.ballot ?? null),
    to_ballot: ballot,
  };
  return { type: "node", node: leader, what: "leader-change", expected: true, detail };
}
