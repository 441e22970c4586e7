// Judges the waits for progress that were in vain (history/progress.ts).
//
// Work that stays stuck, an election that nobody wins and a replica that never moves again are never valid. Each is a
// violation if it has missed a bound that the user has stated. Otherwise the system may only be slower than Minos has
// assumed, and the run is a suspect.
import { formatDuration } from "../../common/index.js";
import { runnerEvents, type RunnerEvent, type Stall } from "../../history/index.js";
import type { Checker } from "../common/checker.js";
import { withCommonestError } from "../common/errors.js";
import type { PackedRun } from "../common/packed-run.js";
import { overdueReason, resultOf, systemViolation, type UnknownReason, type Violation } from "../common/verdict.js";
import { seconds } from "../explain/moments.js";
import { whyNoViolation } from "./symptom.js";

const name = "progress";

interface Row {
  readonly class: string;
  /** What was seen, as the beginning of a sentence without its capital letter. */
  readonly seen: (stall: Stall) => string;
  /** Present if such a stall breaks no promise, whatever the bound. It is then always a suspect, with this advice. */
  readonly advice?: string;
}

const rows: Readonly<Record<Exclude<Stall["of"], "first-id">, Row>> = {
  work: { class: "stuck work", seen: () => "the client's function settled did not answer true" },
  election: { class: "no leader", seen: () => "no candidate led" },
  replica: {
    class: "stuck replica",
    seen: ({ node }) => `the replica on ${node} stayed at one position while another went on`,
  },
  application: {
    class: "stopped application",
    seen: () => "the application caused no effect for the ids that it had accepted last",
    advice:
      "an application that does nothing keeps at most once, so that promise is not tested; minos logs --errors may show why it has stopped",
  },
};

/** An error of `settled` may be a mistake of the client, and does not say that work is left. */
function whySettledFailed({ of }: Stall, timeNs: number, { history }: PackedRun): string | null {
  const questions = [
    ...history.where((index) => history.function(index) === "settled" && history.completedNs(index) <= timeNs),
  ];
  const lastAnswers = [...new Map(questions.map((question) => [question.node, question])).values()];
  if (of !== "work" || lastAnswers.some(({ output }) => output === false)) return null;
  return `its last call failed${withCommonestError(lastAnswers)}`;
}

function judgeStall({ time, detail }: RunnerEvent<"stalled">, run: PackedRun): Violation | UnknownReason | [] {
  const { of, began_ns: beganNs, well_ns: wellNs = beganNs } = detail;
  // The checker of effects knows why the first id has not come through, and says so.
  if (of === "first-id") return [];

  const row = rows[of];
  const seen = `${row.seen(detail)}, from ${seconds(beganNs)} to ${seconds(time)}`;

  const hasHadFault = run.faults.some(({ confirmedOn }) => confirmedOn !== null);
  const doubt =
    hasHadFault || row.advice !== undefined ? whySettledFailed(detail, time, run) : "no fault came before it";
  const excuse = whyNoViolation({ seen, doubt }, run, of === "replica" ? detail.node : undefined);
  if (excuse !== null) return excuse;

  const isPromised = detail.is_bound_assumed !== true && row.advice === undefined;
  const promise = isPromised ? `, and the system must recover within ${formatDuration(detail.bound_ms)}` : "";
  const message = `${seen.charAt(0).toUpperCase()}${seen.slice(1)}. All faults were healed${promise}.`;
  const window = { fromNs: wellNs, likelyNs: wellNs, toNs: beganNs };
  const violation = { ...systemViolation(row.class, name, of, time, message), window };

  if (isPromised) return violation;
  return { ...overdueReason(violation, seen), ...(row.advice !== undefined && { advice: row.advice }) };
}

/** The checker of a run's stalls, or none if it had none. */
export function stallCheckers(run: PackedRun): readonly Checker[] {
  const stalls = runnerEvents(run.history.others, "stalled");
  if (stalls.length === 0) return [];

  const check: Checker["check"] = () => {
    const judged = stalls.flatMap((stall) => judgeStall(stall, run));
    const violations = judged.filter((finding) => "class" in finding);
    const reasons = judged.filter((finding) => "code" in finding);
    return { ...resultOf(name, violations, undefined, reasons), isBoundByTime: true };
  };
  return [{ name, check }];
}
