// A violation as Markdown for an issue. Its reader knows the system, but has never seen Minos.
import type { Violation } from "../checker/index.js";
import { masked } from "../history/index.js";
import type { ReportInput } from "./encode-payload.js";
import { isRecorded, type LogExcerpt } from "./payload.js";
import { runOfReport } from "./picture/core.js";
import { kindsOf, nameOf } from "./verdict-labels.js";
import { faultsAround, outageOf, planPhrases, promiseOf, spanOf, versionsOf } from "./viewer/src/facts.js";
import { faultsDuring, targetText, type Span } from "./viewer/src/faults.js";
import { letter, seconds } from "./viewer/src/format.js";
import { badgeOf, coreOf, describe, operationOf, whoOf, type Run } from "./viewer/src/load.js";

type Kinds = ReadonlyMap<string, { readonly description: string }>;
type LogAt = (node: string, atNs: number) => LogExcerpt | null;

const maxListed = 12;
/** GitHub takes 65,536 characters for an issue. */
const maxLogCharacters = 30_000;

/** What only users of Minos need in the description of a fault: sentences about its options, links and markup. */
const forUsers = /(?<=\.) [^.]*`[a-z][^.]*\.|(?<=\.) \w+ \[.*| \(\[.*?\)\)|[`[]|\]\(.*?\)/g;

/** The text of a system must not become markup, or mention a user. */
const plain = (text = ""): string => oneLine(text).replaceAll(/[\\`*<|]|\](?=\()|(?<!\w)@/g, "\\$&");
const oneLine = (text: string): string => masked(text).replaceAll(/\p{Cc}+/gu, " ");
const section = (title: string, parts: readonly string[]) => (parts.some(Boolean) ? [`## ${title}`, ...parts] : []);
export const markdownList = (items: readonly string[], isNumbered = false): string =>
  items.map((item, at) => `${isNumbered ? `${at + 1}.` : "-"} ${plain(item)}`).join("\n");

/** The paragraphs about the first violation, if any. `kinds` describes faults, and `logAt` reads more of a node's log. */
export function issueParagraphs(input: ReportInput, kinds: Kinds, logAt?: LogAt): readonly string[] {
  const run = runOfReport(input);
  const { verdict, logs } = run.payload;
  const [violation] = verdict.violations;
  if (violation === undefined) return [];
  const { documented, known } = violation;
  const outage = outageOf(run, violation);
  const rows = outage === null ? coreOf(violation).slice(-maxListed) : violation.operations.slice(0, 5);
  const operations = rows.map((row) => operationOf(run, row));
  const callsNs = operations.map(({ callNs }) => callNs);
  const { toNs } = spanOf(run, violation);
  // The excerpt of a busy node begins after the first operations.
  const earlier = operations.flatMap(({ node, callNs, endNs }) => {
    const late = logs.find((log) => log.node === node && (log.timesNs?.[0] ?? 0) > callNs);
    const log = late && logAt?.(late.node, endNs ?? callNs);
    return log ? logOf(log, endNs ?? callNs, maxLogCharacters / 3 / rows.length) : [];
  });
  const around = faultsAround(run, violation);
  const faults = [...new Set(around.map(({ fault }) => fault.record.kind))].join(" and ");
  return [
    `# Violation: ${plain(nameOf(violation))}${faults && ` (faults: ${plain(faults)})`}`,
    plain(`Minos, a fault-injection tester, found: ${kindsOf(verdict).join(", ")}. ${promiseOf(run, violation)}`),
    plain(violation.message),
    plain([outage, ...around].flatMap((one) => one?.message ?? []).join(" ")),
    plain(documented && `The system documents this: ${documented.message} ${documented.source}`),
    plain(known && `Known bug: ${known.title} ${known.link}`),
    ...section("Set-up", [markdownList([...planPhrases(run.payload), ...versionsOf(run)])]),
    ...section("Faults", faultsOf(run, [toNs, outage?.fromNs ?? [], callsNs].flat(), kinds)),
    ...section("Operations", rows.length === 0 ? [] : operationsOf(run, violation, rows)),
    ...section("Logs", [...earlier, ...logs.map((log) => logOf(log, toNs, maxLogCharacters / logs.length))]),
  ].filter(Boolean);
}

/** The faults that came closest to these moments, and what each kind does. */
function faultsOf(run: Run, momentsNs: readonly number[], kinds: Kinds): readonly string[] {
  const distance = ({ fromNs, toNs }: Span) => Math.min(...momentsNs.map((ns) => Math.max(0, fromNs - ns, ns - toNs)));
  const all = faultsDuring(run.faults, -Infinity, Math.max(...momentsNs));
  // A recorded history may not tell its faults.
  if (all.length === 0) return isRecorded(run.payload.plan) ? [] : ["No fault was injected before the violation."];
  const closest = all.toSorted((one, other) => distance(one) - distance(other)).slice(0, maxListed);
  const shown = all.filter((fault) => closest.includes(fault));
  const steps = shown.map(({ fromNs, toNs, record: { title, begins, ends, state, targets } }) => {
    const end = state === "confirmed" ? `By ${seconds(toNs)}: ${ends}.` : `It was ${state}.`;
    const what = begins === title ? `${title} (${targetText(targets)})` : begins;
    return `At ${seconds(fromNs)}: ${what}${what.includes(title) ? "" : ` [${title}]`}. ${end}`;
  });
  const used = [...kinds].filter(([kind]) => shown.some(({ record }) => record.kind === kind));
  const meanings = used.map(([kind, { description }]) => `${kind}: ${description.replaceAll(forUsers, "")}`);
  const lead = `Faults until the violation: ${all.length}.${all.length > maxListed ? " These came closest to it." : ""}`;
  return [`${lead} Times count from the start of the load.`, markdownList(steps, true), markdownList(meanings)];
}

function operationsOf(run: Run, violation: Violation, rows: readonly number[]): readonly string[] {
  const lines = rows.map((row, place) => {
    const one = operationOf(run, row);
    const { asked, answered } = describe(run, row);
    const error = run.operations.error(row);
    const times = [one.callNs, one.endNs].map((ns) => (ns === null ? "never" : seconds(ns, 4)));
    const answer = `${answered}${error === null ? "" : `: ${error}`}${row === violation.culprit ? " (wrong)" : ""}`;
    const cells = [badgeOf(run, place + 1), ...times, whoOf(one), one.key, asked, answer];
    return `| ${cells.map((cell) => plain(masked(cell).replace(/(?<=^.{200}).+(?=.{200})/s, "…"))).join(" | ")} |`;
  });
  const edges = violation.counterexample?.edges.slice(0, maxListed) ?? [];
  return [
    ["| | called | ended | client | key | request | answer |", `|${" --- |".repeat(7)}`, ...lines].join("\n"),
    "A process is a client that sends one request at a time. It turns each into the system's own calls, which Minos does not see.",
    "A request that failed had no effect. An indeterminate one may take effect at any time after its call, or never.",
    markdownList(edges.map(({ from, to, reason }) => `${letter(from)} comes before ${letter(to)}: it ${reason}`)),
  ];
}

/** As many lines as fit, up to a few after the moment `atNs`. */
function logOf({ node, lines, timesNs = [] }: LogExcerpt, atNs: number, maxCharacters: number): string {
  const times = timesNs.map((ns) => seconds(ns));
  const timed = lines.map((line, at) => `\n    ${times[at] ?? ""} ${oneLine(line).slice(0, 400)}`);
  const shown = timed.filter((_, at) => (timesNs[at - 10] ?? -Infinity) <= atNs).join("");
  const text = shown.slice(shown.indexOf("\n", shown.length - maxCharacters));
  return `<details><summary>The log of ${plain(node)} until about ${seconds(atNs)}</summary>\n${text}\n\n</details>`;
}
