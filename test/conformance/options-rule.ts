// Each option is used or refused. An option is used if its value changes the verdict on some history.
import { join } from "node:path";
import { flagOfOption, type JsonValue } from "../../history/index.js";
import type { Asked } from "../../plan/index.js";
import {
  changed,
  earlyReads,
  emptied,
  having,
  noViolation,
  notValid,
  onKey,
  readers,
  without,
  type Rule,
} from "./rule.js";
import type { Sample, SampleOperation } from "./sample.js";

/** A history, and settings of one option that must not all give the same verdict on it. */
type Probe = readonly [steps: readonly SampleOperation[], ...settings: Asked[]];

const extra = (name: string, input: JsonValue, more: Partial<SampleOperation>): SampleOperation => ({
  role: "other",
  process: 1,
  function: name,
  input,
  output: null,
  ...more,
});

/** A read that shows how the object began. Later reads of a register cannot. */
const withFirstRead = ({ valid }: Sample): readonly SampleOperation[] =>
  valid[0]?.role === "write" ? [...earlyReads(emptied(valid)).slice(0, 1), ...valid] : valid;

/** A wrong final read of transactions is a violation at every level, so the stale read must come before a right one. */
function withStaleRead({ valid, faulty }: Sample): readonly SampleOperation[] {
  if (valid[0]?.function !== "transaction") return faulty;
  return [...without(valid, "final"), ...earlyReads(faulty), ...having(valid, "final")];
}

const otherValue = (input: JsonValue): JsonValue => (typeof input === "number" ? input + 70 : "other-70");

/** A new option of `minos check` does not compile without its probes. */
const probes: Record<Exclude<keyof Asked, "format" | "model">, (sample: Sample) => readonly Probe[]> = {
  initial: (sample) => [
    ...[7, "x", [7]].map((initial): Probe => [withFirstRead(sample), {}, { initial }]),
    ...(sample.valid[0]?.function === "enqueue"
      ? [[[extra("dequeue", null, { output: 7 }), ...sample.valid], {}, { initial: [7] }] satisfies Probe]
      : []),
  ],
  consistency: (sample) => [
    [withStaleRead(sample), {}, { consistency: "read-committed" }],
    [sample.faulty, {}, { consistency: "eventual" }],
  ],
  convergence: ({ valid }) => [[valid, {}, { convergence: "off" }]],
  transactionOrder: ({ valid }) => [
    [valid, {}, { transactionOrder: join(import.meta.dirname, "reversed-order.json") }],
  ],
  keyed: ({ valid }) => [[valid, {}, { keyed: true }]],
  failedCas: ({ valid }) => [[[...valid, extra("cas", [2, 9], { outcome: "fail" })], {}, { failedCas: "mismatch" }]],
  writeAnswer({ valid }) {
    const steps = valid.map((step) =>
      step.role === "write" ? { ...step, output: step.output ?? otherValue(step.input) } : step,
    );
    return [[steps, {}, { writeAnswer: "ignored" }, { writeAnswer: "written" }, { writeAnswer: "token" }]];
  },
  order: ({ valid }) => [
    [changed(valid, "write", { answered: { time: 1 } }), {}, { order: "lines" }, { order: "times" }],
  ],
  emptyRead: ({ valid }) => [
    [
      [...valid, extra("get", null, { answered: { Value: null, Ok: false } })],
      { emptyRead: "absent" },
      { emptyRead: "failed" },
    ],
  ],
  fields: ({ valid }) => [
    [changed(valid, "write", { answered: { note: false } }), {}, { fields: { note: "success" } }],
  ],
  functions: ({ valid }) =>
    having(valid, "write")
      .slice(0, 1)
      .map(({ function: name }) => [valid, {}, { functions: { [name === "transaction" ? "txn" : name]: "ignored" } }]),
};

/** The table names these. The others say how to read a file, whatever its model. */
const ofModels: readonly string[] = ["initial", "consistency", "transactionOrder", "keyed", "failedCas", "writeAnswer"];

export const optionsRule: Rule = {
  name: "options",
  claim: "uses or refuses each option",
  apply(subject) {
    const used = new Set<string>();
    for (const [option, probesOf] of Object.entries(probes))
      for (const [steps, ...settings] of probesOf(subject.sample))
        for (const format of readers) {
          const verdicts = settings.map((options) => subject.check(format, steps, options).verdict);
          if (verdicts.some((verdict, at) => verdict !== "unknown" && option in (settings[at] ?? {}))) used.add(option);
          if (new Set(verdicts).size === 1 && verdicts[0] !== "unknown")
            subject.failures.push(`${JSON.stringify(settings.at(-1))} (${format}) is neither used nor refused`);
        }
    const { valid, faulty } = subject.sample;
    // "token" is refused by all but locks, so the probe alone would pass a model that ignores the other meanings.
    const unclear = changed(valid, "write", { output: "maybe" });
    if (used.has("writeAnswer"))
      subject.expect("ignored answers", unclear, ["valid"], ["edn"], { writeAnswer: "ignored" });
    const onSecondKey = (steps: readonly SampleOperation[]) => [...onKey("a", valid), ...onKey("b", steps)];
    subject.expect("two valid keys", onSecondKey(valid), noViolation, ["edn"], { keyed: true });
    subject.expect("a faulty second key", onSecondKey(faulty), notValid, ["edn"], { keyed: true });
    if (subject.check("edn", onSecondKey(valid), { keyed: true }).verdict === "valid") used.add("keyed");
    const flags = ofModels.filter((option) => used.has(option)).map((option) => `\`${flagOfOption(option)}\``);
    return flags.length === 0 ? "refuses all" : `takes ${flags.join(", ")}`;
  },
};
