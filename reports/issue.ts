// Writes a violation as Markdown for the issue tracker of the system under test (`minos report --issue`). The reader
// knows that system but has never seen Minos, so the text explains each fault and each term that it uses. The facts
// come from the same functions as those on the report's first screen.
import type { Violation } from "../checker/index.js";
import { masked, redacted } from "../history/index.js";
import type { ReportInput } from "./encode-payload.js";
import { isRecorded, type LogExcerpt } from "./payload.js";
import { runOfReport } from "./picture/core.js";
import { kindsOf, nameOf } from "./verdict-labels.js";
import { faultsAround, outageOf, planPhrases, promiseOf, spanOf, versionsOf } from "./viewer/src/facts.js";
import { faultsDuring, targetText, type Span } from "./viewer/src/faults.js";
import { letter, seconds } from "./viewer/src/format.js";
import { describeOperation } from "./viewer/src/describe-operation.js";
import { badgeOf, coreOf, operationOf, describeClient, type Run } from "./viewer/src/run.js";

/** The description of each kind of fault, by its name. */
type FaultKinds = ReadonlyMap<string, { readonly description: string }>;
/** Reads the part of a node's log around a moment. */
type LogReader = (node: string, atNs: number) => LogExcerpt | null;

/** The issue lists at most this many operations, faults and dependencies. */
const maxListed = 12;
/** The logs may take about this many characters, which is about half of the 65,536 that GitHub allows in an issue. */
const maxLogCharacters = 30_000;

const maxLogLineCharacters = 400;
/** A log excerpt continues for this many lines after the moment that it is about, such as that of the violation. */
const logLinesAfter = 10;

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

export const markdownList = (items: readonly string[], isNumbered = false): string =>
  items.map((item, index) => `${isNumbered ? `${index + 1}.` : "-"} ${escapeMarkdown(item)}`).join("\n");

/**
 * The paragraphs about the run's first violation, or none if it has no violation.
 * `kinds` describes each kind of fault, and `logAt` reads parts of a node's log that the report does not hold.
 */
export function issueParagraphs(input: ReportInput, kinds: FaultKinds, logAt?: LogReader): readonly string[] {
  const run = runOfReport(input);
  const { verdict, logs } = run.payload;
  const [violation] = verdict.violations;
  if (violation === undefined) return [];

  const { documented, known } = violation;
  const outage = outageOf(run, violation);
  // `rows` holds the indices of the operations to list. Usually those are the violation's "core", the operations that
  // contradict each other. If the violation is an outage, they are the first few operations that got no answer.
  const rows = outage === null ? coreOf(violation).slice(-maxListed) : violation.operations.slice(0, 5);
  const operations = rows.map((row) => operationOf(run, row));
  const callsNs = operations.map(({ callNs }) => callNs);
  // `toNs` is when the violation became certain.
  const { toNs } = spanOf(run, violation);

  // The report's excerpt of a busy node's log may begin only after a listed operation was called on that node. In that
  // case, the part of the log around the operation is read too.
  const earlierLogs = operations.flatMap(({ node, callNs, endNs }) => {
    const lateExcerpt = logs.find((log) => log.node === node && (log.timesNs?.[0] ?? 0) > callNs);
    const log = lateExcerpt && logAt?.(lateExcerpt.node, endNs ?? callNs);
    return log ? formatLog(log, endNs ?? callNs, maxLogCharacters / 3 / rows.length) : [];
  });
  const finalLogs = logs.map((log) => formatLog(log, toNs, maxLogCharacters / logs.length));

  const nearbyFaults = faultsAround(run, violation);
  const faultKinds = [...new Set(nearbyFaults.map(({ fault }) => fault.record.kind))].join(" and ");
  const titleSuffix = faultKinds === "" ? "" : ` (faults: ${escapeMarkdown(faultKinds)})`;
  const context = [outage, ...nearbyFaults].flatMap((fact) => fact?.message ?? []).join(" ");
  const findings = kindsOf(verdict).join(", ");

  return [
    `# Violation: ${escapeMarkdown(nameOf(violation))}${titleSuffix}`,
    escapeMarkdown(`Minos, a fault-injection tester, found: ${findings}. ${promiseOf(run, violation)}`),
    escapeMarkdown(violation.message),
    escapeMarkdown(context),
    escapeMarkdown(documented && `The system documents this: ${documented.message} ${documented.source}`),
    escapeMarkdown(known && `Known bug: ${known.title} ${known.link}`),
    ...section("Set-up", [markdownList([...planPhrases(run.payload), ...versionsOf(run)])]),
    ...section("Faults", describeFaults(run, [toNs, outage?.fromNs ?? [], callsNs].flat(), kinds)),
    ...section("Operations", rows.length === 0 ? [] : describeOperations(run, violation, rows)),
    ...section("Logs", [...earlierLogs, ...finalLogs]),
  ].filter(Boolean);
}

/**
 * Lists the faults that came closest to `momentsNs`, the times of the violation and of its operations, and says what
 * each kind of fault does.
 */
function describeFaults(run: Run, momentsNs: readonly number[], kinds: FaultKinds): readonly string[] {
  const distance = ({ fromNs, toNs }: Span) => Math.min(...momentsNs.map((ns) => Math.max(0, fromNs - ns, ns - toNs)));
  const earlierFaults = faultsDuring(run.faults, -Infinity, Math.max(...momentsNs));
  // A history that was read from a file may omit its faults, so the issue must not claim that there were none.
  if (earlierFaults.length === 0)
    return isRecorded(run.payload.plan) ? [] : ["No fault was injected before the violation."];

  const closest = earlierFaults.toSorted((a, b) => distance(a) - distance(b)).slice(0, maxListed);
  const shown = earlierFaults.filter((fault) => closest.includes(fault));
  const steps = shown.map(({ fromNs, toNs, record: { title, begins, ends, state, targets } }) => {
    const end = state === "confirmed" ? `By ${seconds(toNs)}: ${ends}.` : `It was ${state}.`;
    const action = begins === title ? `${title} (${targetText(targets)})` : begins;
    const titleNote = action.includes(title) ? "" : ` [${title}]`;
    return `At ${seconds(fromNs)}: ${action}${titleNote}. ${end}`;
  });

  const shownKinds = [...kinds].filter(([kind]) => shown.some(({ record }) => record.kind === kind));
  const meanings = shownKinds.map(([kind, { description }]) => `${kind}: ${description.replaceAll(minosOnlyText, "")}`);
  const selectionNote = earlierFaults.length > maxListed ? " These came closest to it." : "";
  const lead = `Faults until the violation: ${earlierFaults.length}.${selectionNote}`;
  return [`${lead} Times count from the start of the load.`, markdownList(steps, true), markdownList(meanings)];
}

/** A table of the operations with the indices in `rows`, how to read it, and the dependencies between transactions. */
function describeOperations(run: Run, violation: Violation, rows: readonly number[]): readonly string[] {
  const lines = rows.map((row, index) => {
    const operation = operationOf(run, row);
    const { asked, answered } = describeOperation(run, row);
    const error = run.operations.error(row);
    const times = [operation.callNs, operation.endNs].map((ns) => (ns === null ? "never" : seconds(ns, 4)));
    const errorNote = error === null ? "" : `: ${redacted(error)}`;
    const culpritNote = row === violation.culprit ? " (wrong)" : "";
    const answer = `${answered}${errorNote}${culpritNote}`;
    const cells = [badgeOf(run, index + 1), ...times, describeClient(operation), operation.key, asked, answer];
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

/** A collapsed block with the last lines that fit into `maxCharacters`. It ends a few lines after `atNs`. */
function formatLog({ node, lines, timesNs = [] }: LogExcerpt, atNs: number, maxCharacters: number): string {
  const times = timesNs.map((ns) => seconds(ns));
  const timedLines = lines.map(
    (line, index) => `\n    ${times[index] ?? ""} ${oneLine(redacted(line)).slice(0, maxLogLineCharacters)}`,
  );
  // A line is kept if the line that stands `logLinesAfter` lines above it was written by `atNs`, so the excerpt goes on
  // for that many lines after `atNs`. Then whole lines are cut off its start until it fits.
  const shown = timedLines.filter((_, index) => (timesNs[index - logLinesAfter] ?? -Infinity) <= atNs).join("");
  const text = shown.slice(shown.indexOf("\n", shown.length - maxCharacters));
  return `<details><summary>The log of ${escapeMarkdown(node)} until about ${seconds(atNs)}</summary>\n${text}\n\n</details>`;
}
