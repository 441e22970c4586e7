// The rules that hold for every model. Each is a mechanical transformation of the model's sample.
import { isTransactionModel } from "../../history/index.js";
import { allModels } from "../../plan/checkers.js";
import { finalReadsRule } from "./final-reads-rule.js";
import { checked, formats, type Format } from "./formats.js";
import { optionsRule } from "./options-rule.js";
import {
  changed,
  earlyReads,
  emptied,
  having,
  notValid,
  noViolation,
  onKey,
  readers,
  Subject,
  without,
  type Rule,
  type Verdicts,
} from "./rule.js";
import { samples } from "./samples.js";
import type { Sample, SampleOperation } from "./sample.js";

const unanswered = ["fail", "info", "open"] as const;

/** The histories in which no write was acknowledged, and no read shows one. */
export function unwritten({ valid }: Sample): ReadonlyMap<string, readonly SampleOperation[]> {
  const steps = emptied(valid);
  return new Map([
    ["an empty history", []],
    ["a history without writes", without(steps, "write")],
    ...unanswered.map((outcome) => [`writes that end with ${outcome}`, changed(steps, "write", { outcome })] as const),
  ]);
}

/** The samples of transactions name the key 7 in their steps. */
function onTwoKeys(first: readonly SampleOperation[], second: readonly SampleOperation[]): readonly SampleOperation[] {
  if (first[0]?.function !== "transaction") return [...onKey("a", first), ...onKey("b", second)];
  return [...first, ...(JSON.parse(JSON.stringify(second).replaceAll(",7,", ",8,")) as SampleOperation[])];
}

const writesRule: Rule = {
  name: "acknowledged write",
  claim: "is never valid without an acknowledged write",
  apply(subject) {
    const { valid } = subject.sample;
    for (const [name, steps] of unwritten(subject.sample)) {
      subject.expect(name, steps, ["unknown"]);
      subject.expect(`${name} on a key`, onKey("a", steps), ["unknown"], ["edn"], { keyed: true });
      if (isTransactionModel(subject.model)) continue;
      // The reads show the initial value, if the model takes it.
      const initial = having(valid, "final")[0]?.output ?? null;
      const shown = steps.map((step) => (step.role === "final" ? { ...step, output: initial } : step));
      subject.expect(`${name} and --initial`, shown, notValid, ["edn"], { initial });
    }
    if (subject.sample.allowsDirtyReads !== true)
      subject.expect("reads that show failed writes", changed(valid, "write", { outcome: "fail" }), notValid);
    const unread = without(valid, "final");
    const open = changed(emptied(valid), "write", { outcome: "info" });
    if (unread.length < valid.length)
      subject.expect("acknowledged writes only on a key without reads", onTwoKeys(unread, open), notValid, ["jsonl"]);
    const seen = changed(valid, "write", { outcome: "info" });
    subject.expect("reads that show indeterminate writes", seen, noViolation);
    return subject.check("jsonl", seen).verdict === "valid" ? "✓ or one that a read shows" : "✓";
  },
};

const withFields: readonly Format[] = ["jsonl", "edn", "porcupine"];

const answersRule: Rule = {
  name: "answers and fields",
  claim: "refuses unclear answers, and names the fields that it does not judge",
  apply(subject) {
    const { valid, answersData } = subject.sample;
    const writes = (change: Partial<SampleOperation>) => changed(valid, "write", change);
    subject.expect("ok with an error", writes({ answered: { error: "timeout" } }), notValid, ["jsonl", "edn"]);
    subject.expect("ok without success", writes({ answered: { success: false } }), notValid, withFields);
    for (const field of ["ttl", "fencing-token"])
      for (const format of withFields) {
        const { verdict, text } = subject.check(format, writes({ called: { [field]: 5 } }));
        if (verdict !== "unknown" && !text.includes(field))
          subject.failures.push(`the field ${field} (${format}) is neither refused nor named. ${text}`);
      }
    const expiring = changed(subject.sample.faulty, "write", { called: { ttl: 5 } });
    subject.expect("a violation that a ttl may explain", expiring, [subject.check("edn", expiring).verdict], ["jsonl"]);
    if (answersData) return "✓ for fields; its answers are data";
    for (const output of ["maybe", "error: no quorum", { status: "busy" }])
      subject.expect(`the answer ${JSON.stringify(output)}`, writes({ output }), ["unknown"], readers);
    // Go writes false into each field that is not set, so it says nothing in Porcupine's files.
    subject.expect("the answer false", emptied(writes({ output: false })), notValid, ["jsonl", "edn", "jepsen-txt"]);
    return "✓";
  },
};

const lossRule: Rule = {
  name: "loss",
  claim: "calls nothing lost unless a read could have found it",
  apply(subject) {
    const { valid, faulty, converges } = subject.sample;
    const reads = having(faulty, "final");
    const before = without(faulty, "final");
    const [first] = reads;
    if (first === undefined) {
      if (/\blost\b/.test(subject.check("jsonl", faulty).text)) subject.failures.push("a loss needs a final read");
      return "does not apply: it has no reads, and reports no loss";
    }
    const expect = (name: string, steps: readonly SampleOperation[], only?: readonly Format[]) =>
      subject.expect(
        name,
        steps,
        noViolation,
        only,
        steps.some(({ key }) => key !== undefined) && only?.[0] === "edn" ? { keyed: true } : {},
      );
    const empty = emptied(reads);
    expect("no final read", before);
    expect("final reads before the writes", [...empty, ...before]);
    expect("final reads that begin before the writes", [...changed(empty, "final", { overlaps: true }), ...before]);
    expect("writes that end after the final reads", changed(emptied(faulty), "write", { overlaps: true }));
    for (const outcome of unanswered) {
      expect(`final reads that end with ${outcome}`, changed(faulty, "final", { outcome }));
      expect(`a last read that ends with ${outcome}`, [
        ...faulty.slice(0, -1),
        ...changed(faulty.slice(-1), "final", { outcome }),
      ]);
      if (converges)
        expect(`a stale read, and then ${outcome}`, [
          ...before,
          ...earlyReads(faulty),
          ...changed(reads, "final", { outcome }),
        ]);
    }
    // A transaction names its keys in its steps.
    for (const format of isTransactionModel(subject.model) ? [] : (["jsonl", "edn"] as const)) {
      expect("a key without a final read", [...onKey("a", before), ...onKey("b", valid)], [format]);
      expect("final reads of another key", [...onKey("a", before), ...onKey("b", empty)], [format]);
    }
    expect("a node without a final read", [
      ...valid,
      { ...first, process: 2, outcome: "fail", called: { node: "n2" } },
    ]);
    if (first.function !== "dequeue") return "✓";
    expect("an indeterminate dequeue", [...before, { ...first, process: 2, outcome: "info" }, ...reads]);
    const drain: SampleOperation = { ...first, function: "drain", output: [first.output] };
    const jepsen = ["edn", "jepsen-txt"] as const;
    subject.expect("a drain that lacks a message", [...before, drain], ["violation"], jepsen);
    expect("a drain that crashed halfway", [...before, { ...drain, outcome: "info" }], jepsen);
    expect("a drain that failed", [...before, first, { ...drain, output: null, outcome: "fail" }], jepsen);
    expect("a drain before the writes", [{ ...drain, output: [] }, ...before], jepsen);
    return "✓ also with drains";
  },
};

const formatsRule: Rule = {
  name: "formats",
  claim: "gives the same verdict in each format, or unknown in a poorer one",
  apply(subject) {
    const { valid, faulty, converges } = subject.sample;
    const histories: [name: string, steps: readonly SampleOperation[], verdict: Verdicts[number]][] = [
      ["the valid sample", valid, "valid"],
      ["the faulty sample", faulty, "violation"],
    ];
    const hasSessions = subject.model === "rw-register";
    const own = formats.filter((format) => hasSessions || (format !== "plume" && format !== "awdit"));
    const poorer = own.filter((format) =>
      histories.some(([, steps]) => subject.check(format, steps).verdict === "unknown"),
    );
    if (converges) {
      const stale = having(faulty, "final");
      const right = changed(having(valid, "final"), "final", { process: 2 });
      const behind = [...without(valid, "final"), ...stale, ...right];
      histories.push(
        ["one reader that stays behind", behind, subject.check("jsonl", behind).verdict],
        [
          "a stale read before the final one",
          [...without(valid, "final"), ...earlyReads(faulty), ...having(valid, "final")],
          "valid",
        ],
      );
    }
    for (const [name, steps, verdict] of histories) {
      subject.expect(name, steps, [verdict], ["jsonl", "edn"]);
      subject.expect(name, steps, [verdict, "unknown"], own.slice(1));
    }
    return poorer.length === 0 ? "✓" : `✓ unknown in ${poorer.join(", ")}`;
  },
};

/** Each look at the clock takes a minute. The generator of the docs has no fake timers of vitest. */
function withRacingClock<Result>(work: () => Result): Result {
  const own = Object.getOwnPropertyDescriptor(performance, "now");
  let nowMs = 0;
  const advanceOneMinute = (): number => {
    nowMs += 60_000;
    return nowMs;
  };
  Object.defineProperty(performance, "now", { value: advanceOneMinute, configurable: true });
  try {
    return work();
  } finally {
    if (own === undefined) Reflect.deleteProperty(performance, "now");
    else Object.defineProperty(performance, "now", own);
  }
}

const timeRule: Rule = {
  name: "time limit",
  claim: "ends with its true verdict or with unknown when its time is up",
  apply({ model, asked, sample: { valid, faulty, searches, hard }, failures }) {
    const ends = [valid, faulty, ...(hard === undefined ? [] : [hard])].map((steps) => {
      const truth = checked("edn", model, steps, asked).verdict;
      const { verdict, gaveUp, text } = withRacingClock(() => checked("edn", model, steps, asked, { timeMs: 1 }));
      if (verdict !== truth && gaveUp === undefined) failures.push(`without time, ${truth} became ${verdict}. ${text}`);
      return gaveUp;
    });
    if (!searches) return "✓ needs no search";
    if (ends.every((end) => end === undefined)) failures.push("it searches, and never asks its budget");
    return ends.includes("weaker") ? "✓ or a [weaker check](../../docs/models.md#collections)" : "✓";
  },
};

export const rules: readonly Rule[] = [
  optionsRule,
  writesRule,
  answersRule,
  lossRule,
  finalReadsRule,
  formatsRule,
  timeRule,
];

export interface Outcome {
  readonly cell: string;
  readonly failures: readonly string[];
}

const outcomes = new Map<string, Outcome>();

/** Applies a rule to a model, once for each process. */
export function outcomeOf(model: string, rule: Rule): Outcome {
  const sample = samples[model];
  if (sample === undefined)
    return { cell: "", failures: [`add a sample of ${model} to its extension's testing/conformance-samples.ts`] };
  const id = `${model}/${rule.name}`;
  const subject = new Subject(model, sample);
  const outcome = outcomes.get(id) ?? { cell: rule.apply(subject), failures: subject.failures };
  outcomes.set(id, outcome);
  return outcome;
}

/** One row for each model, and one column for each rule. */
export const conformanceRows = (): readonly (readonly string[])[] =>
  allModels().map((model) => [
    `\`${model}\``,
    ...rules
      .map((rule) => outcomeOf(model, rule))
      .map(({ cell, failures }) => (failures.length === 0 ? cell : "**broken**")),
  ]);
