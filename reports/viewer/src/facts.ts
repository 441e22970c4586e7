// The sentences that answer a maintainer's first questions about a violation: what was tested, on which versions,
// and which promise (guarantee) was broken. The report and an issue's Markdown (`reports/issue.ts`) both show them.
import type { CauseWindow, CheckerResult, Violation } from "../../../checker/index.js";
import { fieldOf } from "../../../history/field-of.js";
import { keysOf, outcomeOk } from "../../encoding/columns.js";
import { isRecorded, type Payload } from "../../payload.js";
import { isolationOf, stillHolding, systemOfPlan } from "../../verdict-labels.js";
import { duration, measure, plural, seconds } from "./format.js";
import { operationOf, type Run } from "./run.js";
import type { StoredSchedule } from "../../../nemesis/index.js";
import { levelMeanings } from "./level-meanings.js";

/** The plan of a run in short phrases. For a history that was read from a file, the assumptions behind its verdict. */
export function planPhrases({ plan, subject }: Pick<Payload, "plan" | "subject">): readonly string[] {
  if (isRecorded(plan)) return plan.assumed;

  const groups = plan.replication > 0 ? Math.floor(plan.nodes / plan.replication) : 0;
  const inGroups = groups > 1 ? ` in ${groups} groups of ${plan.replication}` : "";
  const rate =
    plan.rate_per_s === "max"
      ? "the highest rate"
      : `${measure(plan.rate_per_s, "")} ${plan.rate_per_s === 1 ? "operation" : "operations"}/s`;
  // Some runs get their faults only while they run, as when Minos tries many random short runs or replays one. Their
  // plans list no faults although they had some, so the phrase must not say "0 faults planned".
  const faultCount = plannedFaultCount(plan.nemesis);
  const plannedFaults = faultCount === 0 ? "" : `, ${plural(faultCount, "fault")} planned`;

  return [
    `${plan.workload.name} on ${subject?.title ?? systemOfPlan(plan)}, ${plan.on}`,
    `${plural(plan.nodes, "node")}${inGroups}`,
    `${duration(plan.time_limit_ms * 1e6)} at ${rate}`,
    `${plural(plan.concurrency, "thread")}, ${plural(plan.keys, "key")}`,
    ...(plan.speed === undefined ? [] : [`speed ${plan.speed}`]),
    `nemesis ${plan.nemesis.name}${plannedFaults}`,
    `seed ${plan.seed}`,
  ];
}

/** Matches the last word of each entry in a comma-separated list. */
const lastWords = /[^\s,]+(?=,|$)/g;
/** What follows the first twelve digits of an id such as `sha256:0123456789ab…`. */
const restOfHash = /(?<=:\w{12})\w+/g;

/** The versions, container images and settings that the run has recorded. One that is missing is null or empty. */
function recordedVersionsOf({ payload: { plan, environment } }: Run) {
  // Finds a nested field of the run's `environment.json`, or gives null.
  const lookUp = (...path: string[]) => path.reduce((part, name) => fieldOf(part, name) ?? null, environment);
  const distinctNames = (list: unknown) => [...new Set(String(list).match(lastWords))].join(", ");
  const images = lookUp("cluster", "node_image");
  const imageIds = lookUp("cluster", "image_ids");

  return {
    version: lookUp("system", "version"),
    // Thresholds are settings of the system, such as how often it takes a snapshot, whose values the run has drawn.
    thresholds: isRecorded(plan) ? null : plan.thresholds,
    images: images && distinctNames(images),
    "image ids": imageIds && distinctNames(imageIds).replaceAll(restOfHash, ""),
    engine: lookUp("cluster", "engine"),
    machine: Object.values(lookUp("os") ?? {}).join(" "),
    Minos: lookUp("minos"),
  };
}

/** A short phrase for each version, image and setting that the run has recorded. */
export function versionsOf(run: Run): readonly string[] {
  const phrases: string[] = [];
  for (const [name, value] of Object.entries(recordedVersionsOf(run))) {
    if (typeof value === "string" && value !== "") phrases.push(`${name}: ${value}`);
  }
  return phrases;
}

/** The system under test with its version, or else with its images. Null for a history that was read from a file. */
export function testedSystemOf(run: Run): string | null {
  const { plan, subject } = run.payload;
  if (isRecorded(plan)) return null;
  if (subject?.title !== undefined) return subject.title;

  // The plan has a version only if the user has chosen one.
  const { version, images } = recordedVersionsOf(run);
  if (typeof version === "string" && version !== "")
    return systemOfPlan({ ...plan, system_version: plan.system_version ?? version });
  return typeof images === "string" && images !== "" ? `${systemOfPlan(plan)} with ${images}` : systemOfPlan(plan);
}

/** One sentence for each consistency model, because its name alone may mean little to a reader. */
export const modelMeanings: Readonly<Record<string, string>> = {
  ...levelMeanings,
  linearizable: "Each operation appears to take effect at one moment between its call and its answer.",
  "ordered-sequential":
    "All operations appear to run in one order, which keeps each client's order, and puts a write after all that ended before it began.",
  sequential: "The operations on all keys appear to run in one order, which keeps each client's order.",
  "sequential-per-key": "The operations on a key appear to run in one order, which keeps each client's order.",
  regular: "A read returns the last write that was acknowledged before it began, or a concurrent or later one.",
  eventual: "A read returns some write, and in the end all replicas return the last one.",
};

/** The promise that a violation breaks, what it means, and which weaker promises still hold. */
export const promiseOf = (run: Run, violation: Violation): string =>
  [brokenPromiseOf(run, violation), ...stillHolding(run.payload.verdict)].join(" ");

const hasReported = ({ violations }: CheckerResult, { fingerprint }: Violation): boolean =>
  violations.some((violation) => violation.fingerprint === fingerprint);

/** The promise that a violation breaks, and what it means. */
export function brokenPromiseOf({ payload: { plan, verdict, run } }: Run, violation: Violation): string {
  const bound = isRecorded(plan) ? "in time" : `within ${plan.recovery_bound_ms / 1000} s`;
  const promiseByClass = new Map([
    ["crash", "no node ends or panics by itself"],
    ["assertion", "the system's own assertions hold"],
    ["unavailable", `the system recovers ${bound} after the last fault has ended`],
    ["stuck work", `the system finishes its work ${bound} after the last fault has ended`],
    ["no leader", `a candidate leads ${bound} after the last lease has ended`],
    ["stuck replica", `each replica follows its group ${bound} after the last fault has ended`],
    ["replica divergence", "all replicas agree on their data"],
    ["lost effect", "each accepted id has its effect in the end"],
    ["duplicate effect", "no id has its effect twice"],
    ["overlapping jobs", "only one job of a key runs at a time"],
    ["key with two bodies", "each retry with an idempotency key has the body of the first call"],
    ["reordered effect", "the ids of one key have their effects in the order of their submits"],
  ]);

  const checkedModel = violation.checker === "linearizability" ? "linearizable" : run.model;
  const ofWorkload = verdict.workloads?.find(({ name }) => name === violation.workload);
  const model = ofWorkload?.consistency ?? verdict.consistency ?? isolationOf(verdict)?.level ?? checkedModel;
  const object = violation.window?.object;
  const ofObject = object && `each object behaves as its model "${object.model}" says`;
  const ownPromise = ofObject ?? promiseByClass.get(violation.class);
  if (ownPromise !== undefined) return `The promise that was tested: ${ownPromise}.`;
  if (model in modelMeanings) return `The promise that was tested: ${model}. ${modelMeanings[model]}`;

  const { question } = verdict.checkers.find((result) => hasReported(result, violation)) ?? {};
  return question === undefined
    ? `The promise that was tested: the rules of the model "${model}".`
    : `Minos has tested ${question}.`;
}

/** The window of a violation's cause. A verdict that `judge` has not made has none, and gets the violation's moment. */
export function windowOf(run: Run, { window, timeNs }: Violation): CauseWindow {
  const atNs = timeNs ?? run.endNs;
  return window ?? { fromNs: atNs, likelyNs: atNs, toNs: atNs };
}

/** A shorter time without success is not worth calling an outage. */
const minOutageNs = 1e9;
const lastComma = /, (?!.*,)/;

/**
 * Finds the outage behind a violation of the class `unavailable`: the time around it in which no operation with the
 * same function as one of the violation's succeeded.
 * Returns null for other violations, and if that time is short.
 */
export function outageOf(run: Run, violation: Violation): { fromNs: number; message: string } | null {
  if (violation.class !== "unavailable" || violation.operations.length === 0) return null;
  const { operations, payload } = run;
  const atNs = windowOf(run, violation).toNs;

  // Only a successful operation that resembles the violation's operations ends the outage. It must have the same
  // function, because some functions succeed without reaching the system. If there are several replica groups, it must
  // also be on one of the same keys, because the other groups may still have served theirs.
  const hasGroups = !isRecorded(payload.plan) && payload.plan.replication < payload.plan.nodes;
  const keys = new Set(violation.operations.flatMap((row) => keysOf(operations, row)));
  const functions = new Set(violation.operations.map((row) => operationOf(run, row).function));

  // The outage lasts from the last such success before `atNs` until the first one after it.
  let fromNs = 0;
  let toNs = run.endNs;
  for (const [row, endNs] of operations.endNs.entries()) {
    if (operations.outcome[row] !== outcomeOk || !functions.has(operationOf(run, row).function)) continue;
    if (hasGroups && !keysOf(operations, row).some((key) => keys.has(key))) continue;
    if (endNs <= atNs) fromNs = Math.max(fromNs, endNs);
    else toNs = Math.min(toNs, endNs);
  }
  if (toNs - fromNs < minOutageNs) return null;

  const requests = [...functions].join(", ").replace(lastComma, " or ");
  const onKeys = hasGroups ? " on these keys" : "";
  const until = toNs === run.endNs ? "the end of the run" : seconds(toNs);
  const message = `No ${requests}${onKeys} succeeded for ${duration(toNs - fromNs)}, from ${seconds(fromNs)} until ${until}.`;
  return { fromNs, message };
}

function plannedFaultCount(schedule: StoredSchedule): number {
  if (schedule.type === "overlapping") return schedule.faults.length;

  const lists = schedule.trials.flatMap(({ background = [], sequences }) => [
    background,
    ...sequences.map(({ steps }) => steps),
  ]);
  return lists.flat().length;
}

/** Names the trial that fits the time of a violation best, and says so if others fit too. */
export function describeTrials({ trial, window }: Pick<Violation, "trial" | "window">): readonly string[] {
  if (trial === undefined) return [];
  const family = trial.family === "listed" ? "" : `, whose faults are of the family ${trial.family}`;
  const best = `By its time, the violation belongs to trial ${trial.trial}${family}.`;

  const [first, ...others] = window?.trials ?? [];
  const last = others.at(-1);
  if (first === undefined || last === undefined) return [best];
  const range = `${first.trial} ${others.length === 1 ? "and" : "to"} ${last.trial}`;
  return [`${best} However, the trials ${range} ${others.length === 1 ? "both" : "all"} fit.`];
}
