// The results of checkers and the verdict of a run. They combine as false > unknown > true.
import type { JsonValue, Operation } from "../../history/index.js";
import { unknownReason, type Cause } from "./causes.js";
import type { ErrorCount } from "./errors.js";
import type { Claim } from "../explain/claims.js";
import type { Counterexample, IsolationLevel } from "./isolation.js";
import type { Measure } from "../strength/measure.js";
import type { SideBySide } from "./side-by-side.js";

export type Validity = true | false | "unknown";

/** The kind of a violation in a few words, such as "stale read". A checker may coin its own. */
export type ViolationClass = string;

/**
 * How the core of a linearizability violation was proved.
 * The core has no linearization even if the answers of all other operations are ignored. `context`
 * says when each of those may have taken effect:
 * - `own-window`: any number of times within its own interval;
 * - `any-time`: any number of times at any moment;
 * - `open-ended`: at most once, after its call. This is for models other than registers.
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

export interface SequentialFinding {
  /** `unknown`: the budget for explaining ended first. */
  readonly holds: Validity;
  /** Operation.index of a small set with no sequential order. Empty if none is known. */
  readonly witness: readonly number[];
}

export interface GuaranteeFinding {
  readonly guarantee: SessionGuarantee;
  /** True if it holds with all others that hold. False if it conflicts with those in `given`. */
  readonly holds: Validity;
  /** The guarantees that hold and that conflict with this one. Empty if it fails alone. */
  readonly given: readonly SessionGuarantee[];
  /** Operation.index of operations that prove the failure. Empty if there are none or too many. */
  readonly witness: readonly number[];
}

/** Which weaker models the operations on the key satisfy; about this key alone. */
export interface WeakerModels {
  /** A description of the strongest that is known to hold. */
  readonly strongest: string;
  readonly sequential: SequentialFinding;
  /** Registers only; in the order in which they were judged. */
  readonly guarantees: readonly GuaranteeFinding[];
}

/** Operations in an order that explains their answers, and what could not be linearized. */
export interface PartialLinearization {
  /** Operation.index, in order; the last ones only. */
  readonly order: readonly number[];
  /** How many came before these. */
  readonly before: number;
  /** A description of what was there afterwards. */
  readonly state: string;
  readonly notPlaced: readonly { readonly operation: number; readonly reason: string }[];
}

/** The details of a violation. */
export interface Explanation {
  /** A description of each operation that the explanation names. */
  readonly legend: readonly { readonly operation: number; readonly text: string }[];
  /** For a stale read: how long, at least, its value had been gone at its call. Null if unsure. */
  readonly stalenessMs: number | null;
  /** Orders of the history up to the violation, longest first. Each omits one core operation. */
  readonly partials: readonly PartialLinearization[];
  readonly weaker: WeakerModels;
}

/** One thing that went wrong, with what a person needs to see why. */
export interface Violation {
  readonly class: ViolationClass;
  /** Which checker found it: `linearizability`, `crash`, `availability`, `agreement`, … */
  readonly checker: string;
  /** One or two sentences for a person, times in seconds since the run began. */
  readonly message: string;
  /** The facts that the sentence states. A sentence about operations states nothing else. */
  readonly claims?: readonly Claim[];
  readonly key: JsonValue;
  /** Operation.index of an inconsistent core of operations. Empty if no core applies. */
  readonly operations: readonly number[];
  /** Operations that the sentence names but that are outside the core. */
  readonly related?: readonly number[];
  /** The writes whose values the core found or lost. Some may be outside of it. */
  readonly writes?: readonly number[];
  /** Operation.index of the operation whose broken connection may have caused it. */
  readonly brokenConnection?: number;
  /** What people read instead of the class: "lost write", for a stale read after a crash that took the write. */
  readonly name?: string;
  /** linearizability only: Operation.index of the one whose answer is wrong. */
  readonly culprit?: number;
  /** linearizability only. */
  readonly certificate?: ViolationCertificate;
  /** linearizability only, for the first violations, as far as the budget for explaining went. */
  readonly explanation?: Explanation;
  /** isolation only. */
  readonly counterexample?: Counterexample;
  /** A picture of the sequences that disagree. */
  readonly sideBySide?: SideBySide;
  /** Evidence for the class, in addition to the clients' answers. */
  readonly evidence?: "decided-log";
  /** What the system's own documentation says to allow this, and the address of that page. */
  readonly documented?: { readonly message: string; readonly source: string };
  /** The listed bug that fits it. Only an accepted one lets a campaign or a hunt pass (docs/campaigns.md#known-bugs). */
  readonly known?: { readonly title: string; readonly link: string; readonly isAccepted: boolean };
  /** For a crash: the line of the node's log that most likely says why. */
  readonly logLine?: string;
  /** When it became certain, for the report to jump to. */
  readonly timeNs: number | null;
  /** class, checker, shape: equal for repeats of one bug. */
  readonly fingerprint: string;
}

/** A violation that the last of `operations` shows. `shape` tells the violations of one checker apart. */
export function violationAt(
  name: ViolationClass,
  [checker, shape]: readonly [checker: string, shape: string],
  operations: readonly Operation[],
  message: string,
): Violation {
  const { key = null, returnNs = null, callNs = null } = operations.at(-1) ?? {};
  const shown = { key, operations: [...new Set(operations.map(({ index }) => index))] };
  return { ...systemViolation(name, checker, shape, returnNs ?? callNs, message), ...shown };
}

/** A violation by a node or a group, which involves no key and no operations. */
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

/** Why a verdict is unknown, as a machine-readable code and a sentence. */
export interface UnknownReason {
  readonly code: (typeof unknownCodes)[number];
  /** More exact than the code; docs/verdict.md lists all. Default: the most general one of the code. */
  readonly cause?: Cause;
  readonly message: string;
  /** The sentence without the measurements at its end, where it has some. */
  readonly brief?: string;
  /** What to do next. Default: the advice for its cause. */
  readonly advice?: string;
}

/** Builds a reason that ends with recorded evidence, which is text or JSON. */
export function reasonWith(cause: Cause, message: string, recorded: string): UnknownReason {
  const whole = unknownReason(cause, `${message}: ${recorded}`);
  return recorded.startsWith("{") ? { ...whole, brief: message } : whole;
}

export interface KeyResult {
  readonly key: JsonValue;
  readonly valid: Validity;
  readonly operations: number;
  /** Which engine judged it and what it cost. */
  readonly engine: string;
  readonly durationMs: number;
  /** If valid: Operation.index in an order that explains every answer. Omits unused unknowns. */
  readonly linearization: readonly number[] | null;
  /** Why it has no linearization. For a valid key, what was proved in its place. */
  readonly reason: string | null;
}

/** A violation as a checker reports it. Its key and time default to those of its last operation. */
export type Finding = Pick<Violation, "class" | "message"> &
  Partial<Pick<Violation, "operations" | "key" | "timeNs" | "fingerprint">>;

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
  /** Its violations are missed time bounds. On a starved machine they count as unknown. */
  readonly isBoundByTime?: true;
  /** Anything else that `verdict.json` shall keep. */
  readonly details?: JsonValue;
  /** The results that `all` has combined. */
  readonly parts?: readonly CheckerResult[];
}

/** A complete result, as a verdict lists it. */
export interface CheckerResult extends Omit<Result, "parts"> {
  readonly checker: string;
  readonly violations: readonly Violation[];
  readonly unknown: readonly UnknownReason[];
  /** How much the checker could have seen. These join the verdict's `strength`. */
  readonly measures?: readonly Measure[];
  /** linearizability only: what a valid result has proved, if that is less than linearizability. */
  readonly proved?: string;
  /** Of a violated register: the weaker models that the whole history is shown to satisfy. */
  readonly stillHolds?: readonly string[];
  /** linearizability and delivery only. */
  readonly keys?: readonly KeyResult[];
  /** isolation only: the level that `valid` is about, and the answer for every level. */
  readonly level?: IsolationLevel;
  readonly levels?: Readonly<Record<IsolationLevel, Validity>>;
  /** isolation only: anomalies that break other levels, and what the answer takes for granted. */
  readonly allowed?: readonly Violation[];
  readonly assumed?: readonly string[];
}

/** Builds a checker's result and derives its validity. `details` holds figures for people. */
export function resultOf(
  checker: string,
  violations: readonly Violation[],
  details?: JsonValue,
  unknown: readonly UnknownReason[] = [],
): CheckerResult {
  const valid = violations.length > 0 ? false : unknown.length > 0 ? "unknown" : true;
  return { checker, valid, violations, unknown, ...(details === undefined ? {} : { details }) };
}

/** The same result, with these warnings after its own. */
export const withWarnings = <Judged extends Result>(result: Judged, more: readonly string[]): Judged =>
  more.length === 0 ? result : { ...result, warnings: [...(result.warnings ?? []), ...more] };

/** Something that a run has not tested, whatever its verdict. */
export interface NotTested {
  /** It stays the same from release to release, such as `missing-fsyncs` (docs/verdict.md#what-a-run-has-tested). */
  readonly id: string;
  /** Its short form, if the terminal shows it. */
  readonly topic?: string | undefined;
  /** The code may have run, but nothing shows that. */
  readonly isUnknown?: true | undefined;
  /** It was tested on other services, but not on these. Absent: on none. */
  readonly services?: readonly string[] | undefined;
  readonly message: string;
}

/** Why an entry has left the list of what is not tested. */
export interface Witness extends Pick<NotTested, "id" | "message"> {
  /** Only where the services differ. */
  readonly service?: string | undefined;
  /** The fault's place in the schedule, and a node on which it took effect. */
  readonly fault: number;
  readonly node: string;
  /** The `index` of an acknowledged write, and of a later read that could have shown the damage. Null: the workload has no writes. */
  readonly write: number | null;
  readonly read: number;
}

/** The entries in a few words each, for a terminal. Empty if it shows none. */
export function topicsOf(entries: readonly Omit<NotTested, "message">[]): string {
  const listed = (some: typeof entries): string => {
    const topics = some.flatMap(({ topic, services }) =>
      topic === undefined ? [] : topic + (services ? ` (${services.join(", ")})` : ""),
    );
    return [...new Set(topics)].join(", ");
  };
  const possible = listed(entries.filter(({ isUnknown }) => isUnknown));
  const certain = listed(entries.filter(({ isUnknown }) => !isUnknown));
  return [certain, possible && `possibly also: ${possible}`].filter(Boolean).join("; ");
}

/** The format version of `verdict.json`. */
export const verdictVersion = 3;

export interface Verdict {
  readonly version: typeof verdictVersion;
  readonly valid: Validity;
  /** The model that was required, such as `regular`, or else the name of the checker. Absent if nothing was judged. */
  readonly consistency?: string | undefined;
  /** The verdict in a sentence. */
  readonly summary: string;
  readonly violations: readonly Violation[];
  readonly unknown: readonly UnknownReason[];
  readonly warnings: readonly string[];
  readonly checkers: readonly CheckerResult[];
  /** How much the run could have shown. */
  readonly strength: readonly Measure[];
  /** What this way of judging cannot see, one sentence each, such as the faults behind a recorded history. */
  readonly limitations: readonly string[];
  /** What the run did not test; `tested` has the witness of each other entry. Only the verdict of a run has both. */
  readonly notTested?: readonly NotTested[];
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
  given: { readonly operations?: readonly Operation[]; readonly warnings?: readonly string[] },
): Verdict {
  return {
    version: verdictVersion,
    valid: "unknown",
    summary: `Unknown: ${reason.code === "not-applicable" ? "" : `${reason.code}: `}${reason.message}.`,
    violations: [],
    unknown: [reason],
    warnings: given.warnings ?? [],
    checkers: [],
    strength: [],
    limitations: ["Nothing was judged."],
    counts: countsOf(given.operations ?? []),
  };
}

/** Combines validities: false > unknown > true. */
export function composeValidity(parts: readonly Validity[]): Validity {
  if (parts.includes(false)) return false;
  return parts.includes("unknown") ? "unknown" : true;
}
