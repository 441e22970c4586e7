// Causal consistency and the session guarantees against their definitions, on small random histories of two to four
// keys with time-outs, and with sessions that go on after them. The seed of a failure is in its message.
import { expect, test } from "vitest";
import { createRandom } from "../../../common/index.js";
import { sessionOf, type Operation } from "../../../history/index.js";
import { cases } from "../../../test/testing/cases.js";
import { guaranteeNames } from "../../../checker/common/isolation.js";
import { kv } from "../../../checker/models/index.js";
import { drawHistory, finalNs, holdsByDefinition, type DrawnHistory } from "../testing/across-keys.js";
import { satisfiesSessionModel, type Access } from "../testing/brute-session-models.js";
import type { SessionModel } from "../../transactions/checker/sessions/decide.js";
import { checkWeaker } from "./check-weaker.js";

const histories = cases(10_000, 100);
/** The oracle tries all orders of a key's writes, so a history with more writes of one key is not drawn. */
const maxWritesOfKey = 5;

function drawSmallHistory(seed: number): DrawnHistory {
  const random = createRandom(seed);
  for (;;) {
    const drawn = drawHistory(random);
    const writes = drawn.operations.filter((operation) => operation.function !== "get");
    if (writes.every(({ key }) => writes.filter((write) => write.key === key).length <= maxWritesOfKey)) return drawn;
  }
}

/** Whether the history has only gets, and puts of unique values that report nothing. */
function isPlain({ operations, initial }: DrawnHistory): boolean {
  const writes = operations.filter((operation) => operation.function !== "get");
  const hasUniqueValues = initial === null && new Set(writes.map(({ input }) => input)).size === writes.length;
  return hasUniqueValues && writes.every((write) => write.function === "put" && write.output === null);
}

/** Whether a history of gets and puts of unique values satisfies the model. */
function satisfies({ operations, events }: DrawnHistory, model: SessionModel): boolean {
  const gets = operations.filter((operation) => operation.function === "get" && operation.outcome === "ok");
  const isSeen = ({ input }: Operation): boolean => gets.some(({ output }) => output === input);
  const puts = operations.filter(
    (put) => put.function === "put" && (put.outcome === "ok" || (put.outcome === "info" && isSeen(put))),
  );
  const happened = operations.filter((operation) => gets.includes(operation) || puts.includes(operation));
  const sourceOf = (get: Operation) => puts.find(({ input }) => input === get.output);
  if (gets.some((get) => get.output !== null && sourceOf(get) === undefined)) return false;

  const accesses = happened.map((operation) => ({
    session: sessionOf(operation),
    transaction: operation.index,
    key: operations.findIndex(({ key }) => key === operation.key),
    isWrite: operation.function === "put",
    callNs: operation.callNs,
    returnNs: operation.returnNs ?? Infinity,
    shows: [] as Access[],
  }));
  for (const get of gets)
    accesses[happened.indexOf(get)]?.shows.push(
      ...accesses.filter((access) => access.transaction === sourceOf(get)?.index),
    );

  const finals = gets.filter(({ callEvent }) => Reflect.get(Object(events[callEvent]), "phase") === "final-read");
  const isWritten = (get: Operation): boolean => puts.some((put) => put.key === get.key && put.outcome === "ok");
  if (finals.some((get) => get.output === null && isWritten(get))) return false;

  const isFinal = (write: Access): boolean => finals.some((get) => sourceOf(get)?.index === write.transaction);
  const isShownOlder = (write: Access, other: Access): boolean =>
    write !== other && write.returnNs !== Infinity && isFinal(other);
  return satisfiesSessionModel({ accesses, isList: false, hasClock: true, isShownOlder }, model);
}

test.each(["causal", ...guaranteeNames] as const)(
  `%s agrees with its definition in ${histories} histories`,
  (model) => {
    const counts = { true: 0, false: 0, unknown: 0 };
    for (let seed = 0, judged = 0; judged < histories; seed++) {
      const drawn = drawSmallHistory(seed);
      const { operations, events, initial } = drawn;
      // The oracle requires convergence only of marked final reads. Doubts about other last reads would hide a verdict.
      const convergence = operations.some(({ callNs }) => callNs >= finalNs) ? "on" : "off";
      const { valid, unknown } = checkWeaker({ operations, events, others: [], initial, convergence }, kv, model);
      const about = `seed ${seed}: ${unknown[0]?.message}`;

      // The oracle takes only gets and puts of unique values. Of the other histories, no sequential one may be accused.
      if (!isPlain(drawn)) {
        if (valid === false) expect(holdsByDefinition(operations, initial, "sequential"), about).toBe(false);
        continue;
      }

      judged += 1;
      counts[`${valid}`] += 1;
      if (valid !== "unknown" || unknown[0]?.code === "nothing-to-judge")
        expect(valid !== false, about).toBe(satisfies(drawn, model));
    }

    expect(counts.true).toBeGreaterThan(histories / 10);
    expect(counts.false).toBeGreaterThan(0);
    expect(counts.unknown).toBeLessThan(histories / 2);
  },
);
