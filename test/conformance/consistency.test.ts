// Applies the rules for every model to each value of `--consistency`. The subjects come from the list of models, so a
// new consistency model or isolation level is covered without a change here.
import { describe, expect, test } from "vitest";
import { allowsDirtyReads } from "../../extensions/transactions/checker/common/levels.js";
import {
  consistencyModels,
  isolationLevelNamed,
  weakerModels,
  type Consistency,
  type IsolationLevel,
  type WeakerModel,
} from "../../checker/index.js";
import { isNightly } from "../testing/cases.js";
import { finalReadsRule } from "./final-reads-rule.js";
import { optionsRule } from "./options-rule.js";
import { emptied, Subject } from "./rule.js";
import { rules } from "./rules.js";
import { samples as samplesOfModels } from "./samples.js";
import type { Sample, SampleOperation } from "./sample.js";
// Some cases rest on the consistency models that this extension judges.
import "../../extensions/weaker-models/extension.js";

const put = (process: number, input: number): SampleOperation => ({
  role: "write",
  process,
  function: "put",
  input,
  output: null,
});
const get = (process: number, output: number | null): SampleOperation => ({
  role: "final",
  process,
  function: "get",
  input: null,
  output,
  empty: null,
});

/** The last read must return 2. The steps before it make the other answer wrong. */
const sample = (before: readonly SampleOperation[], reader: number, wrong: number | null = 1): Sample => ({
  valid: [...before, get(reader, 2)],
  faulty: [...before, get(reader, wrong)],
  searches: true,
});

const twoPuts = [put(0, 1), put(0, 2)];
/** A process that misses its own last write breaks most models. The others need a sample of their own. */
const missesOwnWrite = sample(twoPuts, 0);
const samples: Readonly<Partial<Record<WeakerModel, Sample>>> = {
  regular: sample(twoPuts, 1),
  "monotonic-reads": sample([...twoPuts, get(1, 2)], 1, null),
  "monotonic-writes": sample([...twoPuts, get(1, 2)], 1),
  "writes-follow-reads": sample([put(0, 1), get(3, 1), put(3, 2), get(1, 2)], 1),
  eventual: sample(twoPuts, 1, null),
};

/** The weakest levels allow nearly any answer, so the faulty sample of transactions is a total loss. */
function sampleOfTransactions(model: string, level: IsolationLevel): Sample {
  const { valid } = samplesOfModels[model] ?? expect.unreachable();
  return { valid, faulty: emptied(valid), searches: true, allowsDirtyReads: allowsDirtyReads(level) };
}

/** The models of `minos check` that take this consistency, each with its sample. */
function subjectsOf(consistency: Consistency): readonly (readonly [model: string, sample: Sample])[] {
  const weaker = weakerModels.find((name) => name === consistency);
  const takesRegisters = weaker !== undefined || consistency === "linearizable";
  const level = isolationLevelNamed(consistency);
  const ofTransactions =
    level === consistency
      ? ["list-append", "rw-register"].map((model) => [model, sampleOfTransactions(model, level)] as const)
      : [];
  return [
    ...(takesRegisters ? [["register", (weaker && samples[weaker]) ?? missesOwnWrite] as const] : []),
    ...ofTransactions,
  ];
}

/** By day, the other consistency models get only the rule about final reads. */
const withAllRulesByDay: readonly Consistency[] = ["regular", "eventual"];

describe.each(consistencyModels)("%s", (consistency) => {
  // The rule about options has judged each model, and chooses the consistency by itself.
  const allRules = rules.filter((rule) => rule !== optionsRule);
  const chosenRules = isNightly || withAllRulesByDay.includes(consistency) ? allRules : [finalReadsRule];

  for (const [model, sampleOfModel] of subjectsOf(consistency))
    for (const rule of chosenRules)
      test(`on ${model} ${rule.claim}`, () => {
        const subject = new Subject(model, sampleOfModel, { consistency });
        rule.apply(subject);
        expect(subject.failures).toEqual([]);
      });
});
