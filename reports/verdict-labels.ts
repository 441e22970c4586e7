// The words and signs for verdicts. The report, the pictures and the terminal share them, so that all say the same.
import type { CheckerResult, Owner, UnknownReason, Verdict, Violation } from "../checker/index.js";
import type { ReportPlan } from "./payload.js";

/** The headline for each reason of an unknown verdict. */
const meanings: Readonly<Record<UnknownReason["code"], string>> = {
  vacuous: "Nothing wrong was found, but the run did not see what it had to see: it proves nothing.",
  weak: "Nothing wrong was found, but the test was too weak for that to mean much.",
  budget: "Nothing wrong was found so far: the checker ran out of its budget before it had judged everything.",
  starved: "The machine had no time for this run: it says nothing about the system.",
  interrupted: "Nothing wrong was found before the run was cut short.",
  "not-settled": "Nothing wrong was found, but the system had not recovered when the run ended.",
  infrastructure: "The machine or the test itself failed: the run says nothing about the system.",
  "checker-threw": "A checker failed, so the history is not judged.",
  "nothing-to-judge": "Nothing was answered that could be judged.",
  malformed: "The history is malformed and cannot be judged.",
  "not-applicable": "The model does not fit this history.",
  "node-ended": "A node ended by itself, and Minos cannot tell whether that is its design or a crash.",
};

/** The answers to the question whose problem an unknown run is. */
export const ownerSentences: Readonly<Record<Owner, string>> = {
  machine: "the machine's: it was too busy, or something disturbed the run",
  setup: "the set-up's: the client, the load, the faults or the options must change",
  system: "the system's: it may have a bug, although this run does not prove one",
};

/**
 * The result of the checker of transactions, if it ran. Only that checker's result has an isolation `level`. If one of
 * several workloads has the worst violation, only that workload counts, because the levels must explain the violation.
 */
export function isolationOf({
  checkers,
  violations,
}: Pick<Verdict, "checkers" | "violations">): CheckerResult | undefined {
  const violated = violations[0]?.workload;
  return checkers.find(
    ({ level, workload }) => level !== undefined && (violated === undefined || workload === violated),
  );
}

/** The common name of a violation: "write skew" rather than "G2-item". */
export const nameOf = (violation: Violation): string =>
  violation.counterexample?.name ?? violation.name ?? violation.class;

/** These violations are about one id of an application. The key with which it was submitted has no part in them. */
const classesOfOneId: ReadonlySet<string> = new Set([
  "duplicate effect",
  "lost effect",
  "overdue effect",
  "key with two bodies",
  "effect of a refused submit",
]);

/** Whether the title of a violation should name its key. */
export const isAboutKey = (violation: Violation): boolean =>
  violation.key !== null && !classesOfOneId.has(violation.class);

/**
 * Says that the anomalies of transactions are examples. Their checker keeps one of each kind, and stops looking once it
 * has decided the levels.
 */
export const examplesNoteOf = ({ violations }: Pick<Verdict, "violations">): readonly string[] =>
  violations.some(({ counterexample }) => counterexample !== undefined)
    ? ["Minos shows one example of each anomaly that it met while it judged the levels. The history may have more."]
    : [];

/**
 * Sentences about the violations after the first one. A known bug that explains only some of those is named together
 * with them, so that nobody takes it for the explanation of the first.
 */
export function describeFurtherViolations({ violations }: Pick<Verdict, "violations">): readonly string[] {
  const [first, ...others] = violations;
  // A violation with a count has already said how many of its class there are.
  const further = others.filter((other) => first?.count === undefined || other.class !== first.class);
  if (first === undefined || further.length === 0) return examplesNoteOf({ violations });

  const amount = further.length === 1 ? "one more violation" : `${further.length} more violations`;
  const summary = `The run has ${amount}: ${[...new Set(further.map(nameOf))].join(", ")}.`;
  const ofOtherBugs = further.filter(({ known }) => known !== undefined && known.title !== first.known?.title);
  const notes = ofOtherBugs.map(
    (violation) =>
      `A known bug explains a further ${nameOf(violation)}, but not this ${nameOf(first)}: ${violation.known?.title}.`,
  );
  return [summary, ...new Set(notes), ...examplesNoteOf({ violations })];
}

/** The headline of a verdict without a violation. */
export function meaningOf(verdict: Verdict): string {
  const { valid, unknown, summary } = verdict;
  if (valid === true) return describeValid(verdict);

  const [reason] = unknown;
  if (reason?.cause === "client-broke-contract" && valid === "unknown")
    return "The client broke its contract: the run says nothing about the system.";
  if (reason?.cause === "answered-while-down" && valid === "unknown")
    return "The clients do not talk to these nodes: the run says nothing about them.";
  if (reason?.cause === "needs-normal-speed" && valid === "unknown")
    return "Something looks like a bug, but the speed of the run may explain it.";
  return reason === undefined ? summary : meanings[reason.code];
}

/** Says what a valid run has shown, such as "900 operations on 4 keys under 2 faults are consistent." */
function describeValid(verdict: Verdict): string {
  const { counts, checkers, strength, workloads } = verdict;
  const keys = Math.max(0, ...checkers.map((checker) => checker.keys?.length ?? 0));
  const onKeys = countPhrase("on", keys, "key");
  const faults = strength.find(({ id }) => id === "confirmed_faults")?.value ?? 0;
  const underFaults = countPhrase("under", faults, "fault");

  const result = claimOnOperations(checkers);
  if (workloads !== undefined) {
    const names = workloads.map(({ name }) => name).join(", ");
    // The messages of the single workloads would make the headline too long.
    const messagesOfRun = checkers.flatMap(({ message, workload }) => (workload === undefined ? (message ?? []) : []));
    return [
      `${counts.operations} operations of the workloads ${names}${underFaults} ${result}.`,
      ...messagesOfRun,
    ].join(" ");
  }

  const level = isolationOf(verdict)?.level;
  const claim =
    level === undefined
      ? `operations${onKeys}${underFaults} ${result}`
      : `transactions${underFaults} satisfy the level ${level}`;

  const checkerMessages = checkers.flatMap(({ message }) => message ?? []);
  return [`${counts.operations} ${claim}.`, ...checkerMessages].join(" ");
}

function claimOnOperations(checkers: readonly CheckerResult[]): string {
  if (checkers.some(({ judgesNoAnswers }) => judgesNoAnswers === true)) return "were only load, and were not judged";

  // A checker sets `proved` only if it has shown less than linearizability.
  const isFullCheck = checkers.every(({ proved }) => proved === undefined);
  return isFullCheck ? "are consistent" : "pass a check that is weaker than linearizability";
}

/** A phrase such as " on 4 keys", with its leading space. A count of 0 gives the empty string. */
function countPhrase(preposition: string, count: number, noun: string): string {
  if (count === 0) return "";
  const ending = count === 1 ? "" : "s";
  return ` ${preposition} ${count} ${noun}${ending}`;
}

/**
 * A sentence that names the weaker consistency models, such as sequential consistency, that a history with a violation
 * still satisfies. The list is empty if no checker has tried them.
 *
 * It is also empty after a lost write. Those models allow a write to vanish as long as its own client does not look
 * again, so the sentence would play down a loss.
 */
export function stillHolding({ checkers, violations }: Pick<Verdict, "checkers" | "violations">): readonly string[] {
  if (violations.some(isLoss)) return [];

  return checkers.flatMap(({ stillHolds: models, workload }) => {
    const scope = workload === undefined ? "" : ` for the workload ${workload}`;
    return models === undefined ? [] : `Weaker models that are shown to hold${scope}: ${models.join(", ") || "none"}.`;
  });
}

export const isLoss = (violation: Violation): boolean => nameOf(violation) === "lost write";

/** The numbers that checkers want shown beside the verdict, such as messages per operation. */
export const figuresOf = ({ checkers }: Verdict) => checkers.flatMap(({ figures = [] }) => figures);

/**
 * The SVG paths of the verdicts' signs, 48 units wide. `shape` is a circle, an octagon or a triangle, and `mark` is the
 * tick, the cross or the question mark on it.
 */
export const signPaths = {
  true: { shape: "M2 24 a22 22 0 1 0 44 0 a22 22 0 1 0 -44 0 z", mark: "M14 25 l7 7 l14 -15" },
  false: { shape: "M15 2 h18 l13 13 v18 l-13 13 h-18 l-13 -13 v-18 z", mark: "M16 16 l16 16 M32 16 l-16 16" },
  unknown: { shape: "M24 3 L46 43 H2 z", mark: "M19 22 c0 -7 11 -7 11 -0.5 c0 4 -5.5 4.5 -5.5 9 M24.5 36.5 v0.01" },
} as const;

/** The name of a verdict in a heading. */
export const verdictTitles = { true: "Valid", false: "Violation", unknown: "Unknown" } as const;
/** The name of a verdict in running text and in CSS classes. */
export const verdictNames = { true: "valid", false: "violation", unknown: "unknown" } as const;

/** The distinct names of the violations, or else the reason codes of an unknown verdict. */
export function kindsOf({ valid, violations, unknown }: Verdict): readonly string[] {
  if (violations.length > 0) return [...new Set(violations.map(nameOf))];
  return valid === "unknown" ? [...new Set(unknown.map(({ code }) => code))] : [];
}

/**
 * What was tested, such as `etcd 3.5.9 (reads=serializable)`. If the user has supplied a client program, `client` is
 * the command line of that program.
 */
export function systemOfPlan(
  plan: Pick<ReportPlan, "system" | "system_version" | "upgrade_to" | "settings">,
  client?: string,
): string {
  const { system, system_version: version, upgrade_to: upgrade, settings } = plan;
  const words = [system];
  if (version != null) words.push(version);
  // `upgrade_to` lists the versions to which the run upgrades the nodes, separated by commas.
  for (const step of upgrade?.split(",") ?? []) words.push(`→ ${step}`);
  if (settings !== undefined) words.push(`(${settings})`);
  if (client !== undefined) words.push(`with the client "${client}"`);
  return words.join(" ");
}
