// A call with the outcome `fail` certainly did not happen. So a failed copy of any call, at any place of a history,
// neither excuses a violation nor makes one.
import { expect, test } from "vitest";
import { isNightly } from "../testing/cases.js";
import { checked } from "./formats.js";
import { samples } from "./samples.js";
import type { SampleOperation } from "./sample.js";

/**
 * The histories in which one call fails once, just before another step or before the call itself is repeated. By day,
 * that other step is only the last one.
 */
function withFailedCall(steps: readonly SampleOperation[]): readonly (readonly SampleOperation[])[] {
  return steps.flatMap((step, index) => {
    // Some models need a value of its own for each write, which a copy would not have.
    const isUnique = step.role === "write" && ["send", "put-entry", "transaction"].includes(step.function);
    const failed: SampleOperation = { ...step, outcome: "fail", output: null, pauseMs: 0 };
    const positions = [...steps.keys()].filter(
      (position) => isNightly || position === index || position === steps.length - 1,
    );
    return isUnique ? [] : positions.map((position) => steps.toSpliced(position, 0, failed));
  });
}

/**
 * A failed question to the candidate of an election tells something: the candidate may have restarted, and begun to
 * count its tenures from 1 again (extensions/applications/election/tenures.ts). So it may excuse an overlap, but must not make one.
 */
const { election, ...samplesOfOthers } = samples;

test("a failed question never makes an election a violation", () => {
  const verdicts = withFailedCall(election?.valid ?? []).map((steps) => checked("edn", "election", steps).verdict);

  expect(verdicts.length).toBeGreaterThan(0);
  expect(verdicts).not.toContain(checked("edn", "election", election?.faulty ?? []).verdict);
});

test.each(Object.entries(samplesOfOthers))(
  "a failed call changes no verdict of the model %s",
  (model, { valid, faulty }) => {
    for (const steps of [valid, faulty]) {
      const { verdict } = checked("edn", model, steps);
      for (const changed of withFailedCall(steps))
        expect(checked("edn", model, changed).verdict, JSON.stringify(changed)).toBe(verdict);
    }
  },
);
