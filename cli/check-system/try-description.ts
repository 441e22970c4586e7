// Turns the trial run of a description into findings and a verdict.
import { readStoredHistory, type PreparedTest, type Run } from "../../run/index.js";
import { nodesOn, servingOf } from "../../cluster/index.js";
import { sinceLoad } from "../../reports/index.js";
import type { Validity } from "../../checker/index.js";
import { readStatuses } from "../../campaign/index.js";
import { moduleAdvice, sourceOf } from "../../plan/index.js";
import { findingsOf } from "./findings.js";

/** Judges a trial run. A wrong description makes it unknown, even with a violation. */
export function tryDescription({ system, on, workload, plan }: PreparedTest, result: Run) {
  const { directory, verdict, bootMs } = result;
  const nodes = nodesOn(on, plan.nodes);
  const advice = { ...moduleAdvice, ...sourceOf(plan).advice };
  const findings = findingsOf({
    advice,
    reads: workload.reads,
    system: { ...system, onlyLeaderServes: servingOf(system, nodes).onlyLeaderServes },
    nodes,
    operationTimeoutMs: plan.operation_timeout_ms,
    bootMs,
    events: readStoredHistory(directory).events,
    samples: sinceLoad(readStatuses(directory)),
    verdict,
  });
  const valid: Validity = findings.some(({ kind }) => kind === "wrong") ? "unknown" : verdict.valid;
  return { valid, findings, subject: advice.subject };
}
