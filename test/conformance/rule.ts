// What the rules share: the subject of a rule, and the transformations of its sample.
import type { Asked } from "../../plan/index.js";
import { isNightly } from "../testing/cases.js";
import { checked, type Answer, type Format } from "./formats.js";
import type { Sample, SampleOperation } from "./sample.js";

/** One format for each reader. The rule about formats tries the others. */
export const readers: readonly Format[] = [
  "jsonl",
  "edn",
  "porcupine",
  ...(isNightly ? (["jepsen-txt"] as const) : []),
];

/** What the checker decides is the same behind each reader, so the day tries only Minos' own. */
export const someReaders = isNightly ? readers : readers.slice(0, 1);

export type Verdicts = readonly Answer["verdict"][];
export const notValid: Verdicts = ["violation", "unknown"];
export const noViolation: Verdicts = ["valid", "unknown"];

/** Several rules and probes ask the same. */
const answers = new Map<string, Answer>();

/** One model under one rule. */
export class Subject {
  /** One sentence for each history on which the model broke the rule. */
  readonly failures: string[] = [];

  constructor(
    readonly model: string,
    readonly sample: Sample,
    /** These hold for each check, unless it has its own. */
    readonly asked: Asked = {},
  ) {}

  check(format: Format, steps: readonly SampleOperation[], own: Asked = {}): Answer {
    const options = { ...this.asked, ...own };
    const id = JSON.stringify([this.model, format, steps, options]);
    return answers.getOrInsertComputed(id, () => checked(format, this.model, steps, options));
  }

  /** Requires one of these verdicts in each of the formats. */
  expect(
    name: string,
    steps: readonly SampleOperation[],
    allowed: Verdicts,
    formats = someReaders,
    options?: Asked,
  ): void {
    for (const format of formats) {
      const { verdict, text } = this.check(format, steps, options);
      if (!allowed.includes(verdict))
        this.failures.push(`${name} (${format}) must be ${allowed.join(" or ")}. ${text}`);
    }
  }
}

export interface Rule {
  /** The head of its column. */
  readonly name: string;
  readonly claim: string;
  /** Records the failures in the subject, and returns the cell: what the model does, or why the rule does not apply. */
  apply(subject: Subject): string;
}

export const having = (steps: readonly SampleOperation[], role: SampleOperation["role"]): readonly SampleOperation[] =>
  steps.filter((step) => step.role === role);

export const without = (steps: readonly SampleOperation[], role: SampleOperation["role"]): readonly SampleOperation[] =>
  steps.filter((step) => step.role !== role);

/** Changes each step that has the role. */
export const changed = (
  steps: readonly SampleOperation[],
  role: SampleOperation["role"],
  change: Partial<SampleOperation>,
): readonly SampleOperation[] => steps.map((step) => (step.role === role ? { ...step, ...change } : step));

/** The final reads answer as if nothing had been written. */
export const emptied = (steps: readonly SampleOperation[]): readonly SampleOperation[] =>
  steps.map((step) => (step.empty === undefined ? step : { ...step, output: step.empty }));

export const onKey = (key: string, steps: readonly SampleOperation[]): readonly SampleOperation[] =>
  steps.map((step) => ({ ...step, key }));

/** Copies of the final reads that are not final, by a process of their own. */
export const earlyReads = (steps: readonly SampleOperation[]): readonly SampleOperation[] =>
  changed(having(steps, "final"), "final", { role: "other", process: 2 });
