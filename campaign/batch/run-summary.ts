// What a batch knows about one run. A process and a thread give the same fields.
import type { Cause, NotTested, UnknownReason, Validity, Violation } from "../../checker/index.js";
import { ClusterError } from "../../cluster/index.js";
import { failureOf, moduleErrorOf, type Coverage, type ExitCode, type Sizes } from "../../run/index.js";
import type { MachineLoad } from "../../reports/index.js";

/** The end of one run. A run in a process also has all other fields of `minos run --json`. */
export interface RunSummary {
  readonly exit_code: ExitCode;
  readonly duration_ms: number;
  /** The sentence of the verdict, or why there is none. */
  readonly summary: string;
  /** Absent: the run came to no verdict. */
  readonly valid?: Validity;
  /** Set if the run itself failed. The code `hung` means that it did not end. */
  readonly error?: {
    readonly code?: string;
    readonly message: string;
    readonly hint?: string | null;
    readonly log_tail?: readonly string[];
  };
  readonly seed?: number;
  readonly counts?: { readonly ok: number; readonly fail: number; readonly info: number };
  readonly violations?: readonly SeenViolation[];
  readonly unknown?: readonly { readonly code: string; readonly cause?: Cause; readonly message: string }[];
  readonly not_tested?: readonly Untested[];
  /** Only a run in a process has these. */
  readonly report?: string;
  readonly coverage?: Coverage;
  readonly machine?: MachineLoad;
  readonly sizes?: Sizes;
  /** The protocol states of a simulated run in a thread, or the crash points and kinds of log lines of a real run. */
  readonly states?: readonly string[];
  /** The names of the invariants that a simulated run in a thread broke. */
  readonly invariants?: readonly string[];
  /** In a hunt on real nodes: equal for the runs that ended in the same failure. */
  readonly find?: string;
  /** What its checkers find odd but allowed. */
  readonly warnings?: readonly string[];
  /** Only if its request asks for it. */
  readonly history_sha256?: string;
  /** When the first operation succeeded. It comes with the hash, if any did. */
  readonly first_ok_ms?: number;
  readonly [more: string]: unknown;
}

export type Untested = Omit<NotTested, "message">;

export type SeenViolation = Pick<
  Violation,
  "class" | "checker" | "fingerprint" | "message" | "documented" | "known" | "logLine"
>;

/** A violation without its proof. */
export function seenOf({ class: name, checker, fingerprint, message, documented, known }: SeenViolation) {
  return { class: name, checker, fingerprint, message, ...(documented && { documented }), ...(known && { known }) };
}

/** The label for each exit code of a run. */
export const exitLabels = { 0: "valid", 1: "violation", 2: "unknown", 254: "bad usage", 255: "crash" } as const;

export type Labelled = Pick<RunSummary, "violations"> & { readonly exit_code: ExitCode | null };

/** A run is a `known bug` only if the user has accepted each of its violations as one. */
export function labelOf({ exit_code: code, violations = [] }: Labelled) {
  const isAccepted = violations.length > 0 && violations.every(({ known }) => known?.isAccepted === true);
  return code === null ? "not run" : code === 1 && isAccepted ? "known bug" : exitLabels[code];
}

/** The classes of a run's violations, each once. */
export const classesOf = ({ violations = [] }: Pick<RunSummary, "violations">): readonly string[] => [
  ...new Set(violations.map((violation) => violation.class)),
];

/** Reasons for an unknown verdict that only mean that the run is small. */
export const smallRunCodes: ReadonlySet<string> = new Set<UnknownReason["code"]>(["vacuous", "nothing-to-judge"]);

/** Whether the verdict is unknown only because the run is small. */
export function isOnlySmall({ valid, unknown = [] }: Pick<RunSummary, "valid" | "unknown">): boolean {
  return valid === "unknown" && unknown.length > 0 && unknown.every(({ code }) => smallRunCodes.has(code));
}

/** Adds the line of a node's log that most likely says why it ended. A log may hold control characters. */
export function withLogTail(message: string, logTail: readonly string[] = []): string {
  const line = logTail.findLast((one) => /error|fatal|panic|exception/i.test(one)) ?? logTail.at(-1);
  const plain = line?.replaceAll(/\p{Cc}/gu, " ").trim();
  return plain === undefined ? message : `${message}: ${plain.slice(0, 200)}`;
}

/** What an error leaves of a run. Only a crash of Minos needs its stack. */
export function summaryOfError(thrown: unknown) {
  const { code, exitCode, message: said, hint } = failureOf(moduleErrorOf(thrown) ?? thrown);
  const lastLogLines = thrown instanceof ClusterError ? thrown.logTail : [];
  const message =
    code === "crash" && thrown instanceof Error ? (thrown.stack ?? said) : withLogTail(said, lastLogLines);
  return { exit_code: exitCode, summary: message, error: { code, message, ...(hint === null ? {} : { hint }) } };
}
