// Marks the violations that a known bug explains, so that a series of many runs can go on looking for new bugs. A
// marked violation is still a violation.
//
// The class of a violation, such as "lost write", does not identify a bug. So an entry in a list of known bugs also
// names a sign: a line that the bug writes to a node's log, or an assertion that it fails. The bug explains a violation
// of its classes that follows such a sign closely. An entry without a sign only labels violations as "possibly" this
// bug. ../prepare/known-bugs.ts reads the lists, and docs/hunt.md#known-bugs has the rules for users.
//
// A parked regression is a known bug too, and its sign is the cause that its repeats have shown (parked-bugs.ts).
//
// A crash or an outage needs more than a line nearby, because a node may survive a known error and then fail over another.
// known-signs.ts has the rules for those two. The sign of wrong data must come from the node that shows it, in the same life,
// unless the entry says that its damage spreads.
import { causeOf, isDeath, type Verdict, type Violation } from "../../checker/index.js";
import { EndedAtBoot, isReportOfDeath, lastWordsOfLog } from "../../cluster/index.js";
import type { History, HistoryEvent, NodeEvent } from "../../history/index.js";
import { bugOfSuspicion, withKnownCause } from "./known-causes.js";
import { hasEndedWith, hasLineOf, isEnd, isOfNodeThatShows, Outage, readLagNs, type NodeEnd } from "./known-signs.js";
import { violationsOfBug } from "./parked-bugs.js";
import { linesOf } from "../stored-runs/node-logs.js";
import { storedNodes, type RunDirectory } from "../stored-runs/results-folder.js";
import type { KnownBug, Sign } from "../prepare/known-bugs.js";

/**
 * Adds to each bug which real nodes logged its line, and when. `zeroMs` is the Unix time at which the run's clock
 * started, or null for a simulated run.
 */
export async function withLoggedTimes(
  bugs: readonly KnownBug[],
  directory: RunDirectory,
  zeroMs: number | null,
): Promise<readonly KnownBug[]> {
  if (zeroMs === null || bugs.every(({ line }) => line === null)) return bugs;

  const bugsWithTimes = bugs.map((bug) => ({ ...bug, logged: [] as Sign[] }));
  const wholeLog = { fromNs: -Infinity, toNs: Infinity, grep: null };
  for (const node of storedNodes(directory)) {
    for await (const { text, timeNs } of linesOf(directory, node, zeroMs, wholeLog)) {
      for (const { line, logged } of bugsWithTimes) {
        if (line?.test(text) === true) logged.push({ node, timeNs });
      }
    }
  }
  return bugsWithTimes;
}

/** Adds to each violation the first bug that explains it, or else the first that possibly does. */
export function withKnownBugs(verdict: Verdict, bugs: readonly KnownBug[], history: History): Verdict {
  if (verdict.valid !== "unknown") return withKnownViolations(verdict, bugs, history);
  return withKnownSuspects(verdict, bugs, history) ?? withKnownCause(verdict, bugs, history);
}

/** Marks a run that only lacks a stated bound for its violations, if known bugs explain them all. Otherwise returns null. */
function withKnownSuspects(verdict: Verdict, bugs: readonly KnownBug[], history: History): Verdict | null {
  const [decisive, ...others] = verdict.unknown;
  if (decisive?.suspected === undefined) return null;

  const suspects = verdict.unknown.flatMap(({ suspected }) => suspected ?? []);
  const { violations, summary } = withKnownViolations({ ...verdict, violations: suspects }, bugs, history);
  const known = violations[0]?.known;
  if (known === undefined || !violations.every((violation) => violation.known?.isAccepted === true)) return null;
  return { ...verdict, unknown: [{ ...decisive, known }, ...others], summary };
}

function withKnownViolations(verdict: Verdict, bugs: readonly KnownBug[], history: History): Verdict {
  // A violation hides the run's suspicions. So it is accepted only if the list also explains each doubtful death.
  const death = verdict.unknown.find(
    (reason) =>
      isDeath(reason) && reason.withheld === undefined && bugOfSuspicion(reason, bugs, history)?.isAccepted !== true,
  );

  const explainedByBug = bugs.map((bug) =>
    bug.parked === undefined
      ? violationsExplainedBy(bug, verdict.violations, history)
      : violationsOfBug(bug.parked, verdict.violations),
  );
  const bugsWithoutSign = bugs.filter(({ log, assertion }) => log === undefined && assertion === undefined);
  const explainedFromAnyNode = bugs.map((bug) =>
    violationsExplainedBy({ ...bug, from_any_node: "true" }, verdict.violations, history),
  );

  const violations = verdict.violations.map((violation) => {
    const explaining = bugs.filter((_, index) => explainedByBug[index]?.includes(violation));
    const certain = explaining.find(({ isAccepted }) => isAccepted) ?? explaining[0];
    if (certain !== undefined) {
      const isAccepted = certain.isAccepted && death === undefined;
      return { ...violation, known: { title: certain.title, link: certain.link, isAccepted } };
    }

    const possible =
      bugs.find((_, index) => explainedFromAnyNode[index]?.includes(violation)) ??
      bugsWithoutSign.find(({ classes }) => classes.includes(violation.class));
    if (possible === undefined) return violation;
    return { ...violation, known: { title: `possibly ${possible.title}`, link: possible.link, isAccepted: false } };
  });

  const sentences = describeKnown(violations);
  const ofDeath = death && sentences.length > 0 ? [`No known bug explains the further cause ${causeOf(death)}.`] : [];
  return { ...verdict, violations, summary: [...sentences, ...ofDeath, verdict.summary].join(" ") };
}

/** If the error says that a node has died during the boot, marks it with the bug whose line the node has died with. */
export function withKnownEnd(error: unknown, bugs: readonly KnownBug[]): unknown {
  if (!(error instanceof EndedAtBoot)) return error;

  const words = lastWordsOfLog(error.logTail);
  const bug = bugs.find((entry) => {
    const namesCause = entry.causes.includes("unexplained-end");
    // No client has got an error yet, so an entry that asks for one never fits.
    if (entry.errorPattern !== null) return false;
    if (entry.line === null) return namesCause;
    return (namesCause || entry.classes.includes("crash")) && words !== undefined && hasLineOf(entry, words);
  });
  error.known = bug && { title: bug.title, link: bug.link, isAccepted: bug.isAccepted };
  return error;
}

/** The failures of the bug's assertion, the violations that follow its sign, and the outages that its crashes cause. */
function violationsExplainedBy(
  bug: KnownBug,
  violations: readonly Violation[],
  history: History,
): readonly Violation[] {
  const { assertion, classes, withinNs, logged = [] } = bug;
  const failedAssertions = violations.filter(
    ({ fingerprint }) => assertion !== undefined && fingerprint === `assertion/assertions/${assertion}`,
  );
  const loggedNs = logged.map(({ timeNs }) => timeNs);
  const signs = signsOf(bug, history);
  const signsNs = [...loggedNs, ...timesOf(failedAssertions)];

  const caused = violations.filter((violation) => {
    const { class: name, checker, timeNs, replica } = violation;
    if (!classes.includes(name) || timeNs === null) return false;
    if (checker === "crash") return explainsCrash(bug, timeNs, history);
    if (name === "unavailable") return explainsOutage(bug, timeNs, history, replica);

    const isRecent = (signNs: number): boolean => timeNs - withinNs <= signNs && signNs <= timeNs + readLagNs;
    if (bug.from_any_node === "true") return signsNs.some(isRecent);
    return signs.some((sign) => isRecent(sign.timeNs) && isOfNodeThatShows(sign, violation, history));
  });

  // If the bug's line also came during the boot, or long before any violation, then a healthy system writes that line
  // too. The line then proves nothing, so only the failed assertions count.
  const firstCausedNs = timesOf(caused).reduce((minNs, timeNs) => Math.min(minNs, timeNs), Infinity);
  const isLineHarmless = loggedNs.some((timeNs) => timeNs < Math.max(0, firstCausedNs - withinNs));
  if (isLineHarmless) return failedAssertions;

  const crashesNs = timesOf(caused.filter(({ checker }) => checker === "crash"));
  const outages = violations.filter(
    (violation) => violation.class === "unavailable" && areAllDown(crashesNs, violation, history.others),
  );
  return [...failedAssertions, ...caused, ...outages];
}

const timesOf = (violations: readonly Violation[]): readonly number[] =>
  violations.map(({ timeNs }) => timeNs).filter((timeNs) => timeNs !== null);

/**
 * Whether the crashes at these times had ended every node before the violation. While one node runs, another bug may be
 * what keeps it from serving.
 */
function areAllDown(crashesNs: readonly number[], { timeNs }: Violation, events: readonly HistoryEvent[]): boolean {
  const lastStartOrExit = new Map<string, NodeEvent>();
  for (const event of events) {
    if (event.type !== "node" || event.time > (timeNs ?? -Infinity)) continue;
    if (event.what === "started" || event.what === "exited") lastStartOrExit.set(event.node, event);
  }

  const isCrash = (event: NodeEvent): boolean => event.what === "exited" && crashesNs.includes(event.time);
  return lastStartOrExit.size > 0 && [...lastStartOrExit.values()].every(isCrash);
}

/** The bug's lines, and the failures of its assertion. */
function signsOf(bug: KnownBug, history: History): readonly Sign[] {
  const assertions = history.others
    .filter((event) => event.type === "node")
    .filter((event) => !event.expected && isFailedAssertionOf(bug, event));
  return [...(bug.logged ?? []), ...assertions.map(({ node, time }) => ({ node, timeNs: time }))];
}

function explainsOutage(bug: KnownBug, atNs: number, history: History, replica?: string): boolean {
  const recentSigns = signsOf(bug, history).filter(({ timeNs }) => timeNs >= atNs - bug.withinNs);
  if (recentSigns.length === 0) return false;

  return new Outage(history, atNs, replica).hasSigns(bug, recentSigns);
}

/** Whether the bug explains each end of a node that was recorded at this time. */
function explainsCrash(bug: KnownBug, timeNs: number, history: History): boolean {
  const nodeEvents = history.others.filter((event) => event.type === "node");
  /** Identifies the life of a node: by its start, or by the node's name if it has run since the boot. */
  const lifeOf = ({ node, time }: NodeEvent): NodeEvent | string =>
    nodeEvents.findLast((event) => event.what === "started" && event.node === node && event.time <= time) ?? node;

  const nearby = nodeEvents.filter(({ expected, time }) => !expected && Math.abs(time - timeNs) <= readLagNs);
  const ends = nearby.filter(isEnd).filter(({ time }) => time === timeNs);
  return ends.every((end) => {
    const ofSameLife = nearby.filter((event) => lifeOf(event) === lifeOf(end));
    if (ofSameLife.some((event) => isFailedAssertionOf(bug, event))) return true;
    return recordsOfCrash(end, ofSameLife.filter(isEnd)).some((record) => hasEndedWith(bug, record, history));
  });
}

function isFailedAssertionOf({ assertion }: KnownBug, event: NodeEvent): boolean {
  return event.what === "assertion" && event.detail.id === assertion;
}

/**
 * The events that describe the same crash as `end`, among the `nearby` ones of the same life. One crash is recorded
 * more than once if the system declares crash patterns: as each line that matches one, and then as the exit, or as a
 * supervisor's report. An exit or a panic of a runtime has last words of its own, and stands for itself.
 */
function recordsOfCrash(end: NodeEnd, nearby: readonly NodeEnd[]): readonly NodeEnd[] {
  const isDeclaredLine = (event: NodeEnd): boolean => event.what === "panic" && event.detail.last_words === undefined;
  if (end.what === "panic" && isReportOfDeath(end.detail.line)) return [end, ...nearby.filter(isDeclaredLine)];
  if (isDeclaredLine(end)) return [end, ...nearby.filter(({ what }) => what === "exited")];
  return [end];
}

/** The known bugs that these violations, or reasons of an unknown run, are marked with, each as "title (link)". */
export function knownBugsIn(violations: readonly Pick<Violation, "known">[] = []): ReadonlySet<string> {
  const bugs = new Set<string>();
  for (const { known } of violations) if (known) bugs.add(`${known.title} (${known.link})`);
  return bugs;
}

/** A sentence for each known bug, and then one for the classes that they leave unexplained. */
export function describeKnown(violations: readonly Violation[]): readonly string[] {
  const sentences = [...knownBugsIn(violations)].map((bug) => `Known bug: ${bug}.`);
  const unexplained = new Set(violations.filter(({ known }) => !known).map((violation) => violation.class));
  if (sentences.length === 0 || unexplained.size === 0) return sentences;
  return [...sentences, `No known bug explains: ${[...unexplained].join(", ")}.`];
}
