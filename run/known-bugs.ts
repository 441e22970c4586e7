// Marks the violations that a listed bug explains. They stay violations. docs/campaigns.md#known-bugs has the rules.
import { existsSync } from "node:fs";
import { basename, dirname, join, resolve } from "node:path";
import * as v from "valibot";
import type { Verdict, Violation } from "../checker/index.js";
import { isOlder, packageInfo, parseDuration, UsageError } from "../cluster/index.js";
import type { HistoryEvent, NodeEvent } from "../history/index.js";
import { sourceOfPattern } from "../nemesis/index.js";
import { linesOf } from "./stored-runs/node-logs.js";
import { parseYaml, readText, storedNodes, type RunDirectory } from "./stored-runs/results-folder.js";
import type { PreparedTest } from "./test.js";

const matching = (form: RegExp, message: string) => v.pipe(v.string(message), v.regex(form, message));
const [text, notList] = [matching(/^.+$/, "expected one line of text"), "expected a list, as in [a, b]"];
const fields = {
  title: text,
  link: matching(/^https?:\/\/\S+$/, "expected the address of its report"),
  system: text,
  versions: v.array(matching(/^(?:v?\d(?:\S*\w)?|unversioned)$/, "expected 3.9.4, 3.8..3.9 or unversioned"), notList),
  // A shorter text, such as "Exception", fits too many bugs.
  log: v.optional(matching(/^(?:\**[^*\n]){12}.*$/, "expected 12 or more characters of one line, besides each *")),
  assertion: v.optional(text),
  classes: v.optional(v.array(text, notList)),
  within: v.optional(text, "10s"),
};
const entry = v.strictObject(fields, ({ expected }) => (expected === "never" ? "no such field" : "it is missing"));

export type KnownBug = ReturnType<typeof bugsIn>[number] & { readonly loggedNs?: readonly number[] };

function bugsIn(path: string, isAccepted: boolean) {
  // This schema keeps the version 3.10 from becoming the number 3.1.
  const entries = parseYaml(readText(path, `the list of known bugs ${path}`), path, "failsafe") ?? [];
  const refusal = (why: string) => new UsageError(`${path}: ${why}`, "see docs/campaigns.md#known-bugs");
  if (!Array.isArray(entries)) throw refusal("expected a list of bugs");
  return entries.map((given, at) => {
    const { output, issues, success } = v.safeParse(entry, given);
    if (!success) throw refusal(`entry ${at + 1}: ${v.getDotPath(issues[0]) ?? "title"}: ${issues[0].message}`);
    const { system, log, assertion, classes = log === undefined ? [] : ["crash"], within } = output;
    if ((assertion ?? classes[0]) === undefined) throw refusal(`entry ${at + 1} needs log, assertion or classes`);
    const line = log === undefined ? null : new RegExp(sourceOfPattern(log));
    const withinNs = parseDuration(within, `${path}: entry ${at + 1}: within`) * 1e6;
    return { ...output, names: [system, resolve(dirname(path), system)], line, classes, withinNs, isAccepted };
  });
}

/**
 * The entries for the test's system and all its versions. `accepted` names the user's files, with commas between them.
 * The list that comes with Minos always applies, but is accepted only as `shipped`. Throws UsageError.
 */
export function knownBugsOf({ system, plan }: Pick<PreparedTest, "system" | "plan">, accepted?: string): KnownBug[] {
  const files = accepted?.split(",") ?? [];
  const shipped = join(packageInfo().root, "system", basename(system.name), "known-bugs.yaml");
  const own = files.flatMap((file) => (file === "shipped" ? [] : bugsIn(file, true)));
  const tested = [system.version || "unversioned", ...(plan.upgrade_to?.split(",") ?? [])];
  return [...own, ...(existsSync(shipped) ? bugsIn(shipped, files.includes("shipped")) : [])].filter(
    ({ names, versions }) => names.includes(system.name) && tested.every((one) => versions.some(covers(one))),
  );
}

/** The end `3.9` of a range includes each version that begins with it. */
const covers = (version: string) => (listed: string) => {
  const [first = "", last = first] = listed.split("..");
  return !isOlder(version, first) && (isOlder(version, last) || `${version}.`.startsWith(`${last}.`));
};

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
  const isSign = (said: unknown) => [said].flat().some((one) => one === assertion || line?.test(String(one)));
  const lives = near.filter(({ detail }) => Object.values(detail ?? {}).some(isSign)).map(lifeOf);
  return near.every((one) => one.time !== timeNs || lives.includes(lifeOf(one)));
}

export const knownBugsIn = (violations: readonly Pick<Violation, "known">[] = []): ReadonlySet<string> =>
  new Set(violations.flatMap(({ known }) => (known ? `${known.title} (${known.link})` : [])));

/** A sentence for each known bug, and then one for the classes that they leave unexplained. */
export function describeKnown(violations: readonly Violation[]): readonly string[] {
  const bugs = [...knownBugsIn(violations)].map((bug) => `Known bug: ${bug}.`);
  const others = [...new Set(violations.flatMap((one) => (one.known ? [] : one.class)))].join(", ");
  return bugs.length === 0 || others === "" ? bugs : [...bugs, `No known bug explains: ${others}.`];
}
