// Compares what a counterexample shows and says with the history that it comes from.
import assert from "node:assert/strict";
import { microOperationOf, writesOf, type Sample, type SampleAccess } from "./generate.js";
import type { Counterexample, Dependency } from "../counterexample.js";

/** Throws at the first step, edge or clause that is not true of the history. */
export function assertTrueOf(sample: Sample, { transactions, edges, message, class: name }: Counterexample): void {
  const shown = transactions.map(({ index, process, outcome, callNs, steps }) => {
    const real = sample.transactions[index];
    assert.ok(real?.process === process && real.outcome === outcome && real.callNs === callNs, "a transaction differs");
    const texts = real.steps.map((step) => JSON.stringify(microOperationOf(step, sample.isList).slice(0, 3)));
    let at = -1;
    const found = steps.map((step) => {
      at = texts.indexOf(JSON.stringify(step.slice(0, 3)), at + 1);
      return real.steps[at];
    });
    assert.ok(!found.includes(undefined), "a step differs");
    return { ...real, index, steps: found };
  });
  const isCycle = /^G(?!1a|1b)|lost/.test(name);
  for (const [at, edge] of edges.entries()) {
    const from = shown[edge.from];
    const to = shown[edge.to];
    const untrue = `untrue ${edge.kind} edge: ${edge.reason}: ${message}`;
    assert.ok(from !== undefined && to !== undefined && from !== to, untrue);
    if (edge.kind === "process")
      assert.ok(from.outcome === "ok" && from.process === to.process && from.index < to.index, untrue);
    else if (edge.kind === "realtime") assert.ok(from.outcome === "ok" && from.returnNs < to.callNs, untrue);
    else
      assert.ok(isConflict(sample, edge, name, from.steps[edge.fromStep ?? -1], to.steps[edge.toStep ?? -1]), untrue);
    if (isCycle) assert.equal(edge.to, edges[(at + 1) % edges.length]?.from, "the cycle is open");
  }
  if (isCycle && name !== "lost update") assert.ok(name.startsWith(classOf(edges)), `the cycle is not ${name}`);
  assertClauses(sample, message);
}

/** An order of writes that neither a list nor version numbers show counts as possible. */
function isConflict(
  { isList, transactions }: Sample,
  { kind, key }: Dependency,
  name: string,
  from?: SampleAccess,
  to?: SampleAccess,
): boolean {
  if (from?.key !== key || to?.key !== key || kind !== `${from.isWrite ? "w" : "r"}${to.isWrite ? "w" : "r"}`)
    return false;
  const [earlier = NaN] = from.values;
  const [later = NaN] = to.values;
  if (kind === "wr") return to.values.includes(earlier);
  if (from.values.includes(later)) return false;
  const steps = transactions.flatMap((one) => one.steps.filter(({ isWrite }) => isWrite || one.outcome === "ok"));
  if (isList)
    return (
      kind === "rw" ||
      steps.every(
        ({ isWrite, values }) =>
          isWrite || !values.includes(later) || values.slice(0, values.indexOf(later)).includes(earlier),
      )
    );
  const source = steps.find(({ isWrite, values }) => isWrite && values[0] === earlier);
  // In a lost update, each writer read the value that it replaced, whatever the numbers say.
  return name === "lost update" || !((source?.version ?? NaN) > (to.version ?? NaN));
}

function classOf(edges: readonly Dependency[]): string {
  const kinds = edges.map(({ kind }) => kind);
  const misses = kinds.filter((kind) => kind === "rw").length;
  if (misses === 0) return kinds.includes("wr") ? "G1c" : "G0";
  if (misses === 1) return "G-single";
  return kinds.some((kind, at) => kind === "rw" && kinds.at(at - 1) === "rw") ? "G2-item" : "G-nonadjacent";
}

/** Checks the clauses that say who wrote, saw, missed or read a value. */
function assertClauses({ transactions }: Sample, message: string): void {
  const who = String.raw`lient (\d+)(?:'s transaction (\d+))?`;
  const effect = String.raw`(?:append|write) of (?<value>\d+) to key (?<key>\d+)`;
  const clauses: readonly (readonly [string, (step: SampleAccess, value: string) => boolean])[] = [
    [`'s ${effect}`, (step, value) => writesOf([step], step.key).includes(Number(value))],
    [
      String.raw` (?:appended|wrote) (?<value>\d+) to key (?<key>\d+)`,
      ({ isWrite, values }, value) => isWrite && values[0] === Number(value),
    ],
    [
      String.raw` saw client \d+'s ${effect}`,
      ({ isWrite, values }, value) => !isWrite && values.includes(Number(value)),
    ],
    [
      String.raw` missed client \d+'s ${effect}`,
      ({ isWrite, values }, value) => !isWrite && !values.includes(Number(value)),
    ],
    [
      String.raw` read key (?<key>\d+) as (?:empty|null|\[?(?<value>\d+(?:, \d+(?=[,\]]))*))`,
      ({ isWrite, values }, value) => !isWrite && values.join(", ") === value,
    ],
  ];
  for (const [pattern, isTrue] of clauses)
    for (const { 0: clause, 1: client, 2: index, groups = {} } of message.matchAll(new RegExp(who + pattern, "g"))) {
      const { key, value = "" } = groups;
      const meant = transactions.filter(({ process }, at) => process === Number(client) && at === Number(index ?? at));
      assert.ok(
        meant.some(({ steps }) => steps.some((step) => step.key === Number(key) && isTrue(step, value))),
        `untrue clause "c${clause}": ${message}`,
      );
    }
}
