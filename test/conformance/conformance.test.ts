// Applies each rule to each model of `minos check`, to the library, and to the checker of each workload.
import { readFileSync } from "node:fs";
import { describe, expect, test, vi } from "vitest";
import { check, judge, modelNames } from "../../checker/index.js";
import { checkTransactions } from "../../extensions/transactions/check-transactions.js";
import { History, isTransactionModel } from "../../history/index.js";
import { programWorkloads } from "../../extensions/maelstrom/workloads/registry.js";
import { allModels, checkerOfModel, modelChoices, modelOfChoice } from "../../plan/checkers.js";
import { conformanceDocument } from "../../tools/conformance-document.js";
import { allWorkloads } from "../../workloads/index.js";
import { checked, eventsOf, verdictName } from "./formats.js";
import { outcomeOf, rules, unwritten } from "./rules.js";
import { samples } from "./samples.js";
import type { Sample, SampleOperation } from "./sample.js";
// The README lists the results of all models and levels, also those of these extensions.
import "../../extensions/applications/extension.js";
import "../../extensions/weaker-models/extension.js";

function sampleOf(model: string): Sample {
  const sample = samples[model];
  if (sample === undefined)
    throw new Error(`add a sample of ${model} to its extension's testing/conformance-samples.ts`);
  return sample;
}

describe.each(allModels())("%s", (model) => {
  for (const rule of rules) test(rule.claim, () => expect(outcomeOf(model, rule).failures).toEqual([]));
});

test.each(allModels())("%s gives a packed history the verdict of its events, and makes no list of them", (model) => {
  for (const steps of [sampleOf(model).valid, sampleOf(model).faulty]) {
    const given = History.of(eventsOf(model, steps));
    const judged = (events: History): string => {
      const checker = checkerOfModel(model) ?? expect.unreachable();
      const verdict = judge({ mode: "history", events, checker, initial: null, corruptions: { count: 0 } });
      return JSON.stringify([verdict.summary, verdict.violations.map(({ message }) => message), verdict.unknown]);
    };
    const expected = judged(given);
    const packed = given.mapped((event) => event);
    const lists = [vi.spyOn(packed, "operationList"), vi.spyOn(packed, "eventList")];
    expect(judged(packed)).toBe(expected);
    for (const list of lists) expect(list).not.toHaveBeenCalled();
  }
});

test("test/conformance/README.md has these results (npx tsx tools/generated-docs.ts)", () =>
  expect(readFileSync("test/conformance/README.md", "utf8")).toBe(conformanceDocument()));

test("each sample belongs to a model", () => expect(Object.keys(samples).sort()).toEqual(allModels().toSorted()));

test("each other name that --model takes is a workload that judges only its own runs", () => {
  const others = modelChoices()
    .map(modelOfChoice)
    .filter((name) => checkerOfModel(name) === null);
  for (const name of others)
    expect(checked("edn", name, sampleOf("register").valid).text, name).toContain("its own run");
});

describe.each(allModels().filter((model) => modelNames().includes(model) || isTransactionModel(model)))(
  "the library with %s",
  (model) => {
    const verdictOn = async (steps: readonly SampleOperation[], options = {}) => {
      const events = eventsOf(model, steps);
      const { valid } = await (isTransactionModel(model)
        ? checkTransactions(events, options)
        : check(events, model, options));
      return verdictName(valid);
    };

    test("gives the verdicts of minos check", async () => {
      const sample = sampleOf(model);
      for (const steps of [sample.valid, sample.faulty, ...unwritten(sample).values()])
        for (const options of [{}, { initial: 7 }, { initial: "x" }, { initial: [7] }])
          expect(await verdictOn(steps, options), JSON.stringify(options)).toBe(
            checked("jsonl", model, steps, options).verdict,
          );
    });

    test("refuses an option that it does not know", () =>
      expect(verdictOn(sampleOf(model).valid, { keyed: true })).rejects.toThrow("keyed"));

    test("refuses a limit that would not hold", async () => {
      for (const budget of [{ timeoutMs: 5 }, { timeMs: NaN }])
        await expect(verdictOn(sampleOf(model).valid, { budget })).rejects.toThrow("is not a valid limit");
    });
  },
);

const forms = [...allWorkloads().values(), ...programWorkloads.values()].flatMap((one) => [
  one,
  ...(one.native === undefined ? [] : [one.native]),
]);

test.each(forms.map(({ name, checker }) => [name, checker] as const))(
  "the checker of the workload %s is never valid without an acknowledged write",
  (_, checker) => {
    // Without a model, `minos check` could not judge its stored runs.
    const model = checker.model ?? "a checker without a model";
    for (const [name, steps] of unwritten(sampleOf(model)))
      expect(judge({ mode: "history", events: eventsOf(model, steps), checker, initial: null }).valid, name).toBe(
        "unknown",
      );
  },
);
