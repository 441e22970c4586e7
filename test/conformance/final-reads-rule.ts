// The rule about final reads (docs/models.md#final-reads). No model that has them may call a total loss valid, in any
// format. A model that allows stale reads must also tell them from final reads, by the marks alone.
import { isTransactionModel } from "../../history/index.js";
import type { Format } from "./formats.js";
import { changed, earlyReads, emptied, having, notValid, without, type Rule, type Subject } from "./rule.js";
import type { SampleOperation } from "./sample.js";

const withMarks: readonly Format[] = ["jsonl", "edn"];

const unmarked = (steps: readonly SampleOperation[]): readonly SampleOperation[] =>
  changed(steps, "final", { role: "other" });
const afterPause = (steps: readonly SampleOperation[]): readonly SampleOperation[] =>
  steps.map((step) => ({ ...step, pauseMs: 15_000 }));

/** The formats that cannot mark reads, and that can hold the subject's operations. */
const withoutMarks = ({ model }: Subject): readonly Format[] =>
  isTransactionModel(model) ? ["jepsen-txt"] : ["jepsen-txt", "porcupine"];

export const finalReadsRule: Rule = {
  name: "final reads",
  claim: "never calls a total loss valid, and counts only the marked reads if there are any",
  apply(subject) {
    const { valid, converges, allowsLoss } = subject.sample;
    const reads = having(valid, "final");
    const before = without(valid, "final");
    if (reads.length === 0 || allowsLoss) return "does not apply: it has no final reads";

    subject.expect("a total loss", emptied(valid), notValid, [...withMarks, ...withoutMarks(subject)]);
    subject.expect("a total loss without marks", unmarked(emptied(valid)), notValid, ["edn"]);

    // A consistency model allows stale reads if it lets a process lag before the final reads.
    const staleReads = earlyReads(emptied(reads));
    const lagging = [...before, ...staleReads, ...reads];
    const allowsLag = subject.asked.consistency !== undefined && subject.check("jsonl", lagging).verdict === "valid";
    if (!converges && !allowsLag) return "✓ needs no marks";

    const laggingLong = [...before, ...afterPause([...staleReads, ...reads])];
    subject.expect("a process that lags for 15 s", laggingLong, ["valid"], withMarks);
    subject.expect("a stale read after the marked ones", [...valid, ...staleReads], ["valid"], withMarks);
    subject.expect("final reads that time out", changed(lagging, "final", { outcome: "info" }), ["unknown"], withMarks);

    const lostAgain = [...before, ...earlyReads(reads), ...changed(emptied(reads), "final", { process: 4 })];
    subject.expect("writes that were read, and are gone in the end", lostAgain, ["violation"], withMarks);
    subject.expect("the same loss without marks", unmarked(lostAgain), notValid, ["edn", ...withoutMarks(subject)]);

    const { verdict, reasons } = subject.check("jepsen-txt", lostAgain);
    if (verdict === "unknown" && !reasons.some(({ advice }) => advice?.includes("history.edn")))
      subject.failures.push("a loss in history.txt is unknown without the advice to check history.edn");
    return "✓";
  },
};
