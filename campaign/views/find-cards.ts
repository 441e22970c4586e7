// Prepares the cards with which the page of a campaign or a hunt begins: one for each distinct failure.
import type { FindCard } from "../../reports/index.js";
import { asTyped } from "../../run/index.js";
import type { SeenViolation } from "../batch/run-summary.js";
import { causeSentences, doubtsAbout, nextCommandOf, nextCommandOfSuspects, titleOfFind } from "./find-text.js";
import { confirmedFirst, type Find, type RunGroup, type SuspectGroup } from "../summary/finds.js";
import { decisiveFailureOf, describeOrigin } from "../summary/origin.js";
import type { Summary, SummaryRow } from "../summary/summary.js";

interface Failures extends Pick<Summary, "finds" | "results"> {
  readonly suspects: Pick<Summary["suspects"], "groups">;
}

/** Turns the path of a report into its URL on the page, or into null if the report is gone. */
type LinkTo = (report: string | undefined) => string | null;

export function findCardsOf({ finds, suspects, results }: Failures, linkTo?: LinkTo): readonly FindCard[] {
  return [
    ...confirmedFirst(finds).map((find) => cardOfFind(find, results, linkTo)),
    ...suspects.groups.map((group) => cardOfSuspects(group)),
  ];
}

function cardOfSuspects(group: SuspectGroup): FindCard {
  const card = cardOfGroup(group, `suspect: ${group.class ?? group.cause}`);
  return { ...card, isSuspect: true, next: typedOrNull(nextCommandOfSuspects(group)) };
}

const typedOrNull = (command: string | undefined): string | null => (command === undefined ? null : asTyped(command));

function cardOfGroup({ runs, promise, summary, note, origin }: RunGroup, title: string): Omit<FindCard, "next"> {
  return { title, promise, story: summary, note, explanation: null, origin: describeOrigin(origin), runs };
}

function cardOfFind(find: Find, rows: readonly SummaryRow[], linkTo?: LinkTo): FindCard {
  const { classes, runs, status, report, again, confirmed, steps, number_in_run: number } = find;
  const link = linkTo?.(report) ?? null;
  const isOfRepeat = find.only_in_repeat === true;
  const violation = isOfRepeat ? undefined : decisiveFailureOf(rows.find(({ run }) => run === runs[0]) ?? {});
  // The report may have a more exact name for the first violation than its class, such as "lost write".
  const title = titleOfFind(find, [...new Set([violation?.name ?? [], classes].flat())]);

  return {
    ...cardOfGroup(find, title),
    explanation: violation === undefined ? null : explanationOf(violation, find),
    steps,
    experiments: [
      ...(confirmed && steps.length === 0 ? ["It needs no fault."] : []),
      ...causeSentences(find),
      status ?? [],
    ].flat(),
    doubts: doubtsAbout(find),
    again: again === undefined ? undefined : asTyped(again),
    isOfRepeat,
    link: link === null || number === undefined ? link : `${link}#find-${number}`,
    ...(find.run_title !== undefined && { origin: find.run_title }),
    timeline: find.timeline,
    next: typedOrNull(nextCommandOf(find)),
  };
}

function explanationOf({ known, documented }: SeenViolation, { summary }: Find): string | null {
  if (known !== undefined) return `Known bug: ${known.title} (${known.link})`;
  // The story of a find on real nodes names the source itself.
  return documented === undefined || summary.includes(documented.source)
    ? null
    : `The system documents this: ${documented.message} (${documented.source})`;
}
