// Adds what a reader needs beside the proof of a violation: the writes whose values were read, and whether a crash
// has taken a write. Classes and fingerprints stay as they are, because regressions and known bugs rely on them.
import { canonical, fieldOf, type History, type Operation } from "../../history/index.js";
import { show } from "../common/values.js";
import type { Violation } from "../common/verdict.js";
import { seconds } from "./moments.js";
import { wouldWrite } from "./register-facts.js";

const tookEffect = ({ outcome, output }: Operation) =>
  outcome !== "fail" && (fieldOf(output, "status") ?? "ok") === "ok";
const written = (one: Operation): string | null => (tookEffect(one) ? wouldWrite(one) : null);
const precedes = (one: Operation, other: Operation) => one.outcome === "ok" && (one.returnNs ?? 0) < other.callNs;

/** The canonical JSON of the value that an operation on a register found, if it tells. */
function seenBy(one: Operation): string | undefined {
  const ofCas = tookEffect(one) ? fieldOf(one.input, "expected") : fieldOf(one.output, "observed");
  const value = one.function === "get" ? one.output : one.function === "cas" ? ofCas : fieldOf(one.output, "previous");
  return one.outcome !== "ok" || value === undefined ? undefined : canonical(value);
}

/** It takes a pass over the history. */
export function withCircumstances(violation: Violation, history: History): Violation {
  const read = history.at(violation.culprit ?? violation.operations.at(-1) ?? -1);
  const hasWrites = history.hasFunction("put") || history.hasFunction("cas");
  if (read === undefined || !hasWrites || seenBy(read) === undefined) return violation;
  const onKey = [...history.where((index) => history.keyNumber(index) === history.keyNumber(read.index))];
  const sourceOf = (reader: Operation, seen = seenBy(reader)) =>
    onKey.findLast((one) => one.callNs <= (reader.returnNs ?? 0) && written(one) === seen);
  const core = violation.operations.slice(-10).flatMap((index) => history.at(index) ?? []);
  const writes = core.flatMap((one) => sourceOf(one)?.index ?? []);
  const explained = writes.every((one) => violation.operations.includes(one)) ? violation : { ...violation, writes };
  const last = onKey.findLast((one) => written(one) !== null && precedes(one, read));
  const source = sourceOf(read);
  const isStale = violation.class === "stale read" && violation.evidence === undefined;
  if (!isStale || last === undefined || (source && !precedes(source, last))) return explained;
  const ofNodes = history.others.filter((one) => one.type === "node");
  const between = ofNodes.filter(({ time }) => last.callNs < time && time < (read.returnNs ?? 0));
  // Another node may end at any moment by chance, so it counts only if it has started again.
  const isBack = (node: string) => between.some((one) => one.what === "started" && one.node === node);
  const crash = between.findLast(({ what, node }) => what === "exited" && (node === last.node || isBack(node)));
  if (crash === undefined) return explained;
  // A concurrent write may rightly have replaced the last one.
  const newest = new Set(onKey.filter((one) => one.callNs < crash.time && !precedes(one, last)).map(written));
  if (onKey.some((one) => one.callNs > crash.time && newest.has(seenBy(one) ?? ""))) return explained;
  // A power cut takes its nodes one after the other.
  const fellToo = between.filter(({ what, time }) => what === "exited" && Math.abs(crash.time - time) < 1e9);
  const fallen = [...new Set(fellToo.map(({ node }) => node))].toSorted().join(", ");
  const message = `${violation.message} The last acknowledged write, of ${show(fieldOf(last.input, "new") ?? last.input)}, was never seen again after ${fallen} went down at ${seconds(crash.time)}.`;
  return { ...violation, name: "lost write", message, writes: [...writes, last.index] };
}
