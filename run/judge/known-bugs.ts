// Marks the violations that a listed bug explains. They stay violations. docs/campaigns.md#known-bugs has the rules.
import type { Verdict, Violation } from "../../checker/index.js";
import type { HistoryEvent, NodeEvent } from "../../history/index.js";
import { linesOf } from "../stored-runs/node-logs.js";
import { storedNodes, type RunDirectory } from "../stored-runs/results-folder.js";
import type { KnownBug } from "../prepare/known-bugs.js";

/** Adds to each bug the times at which any real node logged its line. `zeroMs` is the start of the run's clock. */
export async function withLoggedTimes(bugs: readonly KnownBug[], directory: RunDirectory, zeroMs: number | null) {
  if (zeroMs === null || bugs.every(({ line }) => line === null)) return bugs;
  const seen = bugs.map((bug) => ({ ...bug, loggedNs: [] as number[] }));
  for (const node of storedNodes(directory))
    for await (const logged of linesOf(directory, node, zeroMs, { fromNs: -Infinity, toNs: Infinity, grep: null }))
      for (const { line, loggedNs } of seen) if (line?.test(logged.text) === true) loggedNs.push(logged.timeNs);
  return seen;
}

/** Adds to each violation the first bug that explains it, or else the first that only names its class. */
export function withKnownBugs(verdict: Verdict, bugs: readonly KnownBug[], events: readonly HistoryEvent[]): Verdict {
  const explained = bugs.map((bug) => explainedBy(bug, verdict.violations, events));
  const labels = bugs.filter(({ log, assertion }) => (log ?? assertion) === undefined);
  const violations = verdict.violations.map((violation) => {
    const certain = bugs.find((_, at) => explained[at]?.includes(violation));
    const bug = certain ?? labels.find(({ classes }) => classes.includes(violation.class));
    if (bug === undefined) return violation;
    const { title, link, isAccepted } = certain ?? { ...bug, title: `possibly ${bug.title}`, isAccepted: false };
    return { ...violation, known: { title, link, isAccepted } };
  });
  return { ...verdict, violations, summary: [...describeKnown(violations), verdict.summary].join(" ") };
}

/** Minos may read a line, or see a panic, so long after the node has written it. */
const lagNs = 1e9;

function explainedBy(bug: KnownBug, violations: readonly Violation[], events: readonly HistoryEvent[]) {
  const { assertion, classes, withinNs, loggedNs = [] } = bug;
  const failed = violations.filter((one) => assertion && one.fingerprint === `assertion/assertions/${assertion}`);
  const signsNs = [...loggedNs, ...failed.flatMap(({ timeNs }) => timeNs ?? [])];
  const caused = violations.filter(({ class: name, checker, timeNs }) => {
    if (!classes.includes(name) || timeNs === null) return false;
    if (checker === "crash") return explainsCrash(bug, timeNs, events);
    return signsNs.some((signNs) => timeNs - withinNs <= signNs && signNs <= timeNs + lagNs);
  });
  const crashesNs = caused.flatMap(({ checker, timeNs }) => (checker === "crash" ? (timeNs ?? []) : []));
  const outages = violations.filter((one) => one.class === "unavailable" && areAllDown(crashesNs, one, events));
  // A line that came during the boot, or without harm, also belongs to a healthy system.
  const firstNs = caused.reduce((minNs, { timeNs }) => Math.min(minNs, timeNs ?? minNs), Infinity);
  return loggedNs.some((atNs) => atNs < Math.max(0, firstNs - withinNs)) ? failed : [...failed, ...caused, ...outages];
}

/** Whether these crashes had ended every node by then. While one runs, another bug may keep it from serving. */
function areAllDown(crashesNs: readonly number[], { timeNs }: Violation, events: readonly HistoryEvent[]): boolean {
  const before = events.filter((event) => event.type === "node").filter(({ time }) => time <= (timeNs ?? -Infinity));
  const last = new Map(before.flatMap((one) => (["started", "exited"].includes(one.what) ? [[one.node, one]] : [])));
  return last.size > 0 && [...last.values()].every(({ what, time }) => what === "exited" && crashesNs.includes(time));
}

/** Whether each node that crashed at this time had just logged the bug's line, or failed its assertion. */
function explainsCrash({ line, assertion }: KnownBug, timeNs: number, events: readonly HistoryEvent[]): boolean {
  const ofNodes = events.filter((event) => event.type === "node");
  const lifeOf = ({ node, time }: NodeEvent) =>
    ofNodes.findLast((one) => one.what === "started" && one.node === node && one.time <= time) ?? node;
  // One crash may be both a panic and an exit, and each keeps other lines.
  const near = ofNodes.filter(({ expected, time }) => !expected && Math.abs(time - timeNs) <= lagNs);
  const isSign = (text: string): boolean => text === assertion || line?.test(text) === true;
  const lives = near.filter((event) => textsOf(event).some(isSign)).map(lifeOf);
  return near.every((one) => one.time !== timeNs || lives.includes(lifeOf(one)));
}

/** What a node said when something went wrong: the lines of its log, or the id and the text of a failed assertion. */
function textsOf(event: NodeEvent): readonly string[] {
  switch (event.what) {
    case "exited":
      return [...event.detail.log_tail, event.detail.panic ?? ""];
    case "panic":
      return [event.detail.line];
    case "assertion":
      return [event.detail.id, event.detail.line ?? ""];
    case "protocol-error":
      return [event.detail.message];
    default:
      return [];
  }
}

export const knownBugsIn = (violations: readonly Pick<Violation, "known">[] = []): ReadonlySet<string> =>
  new Set(violations.flatMap(({ known }) => (known ? `${known.title} (${known.link})` : [])));

/** A sentence for each known bug, and then one for the classes that they leave unexplained. */
export function describeKnown(violations: readonly Violation[]): readonly string[] {
  const bugs = [...knownBugsIn(violations)].map((bug) => `Known bug: ${bug}.`);
  const others = [...new Set(violations.flatMap((one) => (one.known ? [] : one.class)))].join(", ");
  return bugs.length === 0 || others === "" ? bugs : [...bugs, `No known bug explains: ${others}.`];
}
