// Prepares the cards with which the page of a campaign or a hunt begins: one for each distinct failure.
import { groupBy } from "../../checker/index.js";
import type { FindCard } from "../../reports/index.js";
import { asTyped, exitCodes } from "../../run/index.js";
import type { SeenViolation } from "../batch/run-summary.js";
import { causeSentences, doubtsAbout, titleOfFind } from "./find-text.js";
import { confirmedFirst, noteOf, type Find, type RunGroup } from "../summary/finds.js";
import { describeOrigin } from "../summary/origin.js";
import type { Summary, SummaryRow } from "../summary/summary.js";

interface Failures extends Pick<Summary, "finds" | "results"> {
  readonly suspects: Pick<Summary["suspects"], "groups">;
}

/** Turns the path of a report into its URL on the page, or into null if the report is gone. */
type LinkTo = (report: string | undefined) => string | null;

export function findCardsOf({ finds, suspects, results }: Failures, linkTo?: LinkTo): readonly FindCard[] {
  const ofViolations =
    finds === null
      ? cardsByFingerprint(results)
      : confirmedFirst(finds).map((find) => cardOfFind(find, results, linkTo));
  const ofSuspects = suspects.groups.flatMap((group) =>
    group.class === undefined ? [] : cardOfGroup(group, `suspect: ${group.class}`),
  );
  return [...ofViolations, ...ofSuspects];
}

function cardOfGroup({ runs, promise, summary, note, origin, shrink }: RunGroup, title: string): FindCard {
  const next = shrink === undefined ? null : asTyped(shrink);
  return { title, promise, story: summary, note, explanation: null, origin: describeOrigin(origin), runs, next };
}

/** A hunt on real nodes has grouped its failures already. */
function cardOfFind(find: Find, rows: readonly SummaryRow[], linkTo?: LinkTo): FindCard {
  const { classes, runs, status, report, keep, again, confirmed, steps } = find;
  const isOfRepeat = find.only_in_repeat === true;
  const [violation] = isOfRepeat ? [] : (rows.find(({ run }) => run === runs[0])?.violations ?? []);
  // The report may have a more exact name for the first violation than its class, such as "lost write".
  const title = titleOfFind(find, [...new Set([violation?.name ?? [], classes].flat())]);

  return {
    ...cardOfGroup(find, title),
    explanation: violation?.known === undefined ? null : explanationOf(violation),
    steps,
    experiments: [
      ...(confirmed && steps.length === 0 ? ["It needs no fault."] : []),
      ...causeSentences(find),
      status ?? [],
    ].flat(),
    doubts: doubtsAbout(find),
    again: again === undefined ? undefined : asTyped(again),
    isOfRepeat,
    link: linkTo?.(report) ?? null,
    ...(keep !== undefined && { next: asTyped(keep) }),
  };
}

/** One card for each known bug, and one for each fingerprint of the other violations. The most frequent comes first. */
function cardsByFingerprint(rows: readonly SummaryRow[]): readonly FindCard[] {
  const violated = rows.filter(({ exit_code: code }) => code === exitCodes.violation);
  const seen = violated.flatMap((row) => violationsOf(row).map((violation) => ({ row, violation })));
  const groups = groupBy(seen, ({ violation }) => violation.known?.title ?? violation.fingerprint);

  const cards = [...groups.values()].flatMap((alike): FindCard | [] => {
    const [first] = alike;
    if (first === undefined) return [];
    const { row, violation } = first;

    // A story is about the first violation of its run.
    const story = row.violations?.[0] === violation ? (row.story ?? []) : [];
    const next = row.shrink ?? row.again;
    return {
      title: violation.name ?? violation.class,
      promise: story.length > 0 ? row.promise : undefined,
      story: story.length > 0 ? story.join(" ") : violation.message,
      note: story.length > 0 ? noteOf(row) : undefined,
      explanation: explanationOf(violation),
      origin: row.title,
      runs: [...new Set(alike.map(({ row: { run } }) => run))],
      next: next === undefined ? null : asTyped(next),
    };
  });
  return cards.toSorted((first, second) => second.runs.length - first.runs.length);
}

/** A hunt with very many violations keeps only the exit code of the later runs. They still need a card. */
const violationsOf = ({ violations = [], summary = "" }: SummaryRow): readonly SeenViolation[] =>
  violations.length > 0 ? violations : [{ class: "violation", checker: "", fingerprint: "", message: summary }];

function explanationOf({ known, documented }: SeenViolation): string | null {
  if (known !== undefined) return `Known bug: ${known.title} (${known.link})`;
  return documented === undefined ? null : `The system documents this: ${documented.message} (${documented.source})`;
}
