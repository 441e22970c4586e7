// The section of a report that lists the operations on the object of its worst violation.
import { failuresOf } from "../../checker/index.js";
import type { Panel } from "../../reports/index.js";
import { shown } from "./difference.js";
import { objectProblem, type JournalEntry } from "./events.js";
import { checkerName, sentenceOf, shapeOf } from "./violations.js";

const maxRows = 60;

const prefixByOutcome: Readonly<Record<JournalEntry["outcome"], string>> = {
  ok: "",
  unreliable: "not relied on: ",
  fail: "failed: ",
  info: "no answer: ",
};

const seconds = (timeNs: number): string => `${(timeNs / 1e9).toFixed(3)} s`;

function rowOf({ time_ns: timeNs, node, function: name, input, outcome, seen }: JournalEntry): readonly string[] {
  return [seconds(timeNs), node, name, input === null ? "" : shown(input), `${prefixByOutcome[outcome]}${shown(seen)}`];
}

export const panel: Panel = {
  id: "object",
  title: "The object",
  explains: ({ violations }) => violations[0]?.checker === checkerName,
  contentOf({ others, verdict }) {
    const problems = objectProblem.in(others);
    const [worst] = failuresOf(verdict).flatMap(({ fingerprint }) =>
      problems.filter(({ detail }) => fingerprint.endsWith(`/${shapeOf(detail)}`)),
    );
    const problem = (worst ?? problems[0])?.detail;
    if (problem === undefined) return null;

    const { object, seen, expected, journal } = problem;
    const comparison = [`Seen: ${shown(seen)}`, `Expected: ${expected.map((output) => shown(output)).join(" or ")}`];
    const paragraphs = [
      sentenceOf(problem),
      ...(expected.length > 0 ? comparison : []),
      `These are the latest operations on ${object}, the newest first. The event "${objectProblem.what}" in history.jsonl has ${journal.length} of them in full.`,
    ];

    const calls = journal.flatMap((entry) => [
      entry,
      ...(entry.overlapping_reads ?? []).map((read) => ({ ...read, function: `meanwhile, ${read.function}` })),
    ]);
    const rows = calls.slice(-maxRows).toReversed().map(rowOf);
    return { paragraphs, table: { columns: ["called at", "node", "operation", "input", "answer"], rows } };
  },
};
