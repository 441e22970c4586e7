// Writes a violation as Markdown for the issue tracker of the system under test (`minos report --issue`). The reader
// knows that system but has never seen Minos, so the text explains each fault and each term that it uses. It begins
// with the same story as the report's first screen.
import type { Violation } from "../checker/index.js";
import { masked, redacted } from "../history/index.js";
import { decodeReport, type DecodedReport } from "./decode-report.js";
import type { ReportedKinds, ReportInput } from "./encode-payload.js";
import type { FoldedEntry } from "./logs/entries.js";
import { foldedLogOf, repeatsText } from "./logs/excerpt.js";
import { withoutTimestamp } from "./logs/line.js";
import { isRecorded } from "./payload.js";
import { introductionOfLogLine, withCode } from "./story/phrases.js";
import { notesOf, sentencesOf, type Story } from "./story/story.js";
import { kindsOf, nameOf } from "./verdict-labels.js";
import { outageOf, planPhrases, promiseOf, testedSystemOf, versionsOf } from "./viewer/src/facts.js";
import { faultsDuring, targetText, type Span } from "./viewer/src/faults.js";
import { letter, plural, seconds } from "./viewer/src/format.js";
import { describeOperation } from "./viewer/src/describe-operation.js";
import { badgeOf, coreOf, operationOf, describeClient, type Run } from "./viewer/src/run.js";

/** The issue lists at most this many operations, faults and dependencies. */
const maxListed = 12;
/** The logs may take about this many characters, which is about half of the 65,536 that GitHub allows in an issue. */
const maxLogCharacters = 30_000;

const maxLogLineCharacters = 400;
/** The log begins this long before the first thing that the text tells, and ends this long after the violation. */
const logMarginNs = 5e8;

/** The parts of a fault's description that only users of Minos need. */
const minosOnlyText = new RegExp(
  [
    /(?<=\.) [^.]*`[a-z][^.]*\./, // a later sentence that names an option
    /(?<=\.) \w+ \[.*/, // a closing reference, such as "See [the docs]…"
    / \(\[.*?\)\)/, // a link in parentheses
    /[`[]|\]\(.*?\)/, // the remaining markup of code and links
  ]
    .map(({ source }) => source)
    .join("|"),
  "g",
);
/** Characters that would begin markup or a link, or mention a user. */
const markdownSyntax = /[\\`*<|]|\](?=\()|(?<!\w)@/g;
/** Everything but the first and the last 200 characters. */
const middleOfLongText = /(?<=^.{200}).+(?=.{200})/s;

/** Escapes text from the system under test, so that it cannot become markup or mention a GitHub user. */
const escapeMarkup = (text: string): string => oneLine(text).replaceAll(markdownSyntax, "\\$&");
/** Makes a sentence fit for the Markdown. The sentence may quote the system, so it also loses the withheld values. */
const escapeMarkdown = (text = ""): string => escapeMarkup(redacted(text, { isOwnSentence: true }));
/** Replaces line breaks and other control characters by spaces. */
const oneLine = (text: string): string => text.replaceAll(/\p{Cc}+/gu, " ");
/** A heading with its paragraphs, or nothing if all of them are empty. */
const section = (title: string, parts: readonly string[]) => (parts.some(Boolean) ? [`## ${title}`, ...parts] : []);

export const markdownList = (items: readonly string[]): string =>
  items.map((item) => `- ${escapeMarkdown(item)}`).join("\n");

/** The paragraphs about the run's first violation, or none if it has no violation. */
export function issueParagraphs(input: ReportInput): readonly string[] {
  const report = decodeReport(input);
  const { run, story } = report;
  const { verdict } = run.payload;
  const [violation] = verdict.violations;
  if (violation === undefined || story === null) return [];

  const { documented, known } = violation;
  const outage = outageOf(run, violation);
  // `rows` holds the indices of the operations to list. Usually those are the violation's "core", the operations that
  // contradict each other. If the violation is an outage, they are the first few operations that got no answer.
  const rows = outage === null ? coreOf(violation).slice(-maxListed) : violation.operations.slice(0, 5);
  const indeterminateRows = story.indeterminateWrites.filter((row) => !rows.includes(row)).slice(-maxListed);
  const callsNs = rows.map((row) => operationOf(run, row).callNs);

  const toldFaults = run.payload.faults.filter(({ fault }) => story.faults.includes(fault));
  const faultKinds = [...new Set(toldFaults.map(({ kind }) => kind))].join(", ");
  const titleSuffix = faultKinds === "" ? "" : ` (faults: ${escapeMarkdown(faultKinds)})`;
  const told = sentencesOf(story).join(" ");
  const findings = kindsOf(verdict).join(", ");
  const system = testedSystemOf(run);
  const tested = system === null ? "" : ` It has tested ${system}.`;

  return [
    `# Violation: ${escapeMarkdown(nameOf(violation))}${titleSuffix}`,
    story.figure === null ? escapeMarkdown(told) : describeBriefly(story),
    escapeMarkdown(`Minos, a fault-injection tester, found: ${findings}.${tested} ${promiseOf(run, violation)}`),
    escapeMarkdown(documented && `The system documents this: ${documented.message} ${documented.source}`),
    escapeMarkdown(known && `Known bug: ${known.title} ${known.link}`),
    ...section("Steps to reproduce", describeConfirmation(story)),
    ...describeFigure(story),
    ...section("Advice and notes", [markdownList(notesOf(story))]),
    ...section("Leads", describeLeads(story)),
    ...section("Operations", [
      told.includes(violation.message) ? "" : escapeMarkdown(violation.message),
      ...(rows.length === 0 ? [] : describeOperations(run, violation, rows, indeterminateRows)),
    ]),
    ...section("Faults", describeFaults(run, [story.toNs, outage?.fromNs ?? [], callsNs].flat(), input.faultKinds)),
    ...section("Set-up", [markdownList([...planPhrases(run.payload), ...versionsOf(run)])]),
    ...section("Logs", describeLogs(report, story, Math.min(story.fromNs, ...callsNs))),
  ].filter(Boolean);
}

/** A story that has a figure, with its quotations as code and its outcome in bold. */
function describeBriefly({ circumstances, outcome }: Story): string {
  const markdownOf = (sentences: readonly string[]): string =>
    withCode(sentences.join(" "), (code) => `\`${oneLine(code)}\``, escapeMarkdown).join("");
  return `**${markdownOf(outcome)}** ${markdownOf(circumstances)}`;
}

function describeConfirmation({ confirmation }: Story): readonly string[] {
  if (confirmation === null) return [];

  const { steps, rate, log_lines: logLines } = confirmation;
  return [
    steps.map((step, index) => `${index + 1}. ${escapeMarkdown(step)}`).join("\n"),
    escapeMarkdown(`${steps.length === 0 ? "Without any fault" : "With these steps"}, the failure came in ${rate}.`),
    markdownList(logLines.map((line) => `${introductionOfLogLine(steps)} "${line}"`)),
  ];
}

function describeFigure({ figure }: Story): readonly string[] {
  if (figure === null) return [];
  const paragraphs = figure.paragraphs.map((part) => ("text" in part ? escapeMarkdown(part.text) : part.markdown));
  return section(figure.title, paragraphs);
}

function describeLeads({ leads }: Story): readonly string[] {
  if (leads.length === 0) return [];
  return [
    "These lines and events came at the time of the violation, and seldom or never earlier in the run. They need not be its cause.",
    markdownList(leads.map(({ text, evidence }) => `"${text}" ${evidence}`)),
  ];
}

/** What the list of faults says about one that Minos has not seen both begin and end. */
const doubtsByState = {
  "still on": "It lasted until the end of the run.",
  "end unconfirmed": "It took effect, but Minos did not see its target recover.",
  unconfirmed: "Minos did not see it take effect.",
  skipped: "It was skipped.",
} as const;

/**
 * Lists the faults that came closest to `momentsNs`, the times of the violation and of its operations, and says what
 * each kind of fault does.
 */
function describeFaults(run: Run, momentsNs: readonly number[], kinds: ReportedKinds): readonly string[] {
  const distance = ({ fromNs, toNs }: Span) => Math.min(...momentsNs.map((ns) => Math.max(0, fromNs - ns, ns - toNs)));
  const earlierFaults = faultsDuring(run.faults, -Infinity, Math.max(...momentsNs));
  // A history that was read from a file may omit its faults, so the issue must not claim that there were none.
  if (earlierFaults.length === 0)
    return isRecorded(run.payload.plan) ? [] : ["No fault was injected before the violation."];

  const closest = earlierFaults.toSorted((a, b) => distance(a) - distance(b)).slice(0, maxListed);
  const shown = earlierFaults.filter((fault) => closest.includes(fault));
  const steps = shown.map(({ fromNs, toNs, record: { fault, title, begins, ends, state, targets } }) => {
    const end = state === "confirmed" ? `At ${seconds(toNs)}: ${ends}.` : doubtsByState[state];
    const action = begins === title ? `${title} (${targetText(targets)})` : begins;
    const titleNote = action.includes(title) ? "" : ` [${title}]`;
    return `Fault ${fault}, at ${seconds(fromNs)}: ${action}${titleNote}. ${end}`;
  });

  const shownKinds = [...kinds].filter(([kind]) => shown.some(({ record }) => record.kind === kind));
  const meanings = shownKinds.map(([kind, { description }]) => `${kind}: ${description.replaceAll(minosOnlyText, "")}`);
  const selectionNote = earlierFaults.length > maxListed ? " These came closest to it." : "";
  const lead = `Faults until the violation: ${earlierFaults.length}.${selectionNote}`;
  return [
    `${lead} Their numbers begin at 0, and times count from the start of the load.`,
    markdownList(steps),
    meanings.length === 0 ? "" : "This is what each kind of fault does:",
    markdownList(meanings),
  ];
}

/**
 * A table of the operations with the indices in `rows`, how to read it, and the dependencies between transactions. The
 * operations in `furtherRows` are no part of the proof, and follow without a number.
 */
function describeOperations(
  run: Run,
  violation: Violation,
  rows: readonly number[],
  furtherRows: readonly number[],
): readonly string[] {
  const lines = [...rows, ...furtherRows].map((row, index) => {
    const operation = operationOf(run, row);
    const { asked, answered } = describeOperation(run, row);
    const error = run.operations.error(row);
    const times = [operation.callNs, operation.endNs].map((ns) => (ns === null ? "never" : seconds(ns, 4)));
    const errorNote = error === null ? "" : `: ${redacted(error)}`;
    const culpritNote = row === violation.culprit ? " (wrong)" : "";
    const answer = `${answered}${errorNote}${culpritNote}`;
    const badge = index < rows.length ? badgeOf(run, index + 1) : "";
    const cells = [badge, ...times, describeClient(operation), operation.key, asked, answer];
    // A value of the history may equal a withheld one by chance, and the reader needs it to see the violation.
    const shortened = cells.map((cell) => escapeMarkup(masked(cell).replace(middleOfLongText, "…")));
    return `| ${shortened.join(" | ")} |`;
  });

  const edges = violation.counterexample?.edges.slice(0, maxListed) ?? [];
  return [
    ["| | called | ended | client | key | request | answer |", `|${" --- |".repeat(7)}`, ...lines].join("\n"),
    "A process is a client that sends one request at a time. It turns each into the system's own calls, which Minos does not see.",
    "A request that failed had no effect. An indeterminate one may take effect at any time after its call, or never.",
    markdownList(edges.map(({ from, to, reason }) => `${letter(from)} comes before ${letter(to)}: it ${reason}`)),
  ];
}

/**
 * The folded log from `fromNs` to just after the violation. If that is too long, it keeps the events, and then the lines
 * that are severe, that lie within the story, or whose kind is rare.
 */
function describeLogs(report: DecodedReport, story: Story, fromNs: number): readonly string[] {
  const { logs } = report;
  if (logs.texts.length === 0) return [];

  const countByKind = new Map<FoldedEntry["kind"], number>();
  for (const kind of logs.kind) countByKind.set(kind, (countByKind.get(kind) ?? 0) + 1);
  const rankOf = ({ type, level, timeNs, kind }: FoldedEntry): number => {
    const frequency = type === "line" ? (countByKind.get(kind) ?? 1) : 0;
    const isSevere = level === "warning" || level === "error";
    return (frequency + 1) * (isSevere ? 1 : 10) * (timeNs >= story.fromNs ? 1 : 1_000);
  };

  const entries = foldedLogOf(report, { fromNs: fromNs - logMarginNs, toNs: story.toNs + logMarginNs });
  const kept = new Set<FoldedEntry>();
  let room = maxLogCharacters;
  for (const entry of entries.toSorted((first, second) => rankOf(first) - rankOf(second))) {
    room -= logLineOf(entry).length;
    if (room >= 0) kept.add(entry);
  }

  const lines = entries.filter((entry) => kept.has(entry)).map(logLineOf);
  const omittedCount = entries.length - kept.size;
  const omitted = omittedCount === 0 ? "" : ` It leaves out ${plural(omittedCount, "line")} of the most common kinds.`;
  return [
    `This is the log of all nodes around the violation, with what Minos did and saw. Repeated lines are folded.${omitted}`,
    `<details><summary>The log</summary>\n${lines.join("")}\n\n</details>`,
  ];
}

/** One line of an indented block of code, with the line break before it. */
function logLineOf(entry: FoldedEntry): string {
  const source = entry.type === "line" ? entry.node : "**";
  const text = oneLine(withoutTimestamp(entry.text)).slice(0, maxLogLineCharacters);
  return `\n    ${seconds(entry.timeNs)} ${oneLine(source ?? "")} ${masked(text)}${repeatsText(entry)}`;
}
