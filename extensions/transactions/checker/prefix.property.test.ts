import { expect, test } from "vitest";
import { createRandom } from "../../../common/index.js";
import { operationsOfTransactions } from "../history/operations.js";
import type { Operation } from "../../../history/index.js";
import { cases } from "../../../test/testing/cases.js";
import { isolationLevels } from "../../../checker/common/isolation.js";
import { historyOf, smallSample, type Sample } from "../testing/generate.js";
import { judgeTransactions } from "./judge-transactions.js";
import { isolation } from "../isolation.js";

/** No real system shows a write before its call. */
function readsTheFuture({ transactions }: Sample, nowNs: number): boolean {
  const later = transactions.flatMap(({ callNs, steps }) => (callNs > nowNs ? steps : []));
  const unwritten = new Set(later.flatMap(({ isWrite, values }) => (isWrite ? values : [])));
  const answered = transactions.flatMap(({ returnNs, steps }) => (returnNs <= nowNs ? steps : []));
  return answered.some(({ isWrite, values }) => !isWrite && values.some((value) => unwritten.has(value)));
}

/** An open transaction has no answer, and its writes have no version numbers yet. */
function prefixAt(operations: readonly Operation[], nowNs: number): readonly Operation[] {
  return operations.flatMap((one): Operation[] => {
    if (one.callNs > nowNs) return [];
    if (one.returnNs === null || one.returnNs <= nowNs) return [one];
    const input = (one.input as readonly (readonly string[])[]).map((step) => step.slice(0, 3));
    return [{ ...one, input, output: null, outcome: "info", returnNs: null, returnEvent: null }];
  });
}

test("no prefix of a history that satisfies a level is accused at that level", () => {
  const accused: string[] = [];
  for (let seed = 0; seed < cases(1_000); seed++) {
    const sample = smallSample(createRandom(seed), 5, seed % 2 === 0);
    const history = historyOf(sample);
    const { levels } = judgeTransactions(history);
    const nowNs = seed % 7;
    if (readsTheFuture(sample, nowNs)) continue;
    const operations = prefixAt(operationsOfTransactions(history), nowNs);
    const run = { mode: "run", events: [], operations, faults: [], initial: null } as const;
    for (const level of isolationLevels.filter((one) => levels[one] === true)) {
      const { violations = [] } = isolation(level, history.model).checkPrefix?.(run) ?? {};
      accused.push(...violations.map((one) => `seed ${seed}, ${level}: ${one.class}`));
    }
  }
  expect(accused).toEqual([]);
});
