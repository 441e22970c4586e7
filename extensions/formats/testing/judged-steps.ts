// Judges a few steps as a file of Jepsen.
import { expect } from "vitest";
import { readHistory } from "../read-history.js";
import type { ReadOptions } from "../../../history/index.js";
import { judgeDocument } from "../../../plan/recorded/judge-document.js";

/** Each step is `function input -> answer, :more fields`, or a whole line. Each event takes 0.1 s. */
export const edn = (steps: readonly string[], unitsPerEvent = 1e8): string =>
  steps
    .flatMap((step, process) => {
      const [, f, input, answer] = /^(\S+) (.*) -> (.*)$/.exec(step) ?? [];
      const common = `:process ${process}, :f :${f}, :value`;
      return f === undefined ? [step] : [`:type :invoke, ${common} ${input}`, `:type :ok, ${common} ${answer}`];
    })
    .map((fields, at) => `{:time ${at * unitsPerEvent}, ${fields}}\n`)
    .join("");

/** The verdict, and all that it says. A refused file is unknown. */
export function judged(steps: readonly string[] | string, asked: ReadOptions = {}) {
  const document = readHistory(typeof steps === "string" ? steps : edn(steps), asked);
  if (document instanceof Error) return { valid: "unknown", says: document.message, warnings: [] };
  const { valid, summary, warnings } = judgeDocument(document, { asked, budget: {} }).verdict;
  return { valid, says: [summary, ...warnings].join("\n"), warnings };
}

export const saying = (valid: boolean | "unknown", text: string) => ({ valid, says: expect.stringContaining(text) });
