// A regression that is a recorded history: the checker must give the same verdict. If the history
// is valid, damaged copies of it must fail.
import { basename, join } from "node:path";
import type { Verdict } from "../../checker/index.js";
import { maxBytesOf, readBounded, readHistory, type ReadOptions } from "../../history/index.js";
import { quoted } from "../../run/command-line.js";
import { UsageError } from "../../run/exit-code.js";
import { judgeDocument } from "../../run/judge-document.js";
import { processorMsSince, type HistoryRegression, type MadeRegression, type ReadingFields } from "./regressions.js";
import type { Outcome } from "./trial.js";

const budget = { timeMs: 60_000, memoryMb: 1_024 };
/** Share of today's catch rate that later checks must reach. Engines differ within a budget. */
const leastShare = 0.9;

export async function performHistory(regression: HistoryRegression): Promise<Outcome> {
  const { folder, history, reading } = regression;
  const file = join(folder, history);
  const verdict = judged(file, reading);
  if (typeof verdict === "string") return { kind: "undecided", why: verdict };
  const { valid, summary, violations } = verdict;
  if (valid === "unknown") return { kind: "undecided", why: summary };
  if (regression.expect === "valid") {
    const [violation] = violations;
    if (violation !== undefined)
      return { kind: "violated", violation, good: null, again: `minos check ${quoted(file)}` };
    const caught = shareCaught(verdict);
    const share = `${Math.round(caught * 100)} % of its damaged copies are convicted`;
    return caught >= regression.least_caught
      ? { kind: "held", why: share }
      : { kind: "ineffective", why: `only ${share}, and ${Math.round(regression.least_caught * 100)} % have to be` };
  }
  const { class: wanted, fingerprint } = regression;
  const found = violations.map((one) => `${one.class} (${one.fingerprint})`).join(", ");
  return violations.some((one) => one.class === wanted && one.fingerprint === fingerprint)
    ? { kind: "held", why: `still ${wanted}` }
    : { kind: "ineffective", why: `it was ${wanted} (${fingerprint}), and is now ${found || "valid"}` };
}

/** Judges a file, or returns why it cannot be read. */
function judged(file: string, reading: ReadingFields): Verdict | string {
  const { failed_cas: failedCas, ...rest } = reading;
  const options: ReadOptions = { format: "auto", ...rest, ...(failedCas === undefined ? {} : { failedCas }) };
  const document = readHistory(readBounded(file, maxBytesOf.text), options);
  if (document instanceof Error) return document.message;
  return judgeDocument(document, { asked: options, budget, engine: null }).verdict;
}

const shareCaught = ({ strength }: Verdict): number =>
  strength.find(({ id }) => id === "corruptions_caught_share")?.value ?? 0;

/** Creates a history regression. Throws UsageError if it could not detect anything. */
export function makeHistory(file: string, reading: ReadingFields): MadeRegression {
  const cpu = process.cpuUsage();
  const verdict = judged(file, reading);
  if (typeof verdict === "string") throw new UsageError(`${file}: ${verdict}`, "minos check says more");
  const { valid, summary, violations } = verdict;
  if (valid === "unknown")
    throw new UsageError(`${file} has no verdict that could be expected: ${summary}`, "minos check says more");
  const name = basename(file);
  const common = {
    format: "minos-regression",
    version: 1,
    kind: "history",
    title: summary,
    took_ms: processorMsSince(cpu),
    history: name,
    reading,
  } as const;
  const beside = [{ name, from: file }];
  const [violation] = violations;
  if (violation !== undefined) {
    const { class: found, fingerprint } = violation;
    return { file: { ...common, expect: "violation", class: found, fingerprint }, beside };
  }
  const caught = shareCaught(verdict);
  if (caught === 0)
    throw new UsageError(
      `${file} is valid, and so is every copy of it that was damaged: it can show nothing`,
      "take a longer one, whose reads follow writes",
    );
  return {
    file: { ...common, expect: "valid", least_caught: Math.floor(caught * leastShare * 100) / 100 || caught },
    beside,
  };
}
