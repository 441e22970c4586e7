// Says which answer was wrong, and what else happened on its key.
import type { Violation } from "../../checker/index.js";
import { isOnKey, outcomeFail, outcomeInfo, outcomeOpen } from "../encoding/columns.js";
import type { LogTable } from "../logs/entries.js";
import type { GroupRecord } from "../payload.js";
import { nameOf } from "../verdict-labels.js";
import { intervalOf, isRead } from "../viewer/src/core.js";
import { faultsDuring } from "../viewer/src/faults.js";
import { count, duration, seconds } from "../viewer/src/format.js";
import { coreOf, operationOf } from "../viewer/src/run.js";
import { replacementOf } from "./cluster.js";
import { listed } from "./phrases.js";
import type { Scene } from "./scene.js";

const keyTextOf = ({ key }: Violation): string => (typeof key === "string" ? key : JSON.stringify(key));

/** The message of the violation, or plainer words for it, and what is special about the node that has answered. */
export function describeWrongAnswer(scene: Scene, group: GroupRecord | null): readonly string[] {
  const { violation, culprit } = scene;
  const replacement = replacementOf(scene, group);
  const unaware =
    replacement?.hadNoticed === false ? [`The last status of ${culprit?.node} still said that it was the leader.`] : [];

  const staleRead = describeStaleRead(scene, replacement !== null);
  if (staleRead !== null) return [...staleRead, ...unaware, ...(violation.hints ?? [])];

  const message = /[.?!]$/.test(violation.message) ? violation.message : `${violation.message}.`;
  return replacement === null ? [message] : [message, `${culprit?.node} had been replaced as the leader.`, ...unaware];
}

/** Null unless a read has returned a value that an acknowledged write had replaced. That is the most common violation. */
function describeStaleRead({ run, violation, culprit }: Scene, isOfReplacedLeader: boolean): readonly string[] | null {
  const claim = violation.claims?.find(({ says }) => says === "replaced");
  const isStaleRead = nameOf(violation) === "stale read" && culprit !== null && isRead(culprit.function);
  if (!isStaleRead || claim?.says !== "replaced" || claim.before !== violation.culprit) return null;

  const ageNs = intervalOf(run, claim.before).callNs - intervalOf(run, claim.by).endNs;
  if (!Number.isFinite(ageNs)) return null;

  const reader =
    culprit.node === null ? "A read" : `${culprit.node}${isOfReplacedLeader ? ", the replaced leader," : ""}`;
  const ofKey = violation.key === null ? "" : ` of ${keyTextOf(violation)}`;
  const writer = operationOf(run, claim.by).node;
  const write = writer === null ? "A write" : `A write through ${writer}`;
  return [
    `${reader} returned an old value${ofKey} at ${seconds(culprit.endNs ?? culprit.callNs)}.`,
    `${write} had replaced that value ${duration(ageNs)} before the read began.`,
  ];
}

/**
 * The rows of the indeterminate writes on the violation's key, from the first operation of the violation to its end.
 * The proof does not need them, but a write that its client has abandoned may well be what did the damage.
 */
export function indeterminateWritesOf({ run, violation, keyIndex, toNs }: Scene): readonly number[] {
  const { operations } = run;
  const core = coreOf(violation);
  if (keyIndex === null || core.length === 0) return [];

  const rows: number[] = [];
  const firstRow = core.reduce((first, row) => Math.min(first, row));
  for (let row = firstRow; row < operations.count && (operations.callNs[row] ?? 0) <= toNs; row += 1) {
    const outcome = operations.outcome[row];
    if ((outcome !== outcomeInfo && outcome !== outcomeOpen) || !isOnKey(operations, row, keyIndex)) continue;
    if (!isRead(operationOf(run, row).function)) rows.push(row);
  }
  return rows;
}

export function describeIndeterminate({ run, violation }: Scene, rows: readonly number[]): readonly string[] {
  if (rows.length === 0) return [];

  const functions = listed(rows.map((row) => operationOf(run, row).function));
  const subject = rows.length === 1 ? "One request" : `${count(rows.length)} requests`;
  const onKey = `on ${keyTextOf(violation)} (${functions})`;
  return [`${subject} ${onKey} got no definite answer meanwhile, and may or may not have taken effect.`];
}

/** A failure is told if it has ended at most this long before the wrong answer was asked for. */
const maxFailureAgeNs = 1e9;
const maxErrorLength = 100;

/**
 * Names the writes on the violation's key that had just failed, although no fault was on. The proof takes them to have
 * had no effect, but a library that mishandles an error, such as a deadlock, may have left a part of one behind.
 */
export function describeFailedWrites({ run, violation, culprit, keyIndex, toNs }: Scene): readonly string[] {
  const { operations } = run;
  if (keyIndex === null || culprit === null) return [];

  const rows: number[] = [];
  for (let row = 0; row < operations.count && (operations.callNs[row] ?? 0) <= toNs; row += 1) {
    if (operations.outcome[row] !== outcomeFail || !isOnKey(operations, row, keyIndex)) continue;

    const { function: name, callNs, endNs } = operationOf(run, row);
    if (endNs === null || endNs < culprit.callNs - maxFailureAgeNs || isRead(name)) continue;
    if (operations.error(row) !== null && faultsDuring(run.faults, callNs, endNs).length === 0) rows.push(row);
  }

  const last = rows.at(-1);
  if (last === undefined) return [];

  const error = operations.error(last) ?? "";
  const shown = error.length > maxErrorLength ? `${error.slice(0, maxErrorLength)}…"` : error;
  const subject = rows.length === 1 ? "One request" : `${count(rows.length)} requests`;
  const functions = listed(rows.map((row) => operationOf(run, row).function));
  return [
    `${subject} on ${keyTextOf(violation)} (${functions}) had just failed${rows.length === 1 ? "" : ", the last one"} with ${shown}.`,
  ];
}

/** Matches the names that clients give to their keys, such as `minos-9b36-k3` or `/minos/9b36/k3`. */
const prefixedName = /\/?\bminos[\w./:-]+/g;

/** A client may put a prefix before each key. If the logs show that, this sentence tells the reader what to look for. */
export function nameInLogs(violation: Violation, { texts }: LogTable): readonly string[] {
  if (typeof violation.key !== "string") return [];
  const { key } = violation;
  const isNameOfKey = (name: string): boolean =>
    name.endsWith(key) && /[^A-Za-z\d]/.test(name.at(-key.length - 1) ?? "");

  for (const text of texts) {
    const name = text.includes(key) ? text.match(prefixedName)?.find(isNameOfKey) : undefined;
    if (name !== undefined) return [`The logs call that key ${name}.`];
  }
  return [];
}
