// Turns the trial run of a description into findings and a verdict.
import type { PreparedTest } from "../../run/test.js";
import { nodeNames } from "../../cluster/index.js";
import { sinceLoad } from "../../reports/index.js";
import type { Validity } from "../../checker/index.js";
import { readStoredHistory } from "../../run/judge-run.js";
import { readStatuses } from "../rebuild-report.js";
import type { Run } from "../../run/run.js";
import { findingsOf } from "./findings.js";

/** Judges a trial run. A wrong description makes it unknown, even with a violation. */
export function tryDescription({ system, workload, plan }: PreparedTest, result: Run) {
  const { directory, verdict, bootMs } = result;
  const findings = findingsOf({
    reads: workload.reads,
    system,
    nodes: nodeNames(plan.nodes),
    operationTimeoutMs: plan.operation_timeout_ms,
    bootMs,
    events: readStoredHistory(directory).events,
    samples: sinceLoad(readStatuses(directory)),
    verdict,
  });
  const valid: Validity = findings.some(({ kind }) => kind === "wrong") ? "unknown" : verdict.valid;
  return { valid, findings };
}
