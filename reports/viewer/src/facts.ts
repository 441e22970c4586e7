// What a maintainer asks first about a violation. The first screen and the Markdown for an issue both show this.
import type { Violation } from "../../../checker/index.js";
import { fieldOf } from "../../../history/field-of.js";
import { keysOf, outcomeOk } from "../../columns.js";
import { isRecorded, type Payload } from "../../payload.js";
import { isolationOf, stillHolding, systemOfPlan } from "../../verdict-labels.js";
import { faultsDuring, targetText, type FaultSpan, type Span } from "./faults.js";
import { count, duration, plural, seconds } from "./format.js";
import { operationOf, type Run } from "./load.js";
import { levelMeanings } from "./transactions/levels.js";

/** The plan in short phrases. For a history file, the assumptions about it. */
export function planPhrases({ plan, subject }: Pick<Payload, "plan" | "subject">): readonly string[] {
  if (isRecorded(plan)) return plan.assumed;
  const groups = plan.replication > 0 ? Math.floor(plan.nodes / plan.replication) : 0;
  return [
    `${plan.workload.name} on ${subject?.title ?? systemOfPlan(plan)}, ${plan.on}`,
    `${plural(plan.nodes, "node")}${groups > 1 ? ` in ${groups} groups of ${plan.replication}` : ""}`,
    `${duration(plan.time_limit_ms * 1e6)} at ${plan.rate_per_s === "max" ? "the highest rate" : `${count(plan.rate_per_s)} operations/s`}`,
    `${plural(plan.concurrency, "thread")}, ${plural(plan.keys, "key")}`,
    // The plan lacks the faults of a hunt or a replay, which arrive during the run.
    `nemesis ${plan.nemesis.name}${plan.nemesis.faults.length === 0 ? "" : `, ${plural(plan.nemesis.faults.length, "fault")} planned`}`,
    `seed ${plan.seed}`,
  ];
}

/** The versions, images and thresholds that the run has recorded, a short phrase each. */
export function versionsOf({ payload: { plan, environment } }: Run): readonly string[] {
  const at = (...path: string[]) => path.reduce((part, name) => fieldOf(part, name) ?? null, environment);
  const distinct = (list: unknown) => [...new Set(String(list).match(/[^\s,]+(?=,|$)/g))].join(", ");
  return Object.entries({
    version: at("system", "version"),
    thresholds: isRecorded(plan) ? null : plan.thresholds,
    images: at("cluster", "node_image") && distinct(at("cluster", "node_image")),
    "image ids": at("cluster", "image_ids") && distinct(at("cluster", "image_ids")).replaceAll(/(?<=:\w{12})\w+/g, ""),
    engine: at("cluster", "engine"),
    machine: Object.values(at("os") ?? {}).join(" "),
    Minos: at("minos"),
  }).flatMap(([name, value]) => (typeof value === "string" && value !== "" ? `${name}: ${value}` : []));
}

/** The names of models mean little to a reader who has never seen Minos. */
export const modelMeanings: Readonly<Record<string, string>> = {
  ...levelMeanings,
  linearizable: "Each operation appears to take effect at one moment between its call and its answer.",
  sequential: "The operations on a key appear to run in one order, which keeps each client's order.",
  regular: "A read returns the last write that was acknowledged before it began, or a concurrent or later one.",
  eventual: "A read returns some write, and in the end all replicas return the last one.",
};

/** The promise that a violation breaks, and what it means. */
export function promiseOf({ payload: { plan, verdict, run } }: Run, violation: Violation): string {
  const bound = isRecorded(plan) ? "in time" : `within ${plan.recovery_bound_ms / 1000} s`;
  const promises = new Map([
    ["crash", "no node ends or panics by itself"],
    ["assertion", "the system's own assertions hold"],
    ["unavailable", `the system recovers ${bound} after the last fault has ended`],
    ["replica divergence", "all replicas agree on their data"],
  ]);
  const ofOlderRun = violation.checker === "linearizability" ? "linearizable" : run.model;
  const model = verdict.consistency ?? isolationOf(verdict)?.level ?? ofOlderRun;
  const ofModel = model in modelMeanings ? `${model}. ${modelMeanings[model]}` : `the rules of the model "${model}".`;
  const promise = promises.has(violation.class) ? `${promises.get(violation.class)}.` : ofModel;
  return [`The promise that was tested: ${promise}`, ...stillHolding(verdict)].join(" ");
}

/** From the call of the operation that shows a violation until it was certain. */
export function spanOf(run: Run, { operations, culprit = operations.at(-1), timeNs, ...violation }: Violation): Span {
  const last = culprit === undefined || violation.class === "unavailable" ? null : operationOf(run, culprit);
  // This checker gives the time of the missing write, and the fault that loses it comes later.
  if (violation.checker === "acknowledged") return { fromNs: last?.callNs ?? 0, toNs: run.endNs };
  const toNs = timeNs ?? last?.endNs ?? run.endNs;
  return { fromNs: Math.min(last?.callNs ?? toNs, toNs), toNs };
}

/** The last fault that had ended before a violation, and the last three that acted during it, each with a sentence. */
export function faultsAround(run: Run, violation: Violation): readonly { fault: FaultSpan; message: string }[] {
  const { fromNs, toNs } = spanOf(run, violation);
  const ended = faultsDuring(run.faults, -Infinity, fromNs).filter((fault) => fault.toNs < fromNs);
  const last = ended.toSorted((one, other) => one.toNs - other.toNs).slice(-1);
  return [...last, ...faultsDuring(run.faults, fromNs, toNs).slice(-3)].map((fault) => {
    const name = `${fault.record.title} (${targetText(fault.record.targets)})`;
    const before = `Last fault before it: ${name}, which had ended ${duration(fromNs - fault.toNs)} earlier.`;
    return { fault, message: last.includes(fault) ? before : `Meanwhile: ${name}, since ${seconds(fault.fromNs)}.` };
  });
}

/** For how long nothing succeeded around an "unavailable". Null for other violations, and if requests did succeed. */
export function outageOf(run: Run, violation: Violation): { fromNs: number; message: string } | null {
  if (violation.class !== "unavailable" || violation.operations.length === 0) return null;
  const { operations, payload } = run;
  const atNs = spanOf(run, violation).toNs;
  // Other groups may still serve, and some functions succeed without the system.
  const hasGroups = !isRecorded(payload.plan) && payload.plan.replication < payload.plan.nodes;
  const keys = new Set(violation.operations.flatMap((row) => keysOf(operations, row)));
  const functions = new Set(violation.operations.map((row) => operationOf(run, row).function));
  let fromNs = 0;
  let toNs = run.endNs;
  for (const [row, endNs] of operations.endNs.entries()) {
    if (operations.outcome[row] !== outcomeOk || !functions.has(operationOf(run, row).function)) continue;
    if (hasGroups && !keysOf(operations, row).some((key) => keys.has(key))) continue;
    [fromNs, toNs] = endNs <= atNs ? [Math.max(fromNs, endNs), toNs] : [fromNs, Math.min(toNs, endNs)];
  }
  const message = `No ${[...functions].join(", ").replace(/, (?!.*,)/, " or ")}${hasGroups ? " on these keys" : ""} succeeded for ${duration(toNs - fromNs)}, from ${seconds(fromNs)} until ${toNs === run.endNs ? "the end of the run" : seconds(toNs)}.`;
  return toNs - fromNs < 1e9 ? null : { fromNs, message };
}
