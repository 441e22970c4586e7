// The types of results and verdicts, and the functions that build them. `verdict.json` holds a `Verdict`.
//
// A checker returns a `Result`: valid, false with violations, or unknown with reasons. Minos validates the result, and
// adds the missing fields to make a `CheckerResult`. A `Verdict` combines the results of all checkers: a violation
// outranks unknown, and unknown outranks valid. Wherever a field here is a number that names an operation, it is that
// operation's `index`.
import type { JsonValue, Operation, RunSpeed, TrialMark } from "../../history/index.js";
import { unknownReason, type Cause, type Owner } from "./causes.js";
import type { ErrorCount } from "./errors.js";
import type { Claim } from "../explain/claims.js";
import type { IsolationLevel } from "./isolation.js";
import type { Measure } from "../strength/measure.js";
import type { SideBySide } from "./side-by-side.js";
import type { Experiment } from "./experiment.js";

export type Validity = true | false | "unknown";

/** The kind of a violation in a few words, such as "stale read". A checker may coin its own. */
export type ViolationClass = string;

/**
 * How the *core* of a linearizability violation was proved. The core is the small set of operations that the violation
 * lists. It has no linearization even if the answers of all other operations are ignored. The proof still lets those
 * other operations change the state, and `context` says how freely:
 * - `own-window`: each may take effect any number of times between its call and its return;
 * - `any-time`: each may take effect any number of times, at any moment;
 * - `open-ended`: each may take effect at most once, after its call. This is for models other than registers.
 *
 * `minimal`: removing any one operation makes the core consistent.
 * `verified`: the independent verifier also found the core inconsistent.
 */
export interface ViolationCertificate {
  readonly kind: "core";
  readonly context: "own-window" | "any-time" | "open-ended";
  readonly minimal: boolean;
  readonly verified: boolean;
}

export type SessionGuarantee = "monotonic writes" | "writes follow reads" | "monotonic reads" | "read your writes";

/** Whether the operations on one key, without those on other keys, are at least sequentially consistent. */
export interface SequentialFinding {
  /** "unknown" if the budget for explaining ran out first. */
  readonly holds: Validity;
  /** A small set of operations that has no sequential order. Empty if none is known. */
  readonly witness: readonly number[];
}

/** Whether the operations on a key satisfy one session guarantee. */
export interface GuaranteeFinding {
  readonly guarantee: SessionGuarantee;
  /** True if the guarantee holds together with all others that hold. False if it conflicts with those in `given`. */
  readonly holds: Validity;
  /** The guarantees that hold and that conflict with this one. Empty if it fails alone. */
  readonly given: readonly SessionGuarantee[];
  /** The operations that prove the failure. Empty if there are none or too many. */
  readonly witness: readonly number[];
}

/** Which consistency models below linearizability the operations on one violated key still satisfy. */
export interface WeakerModels {
  /** A description of the strongest model that is known to hold. */
  readonly strongest: string;
  readonly sequential: SequentialFinding;
  /** Registers only; in the order in which they were judged. */
  readonly guarantees: readonly GuaranteeFinding[];
}

/** Operations in an order that explains their answers, and what could not be linearized. */
export interface PartialLinearization {
  /** The last few operations of the order. */
  readonly order: readonly number[];
  /** The number of operations that come before those in `order`. */
  readonly before: number;
  /** A description of the model's state after the last operation of the order. */
  readonly state: string;
  /** The operations that do not fit into the order, each with the reason. */
  readonly notPlaced: readonly { readonly operation: number; readonly reason: string }[];
}

/** The details of a violation. */
export interface Explanation {
  /** A description of each operation that the explanation names. */
  readonly legend: readonly { readonly operation: number; readonly text: string }[];
  /** For a stale read: for how long, at least, its value had been overwritten when it was called. Null if unsure. */
  readonly stalenessMs: number | null;
  /** Orders of the history up to the violation, longest first. Each omits one core operation. */
  readonly partials: readonly PartialLinearization[];
  readonly weaker: WeakerModels;
}

/** The time in which the cause of a violation must lie. checker/explain/window.ts explains it. */
export interface CauseWindow {
  /** The call of the first operation that is involved, or the last moment at which all was known to be well. */
  readonly fromNs: number;
  /** The first fault that was active at this time or later fits best. */
  readonly likelyNs: number;
  /** The moment by which the damage was done. The violation may have become certain much later. */
  readonly toNs: number;
  /** The kinds of the requests between services that faults have broken while they carried the violation's id. */
  readonly requests?: readonly string[];
  /**
   * The place in the system at which the bug lies, whatever fault has provoked it, as in "at SELECT mail FROM orders" for a
   * lost id. Violations with the same site are one bug, and those with different sites are not.
   */
  readonly site?: string;
  /** The kind of the request between services that `site` names, if a break of that request may provoke the bug. */
  readonly requestOfSite?: string;
  /** The kind of the request, or the route of the call, at which the violation's id has been lost or has had a second effect. */
  readonly step?: string;
  /** The functions at which threads were held nearest to the violation, with the nearest first. */
  readonly functions?: readonly string[];
  /** The object of the violation, if a model of objects has seen it. */
  readonly object?: ModelledObject;
  /** The trials whose faults fit the window, in their order. Only the verdict of a run with trials has them. */
  readonly trials?: readonly TrialMark[];
  /** What the faults had done by the end of the window. Only the verdict of a run has this. */
  readonly conditions?: Conditions;
  /** What the faults of all `trials` have done. Present beside `conditions` if several trials fit the window. */
  readonly conditionsOfTrials?: readonly string[];
  /** Set if a node has answered one of the violation's operations while the faults had cut it off from the majority of its replicas. */
  readonly hasMinorityAnswer?: true;
}

export interface ModelledObject {
  /** The name of the object's model. */
  readonly model: string;
  /** The names of all writes that were sent to the object, each once, with the latest first. */
  readonly writes: readonly string[];
  /** Set if the wrong answer would have been right before this many of the object's latest acknowledged writes, and a fault lies in between. */
  readonly undoneWrites?: number;
}

/** Kinds of faults, and the calls and requests that they have hit. run/judge/conditions.ts explains them. */
export interface Conditions {
  /** The conditions of the trial that fits the violation's window best. In a run without trials, all earlier faults count. */
  readonly within: readonly string[];
  /** The conditions of all faults that had begun by the end of the violation's window, in any trial. */
  readonly before: readonly string[];
}

/** The window of a write that is missing at the end of the history, and that nobody has looked for in between. */
export const windowSince = (fromNs: number): CauseWindow => ({
  fromNs,
  likelyNs: fromNs,
  toNs: Number.MAX_SAFE_INTEGER,
});

/** One of the two nodes of a split brain, and how many writes it has acknowledged in that period. */
interface RivalLeader {
  readonly node: string;
  readonly writes: number;
}

/** A period in which two nodes acknowledged writes, although only the leader takes them (run/judge/split-brain.ts). */
export interface SplitBrain {
  readonly leaders: readonly [RivalLeader, RivalLeader];
  readonly fromNs: number;
  readonly toNs: number;
}

/**
 * A small history that breaks a model on its own, and whose operations contradict each other in a cycle. The extension
 * that has found it adds further fields, and shows it on the terminal and in the report.
 */
export interface CounterexampleOutline {
  /** The common name of the anomaly, such as "write skew". */
  readonly name: string;
  /** The operations, beginning with those of the cycle in its order. */
  readonly transactions: readonly { readonly index: number }[];
  /** `from` must come before `to`, because of what it did. Both are positions in `transactions`. */
  readonly edges: readonly { readonly from: number; readonly to: number; readonly reason: string }[];
  /** Whether the verifier confirmed the counterexample. False if the verifier did not finish. */
  readonly verified: boolean;
}

/** One thing that went wrong, with what a person needs to see why. */
export interface Violation {
  readonly class: ViolationClass;
  /** Which checker found it: `linearizability`, `crash`, `availability`, `agreement`, … */
  readonly checker: string;
  /** In a run with several workloads, the one whose operations show the violation. Absent for a crash, for example. */
  readonly workload?: string;
  /** One or two sentences for a person, times in seconds since the run began. */
  readonly message: string;
  /** The facts that the message states, as data. A message about operations is built from these and nothing else. */
  readonly claims?: readonly Claim[];
  /** The sentences at the end of the message that are guesses at a cause, or advice. */
  readonly hints?: readonly string[];
  readonly key: JsonValue;
  /** The group of replicas that holds the key. Only in a run with several groups. */
  readonly group?: number;
  /** The core: a small set of operations that contradict each other. Empty if the violation is not about operations. */
  readonly operations: readonly number[];
  /** Operations that the message names but that are outside the core. */
  readonly related?: readonly number[];
  /** The writes whose values the core found or lost. Some may be outside of the core. */
  readonly writes?: readonly number[];
  /** The operation whose broken connection may have caused the violation. */
  readonly brokenConnection?: number;
  /** The split brain that fits the violation. */
  readonly splitBrain?: SplitBrain;
  /**
   * A title that is shown in place of the class, such as "lost write" for a stale read after a crash took the write.
   */
  readonly name?: string;
  /** linearizability only: the operation whose answer is wrong. */
  readonly culprit?: number;
  /** linearizability only. */
  readonly certificate?: ViolationCertificate;
  /** linearizability only. Only the first violations get one, until the time for explaining is used up. */
  readonly explanation?: Explanation;
  readonly counterexample?: CounterexampleOutline;
  /** A picture of the sequences that disagree. */
  readonly sideBySide?: SideBySide;
  /**
   * Set if the system's own log of committed commands confirms the class. Without it, only the answers show the class.
   */
  readonly evidence?: "decided-log";
  /** If the system's own documentation allows this behaviour: what it says, and the address of that page. */
  readonly documented?: { readonly message: string; readonly source: string };
  /**
   * The entry in the user's list of known bugs that matches this violation. A campaign or a hunt (both are series of
   * runs) passes in spite of the violation only if that entry is accepted (docs/hunt.md#known-bugs).
   */
  readonly known?: { readonly title: string; readonly link: string; readonly isAccepted: boolean };
  /** For a replica that stays behind, or that lacks a key which was written once: its node, which no operation names. */
  readonly replica?: string;
  /** Set if a hunt in the same results folder has had this fingerprint. The violation then ranks below any new one. */
  readonly wasFoundBefore?: true;
  /** For a crash: the line of the node's log that most likely says why. Absent if the node gave no reason. */
  readonly logLine?: string;
  /** For a crash with a stack trace: its place in the user's code (common/crash-site.ts). */
  readonly crashSite?: string;
  /** The trial that fits best among those of `window` (docs/faults.md#trials). */
  readonly trial?: TrialMark;
  /** When the violation became certain. The report jumps to this time. */
  readonly timeNs: number | null;
  /** Where the cause must lie. A checker gives it if its operations do not tell, and `judge` adds it otherwise. */
  readonly window?: CauseWindow;
  /** Present if the run has confirmed the violation by itself. Each violation with this is a find of its own. */
  readonly experiment?: Experiment;
  /** How often the checker has seen this class in the run, if it lists only some of the cases. */
  readonly count?: number;
  /** `class/checker/shape`, such as "unavailable/catch-up/replica". Repeats of one bug have equal fingerprints. */
  readonly fingerprint: string;
}

/**
 * Makes a violation that takes its key and time from the last of `operations`.
 * `shape` is the last part of the fingerprint: a word that tells the kinds of one checker's violations apart.
 */
export function violationAt(
  name: ViolationClass,
  [checker, shape]: readonly [checker: string, shape: string],
  operations: readonly Operation[],
  message: string,
): Violation {
  const { key = null, returnNs = null, callNs = null } = operations.at(-1) ?? {};
  const location = { key, operations: [...new Set(operations.map(({ index }) => index))] };
  return { ...systemViolation(name, checker, shape, returnNs ?? callNs, message), ...location };
}

/** Makes a violation by a node or a group, which involves no key and no operations. `shape` is as in `violationAt`. */
export function systemViolation(
  name: ViolationClass,
  checker: string,
  shape: string,
  timeNs: number | null,
  message: string,
): Violation {
  const fingerprint = `${name}/${checker}/${shape}`;
  return { class: name, checker, message, key: null, operations: [], timeNs, fingerprint };
}

/** The coarse kinds of reasons for an unknown verdict. causes.ts refines them, and docs/causes.md explains them. */
export const unknownCodes = [
  "vacuous",
  "weak",
  "starved",
  "not-settled",
  "budget",
  "interrupted",
  "infrastructure",
  "checker-threw",
  "nothing-to-judge",
  "malformed",
  "not-applicable",
  "node-ended",
] as const;

/** Why a verdict is unknown, as a machine-readable code and a message. */
export interface UnknownReason {
  readonly code: (typeof unknownCodes)[number];
  /** More exact than the code; docs/causes.md lists all. Default: the cause that causes.ts assumes for the code. */
  readonly cause?: Cause;
  /** In a run with several workloads, the one that the reason is about. Absent if it is about the whole run. */
  readonly workload?: string;
  /** The key that the run has not tested, if the reason is about one. */
  readonly key?: JsonValue;
  readonly message: string;
  /** The message without the raw JSON evidence at its end. Absent if it has none. */
  readonly brief?: string;
  /** What to do next. Default: the advice for its cause. */
  readonly advice?: string;
  /** The entry in the user's list of known bugs that explains this reason, as in `Violation`. */
  readonly known?: NonNullable<Violation["known"]>;
  /** Set if this reason stands for a violation that an excuse has covered (../downgrade.ts). */
  readonly isDowngraded?: true;
  /** With the cause `overdue`: what was seen, in the form of a violation, so that it can be reported and shrunk. */
  readonly suspected?: Violation;
  /** With the cause `needs-normal-speed`: the violation or the suspicion that would have counted at normal speed. */
  readonly withheld?: {
    /** The class of the violation, or the cause of the suspicion. */
    readonly class: string;
    readonly timeNs: number | null;
    /** False if it was withheld only because the system has promised nothing about speed. */
    readonly dependsOnTime: boolean;
    /** The fingerprint of the violation. A suspicion has none. */
    readonly fingerprint?: string;
  };
}

/** The reason for something that would be a violation if the system had promised to do it in time. */
export const overdueReason = (suspected: Violation, message: string): UnknownReason => ({
  ...unknownReason("overdue", message),
  suspected,
});

/**
 * What a report tells of a run, and what its repeats look for: its violations, or else what its decisive reason
 * suspects.
 */
export function failuresOf<Seen = Violation>(run: {
  readonly violations?: readonly Seen[] | undefined;
  readonly unknown?: readonly UnknownReason[] | undefined;
}): readonly (Seen | Violation)[] {
  const { violations = [], unknown: [reason] = [] } = run;
  return violations.length > 0 || reason?.suspected === undefined ? violations : [reason.suspected];
}

/** Builds a reason that ends with recorded evidence, which is text or JSON. */
export function reasonWithEvidence(cause: Cause, message: string, evidence: string): UnknownReason {
  const reason = unknownReason(cause, `${message}: ${evidence}`);
  return evidence.startsWith("{") ? { ...reason, brief: message } : reason;
}

/** The result for one key. */
export interface KeyResult {
  readonly key: JsonValue;
  readonly valid: Validity;
  /** The number of operations on the key. */
  readonly operations: number;
  /** The engine that judged the key. */
  readonly engine: string;
  readonly durationMs: number;
  /**
   * For a valid key, its operations in an order that explains every answer. Indeterminate operations that took no
   * effect are left out.
   */
  readonly linearization: readonly number[] | null;
  /** Why `linearization` is null. If the key is valid nonetheless, this names the weaker property that was proved. */
  readonly reason: string | null;
}

/** A violation as a checker reports it. The key and the time default to those of the last listed operation. */
export type Finding = Pick<Violation, "class" | "message"> &
  Partial<Pick<Violation, "operations" | "key" | "timeNs" | "fingerprint">>;

/** A named number that the report shows, such as a latency. */
export interface Figure {
  readonly name: string;
  readonly value: number;
  readonly unit?: string;
  /** A short addition, such as "max 156 ms". */
  readonly detail?: string;
}

/** What a checker returns. False needs a violation, and "unknown" needs a reason. */
export interface Result {
  readonly valid: Validity;
  readonly violations?: readonly Finding[];
  readonly unknown?: readonly UnknownReason[];
  /** What was checked, with figures. A valid verdict quotes it. */
  readonly message?: string;
  /** What is odd but allowed, one sentence each. */
  readonly warnings?: readonly string[];
  /** Numbers that people compare between runs. */
  readonly figures?: readonly Figure[];
  /** A list for the report. The first cell names its row. */
  readonly table?: {
    readonly title: string;
    readonly columns: readonly string[];
    readonly rows: readonly (readonly (string | number)[])[];
  };
  /** Set this if the violations say that the system was too slow. They count as unknown if the machine was too busy. */
  readonly isBoundByTime?: true;
  /** Set this too if that time is the recovery bound. The violations are then only suspected unless somebody has stated it. */
  readonly restsOnRecoveryBound?: true;
  /** Anything else that `verdict.json` shall keep. */
  readonly details?: JsonValue;
  /** The results that `all` has combined. */
  readonly parts?: readonly CheckerResult[];
}

/** A complete result, as a verdict lists it. */
export interface CheckerResult extends Omit<Result, "parts"> {
  readonly checker: string;
  /** Only with a violation: what the checker has asked, as in "whether a key gave an id twice". */
  readonly question?: string;
  /** In a run with several workloads, the one that was judged. Absent if the whole run was. */
  readonly workload?: string;
  readonly violations: readonly Violation[];
  readonly unknown: readonly UnknownReason[];
  /**
   * Numbers that say how likely the checker was to catch a bug in this run. The verdict lists them under `strength`.
   */
  readonly measures?: readonly Measure[];
  /** linearizability only: what a valid result has proved, if that is less than linearizability. */
  readonly proved?: string;
  /** Set by a workload that only keeps the system busy, so that the verdict claims nothing about its operations. */
  readonly judgesNoAnswers?: true;
  /** If a register is not linearizable: the weaker consistency models that the whole history is shown to satisfy. */
  readonly stillHolds?: readonly string[];
  /** linearizability and delivery only. */
  readonly keys?: readonly KeyResult[];
  /** isolation only: the level that `valid` is about, and the answer for every level. */
  readonly level?: IsolationLevel;
  readonly levels?: Readonly<Record<IsolationLevel, Validity>>;
  /** isolation only: the anomalies that were found, but that `level` allows. */
  readonly allowed?: readonly Violation[];
  /** isolation only: what the answer takes for granted, one sentence each. */
  readonly assumed?: readonly string[];
  /**
   * Set if the warnings are about the set-up, and the user must read each of them even if only one run of many has had it.
   * The result of a command with many runs lists them all, so they must not differ from run to run in counts or times.
   */
  readonly warnsOfSetup?: true;
}

/** The validity that follows from a checker's violations and its reasons for an unknown result. */
export function validityOf(violations: readonly unknown[], unknown: readonly unknown[]): Validity {
  if (violations.length > 0) return false;
  return unknown.length > 0 ? "unknown" : true;
}

/** Builds a checker's result and derives its validity. `details` holds figures for people. */
export function resultOf(
  checker: string,
  violations: readonly Violation[],
  details?: JsonValue,
  unknown: readonly UnknownReason[] = [],
): CheckerResult {
  const valid = validityOf(violations, unknown);
  return { checker, valid, violations, unknown, ...(details === undefined ? {} : { details }) };
}

/** The same result, with these warnings after its own. */
export const withWarnings = <Judged extends Result>(result: Judged, warnings: readonly string[]): Judged =>
  warnings.length === 0 ? result : { ...result, warnings: [...(result.warnings ?? []), ...warnings] };

/** The warnings of the results that have `warnsOfSetup`. */
export const setupWarningsOf = ({ checkers }: Pick<Verdict, "checkers">): readonly string[] =>
  checkers.flatMap(({ warnsOfSetup, warnings = [] }) => (warnsOfSetup === true ? warnings : []));

/** Something that a run has not tested, whatever its verdict. */
export interface NotTested {
  /**
   * A name that stays the same from release to release, such as `missing-fsyncs`
   * (docs/verdict.md#what-a-run-has-tested).
   */
  readonly id: string;
  /** The entry in a few words. Default: the words of its id. */
  readonly topic?: string | undefined;
  /**
   * The option or the field that would test the entry. Absent if the entry does not apply to this system and backend,
   * or if nothing is sure to test it. Entries with advice come first, and the most valuable one at the top.
   */
  readonly advice?: string | undefined;
  /** The entry has a witness, and stays only for the crash points that its message names. */
  readonly isPartlyTested?: true | undefined;
  /** The run may have tested this after all, but nothing shows that. */
  readonly isUnknown?: true | undefined;
  /** The services of a compose file on which this was not tested. Absent if that is true of all services. */
  readonly services?: readonly string[] | undefined;
  readonly message: string;
}

/** The evidence that a run has tested something: a fault, a write before it, and a read after it. */
export interface Witness extends Pick<NotTested, "id" | "message"> {
  /** The service on which it was tested. Absent unless it was tested on only some of the system's services. */
  readonly service?: string | undefined;
  /** In a run with several workloads, the one that has made the write and the read. */
  readonly workload?: string;
  /** The fault's index in the schedule. */
  readonly fault: number;
  /** A node on which the fault took effect. */
  readonly node: string;
  /** An acknowledged write. Null if the workload has no writes. */
  readonly write: number | null;
  /** A later read that could have shown the damage. */
  readonly read: number;
}

/** More advice than this would not be read. */
const maxAdviceLines = 3;

/** The most valuable advice for a terminal, as in "partitions: --nemesis partition". No advice is given twice. */
export function adviceLines(entries: readonly Omit<NotTested, "message">[]): readonly string[] {
  const lineByAdvice = new Map<string, string>();
  for (const { id, topic = id.replaceAll("-", " "), services, advice } of entries) {
    if (advice === undefined || lineByAdvice.has(advice)) continue;
    const scope = services === undefined ? "" : ` (${services.join(", ")})`;
    lineByAdvice.set(advice, `${topic}${scope}: ${advice}`);
  }
  return [...lineByAdvice.values()].slice(0, maxAdviceLines);
}

/** What a run with several workloads has shown of one of them. */
export interface WorkloadVerdict {
  readonly name: string;
  /**
   * False if the workload has a violation. True if it was judged with enough strength, and nothing is wrong with the run
   * as a whole. What is wrong only with another workload does not count.
   */
  readonly valid: Validity;
  /** As in `Verdict`. */
  readonly consistency?: string | undefined;
  readonly counts: Verdict["counts"];
  /** What this workload has not tested, although another one has. The verdict's own list has the rest. */
  readonly notTested?: readonly NotTested[];
}

/** The format version of `verdict.json`. */
export const verdictVersion = 3;

/** The speed of a run that was faster than normal (docs/faults.md#speed). */
export interface JudgedSpeed extends RunSpeed {
  /**
   * False if the machine was too slow for this speed: nodes or Minos starved, the load overwhelmed them, or leaders fell
   * without a fault. Only the verdict of a run has this field.
   */
  readonly keptUp?: boolean;
}

export interface Verdict {
  readonly version: typeof verdictVersion;
  readonly valid: Validity;
  /** The model that was required, such as `regular`, or else the name of the checker. Absent if nothing was judged. */
  readonly consistency?: string | undefined;
  /** Absent at normal speed. */
  readonly speed?: JudgedSpeed;
  /** The verdict in a sentence. */
  readonly summary: string;
  readonly violations: readonly Violation[];
  readonly unknown: readonly UnknownReason[];
  /** Only for an unknown run: who must act. This is the owner of the first reason. */
  readonly owner?: Owner;
  readonly warnings: readonly string[];
  readonly checkers: readonly CheckerResult[];
  /** Only for a run with several workloads. */
  readonly workloads?: readonly WorkloadVerdict[];
  /** The measures of test strength (docs/verdict.md#test-strength). */
  readonly strength: readonly Measure[];
  /** What this way of judging cannot see, one sentence each, such as the faults behind a recorded history. */
  readonly limitations: readonly string[];
  /** What the run did not test, such as missing fsyncs. Only the verdict of a run has this field and the next. */
  readonly notTested?: readonly NotTested[];
  /** What the run did test, each with its evidence. */
  readonly tested?: readonly Witness[];
  readonly counts: { readonly operations: number; readonly ok: number; readonly fail: number; readonly info: number };
  /** Why operations failed or are indeterminate. Absent if the history is malformed. */
  readonly errors?: readonly ErrorCount[];
  /** Only in `verdict.json`: the SHA-256 of the `history.jsonl` that was judged, in hex. */
  readonly historySha256?: string;
}

export function countsOf(operations: readonly Operation[]): Verdict["counts"] {
  const counts = { operations: operations.length, ok: 0, fail: 0, info: 0 };
  for (const { outcome } of operations) counts[outcome] += 1;
  return counts;
}

/** The verdict on a history that no checker has judged. */
export function notJudged(
  reason: UnknownReason,
  history: { readonly operations?: readonly Operation[]; readonly warnings?: readonly string[] },
): Verdict {
  const prefix = reason.code === "not-applicable" ? "" : `${reason.code}: `;
  return {
    version: verdictVersion,
    valid: "unknown",
    summary: `Unknown: ${prefix}${reason.message}.`,
    violations: [],
    unknown: [reason],
    warnings: history.warnings ?? [],
    checkers: [],
    strength: [],
    limitations: ["Nothing was judged."],
    counts: countsOf(history.operations ?? []),
  };
}

/** Combines validities: false > unknown > true. */
export function composeValidity(parts: readonly Validity[]): Validity {
  if (parts.includes(false)) return false;
  return parts.includes("unknown") ? "unknown" : true;
}
