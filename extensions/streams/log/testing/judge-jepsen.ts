import { judge, type Verdict } from "../../../../checker/index.js";
import { readHistory } from "../../../formats/read-history.js";
import { offsetLog } from "../checker.js";

/** Judges the text of a history of Jepsen's kafka workload. Throws MalformedHistory. */
export function judgeJepsen(text: string): Verdict {
  const document = readHistory(text, { model: "offset-log" });
  if (document instanceof Error) throw document;
  return judge({ mode: "history", events: document.events, checker: offsetLog, initial: null });
}

/** The kinds of its violations, which are finer than their classes. */
export const shapesOf = ({ violations }: Verdict): readonly string[] =>
  violations.map(({ fingerprint }) => fingerprint.split("/").at(-1) ?? "").toSorted();
