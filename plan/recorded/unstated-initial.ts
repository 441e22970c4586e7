// Keeps an initial value that nobody has stated from accusing a system.
//
// A file of another tool seldom says what its registers held at first, and Minos assumes that they were absent. If the
// test had set them to 0, a read of 0 looks like a value from nowhere. So a violation counts only if it remains with
// the initial value that the reads suggest. Otherwise the verdict is unknown, since those reads may also be the bug.
import { notJudged, unwrittenValuesIn, type Verdict } from "../../checker/index.js";
import type { JsonValue } from "../../history/index.js";
import { formatOptions, type Asked } from "./check-command.js";
import type { JudgedDocument } from "./judge-document.js";

/** Judges the same history again, with this initial value. */
type JudgeFrom = (initial: JsonValue) => JudgedDocument;

const registerModels: readonly (string | null)[] = ["register", "cas-register", "kv", "rw-register"];
/** Under these models, no read may return a value that was overwritten before the read began. */
const freshModels: readonly string[] = ["linearizable", "regular", "strict-serializable"];

const isFromNowhere = ({ class: name }: Verdict["violations"][number]): boolean =>
  name === "value from nowhere" || name === "garbage";

/** Judges a history with an initial value that Minos has inferred, and says so. `reads` names the reads that show it. */
export function judgeFromInferred(initial: JsonValue, reads: string, judgeFrom: JudgeFrom): JudgedDocument {
  const judged = judgeFrom(initial);
  const { verdict } = judged;
  const finding = `${reads} returned ${JSON.stringify(initial)}, which no operation had written`;
  const flags = formatOptions({ initial });

  const warning = `${finding}: Minos assumed that this is the initial value, as if you had passed ${flags}`;
  const qualified =
    verdict.valid === true
      ? asUnknown(verdict, `${finding}; if it was there from the start the history is valid: pass ${flags}`)
      : { ...verdict, warnings: [warning, ...verdict.warnings] };
  return { ...judged, verdict: qualified, advice: [{ when: "this was the initial value", options: { initial } }] };
}

/** Takes a violation back if the registers' initial values, which neither the file nor the user states, may explain it. */
export function withoutBlameForInitial(
  judged: JudgedDocument,
  { consistency = "linearizable" }: Asked,
  judgeFrom: JudgeFrom,
): JudgedDocument {
  const { verdict, assumed, document } = judged;
  if (!registerModels.includes(assumed.model) || !verdict.violations.some(isFromNowhere)) return judged;

  const unwritten = unwrittenValuesIn(document.operations);
  if (unwritten === null || (unwritten.isAnyStale && freshModels.includes(consistency))) return judged;

  const [initial = null, another] = unwritten.values;
  // Elle defines that the registers of transactions begin as nil. Only a read of a key that no write has reached yet
  // shows that a test departs from that definition.
  if (assumed.model === "rw-register" && unwritten.areAllStale)
    return { ...judged, advice: [{ when: "every register held this value at first", options: { initial } }] };

  if (another === undefined) return judgeFromInferred(initial, "some reads", judgeFrom);
  if (!verdict.violations.every(isFromNowhere)) return judged;

  const message = `reads of different keys returned ${JSON.stringify(initial)} and ${JSON.stringify(another)}, which no operation had written; if the keys began with these values, begin the history with their writes, and otherwise pass --initial null`;
  return { ...judged, verdict: notJudged({ code: "not-applicable", message }, { warnings: verdict.warnings }) };
}

export function asUnknown(verdict: Verdict, message: string): Verdict {
  const unknown = [{ code: "not-applicable", message } as const, ...verdict.unknown];
  return { ...verdict, valid: "unknown", summary: `Unknown: ${message}.`, unknown };
}
