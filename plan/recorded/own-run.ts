// What a history that Minos wrote says about its run, so that it gets the run's verdict again.
import {
  circumstancesIn,
  keysOf,
  promisedConsistencyIn,
  resultsIn,
  show,
  testedInFindings,
  type Checker,
  type JudgeInput,
  type UnknownReason,
} from "../../checker/index.js";
import { canonical, type HistoryDocument, type Phase } from "../../history/index.js";
import { checkerOfModel } from "../checkers.js";
import { ownChecker } from "../../run/index.js";
import type { Asked } from "./check-command.js";

type OfRun = Partial<Pick<JudgeInput, "checker" | "others" | "recorded" | "limitations" | "notTested" | "tested">> &
  ReturnType<typeof circumstancesIn>;

const unknownChecker = (reason: UnknownReason): Checker => ({
  name: "run",
  check: () => ({ valid: "unknown", unknown: [reason] }),
});

/** What the judge gets beside the events. Empty for the files of other tools. */
export function inputOfRun(document: HistoryDocument, asked: Asked): OfRun {
  const { header, packed } = document;
  if (header === null) return {};
  const phases = packed.others.filter((event) => event.type === "phase");
  const findings = phases.find(({ phase }) => phase === "end")?.findings;
  const isOwn = header.systemChecker !== undefined && header.model !== ownChecker && asked.model === undefined;
  const others = isOwn ? [checkerOfModel(ownChecker) ?? undefined] : [];
  if (findings === undefined) return { others, ...withoutFindings(document, others) };
  const circumstances = circumstancesIn(findings);
  const isSameQuestion =
    (asked.model ?? header.model) === header.model &&
    [undefined, promisedConsistencyIn([header]) ?? "linearizable"].includes(asked.consistency) &&
    canonical(document.initial) === canonical(header.initial);
  if (!isSameQuestion) return { others, ...circumstances };
  const recorded = resultsIn(findings, packed);
  if (recorded === null) return { others: asked.model === undefined ? [changed] : [], ...circumstances };
  const names = [...new Set(recorded.map(({ checker }) => checker))].join(", ");
  const lists = testedInFindings(findings);
  return {
    ...circumstances,
    ...lists,
    recorded,
    ...(header.model === ownChecker ? { checker: notRepeated } : {}),
    ...(isOwn ? { others: [notRepeated] } : {}),
    limitations: [
      `Statuses, logs, test strength and your own checkers were not judged again. The file's last line has what the run found with: ${names}.`,
    ],
  };
}

const notRepeated: Checker = {
  name: ownChecker,
  check: () => ({ valid: true, warnings: ["a checker of your own judged this run: its result comes from the file"] }),
};

const changed = unknownChecker({
  code: "not-applicable",
  message:
    "the operations differ from those that the run has judged, so its findings do not apply; name the model with --model to judge the operations alone",
});

/** The run was killed, or the file does not come from a run's folder. Its events still tell what it left out. */
function withoutFindings({ packed }: HistoryDocument, others: NonNullable<OfRun["others"]>): OfRun {
  const events = packed.others;
  const has = (name: Phase | "end"): boolean => events.some((event) => event.type === "phase" && event.phase === name);
  if (!events.some(({ type }) => type === "phase")) return {};
  if (!has("end")) return { interrupted: "the run that wrote this history never came to its end" };
  const finalReads = [...packed.where((index) => packed.phase(index) === "final-read")];
  const hasFailed = events.some((event) => event.type === "runner" && event.what === "cluster-error");
  if (finalReads.length === 0 && !has("final-read") && (hasFailed || has("heal") || has("quiet")))
    return { interrupted: "the run that wrote this history ended before its final reads" };
  const answered = new Set(finalReads.flatMap((one) => (one.outcome === "ok" ? keysOf(one).map(canonical) : [])));
  const unread = finalReads.flatMap(keysOf).find((key) => !answered.has(canonical(key)));
  if (unread === undefined) return {};
  const message = `no final read of key ${show(unread)} was answered`;
  return { others: [...others, unknownChecker({ code: "vacuous", cause: "final-reads-missing", message })] };
}
