// Judges the steps of several processes as a file of Jepsen, and returns all of the answer, with its assumptions and advice.
import { readHistory } from "../read-history.js";
import type { ReadOptions } from "../../../history/index.js";
import { judgeDocument, type JudgedDocument } from "../../../plan/recorded/judge-document.js";
import { formatOptions } from "../../../plan/recorded/check-command.js";

/**
 * `0 write 5 -> 5`: process, function, value of the call, and of its answer; `->` alone: it answers
 * without a value.
 */
export function edn(...steps: readonly string[]): string {
  return steps
    .map((step) => {
      const [, process, name, asked, type = ":ok", answered] =
        /^(\d+) (\S+) (.*?) -(?:(:\w+)-)?> ?(.*)$/.exec(step) ?? [];
      const common = `:process ${process}, :f :${name}`;
      const value = answered === "" ? "" : `, :value ${answered}`;
      return `{:type :invoke, ${common}, :value ${asked}}\n{:type ${type}, ${common}${value}}\n`;
    })
    .join("");
}

export function judged(text: string, asked: ReadOptions = {}): JudgedDocument {
  const document = readHistory(text, asked);
  if (document instanceof Error) throw document;
  return judgeDocument(document, { asked, budget: { timeMs: 10_000 } });
}

export const optionsOf = ({ advice }: JudgedDocument): readonly string[] =>
  advice.map(({ options }) => formatOptions(options));
