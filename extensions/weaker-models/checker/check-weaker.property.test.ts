// Each model of get and put against its definition, on small random histories with failed and indeterminate writes.
// The seed of a failure is in its message.
import { expect, test } from "vitest";
import { createRandom, type Random } from "../../../common/index.js";
import type { HistoryEvent, JsonValue, Operation } from "../../../history/index.js";
import { cases } from "../../../test/testing/cases.js";
import { isSessionModel, weakerModels, type WeakerModel } from "../../../checker/common/consistency.js";
import { register } from "../../../checker/models/index.js";
import { finalNs, holdsByDefinition as hasOneOrder } from "../testing/across-keys.js";
import { bruteForce } from "../../../checker/testing/brute-force.js";
import { actsOf, holdTogether, isSequential } from "../testing/brute-sessions.js";
import { operation } from "../../../checker/testing/builders.js";
import { checkWeaker } from "./check-weaker.js";

const histories = cases(10_000, 150);

/**
 * Up to three sessions with at most four writes. Most go on after a time-out. Half of the histories end with a final
 * read.
 */
function drawHistory(random: Random) {
  const isUnique = random.chance(0.75);
  const drawn: Operation[] = [];
  const add = (name: string, input: JsonValue, from: number, to: number | null, more: Partial<Operation>): void =>
    void drawn.push(operation(drawn.length, name, input, null, from, to, more));
  let writes = 0;
  const timeOutShare = random.pick([0.1, 0.3]);
  for (let session = random.integer(1, 3); session > 0; session--)
    for (let count = random.integer(2, 4), from = random.integer(0, 6), process = session; count > 0; count--) {
      const to = random.chance(timeOutShare) ? null : from + random.integer(0, 3);
      const more = { process, session, ...(to !== null && random.chance(0.08) && { outcome: "fail" as const }) };
      if (writes >= 4 || random.chance(0.5)) add("get", null, from, to, more);
      else add("put", ++writes && (isUnique ? writes : random.pick([1, 2, 2, null])), from, to, more);
      if (to === null && random.chance(0.25)) break;
      if (to === null) process += 1000;
      from = (to ?? from) + random.integer(1, 3);
    }
  if (random.chance(0.5)) add("get", null, finalNs, finalNs + 1, {});
  const puts = drawn.filter((one) => one.function === "put");
  const answerOf = ({ returnNs }: Operation): JsonValue => {
    const begun = puts.filter(({ callNs }) => callNs <= (returnNs ?? 0) || random.chance(0.1));
    return begun.length === 0 || random.chance(0.1) ? null : random.pick(begun).input;
  };
  const isAnswered = (one: Operation): boolean => one.function === "get" && one.outcome === "ok";
  return { isUnique, operations: drawn.map((one) => (isAnswered(one) ? { ...one, output: answerOf(one) } : one)) };
}

function holdsByDefinition(operations: readonly Operation[], model: WeakerModel): boolean {
  if (model === "ordered-sequential") return hasOneOrder(operations, null, model);
  const puts = operations.filter((one) => one.function === "put" && one.outcome !== "fail");
  const gets = operations.filter((one) => one.function === "get" && one.outcome === "ok");
  if (model === "regular") return gets.every((get) => bruteForce([...puts, get], null) !== null);
  const all = actsOf(operations, null);
  if (all === null) throw new Error("no get or put contradicts itself");
  const acts = { ...all, acts: all.acts.map((act) => ({ ...act, isFinal: operations[act.at]?.callNs === finalNs })) };
  if (["sequential", "sequential-per-key"].includes(model)) return isSequential(acts);
  const wasWritten = ({ output, returnNs }: Operation): boolean =>
    output === null || puts.some(({ input, callNs }) => input === output && callNs <= (returnNs ?? 0));
  return gets.every(wasWritten) && holdTogether(acts, []);
}

function verdictOn(operations: readonly Operation[], model: WeakerModel) {
  const events = operations.flatMap(({ callNs }) => [{ phase: callNs === finalNs ? "final-read" : "load" }, {}]);
  return checkWeaker({ operations, events: events as HistoryEvent[], others: [], initial: null }, register, model);
}

// session-judge.property.test.ts does the same for causal consistency and the session guarantees.
const modelsOfThisTest = weakerModels.filter((model) => !isSessionModel(model));

test.each(modelsOfThisTest)(`%s is judged as its definition says, in ${histories} histories`, (model) => {
  const counts = { true: 0, false: 0, unknown: 0 };
  for (let seed = 0; seed < histories; seed++) {
    const { operations, isUnique } = drawHistory(createRandom(seed));
    const { valid, unknown, violations, stillHolds = [] } = verdictOn(operations, model);
    const truth = holdsByDefinition(operations, model);
    const about = `seed ${seed}`;
    counts[`${valid}`] += 1;
    // A final read of a repeated value orders no write, so such a history is valid if its other reads are.
    const others = operations.filter(({ callNs }) => callNs !== finalNs);
    if (valid === true) expect(isUnique ? truth : holdsByDefinition(others, model), about).toBe(true);
    if (valid === false) expect(truth, about).toBe(false);
    // With unique values, only a history that shows too little is unknown, and then it breaks nothing.
    if (valid === "unknown" && isUnique) expect(truth, `${about}: ${unknown[0]?.message}`).toBe(true);
    if (!isUnique) continue;
    for (const other of modelsOfThisTest.filter((name) => stillHolds.includes(name)))
      expect(holdsByDefinition(operations, other), about).toBe(true);
    const core = violations[0]?.operations ?? [];
    const isOfOrder = violations[0]?.claims === undefined && valid === false;
    const witness = operations.filter(({ index }) => core.includes(index));
    if (isOfOrder) expect(holdsByDefinition(witness, model), `${about}: the witness`).toBe(false);
  }
  expect(counts.true).toBeGreaterThan(histories / 10);
  expect(counts.false).toBeGreaterThan(histories / 10);
});
