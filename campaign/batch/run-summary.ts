// The summary of one run that has ended. A run in a process and a run in a thread give the same kind of summary, so
// callers need not know which it was. The keys are those of `minos run --json`, and a campaign stores them as they are.
import {
  isDeath,
  ownerOf,
  type JudgedSpeed,
  type NotTested,
  type UnknownReason,
  type Validity,
  type Violation,
} from "../../checker/index.js";
import { ClusterError } from "../../cluster/index.js";
import {
  exitCodes,
  failureOf,
  moduleErrorOf,
  suspicionOfError,
  type Coverage,
  type ExitCode,
  type Reached,
  type Sizes,
} from "../../run/index.js";
import type { MachineLoad } from "../../reports/index.js";

/** The end of one run. A run in a process also has all other fields of `minos run --json`. */
export interface RunSummary {
  readonly exit_code: ExitCode;
  readonly duration_ms: number;
  /** The sentence of the verdict, or why there is none. */
  readonly summary: string;
  /** The sentences that tell how the first violation came about. Only a run in a process has them. */
  readonly story?: readonly string[];
  /** The advice and the remarks that stand apart from the story of an id. */
  readonly notes?: readonly string[];
  /** Says which promise the first violation has broken. Only a run with a story has it. */
  readonly promise?: string | undefined;
  /** Absent if the run came to no verdict. */
  readonly valid?: Validity;
  /** The error that kept the run from a verdict. The code `hung` means that the run did not end. */
  readonly error?: {
    readonly code?: string;
    readonly message: string;
    readonly hint?: string | null;
    /** The last lines of the log of a node that failed. */
    readonly log_tail?: readonly string[];
  };
  /**
   * Set if the end of a hunt's budget has kept the run from a verdict. A `late` run was still within the waits of a sound
   * system, and says nothing. What has held a `stuck` one may be a bug.
   */
  readonly cut_off?: "late" | "stuck";
  /** Set if a signal to its campaign or hunt, such as Ctrl-C, has kept the run from a verdict. */
  readonly interrupted?: true;
  /** Set if the death of a host has ended the run, and another run has that failure already. */
  readonly repeats_failure?: true;
  readonly seed?: number;
  /** How many operations had each outcome. */
  readonly counts?: { readonly ok: number; readonly fail: number; readonly info: number };
  readonly violations?: readonly SeenViolation[];
  /** The reasons why the verdict is unknown. The first one decides whose problem that is. */
  readonly unknown?: readonly UnknownReason[];
  /** The speed of the run, and whether the machine has kept up with it. Absent at normal speed, and without a verdict. */
  readonly speed?: JudgedSpeed | undefined;
  /** What a valid verdict of this run does not cover, such as a kind of fault that never came. */
  readonly not_tested?: readonly Untested[];
  /** The path of the report. Only a run in a process has `report`, `coverage` and `machine`. */
  readonly report?: string;
  /** The command that shrinks the run, if it has a violation on real nodes. */
  readonly shrink?: string;
  /** Which kinds of faults were in force while which kinds of operations were in flight. */
  readonly coverage?: Coverage;
  /** The ids of the images that were built elsewhere, by their names. */
  readonly images?: Readonly<Record<string, string>>;
  /** How busy the machine was. */
  readonly machine?: MachineLoad;
  /** How many operations and faults the run had, and how long it was. */
  readonly sizes?: Sizes;
  /**
   * Short texts for the situations that the run has reached, by which a hunt measures its progress. In simulation they
   * describe the phases of a group's members. On real nodes they name crash points.
   */
  readonly states?: readonly string[];
  /** The run's trials, workloads, elections and catch-ups. Only a run on real nodes has this. */
  readonly reached?: Reached;
  /** The names of the invariants that a simulated run in a thread broke. */
  readonly invariants?: readonly string[];
  /** Only in a hunt on real nodes: a key that is equal for the runs that ended in the same failure. */
  readonly find?: string;
  /** What the run's checkers find odd but allowed. */
  readonly warnings?: readonly string[];
  /** The warnings of the run that are about the set-up. Each result that rests on this run repeats them. */
  readonly setup_warnings?: readonly string[];
  /** The hash of the history, if the request has `isHashed`. */
  readonly history_sha256?: string;
  /** When the first operation succeeded, if the request has `isHashed` and any did. */
  readonly first_ok_ms?: number;
  readonly [more: string]: unknown;
}

/** An entry of the list of what a run has not tested, without its sentence. */
export type Untested = Omit<NotTested, "message">;

/** A violation without its proof, which is the list of operations and other evidence behind it, and can be large. */
export type SeenViolation = Pick<
  Violation,
  "class" | "checker" | "fingerprint" | "message" | "documented" | "known" | "logLine" | "crashSite" | "splitBrain"
> &
  Partial<Pick<Violation, "timeNs" | "window" | "trial" | "workload" | "name" | "wasFoundBefore" | "experiment">>;

/** Copies the fields of a violation that a summary keeps. */
export function withoutProof(violation: SeenViolation) {
  const { class: name, checker, fingerprint, message, documented, known, splitBrain } = violation;
  return {
    class: name,
    checker,
    fingerprint,
    message,
    ...(documented && { documented }),
    ...(known && { known }),
    ...(splitBrain && { splitBrain }),
  };
}

/** The label for each exit code of a run. */
export const exitLabels = { 0: "valid", 1: "violation", 2: "unknown", 254: "bad usage", 255: "crash" } as const;

/**
 * The reason in the system for which a run is unknown, such as a node that did not come back. Null for any other run.
 * Such a run is a suspect, so hunts, campaigns and `minos ci` do not pass with it.
 */
export function suspicionOf({ valid, unknown: [reason] = [] }: Pick<RunSummary, "valid" | "unknown">) {
  return valid === "unknown" && reason !== undefined && ownerOf(reason) === "system" ? reason : null;
}

/** What `labelOf` reads. The exit code is null for a run that was not made. */
export type Labelled = Pick<RunSummary, "valid" | "violations" | "unknown" | "interrupted"> & {
  readonly exit_code: ExitCode | null;
};

/**
 * The word for a run's result. It is `known bug` if each violation, or the suspicion, is a known bug that the user has
 * accepted.
 */
export function labelOf(run: Labelled) {
  const { exit_code: code, violations = [] } = run;
  if (code === null) return "not run";
  if (run.interrupted === true) return "interrupted";

  const suspicion = code === exitCodes.unknown ? suspicionOf(run) : null;
  if (suspicion !== null) return suspicion.known?.isAccepted === true ? "known bug" : "suspect";

  const isAccepted = violations.length > 0 && violations.every(({ known }) => known?.isAccepted === true);
  return code === exitCodes.violation && isAccepted ? "known bug" : exitLabels[code];
}

/** The classes of a run's violations, each once. */
export const classesOf = ({ violations = [] }: Pick<RunSummary, "violations">): readonly string[] => [
  ...new Set(violations.map((violation) => violation.class)),
];

/** The reasons for an unknown verdict that only mean that the run had too few operations or faults to prove much. */
export const smallRunCodes: ReadonlySet<string> = new Set<UnknownReason["code"]>(["vacuous", "nothing-to-judge"]);

/** Whether the verdict is unknown only because the run is small. A suspect never is, whatever its codes. */
export function isOnlySmall(run: Pick<RunSummary, "valid" | "unknown">): boolean {
  const { valid, unknown = [] } = run;
  if (valid !== "unknown" || suspicionOf(run) !== null) return false;
  return unknown.length > 0 && unknown.every(({ code }) => smallRunCodes.has(code));
}

/** Appends to `message` the last line of a node's log that mentions an error, or else its very last line. */
export function withLogTail(message: string, logTail: readonly string[] = []): string {
  const line = logTail.findLast((logLine) => /error|fatal|panic|exception/i.test(logLine)) ?? logTail.at(-1);
  const plain = line?.replaceAll(/\p{Cc}/gu, " ").trim();
  return plain === undefined ? message : `${message}: ${plain.slice(0, 200)}`;
}

/** The summary of a run that an error has ended. The message has the stack only if Minos itself has crashed. */
export function summaryOfError(thrown: unknown) {
  const { code, exitCode, message: reason, hint } = failureOf(moduleErrorOf(thrown) ?? thrown);
  const lastLogLines = thrown instanceof ClusterError ? thrown.logTail : [];
  const message =
    code === "crash" && thrown instanceof Error ? (thrown.stack ?? reason) : withLogTail(reason, lastLogLines);
  const error = { code, message, ...(hint === null ? {} : { hint }) };

  const suspicion = suspicionOfError(thrown, message);
  return { exit_code: exitCode, summary: message, error, ...(suspicion && { unknown: [suspicion] }) };
}

/** The reason that stands for a find which counts only at normal speed (docs/faults.md#speed), if the run has one. */
export const findAtSpeedOf = ({ unknown = [] }: Pick<RunSummary, "unknown">): UnknownReason | undefined =>
  unknown.find(({ withheld }) => withheld?.dependsOnTime === false) ??
  unknown.find((reason) => reason.withheld !== undefined && isDeath(reason)) ??
  unknown.find(({ withheld }) => withheld !== undefined);
